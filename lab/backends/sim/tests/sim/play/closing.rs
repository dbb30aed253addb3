//! The last lines of a report: outages, margins and doubts.

use lab_backend::doubts::Doubt;
use lab_report::report::{RunReport, Verdict};

use super::sourced::{FILES, ends};

fn doubts(report: &RunReport) -> Vec<&str> {
    report.doubts.iter().map(|it| it.name).collect()
}

fn limited(fault: &str, limit: &str) -> String {
    format!("{{ fault: {fault}, expect: {{ workload: user, pause: {{ at-most: {limit} }} }} }}")
}

#[test]
fn a_limit_counts_the_part_of_an_outage_before_its_step() {
    let steps = limited("{ node: n1, do: power-on }", "20s");
    let steps = format!("{{ fault: {{ node: n1, do: power-off }}, run: 20s }}, {steps}");
    let report = ends(Verdict::Failed, FILES, &steps);
    let outage = &report.workloads[0].outages[0];
    assert_eq!(report.limits[0].measured, Some(outage.took));
    assert!(report.closing[1].contains(" of 20.0 s, missed by "));
}

#[test]
fn an_outage_that_goes_on_says_so() {
    let steps = "fault: { node: all, do: power-off }, run: 1m, expect: { cluster: not-quorate }";
    let report = ends(Verdict::Passed, FILES, steps);
    assert!(report.closing[0].contains(", not ended"), "{report:?}");
}

#[test]
fn a_doubt_is_named_only_if_it_could_have_changed_the_verdict() {
    let kill = "{ node: n1, do: kill-service }";
    let off = "{ node: n1, do: power-off }";
    let cable = "{ nic: n1/lan, do: down, for: 8s }";
    for (fault, limit, verdict, named) in [
        (kill, "10s", Verdict::Failed, &["killed-service"][..]),
        (kill, "35s", Verdict::Passed, &["killed-service"]),
        (kill, "5m", Verdict::Passed, &[]),
        (off, "10s", Verdict::Failed, &[]),
        (cable, "10s", Verdict::Failed, &["unplugged-service"]),
        (cable, "3m", Verdict::Passed, &[]),
    ] {
        let report = ends(verdict, FILES, &limited(fault, limit));
        assert_eq!(doubts(&report), named, "{fault} {limit}");
    }
    let slow_start = format!("{FILES}times: {{ address-start: 20s }}\n");
    let steps = "{ do: move, role: fs2, to: n2,
        expect: { workload: user, pause: { at-most: 30s } } }";
    assert_eq!(
        doubts(&ends(Verdict::Passed, &slow_start, steps)),
        ["start-times"]
    );
}

#[test]
fn a_lower_limit_has_a_margin_too() {
    let steps = limited("{ node: n1, do: power-off }", "5m, at-least: 20s");
    let report = ends(Verdict::Passed, FILES, &steps);
    let [least, most] = [0, 1].map(|it| report.limits[it].margin.unwrap().seconds());
    assert!(least < 10.0 && (least + most - 280.0).abs() < 0.01);
    assert!(report.closing[1].starts_with("lower limit of `pause`"));
}

#[test]
fn a_pass_that_rests_on_the_watchdog_of_a_resource_host_says_so() {
    let steps = "{ fault: { resource: fs2/disk, do: stuck-io, on: n1 },
        expect: { role: fs2, is: online, node: n2, within: 30m } }";
    let report = ends(Verdict::Passed, FILES, steps);
    assert_eq!(doubts(&report), ["host-watchdog"]);
    let says = |it: &lab_report::summary::Line| it.ids.contains(&1146);
    assert!(!report.summary().iter().any(says), "no host has ended");
}

#[test]
fn the_outage_of_a_slow_disk_goes_on_when_its_hold_expires() {
    let server = "disk }\n        server: { type: File Server, depends: name and disk }\n";
    let lab = FILES.replace("disk }\n", server);
    // The hold expires at the very moment of a request.
    let steps = limited("{ lun: san/d2, do: slow, latency: 5s, for: 90s }", "20s");
    let report = ends(Verdict::Failed, &lab, &format!("run: 5s, {steps}"));
    assert!(report.workloads[0].outages[0].took.seconds() > 600.0);
    assert_eq!(doubts(&report), ["slow-disk"]);
}

/// `UPDATE_GOLDEN=1` writes the table anew.
#[test]
fn the_manual_has_the_table_of_doubts() {
    const HEAD: &str = "| doubt | how Windows may differ |\n| --- | --- |\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/coverage.md");
    let page = std::fs::read_to_string(path).unwrap();
    let (before, rest) = page.split_once(HEAD).unwrap();
    let (table, after) = rest.split_once("\n\n").unwrap();
    let rows = Doubt::ALL.iter().map(|it| it.words());
    let rows = Vec::from_iter(rows.map(|(name, text)| format!("| `{name}` | {text} |"))).join("\n");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, format!("{before}{HEAD}{rows}\n\n{after}")).unwrap();
    } else {
        assert_eq!(table, rows);
    }
}
