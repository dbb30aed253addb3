//! The oracle shares no code with the evaluator.

use std::path::Path;

const EVALUATOR: [&str; 5] = [
    "lab_backend::",
    "lab_report::",
    "lab_session::",
    "lab_player::",
    "crate::",
];

/// All that it may name of the evaluator's packages: the raw state of the world, and its log.
const ALLOWED: [&str; 3] = [
    "use lab_backend::Backend;",
    "use lab_backend::LabState;",
    "use lab_backend::log::{EntryKind, WorldEvent};",
];

/// Methods of that state which say whether something works, and the modules that do.
const FORBIDDEN: [&str; 12] = [
    "serving",
    "observ",
    "Observ",
    ".is_broken(",
    ".is_failing(",
    ".serves(",
    ".works(",
    ".holds(",
    ".scripts",
    ".checkers",
    ".run_state(",
    "sim::",
];

#[test]
fn the_oracle_uses_nothing_of_the_evaluator() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/sim/oracle/reference");
    let folders = [folder.join("expectations"), folder];
    let files = folders.iter().flat_map(|it| std::fs::read_dir(it).unwrap());
    let files: Vec<_> = files
        .map(|it| it.unwrap().path())
        .filter(|it| it.is_file())
        .collect();
    assert!(files.iter().any(|it| it.ends_with("client.rs")));
    for file in files {
        let source = std::fs::read_to_string(&file).unwrap();
        for line in source.lines().filter(|it| !it.trim().starts_with("//")) {
            let leaves_the_folder = EVALUATOR.iter().any(|it| line.contains(it));
            let is_shared = (leaves_the_folder && !ALLOWED.contains(&line))
                || FORBIDDEN.iter().any(|it| line.contains(it));
            assert!(!is_shared, "{}: {line}", file.display());
        }
    }
}
