//! Keys and `do: set` take what the cluster takes, and a run says where its settings are not real.

use base::property::NONE;
use lab_file::model::Lab;
use lab_file::properties::{CLUSTER, GROUP, NETWORK, RESOURCE, Row, Unit};
use lab_file::{Rule, Severity};
use lab_report::report::{RunReport, Verdict};
use sim::{Options, play};

use super::spelling::{lab, text};

const FORMED: &str = "scenario:\n  - expect: { role: web, is: online, within: 2m }\n";

/// Writes the lab with entries at its marks, and with steps after it has formed.
fn written(entries: &[(&str, &str)], steps: &[&str]) -> String {
    let steps: String = steps.iter().flat_map(|it| ["  - ", it, "\n"]).collect();
    text(entries) + FORMED + &steps
}

fn found(text: &str) -> Vec<(Severity, Rule)> {
    let all = lab_file::check("x", text.as_bytes()).diagnostics;
    all.iter().map(|it| (it.severity, it.rule)).collect()
}

fn accepted(text: &str) -> Option<Lab> {
    lab_file::check("x", text.as_bytes()).lab
}

fn run(text: &str) -> RunReport {
    play(&lab(text), Options::new(1)).unwrap()
}

/// Compares a key and a step with what a running cluster says to the value.
fn assert_agreement(release: &str, (mark, target): (&str, &str), name: &str, value: u32) {
    let release = format!("release: {release}");
    let entry = format!("{name}: {value}");
    let set = format!("do: set, property: {name}, value: {value}{target}");
    let by_step = |more| written(&[("cluster", &release)], &[&format!("{{ {set}{more} }}")]);
    // A step that expects a refusal passes its value on to the cluster.
    let takes = run(&by_step(", refused: true")).verdict == Verdict::Failed;
    assert_eq!(accepted(&by_step("")).is_some(), takes, "{release}, {set}");
    let by_key = accepted(&written(&[("cluster", &release), (mark, &entry)], &[]));
    let is_real = by_key.is_some_and(|it| it.setting_notes.short_timers.is_empty());
    assert_eq!(is_real, takes, "{release}, {entry}");
}

#[test]
fn keys_and_steps_take_what_the_cluster_takes() {
    let objects = [
        (("cluster", ""), CLUSTER),
        (("network", ", network: heart"), NETWORK),
        (("role", ", role: web"), GROUP),
        (("resource", ", resource: web/prog"), RESOURCE),
    ];
    // These depend on another property, or on the type of the resource.
    let apart = ["Failback", "RestartPeriod", "RetryPeriod", "HostRecordTTL"];
    for (object, table) in objects {
        for Row { name, unit, .. } in table.rows() {
            if !matches!(unit, Unit::Count | Unit::Time(_))
                || apart.iter().any(|it| name.contains(it))
            {
                continue;
            }
            for (release, values) in [("2008", [1, 11, 2_001]), ("2022", [0, 121, 3_000_000])] {
                for value in values {
                    assert_agreement(release, object, name, value);
                }
            }
        }
    }
}

#[test]
fn what_the_release_refuses_is_an_error() {
    let name = "ip: { type: ip-address, address: 10.0.0.101 }, \
                name: { type: network-name, name: WEB, depends: ip, PublishPTRRecords: 7 }, prog:";
    let key = |mark, entry| written(&[(mark, entry)], &[]);
    let step = |keys| written(&[], &[&format!("{{ do: set, {keys} }}")]);
    let all = [
        key("cluster", "release: 2008r2, SameSubnetThreshold: 40"),
        key("cluster", "heartbeat: { cross-site: { every: 1m } }"),
        key("cluster", "SameSubnetThreshold: 2"),
        key("role", "failover: { within: 90m }"),
        written(
            &[("cluster", "release: 2008"), ("role", "locked: true")],
            &[],
        ),
        written(&[], &[]).replace("prog:", name),
        step("property: SameSubnetThreshold, value: 4294967295"),
        step("property: SameSubnetDelay, value: 100"),
        step("property: SameSubnetTreshold, value: 10"),
        step("property: ClusterName, value: C2"),
        step("property: HostRecordTTL, value: 5, resource: web/prog"),
    ];
    for text in all {
        assert!(matches!(found(&text)[..], [(Severity::Error, _)]), "{text}");
    }
}

#[test]
fn a_step_may_expect_the_refusal_or_raise_the_level_first() {
    let refused = "{ do: set, property: SameSubnetThreshold, value: 500, refused: 87 }";
    assert_eq!(run(&written(&[], &[refused])).verdict, Verdict::Passed);
    let old = [("cluster", "release: 2012r2")];
    let set = "{ do: set, property: CrossSiteDelay, value: 500 }";
    assert!(accepted(&written(&old, &[set])).is_none());
    assert!(accepted(&written(&old, &["do: update-functional-level", set])).is_some());
}

#[test]
fn a_step_takes_its_value_as_the_key_does() {
    let trace = |delay: &str, dynamic: &str| {
        let set = |name, value| format!("{{ do: set, property: {name}, value: {value} }}");
        let steps = [set("SameSubnetDelay", delay), set("DynamicQuorum", dynamic)];
        let report = run(&written(&[], &[&steps[0], &steps[1]]));
        assert_eq!(report.verdict, Verdict::Passed);
        report.trace
    };
    assert_eq!(trace("2s", "$false"), trace("2000", "0"));
}

#[test]
fn zero_and_the_largest_number_reach_the_cluster() {
    use lab_session::session::{Of, PlainReply};
    let resource = Of::Resource("web".into(), "prog".into());
    for (mark, of, name, values) in [
        (
            "cluster",
            &Of::Cluster,
            "ResiliencyDefaultPeriod",
            [0, NONE],
        ),
        ("cluster", &Of::Cluster, "QuarantineDuration", [0, NONE]),
        ("cluster", &Of::Cluster, "QuarantineThreshold", [0, NONE]),
        (
            "role",
            &Of::Group("web".into()),
            "FailoverThreshold",
            [0, NONE],
        ),
        (
            "role",
            &Of::Group("web".into()),
            "FailoverPeriod",
            [0, 1_193],
        ),
        ("resource", &resource, "RestartThreshold", [0, NONE]),
        ("resource", &resource, "RestartDelay", [0, NONE - 1]),
        ("resource", &resource, "RestartPeriod", [0, NONE - 1]),
    ] {
        for value in values {
            let text = written(&[(mark, &format!("{name}: {value}"))], &[]);
            let mut session = sim::open(lab(&text), Options::new(1)).unwrap();
            session.run_until(std::time::Duration::from_secs(5), |_| false);
            let told = session.property(None, of, name).unwrap();
            assert_eq!(told, PlainReply::Value(value.to_string()), "{name}");
        }
    }
}

#[test]
fn a_short_timer_passes_and_is_reported() {
    let report = run(&written(&[("cluster", "SameSubnetDelay: 100")], &[]));
    assert_eq!(report.verdict, Verdict::Passed);
    let line = "short timer: SameSubnetDelay is 100ms; release 2022 takes 250ms at least (line 5)";
    assert_eq!(report.settings.lines().collect::<Vec<_>>(), [line]);
    let json = serde_json::to_value(&report).unwrap();
    assert_eq!(json["short_timers"][0]["property"], "SameSubnetDelay");
}

#[test]
fn a_property_without_effect_makes_a_run_inconclusive() {
    let create = "{ do: create, resource: web/p, \
                  as: { type: generic-application, command: p, UseNetworkName: 1 } }";
    let ways: [(&[(&str, &str)], &str); 5] = [
        (
            &[],
            "{ do: set, property: witnessrestartinterval, value: 600 }",
        ),
        (
            &[],
            "{ do: set, property: GroupStartDelay, value: 5, role: web }",
        ),
        (
            &[],
            "{ do: set, property: UseNetworkName, value: 1, resource: prog }",
        ),
        (&[("resource", "InteractWithDesktop: 1")], "run: 1s"),
        (&[], create),
    ];
    for (entries, step) in ways {
        let text = written(entries, &[step]);
        assert_eq!(
            found(&text),
            [(Severity::Warning, Rule::NoEffect)],
            "{text}"
        );
        let report = run(&text);
        assert_eq!(report.verdict, Verdict::Inconclusive, "{text}");
        assert_eq!(report.settings.properties_without_effect.len(), 1);
        assert!(report.why.is_some());
    }
    let elsewhere = "{ do: set, property: AutoBalancerMode, value: 0, backends: local }";
    assert_eq!(run(&written(&[], &[elsewhere])).verdict, Verdict::Passed);
}

#[test]
fn an_error_refuses_the_file_after_any_number_of_warnings() {
    let mut steps = vec!["{ do: set, property: AutoBalancerMode, value: 0 }"; 250];
    steps.push("{ do: set, property: AutoBalancerMode, value: 9 }");
    assert!(accepted(&written(&[], &steps)).is_none());
}
