//! The short names by which commands find a lab.

use crate::commands::{command, text};

#[test]
fn a_lab_is_found_without_its_ending_and_a_lesson_by_number_or_name() {
    let folder = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| {
        command(arguments)
            .current_dir(folder.path())
            .output()
            .unwrap()
    };
    assert!(run(&["new", "mine"]).status.success());
    // Such as the folder of its reports.
    std::fs::create_dir(folder.path().join("mine")).unwrap();
    for (name, lab) in [
        ("mine", "mine ("),
        ("6", "majority ("),
        ("majority", "majority ("),
    ] {
        let output = run(&["run", name]);
        assert!(output.status.success(), "{}", text(&output.stderr));
        assert!(text(&output.stdout).starts_with(lab), "{name}");
    }
    let missing = run(&["run", "yours"]);
    assert_eq!(missing.status.code(), Some(64));
    assert!(text(&missing.stderr).contains("no such file, built-in lab or lesson"));
}
