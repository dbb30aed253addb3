//! `-v` and `RUST_LOG`.

use super::{command, text};

const LAB: &str = "
lab: 6
name: logged
vars:
  password: { default: Tr0ub4dor }
networks: { lan: { subnet: 10.1.1.0/24 } }
nodes: { 'n[1-3]': { networks: [lan] } }
cluster: { name: C1, address: 10.1.1.100 }
scenario:
  - { do: set, property: Description, value: '${var.password}' }
  - { do: exec, node: n1, command: login -p hunter2 }
  - fault: { node: n1, do: power-off }
  - expect: { node: n1, is: up, where: n2, within: 2m }
";

/// Returns the standard output and the log of a command.
fn logged(arguments: &[&str], filter: &str) -> (String, String) {
    let mut command = command(arguments);
    command.env_remove("LOOKSALIVE_LOG").env("RUST_LOG", filter);
    let output = command.output().unwrap();
    (text(&output.stdout), text(&output.stderr))
}

#[test]
fn run_audit_and_why_log_their_decisions_only_when_asked_and_without_secrets() {
    let folder = tempfile::tempdir().unwrap();
    let lab = folder.path().join("lab.yaml").display().to_string();
    std::fs::write(&lab, LAB).unwrap();
    let commands: [([&str; 2], &[&str], &str); 3] = [
        (
            ["run", &lab],
            &[
                "step in line 12: begins",
                "step in line 13: failed",
                "n1 is down for n2",
                "verdict: failed",
            ],
            "step in line 13: waits",
        ),
        (
            ["audit", "fixtures/listings/one-possible-owner.txt"],
            &[
                "failure{of=",
                "down=[\"",
                "fix tried",
                "helps=true",
                "verdict: Failed",
            ],
            "variant 0: ",
        ),
        (
            ["why", "fixtures/logs/silent-node.txt"],
            &[
                "read file.name=",
                "NodeLost",
                " follows from ",
                "replay{of=",
            ],
            "silent-node.txt:3 matches HeartbeatsMissed",
        ),
    ];
    for ([name, input], decisions, detail) in commands {
        let (plain, unasked) = logged(&[name, input], "");
        assert!(
            !unasked.contains("INFO") && !unasked.contains("WARN"),
            "{unasked}"
        );
        let (_, info) = logged(&[name, input, "-v"], "");
        for decision in decisions {
            assert!(info.contains(decision), "{decision}\n{info}");
        }
        assert!(!info.contains(detail), "{info}");
        let (printed, debug) = logged(&[name, input], "debug");
        assert!(debug.contains(detail), "{detail}\n{debug}");
        assert!(
            !debug.contains("Tr0ub4dor") && !debug.contains("hunter2"),
            "{debug}"
        );
        assert_eq!(printed, plain);
    }
}
