//! `explain`, and what is said to a command that does not exist.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::{looksalive, root, text};

fn explained(topic: &str) -> Json {
    let output = looksalive(&["explain", topic, "--format", "json"]);
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Topics, and parts of their explanations.
const EXPECTED: &[(&str, [&str; 3])] = &[
    (
        "1135",
        ["(Critical)", "https://", "conformance run events/1135"],
    ),
    (
        "0x800713ae",
        ["error 5038", "ERROR_RESOURCE_FAILED", "https://"],
    ),
    (
        "samesubnetthreshold",
        [
            "2019 to 2025: 3 to 120 or 0xFFFFFFFF, default 20",
            "same-subnet.missed",
            "https://",
        ],
    ),
    (
        "event 1069",
        ["(Error)", "resource failed", "looksalive run "],
    ),
    ("5050", ["NODE_DOWN", "not an active member", "https://"]),
    ("HostRecordTTL", ["may cache", "default 1200", "https://"]),
    (
        "1205",
        [
            "means      A role did not come completely",
            "likely",
            "check",
        ],
    ),
    ("1001", ["internal check", "bug check", "line, module"]),
    (
        "0x9e 0x80090327 5893",
        ["USER_MODE_HEALTH", "SEC_E_CERT", "INSTANCE_ID"],
    ),
    ("1146", ["(RHS)", "1230", "https://"]),
    ("5120", ["often the network", "c000020c", "event-id-5120"]),
    (
        "0xC000020C",
        ["STATUS_CONNECTION_DISCONNECTED", "owner", "check"],
    ),
    (
        "19407",
        [
            "means      SQL Server: the lease",
            "paging",
            "lease-timeout-diagnostics",
        ],
    ),
    (
        "RegisterAllProvidersIP",
        ["DNS", "default 0", "mscs/registerallprovidersip"],
    ),
    (
        "983 35250, 41005",
        ["error 983", "error 35250", "error 41005"],
    ),
    (
        "events 1135 1177 5942",
        ["event 1135", "event 1177", "likely"],
    ),
    (
        "5942 1686",
        ["PROVIDER_FAILED", "event 1686", "is disabled"],
    ),
    (
        "Cluster Shared Volume 'V' ('D') has entered a paused state because of '(c00000b5)'.",
        ["event 5120", "status c00000b5", "timeout"],
    ),
    (
        "WARN [RHS] Resource db IsAlive has indicated failure.",
        ["row of a log", "health check: db", "looksalive why"],
    ),
];

#[test]
fn an_event_an_error_and_a_property_are_explained() {
    for (topic, parts) in EXPECTED {
        let printed = text(&looksalive(&["explain", topic]).stdout);
        assert!(parts.iter().all(|it| printed.contains(it)), "{printed}");
    }
    let unknown = looksalive(&["explain", "SameSubnetTreshold"]);
    assert_eq!(unknown.status.code(), Some(1));
    assert!(text(&unknown.stderr).contains("`SameSubnetThreshold`"));
    assert_eq!(explained("event 3343"), Json::Array(Vec::new()));
}

/// The numbers in the functions and tables that give notices their events.
fn logged_events() -> BTreeSet<u16> {
    let files = [
        "event",
        "name_event",
        "notice/event_id",
        "notice/reason",
        "shared_volume",
    ];
    let read =
        |name| std::fs::read_to_string(root().join(format!("emulator/logic/base/src/{name}.rs")));
    let sources = files.map(|it| read(it).unwrap());
    let code = sources
        .iter()
        .flat_map(|it| it.lines())
        .filter(|it| !it.contains("//"));
    let words = code.flat_map(|it| it.split(|c: char| !c.is_alphanumeric() && c != '_'));
    words
        .filter_map(|it| it.parse().ok())
        .filter(|it| *it >= 1_000)
        .collect()
}

#[test]
fn every_logged_event_is_explained_and_has_a_lab_or_case() {
    let events = logged_events();
    assert!(events.len() > 100 && events.contains(&1177), "{events:?}");
    for id in test_depth::sample(10, events) {
        let found = &explained(&format!("event {id}"))[0];
        let has = |key: &str| found[key].as_array().is_some_and(|it| !it.is_empty());
        assert!(
            has("sources") && (has("meaning") || found["when"].is_string()),
            "{id}"
        );
        assert!(has("labs") || has("cases"), "{id}");
        let sources = found["sources"].as_array().unwrap();
        let distinct = BTreeSet::from_iter(sources.iter().map(Json::as_str));
        assert_eq!(distinct.len(), sources.len(), "{id} repeats a source");
        let is_harmless = found["label"] == "Information" || id == 1011;
        assert!(is_harmless || has("causes") && has("checks"), "{id}");
    }
}

#[test]
fn a_mistyped_command_gets_the_one_that_was_meant() {
    let habits = [
        ("status", "inspect"),
        ("rn", "run"),
        ("test", "run"),
        ("gui", "open"),
        ("tickets", "lessons"),
        ("kill n1", "fault n1 power-off"),
        ("cluster mvoe", "cluster move"),
        ("evict", "cluster evict"),
        ("mine.lab.yaml", "run mine.lab.yaml"),
        ("Get-ClusterNode", "pwsh -- -Command Get-ClusterNode"),
    ];
    for (typed, meant) in habits {
        let output = looksalive(&typed.split(' ').collect::<Vec<_>>());
        let printed = text(&output.stderr);
        assert_eq!(output.status.code(), Some(64));
        assert!(
            printed.contains(&format!("`looksalive {meant}`")),
            "{printed}"
        );
    }
}

#[test]
fn help_is_asked_for_as_in_other_programs() {
    let printed = |line: &str| {
        let output = looksalive(&Vec::from_iter(line.split(' ')));
        assert_eq!(output.status.code(), Some(0), "{line}");
        output.stdout
    };
    for (typed, meant) in [
        ("help", "--help"),
        ("/?", "--help"),
        ("help run", "run --help"),
        ("run /?", "run --help"),
        ("run mine -?", "run --help"),
        ("cluster help move", "cluster move --help"),
    ] {
        assert_eq!(printed(typed), printed(meant), "{typed}");
    }
}

#[test]
fn a_habit_of_another_tool_gets_its_fix() {
    for (typed, tip) in [
        ("list", "`looksalive run` lists the built-in labs"),
        ("run mine -Verbose", "write `--verbose` for `-Verbose`"),
        ("run mine -Seed 2", "write `--seed` for `-Seed`"),
        ("new x --nodes 3", "then edit `nodes` in its file"),
        ("new x --templat file-server", "'--template'"),
    ] {
        let output = looksalive(&typed.split(' ').collect::<Vec<_>>());
        assert_eq!(output.status.code(), Some(64));
        let printed = text(&output.stderr);
        assert!(printed.contains(tip), "{typed}: {printed}");
    }
}
