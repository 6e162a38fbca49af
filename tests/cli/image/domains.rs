//! Tests leaselab's commands for oVirt's storage domains: makes domains in a temporary folder, and reads them.
//! `domains.txt` has the commands with their expected answers, and explains its form.

use crate::support::{folder, leaselab_in, stderr, stdout, unwrapped, width};
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::Path;

const TEXT: &str = include_str!("domains.txt");

#[test]
#[ignore = "slow"]
fn the_commands_for_domains_answer_as_written() -> io::Result<()> {
    let folder = folder("domain-commands");
    let text = width(TEXT.split_once("# --- The holes of vdsm").expect("it is the last part").0, TEXT);
    let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    // The last command, its answer, and how much of the answer the lines so far have matched.
    let (mut command, mut answer, mut matched_until) = ("", String::new(), 0);
    for (number, line) in lines {
        let (expected, is_right) =
            if let Some((status, words)) = line.strip_prefix('$').and_then(|rest| rest.split_once(' ')) {
                // `$ COMMAND` runs a command that must succeed. `$1 COMMAND` expects the status 1.
                (command, answer, matched_until) = (words, run_command(words, &folder)?, 0);
                let expected = format!("status {}:", if status.is_empty() { "0" } else { status });
                (expected.clone(), answer.starts_with(&expected))
            } else if let Some(words) = line.strip_prefix("! ") {
                // `! WORDS` must not occur in the answer.
                (format!("no {words:?}"), !answer.contains(words))
            } else {
                // Any other line must occur in the answer, after the place where the previous line matched.
                let at = answer[matched_until..].find(line);
                matched_until += at.map_or(0, |at| at + line.len());
                (format!("{line:?}"), at.is_some())
            };
        assert!(is_right, "domains.txt:{number}: {command}: expected {expected}, found {answer:?}");
    }
    Ok(())
}

/// Runs one command of `domains.txt`, in which `./` stands for `folder`. Returns its exit status (2 for misuse) and its
/// output as one line, with single blanks for all white space.
fn run_command(command: &str, folder: &Path) -> io::Result<String> {
    let path = |word: &str| word.strip_prefix("./").map_or_else(|| word.into(), |name| folder.join(name));
    let number = |word: &str| word.parse().expect("it is an offset");
    // `put`, `size` and `get` work on files. Any other command is one of leaselab.
    let (status, text) = match command.splitn(4, ' ').collect::<Vec<_>>()[..] {
        ["put", file, offset, text] => write_at(&path(file), number(offset), text).map(|()| (0, String::new()))?,
        ["size", file, size] => open_for_writing(&path(file))?.set_len(number(size)).map(|()| (0, String::new()))?,
        ["get", file, offset] => {
            read_at(&path(file), number(offset)).map_or_else(|why| (1, why.to_string()), |content| (0, content))
        }
        _ => {
            let words = command.split(' ').flat_map(expand_repetition);
            let words = words.map(|word| path(&word).display().to_string()).collect::<Vec<_>>();
            let output = leaselab_in(folder, &words.iter().map(String::as_str).collect::<Vec<_>>()[..]);
            let status = output.status.code().expect("no signal ends it");
            (status, if status == 2 { stderr(&output) } else { stdout(&output) })
        }
    };
    Ok(format!("status {status}: {}", unwrapped(&text)))
}

/// Expands `3*word` in a command to `word1`, `word2` and `word3`. Other words stay unchanged.
fn expand_repetition(word: &str) -> Vec<String> {
    match word.split_once('*') {
        Some((times, word)) => (1..=times.parse().unwrap_or(0)).map(|number| format!("{word}{number}")).collect(),
        None => vec![word.to_owned()],
    }
}

/// Opens a file for writing and keeps its content. Creates it if it is missing.
fn open_for_writing(path: &Path) -> io::Result<File> {
    File::options().write(true).create(true).truncate(false).open(path)
}

/// Carries out the command `put`: writes a text at an offset of a file. `\n` in the text is a line feed.
fn write_at(path: &Path, offset: u64, text: &str) -> io::Result<()> {
    // Each character stands for one byte.
    let bytes = text.replace("\\n", "\n").chars().map(|char| char as u8).collect::<Vec<_>>();
    let mut file = open_for_writing(path)?;
    file.seek(SeekFrom::Start(offset))?;
    file.write_all(&bytes)
}

/// Carries out the command `get`: returns the size of a file, and the text in the 512 bytes at an offset.
fn read_at(path: &Path, offset: u64) -> io::Result<String> {
    let (mut file, mut bytes) = (File::open(path)?, Vec::new());
    let size = file.metadata()?.len();
    file.seek(SeekFrom::Start(offset))?;
    file.take(512).read_to_end(&mut bytes)?;
    Ok(format!("{size} bytes: {}", String::from_utf8_lossy(&bytes).trim_end_matches('\0')))
}
