//! Reads the output of programs that measure storage, such as fio. `tune` accepts it among the logs, but it shows only
//! how fast a storage is, and nothing about outages.

use inputs::Source;

/// The result of reading the output of a measuring program.
#[derive(Clone, PartialEq, Debug)]
pub enum Measured {
    /// The output is from fio. The value is the slowest I/O, in seconds.
    Fio(f64),
    /// The output is of no use, for this reason.
    UnusableFile(String),
}

/// Reads the output of a measuring program. For iostat and for the journal as JSON, returns why they are of no use.
/// `None`: the file is something else, such as a log.
pub fn measured(source: &Source) -> Option<Measured> {
    let beginning = source.beginning();
    let mut lines = beginning.lines();
    // The headings of iostat.
    if lines.any(|line| line.contains("avg-cpu") || line.trim_start().starts_with("Device") && line.contains("r/s")) {
        let why = "iostat reports averages, which hide the delays that cost a lease. Give sanlock.log";
        return Some(Measured::UnusableFile(why.to_owned()));
    }
    let start = beginning.trim_start_matches('\u{feff}').trim_start();
    // The journal as JSON must not be taken for the output of fio.
    if start.starts_with('{') && start.contains("__REALTIME_TIMESTAMP") {
        return Some(Measured::UnusableFile("expected the journal as text: journalctl -o short-iso".to_owned()));
    }
    // fio's report as JSON, perhaps after its warnings.
    if start.starts_with('{') || start.starts_with("fio:") {
        let text = source.read_text().map_err(|unreadable| unreadable.why);
        return Some(
            text.and_then(|text| slowest_io_in_fio_json(&text)).map_or_else(Measured::UnusableFile, Measured::Fio),
        );
    }
    // Otherwise, the file is fio's latency log if all its first lines have that form. The last of them may be
    // incomplete, because `beginning` is only a part of the file.
    let mut complete = start.lines().take(start.matches('\n').count()).peekable();
    complete.peek()?;
    complete.all(|line| latency(line).is_some()).then(|| {
        let text = source.read_text().unwrap_or_default();
        Measured::Fio(text.lines().filter_map(latency).fold(0.0, f64::max))
    })
}

/// Returns the slowest read or write in fio's JSON output, in seconds. An error says why the text is no such output.
fn slowest_io_in_fio_json(text: &str) -> Result<f64, String> {
    let start = text.find('{').unwrap_or(0);
    let report = serde_json::from_str::<serde_json::Value>(&text[start..]);
    let report = report.map_err(|error| format!("expected output of fio as JSON, found: {error}"))?;
    let jobs = report["jobs"].as_array().ok_or("expected output of fio with its jobs, found other JSON")?;
    let latencies = jobs.iter().flat_map(|job| ["read", "write"].map(|direction| &job[direction]["clat_ns"]["max"]));
    Ok(latencies.filter_map(serde_json::Value::as_f64).fold(0.0, f64::max) / 1e9)
}

/// Returns the latency in seconds from a line of fio's latency log: `time, latency, direction, size, offset`, and more
/// in later versions. `None`: the line has another form.
fn latency(line: &str) -> Option<f64> {
    let numbers = line.split(',').map(|number| number.trim().parse::<f64>().ok()).collect::<Option<Vec<_>>>()?;
    // The latency is in nanoseconds.
    (numbers.len() >= 4).then(|| numbers[1] / 1e9)
}
