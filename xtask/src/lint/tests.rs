//! Tests of the files that each check selects, and that syntax errors in suites are found.

use super::*;
use checks::SHELL_SYNTAX;

fn files_of(name: &str, tree: &Tree, exempt: &[&str]) -> String {
    let check = CHECKS.iter().find(|it| it.name == name).unwrap();
    let exempt = exempt.iter().copied().collect();
    check.files(tree, &exempt).join(" ")
}

#[test]
fn old_files_are_only_parsed_and_tests_have_no_type_checker() {
    let tree = Tree::from([
        ("conformance/suites/new.py", ""),
        ("lab/new.py", ""),
        ("lab/old.py", ""),
        ("lab/tests/new.py", ""),
        ("scripts/new", "#!/usr/bin/env bash\n"),
        ("src/main.rs", "#![allow(sh)]\n"),
    ]);
    let files = |name| files_of(name, &tree, &["lab/old.py"]);
    assert!(files("python syntax").contains("lab/old.py"));
    let new = "conformance/suites/new.py lab/new.py lab/tests/new.py";
    assert_eq!(files("ruff"), new);
    assert_eq!(files("mypy"), "lab/new.py");
    assert_eq!(files("shellcheck"), "scripts/new");
}

#[test]
fn a_syntax_error_planted_at_the_end_of_any_suite_is_found() {
    let tree = Tree::of_workspace().unwrap();
    let files = SHELL_SYNTAX.files(&tree, &exempt::read(&tree).unwrap());
    for full_tier in [
        "conformance/suites/kubernetes/kubernetes.sh",
        "scripts/fuzz",
    ] {
        assert!(files.contains(&full_tier));
    }
    let scratch = tempfile::tempdir().unwrap();
    let verdict = |text: &str| SHELL_SYNTAX.apply_to_text(scratch.path(), text).unwrap().0;
    // Samples are read by `sh`, unless their first line names bash.
    for file in files.into_iter().filter(|it| !it.ends_with(".bash")) {
        let text = tree.text(file).unwrap();
        assert_eq!(verdict(text), Verdict::Passed, "{file}");
        let planted = verdict(&format!("{text}\nif then\n"));
        assert!(matches!(planted, Verdict::Failed(_)), "{file}");
    }
}

#[test]
fn a_check_that_misses_its_planted_fault_fails() {
    let blind = Check {
        name: "blind",
        script: "true",
        ..SHELL_SYNTAX
    };
    let scratch = tempfile::tempdir().unwrap();
    let (verdict, _) = blind.prove(scratch.path()).unwrap();
    assert!(matches!(verdict, Verdict::Failed(_)));
}

#[test]
fn the_list_of_exempt_files_can_shrink_but_not_grow() {
    let tree = Tree::of_workspace().unwrap();
    let list = tree.text(exempt::LIST).unwrap();
    let old = "lab/page/web/dom.js";
    let shrunk = list.replace(old, &format!("-{old}"));
    assert!(!exempt::parse(&shrunk).unwrap().contains(old));
    assert!(exempt::parse(&format!("{list}new.sh\n")).is_err());
    assert!(exempt::parse(&list.replace(old, "new.js")).is_err());
    assert!(exempt::read(&Tree::from([(exempt::LIST, list)])).is_err());
}
