//! The summary has what decided a run: quorum, failures, event numbers and every long wait.

use lab_report::report::RunReport;
use lab_report::story::Topic;
use lab_report::summary::{Line, Row, shorten};
use sim::{Options, play};

const WEB: &str = "roles: { web: { PreferredOwners: [n1],
    resources: { app: { type: generic-application, command: sleep 9 } } } }";
const MACHINES: &str = "roles: { 'vm[1-36]': { resources: { vm: { type: virtual-machine } } } }";
const GROUP: &str = "roles: { ag: { resources: { ag: { type: sql-server-availability-group,
    replicas: { n1: { commit: synchronous, failover: automatic },
      n2: { commit: synchronous, failover: automatic } } } } } }";

fn run(cluster: &str, steps: &str) -> RunReport {
    let text = format!(
        "lab: 6
name: summary
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes: {{ 'n[1-3]': {{ networks: [lan] }} }}
storage:
  san: {{ kind: iscsi, luns: {{ data: 1GiB }} }}
  old: {{ kind: iscsi, hold-io: false, luns: {{ data: 1GiB }} }}
cluster: {{ name: C1, address: 10.0.0.100, {} }}
scenario: [expect: {{ role: '*', is: online, within: 2m }}, run: 10s, {steps}]",
        cluster.replace('\n', " ")
    );
    play(&super::spelling::lab(&text), Options::new(1)).unwrap()
}

fn words(line: &Line) -> String {
    format!("{} {:?}\n", line.sentence.say, line.ids)
}

fn summary(cluster: &str, steps: &str) -> String {
    run(cluster, steps).summary().iter().map(words).collect()
}

#[track_caller]
fn assert_has(text: &str, wanted: &[&str]) {
    for it in wanted {
        assert!(text.contains(it), "no {it:?} in\n{text}");
    }
}

#[test]
fn a_loss_of_quorum_has_its_events_and_its_roles() {
    let text = summary(WEB, "{ fault: { node: [n2, n3], do: power-off }, run: 5m }");
    let wanted = [
        "n2, n3 lose power.",
        "n2, n3 are detected as down by n1. [1135]",
        "n1 ends its cluster service: quorum lost. web goes down. [1177]",
    ];
    assert_has(&text, &wanted);
    // Once in each of its two services, though the second one counts again and again.
    assert_eq!(text.matches("n1 has no quorum").count(), 2, "{text}");
}

#[test]
fn roles_that_fare_alike_share_a_line() {
    let text = summary(MACHINES, "{ fault: { node: n1, do: power-off }, run: 6m }");
    assert_has(
        &text,
        &["36 virtual machines (vm1–vm36) are online on n2, n3."],
    );
    for what in ["are Unmonitored. [1681]", "fail over from n1 to n2, n3."] {
        let lines: Vec<_> = text.lines().filter(|it| it.contains(what)).collect();
        assert!(
            matches!(lines[..], [it] if it.starts_with("36 virtual machines")),
            "{text}"
        );
    }
    assert!(text.lines().count() < 30, "{text}");
}

#[test]
fn a_long_summary_folds_nothing_that_is_decisive() {
    let moves = "{ do: move, role: web, to: n2 }, { do: move, role: web, to: n1 }";
    let outage = "{ fault: { node: [n2, n3], do: power-off, for: 30s }, run: 5m }";
    let failure = "{ fault: { resource: web/app, do: fail, entry: is-alive, for: 3m }, run: 4m }";
    let steps = [moves, outage, moves, failure, outage, "run: 1m"];
    let lines = run(WEB, &steps.join(", ")).summary();
    let rows = shorten(&lines);
    assert!(rows.iter().any(|it| matches!(it, Row::Folded(_))));
    let is_shown = |line: &Line| {
        rows.iter().any(|row| match row {
            Row::Line(it) => *it == line,
            Row::Repeated(it, _, until) => it.sentence == line.sentence && line.at <= *until,
            Row::Folded(_) => false,
        })
    };
    for kind in ["uorum", "has failed", "fails on", "Waited"] {
        let mut alike = lines.iter().filter(|it| it.sentence.say.contains(kind));
        assert!(alike.clone().count() > 1 && alike.all(is_shown), "{kind}");
    }
}

#[test]
fn a_line_that_comes_again_and_again_is_counted() {
    let cycle = "{ do: offline, role: web }, run: 10s, { do: online, role: web }";
    let lines = run(WEB, &format!("repeat: {{ times: 30, steps: [{cycle}] }}")).summary();
    let rows = shorten(&lines);
    let count = |row: &Row<'_>| match row {
        Row::Line(_) => 1,
        Row::Repeated(_, count, _) | Row::Folded(count) => *count,
    };
    assert!(rows.len() <= 40, "{rows:?}");
    assert_eq!(rows.iter().map(count).sum::<usize>(), lines.len());
}

#[test]
fn a_failed_step_stands_at_its_time_beside_the_wait_that_it_did_not_outlast() {
    let step = "{ fault: { node: n1, do: power-off },
        expect: { role: '*', is: online, node: n2, within: 1m } }";
    let lines = run(MACHINES, &step.replace('\n', " ")).summary();
    let place = |topic| lines.iter().position(|it| it.sentence.topic == topic);
    assert!(place(Topic::Fault) < place(Topic::Failure));
    let text: String = lines.iter().map(words).collect();
    assert_has(
        &text,
        &["Still waiting after 3", "(ResiliencyDefaultPeriod)"],
    );
}

/// Parts of a cluster, steps, and how the wait that follows is named.
#[rustfmt::skip]
const WAITS: &[(&str, &str, &str, &str)] = &[
    (WEB, "", "fault: { node: n1, do: power-off }",
        "heartbeats of n1 (SameSubnetDelay × SameSubnetThreshold)"),
    (WEB, "", "fault: { node: n1, do: freeze, for: 9s }",
        "9.0 s for heartbeats of n1 (limit: SameSubnetDelay"),
    (WEB, "", "fault: { node: n1, do: crash }", "90.0 s for n1 to boot"),
    (WEB, "", "fault: { node: n1, do: hang }",
        "135.0 s for the hanging cluster service of n1 (ClusSvcHangTimeout)"),
    (WEB, "", "fault: { link: [n1, [n2, n3]], do: down }",
        "60.0 s for the cluster service of n1 to restart (service-restart)"),
    (WEB, "", "fault: { resource: web/app, do: hang }",
        "300.0 s for a hanging call of web/app (DeadlockTimeout)"),
    (WEB, "", "fault: { resource: web/app, do: stuck-io, on: n1 }",
        "1200.0 s for a resource host on n1 to end (4 × DeadlockTimeout)"),
    (WEB, "", "fault: { resource: web/app, do: fail, entry: is-alive }",
        "a health check of web/app (IsAlivePollInterval)"),
    (WEB, "", "fault: { resource: web/app, do: fail, for: 5m }",
        "600.0 s for another try of web/app (RetryPeriodOnFailure)"),
    (WEB, "", "{ do: set, resource: web/app, property: RestartDelay, value: 30000 }, \
        fault: { resource: web/app, do: fail }",
        "30.0 s for the restart of web/app (RestartDelay)"),
    (WEB, "", "fault: { node: n1, do: power-off }, fault: { node: [n2, n3], do: crash }",
        "for the preferred owner of web (ClusterGroupWaitDelay)"),
    (WEB, "", "{ do: evict, node: n3 }, { do: add, node: n3 }", "(AddEvictDelay)"),
    (WEB, "witness: { disk: san/data },", "fault: { lun: san/data, do: offline }",
        "60.0 s for san/data to return, with I/O on hold (DiskTimeoutValue)"),
    (WEB, "witness: { disk: old/data },", "fault: { lun: old/data, do: slow, latency: 50s }",
        "a check of the reservation of old/data (disk-arbitration.every"),
    (MACHINES, "", "fault: { node: n1, do: power-off }", "(ResiliencyDefaultPeriod)"),
    (MACHINES, "resiliency: { quarantine: { after: 1, for: 10m } },",
        "fault: { link: [n1, [n2, n3]], do: down, for: 40s }", "(QuarantineDuration)"),
    (GROUP, "", "fault: { node: n2, do: power-off }",
        "10.0 s for a synchronous secondary of ag/ag (SESSION_TIMEOUT)"),
    (GROUP, "", "fault: { link: [n2, [n1, n3]], do: down }", "(SESSION_TIMEOUT)"),
    ("roles: { db: { resources: { disk: { type: physical-disk, lun: san/data } } } }", "",
        "fault: { node: owner-of(db), do: power-off }",
        "6.0 s for the owner of san/data to defend its reservation (2 × disk-arbitration.every)"),
];

#[test]
fn each_long_wait_is_named_with_its_property() {
    let missing = WAITS.iter().filter_map(|(roles, more, steps, wanted)| {
        let text = summary(&format!("{more} {roles}"), &format!("{steps}, run: 40m"));
        (!text.contains(wanted)).then(|| format!("no {wanted:?} in\n{text}"))
    });
    let missing: String = missing.collect();
    assert!(missing.is_empty(), "{missing}");
}

#[test]
fn a_short_wait_is_not_named() {
    let text = summary(WEB, "fault: { resource: web/app, do: fail }, run: 1m");
    assert!(text.contains("[1069]") && !text.contains("aited"), "{text}");
}
