//! Tests that scenario files with the words of earlier releases are read.

use scenarios::Scenario;

#[test]
fn only_old_words_change_and_lines_stay() {
    let old = "# A story.\n[faults.cut-one]  # one\nevery = \"5s\"\n[[event]]\ndo = \"daemon-kill\"\nat = \"5s\"\n\
               host = \"A\"\n[decisions]\nunspared = true\nwith = [\"rejoin\", \"late_unused\"]\n";
    let new = "# A story.\n[faults.cut]  # one\nevery = \"5s\"\n[[event]]\ndo = \"kill-daemon\"\nat = \"5s\"\n\
               host = \"A\"\n[behaviours]\n\nwith = [\"rejoin\"]\n";
    let [old, new] = [old, new].map(|text| Scenario::parse("story", "story.toml", text).expect("it is a scenario"));
    let about_words = old.remarks.iter().filter(|remark| !new.remarks.contains(remark));
    assert_eq!(about_words.map(|remark| remark.line).collect::<Vec<_>>(), [2, 5, 8, 9, 10]);
    assert_eq!(Scenario { remarks: new.remarks.clone(), text: new.text.clone(), ..old }, new);
}
