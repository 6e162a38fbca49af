//! Tests `scenario import` as a user runs it: which file belongs to which host, where the output is written, and what
//! is refused.

use crate::support::{assert_misuse, folder, leaselab_in, root};
use std::path::Path;
use std::process::Output;

fn import(arguments: &[&str]) -> Output {
    leaselab_in(&root().join("tests/data/samples/incident"), &[&["scenario", "import"], arguments].concat())
}

/// Returns what the import writes to standard output.
fn written(arguments: &[&str]) -> String {
    let output = import(arguments);
    assert_eq!(output.status.code(), Some(0), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("it writes UTF-8")
}

fn is_misuse(arguments: &[&str], parts: &[&str]) {
    assert_misuse(&import(arguments), parts);
}

#[test]
fn a_file_belongs_to_the_host_that_is_named() {
    assert!(written(&["node1.status"]).contains("label = \"node1\""));
    assert!(written(&["alpha=node1.status"]).contains("label = \"alpha\""));
    assert!(written(&["--host", "beta", "node1.status"]).contains("label = \"beta\""));
    let parent = folder("import-hosts");
    // The first log contains the name of its host, so the name of the folder does not matter. The other two logs
    // contain none.
    let nameless = written_log().lines().filter(|line| !line.contains("daemon started")).collect::<Vec<_>>().join("\n");
    for (name, log) in [("gamma", &written_log()), ("epsilon", &nameless), ("zeta", &nameless.replace(":1:/", ":2:/"))]
    {
        std::fs::create_dir(parent.join(name)).expect("it can be made");
        std::fs::write(parent.join(name).join("sanlock.log"), log).expect("it can be written");
    }
    let named = |name: &str| parent.join(name).to_str().expect("UTF-8").to_owned();
    assert!(written(&[&named("gamma")]).contains("label = \"node1\""));
    assert!(written(&[&format!("delta={}", named("gamma"))]).contains("label = \"delta\""));
    let both = written(&[&named("epsilon"), &named("zeta")]);
    assert!(both.contains("label = \"epsilon\"") && both.contains("label = \"zeta\""), "{both}");
    is_misuse(&["a b=node1.status"], &["a b=node1.status", "letters", "\"a b\""]);
}

fn written_log() -> String {
    let log = root().join("tests/data/samples/incident/node1.sanlock.log");
    std::fs::read_to_string(log).expect("it is there")
}

#[test]
fn no_file_is_replaced_unless_asked() {
    let file = folder("import-force").join("incident.toml");
    let name = file.to_str().expect("UTF-8");
    let read = || std::fs::read_to_string(&file).expect("it is there");
    std::fs::write(&file, "mine\n").expect("it can be written");
    is_misuse(&["node1.status", "-o", name], &["incident.toml", "--force"]);
    assert_eq!(read(), "mine\n");
    assert!(written(&["node1.status", "-o", name, "--force"]).contains("\nleaselab simulate "));
    assert_eq!(read(), written(&["node1.status"]));
}

#[test]
fn what_says_nothing_is_named_and_what_is_wrong_is_refused() {
    let output = import(&["node1.status", "timeline.txt"]);
    assert_eq!(output.status.code(), Some(0));
    let told = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(told.starts_with("leaselab: timeline.txt: ") && told.lines().count() == 1, "{told}");
    is_misuse(&["timeline.txt"], &["timeline.txt: expected", "found nothing about leases"]);
    is_misuse(&["nothing.here"], &["nothing.here", "cannot read"]);
    is_misuse(&["node1.status", "--outage", "node9=5..6"], &["node9", "node1"]);
    is_misuse(&["node1.status", "--outage", "node1=6..5"], &["node1", "end"]);
    is_misuse(&["node1.status", "--outage", "node1"], &["HOST=FROM..TO"]);
    is_misuse(&["a=node1.status", "b=node1.sanlock.log"], &["host id 1", "NAME=FILE"]);
    is_misuse(&[], &["FILE"]);
}

/// Unpacks a golden image into a file of this folder.
fn image(folder: &Path, name: &str) -> String {
    let packed = root().join(format!("tests/data/golden/{name}.img.xz"));
    let packed = std::fs::read(packed).expect("it is there");
    let file = folder.join(format!("{name}.img"));
    let mut image = std::fs::File::create(&file).expect("it can be made");
    std::io::copy(&mut lzma_rust2::XzReader::new(&packed[..], true), &mut image).expect("it is xz");
    file.to_str().expect("UTF-8").to_owned()
}

#[test]
fn a_lease_disk_is_imported_alone_and_beside_files() {
    let folder = folder("import-image");
    let disk = image(&folder, "s512-05-res1-held-h2-g1-lver1");
    let alone = written(&["--from-image", &disk]);
    for part in ["name = \"host2\"", "name = \"RES1\"", "# a process on host-id-2 holds RES1."] {
        assert!(alone.contains(part), "{part} in\n{alone}");
    }
    let anonymous = written(&["--from-image", &disk, "--anonymise"]);
    assert!(["name = \"host", "host-id", "RES", "\"LS\""].iter().all(|name| !anonymous.contains(name)), "{anonymous}");
    let file = folder.join("mine.toml");
    std::fs::write(&file, "mine\n").expect("it can be written");
    is_misuse(&["--from-image", &disk, "-o", file.to_str().expect("UTF-8")], &["mine.toml", "--force"]);
    is_misuse(&["--from-image", "nothing.here"], &["nothing.here", "cannot read"]);
    is_misuse(&["--from-image", "."], &[".: expected lease disks in this directory"]);
    is_misuse(&["--from-image", "timeline.txt"], &["timeline.txt: expected a raw image"]);
}
