//! `--var`.

use std::fs;

use super::{looksalive, text};

const LAB: &str = "
lab: 6
name: sized
vars:
  n: { type: int, default: 3, max: 5 }
  unused: { default: '' }
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-${var.n}]': { networks: [lan] } }
cluster: { name: C1, address: 10.1.1.100 }
scenario:
  - { run: 1m, expect: { votes: { total: 5 } } }
";

#[test]
fn a_value_overrides_the_default_and_is_validated_like_it() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("lab.yaml").display().to_string();
    fs::write(&path, LAB).unwrap();
    let run = |more: &[&str]| looksalive(&[&["run", &path], more].concat());
    assert_eq!(run(&[]).status.code(), Some(1));
    let last_counts = ["--var", "n=1", "--var", "n=5", "--var", "unused=a: '#b'\n"];
    assert_eq!(run(&last_counts).status.code(), Some(0));
    for (assignment, why) in [
        ("n=6", "the value comes from `--var n="),
        ("n=many", "many"),
        ("m=1", "its variables are n, unused"),
        ("n", "write NAME=VALUE"),
    ] {
        let refused = run(&["--var", assignment]);
        assert_eq!(refused.status.code(), Some(64));
        assert!(text(&refused.stderr).contains(why), "{assignment}");
    }
    let checked = looksalive(&["check", &path, "--var", "n=4"]);
    assert!(text(&checked.stdout).contains("4 nodes"));
}

#[test]
fn without_a_lab_file_it_is_refused() {
    let refused = looksalive(&["swarm", "--seeds", "1", "--var", "n=1"]);
    assert_eq!(refused.status.code(), Some(64));
}

#[test]
fn the_text_that_other_processes_read_has_the_values() {
    let value = "a: '#b' \"{n}\"\n";
    let overrides = [("n", "5"), ("unused", value)].map(|(k, v)| (k.to_owned(), v.to_owned()));
    let text = LAB.replace("name: sized", "name: sized\nabout: ${var.unused}");
    let lab = lab_file::check_with("lab", text.as_bytes(), &overrides.into()).lab;
    let again = lab_file::check("lab", lab.unwrap().text.as_bytes())
        .lab
        .unwrap();
    assert_eq!(
        (again.nodes.len(), again.about.title),
        (5, Some(value.to_owned()))
    );
}

const WITH_PASSWORD: &str = "lab: 6
name: shop-db
vars: { password: { default: Tr0ub4dor } }
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'node[1-3]': { networks: [lan], env: { PGPASSWORD: '${var.password}' } } }
cluster: { name: C1, address: 10.1.1.100 }
report: { formats: [html, tap] }
scenario: [{ fault: { node: node1, do: power-off } }, { expect: { cluster: quorate } }]
";

#[test]
fn a_weak_password_changes_no_report_and_no_saved_lab() {
    let outputs = |password: &str| {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("a.lab.yaml"), WITH_PASSWORD).unwrap();
        for line in [
            "run a --report .",
            "replay a --seed 1 --for 5m --save b.yaml",
        ] {
            let mut command = super::command(&Vec::from_iter(line.split(' ')));
            command.arg(format!("--var=password={password}"));
            let output = command.current_dir(folder.path()).output().unwrap();
            assert!(output.status.success(), "{password}: {output:?}");
        }
        let names = "report.json junit.xml events.ndjson report.tap report.html b.yaml";
        let read = |name| std::fs::read_to_string(folder.path().join(name)).unwrap();
        Vec::from_iter(
            names
                .split(' ')
                .map(|name| (name, read(name).matches("xxxx").count())),
        )
    };
    let unmasked = outputs("Unu5ed.value");
    let weak = "1 true passed verdict testcase center within Online power-off node2 shop-db";
    for password in weak.split(' ') {
        assert_eq!(outputs(password), unmasked, "{password}");
    }
}

#[test]
fn the_users_own_lab_files_keep_their_secrets() {
    let folder = tempfile::tempdir().unwrap();
    let misspelled = WITH_PASSWORD.replace("networks: [", "netwroks: [");
    std::fs::write(folder.path().join("a.lab.yaml"), misspelled).unwrap();
    for arguments in [&["check", "--fix", "a"][..], &["new", "b", "--from", "a"]] {
        let mut command = super::command(arguments);
        let output = command.current_dir(folder.path()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    let read = |name| std::fs::read_to_string(folder.path().join(name)).unwrap();
    assert_eq!(read("a.lab.yaml"), WITH_PASSWORD);
    assert_eq!(read("b.lab.yaml"), WITH_PASSWORD.replace("shop-db", "b"));
}
