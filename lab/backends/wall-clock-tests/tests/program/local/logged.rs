//! What `-v` and `RUST_LOG` make a lab log.

use crate::local::bench::Bench;

fn log(bench: &Bench, uid: &str, name: &str) -> String {
    let path = bench.root().join(uid).join(format!("logs/{name}.log"));
    std::fs::read_to_string(path).unwrap()
}

#[test]
fn a_verbose_lab_logs_requests_in_its_daemon_and_its_nodes() {
    let bench = Bench::new("local");
    let up = bench.json(&[&bench.up_line()[..], &["-vv"]].concat());
    bench.all_are_members();
    assert!(bench.run(&["cluster", "pause", "n1"]).status.success());
    for (name, spans) in [
        ("lab", "}:request{id="),
        ("n1", r#"node{name="n1"}:request{id="#),
    ] {
        let log = log(&bench, up["uid"].as_str().unwrap(), name);
        let request = log
            .lines()
            .find(|it| it.contains("received") && it.contains("PauseNode"));
        let request = request.unwrap_or_else(|| panic!("{log}"));
        assert!(
            request.contains(r#"lab{name="small""#) && request.contains(spans),
            "{request}"
        );
    }
}

#[test]
fn a_lab_logs_no_diagnostics_unless_asked() {
    let bench = Bench::new("local");
    let uid = bench.up();
    assert!(!log(&bench, &uid, "lab").contains("INFO"));
    assert!(!log(&bench, &uid, "n1").contains("INFO"));
}
