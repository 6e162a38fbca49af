//! `session FILE SUITE CACHE OUTPUTS`: runs the commands of a text or of a record on emulated hosts, and prints the
//! new record.

use cluster::{Image, Session, SessionStep, Suite, Watch};
use std::error::Error;
use std::path::Path;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [file, suite, cache, outputs] = &arguments[..] else { return Err("expected FILE SUITE CACHE OUTPUTS".into()) };
    let suite = Suite::ALL.into_iter().find(|known| known.name() == suite).ok_or("expected a suite")?;
    let text = std::fs::read_to_string(file)?;
    let steps = serde_json::from_str(&text).map_or_else(|_| SessionStep::all_of(&text), |old: Session| old.steps);
    let watch = Watch::new(&|_| {}, &|| true);
    let image = Image::open(suite, None, Path::new(cache), watch)?;
    let session = Session::run(steps, &image, Path::new(outputs), watch)?;
    println!("{}", serde_json::to_string_pretty(&session)?);
    Ok(())
}
