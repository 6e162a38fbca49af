//! `delays FILE SUITE CACHE OUTPUTS`: repeats the outages of a file in `measurements/delays` on emulated hosts, and
//! prints the new file.

use cluster::{DelaySample, Image, Suite, Watch};
use std::error::Error;
use std::path::Path;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [file, suite, cache, outputs] = &arguments[..] else { return Err("expected FILE SUITE CACHE OUTPUTS".into()) };
    let suite = Suite::ALL.into_iter().find(|known| known.name() == suite).ok_or("expected a suite")?;
    let samples = std::fs::read_to_string(file)?.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    let watch = Watch::new(&|_| {}, &|| true);
    let image = Image::open(suite, None, Path::new(cache), watch)?;
    for sample in DelaySample::measure(samples, &image, Path::new(outputs), watch)? {
        println!("{}", serde_json::to_string(&sample)?);
    }
    Ok(())
}
