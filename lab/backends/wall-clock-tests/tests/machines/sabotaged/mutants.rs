//! Mutation tests of what lab files can ask for: every kind of expectation, workload check and
//! limit holds in one lab and is made false in another, which must fail.
//!
//! A new kind fails the tests of completeness here until it has its row.

use std::collections::BTreeSet;

use lab_file::model::{Claim, Expectation, GroupClaim, Step, StepKind, Timing};
use lab_report::report::{RunReport, StepType, Verdict};
use libtest_mimic::Trial;
use serde_json::Value;

use crate::sabotaged::labs::{On, broken, findings, play, read};

/// When its scenario is over, n1 is off, `app` has failed over to n2, network `heart` is down, and
/// `idle` has never been online. `late` comes online a second after the expectations begin.
const LAB: &str = include_str!("mutants.lab.yaml");

/// An expectation that holds, a part of it, and what makes it false in that part's place.
type Mutant = (&'static str, &'static str, &'static str);

#[rustfmt::skip]
const EXPECTATIONS: &[Mutant] = &[
    ("cluster: quorate", "quorate", "not-quorate"),
    ("cluster: quorate", "quorate", "mixed-version"),
    ("cluster: quorate, is: true", "true", "false"),
    ("cluster: quorate, where: n2", "n2", "n1"),
    ("group: app, is: online", "app", "idle"),
    ("group: app, is: online", "online", "offline"),
    ("group: app, node: changed", "changed", "unchanged"),
    ("group: still, node: unchanged", "unchanged", "changed"),
    ("group: app, node: n2", "n2", "n3"),
    ("group: app, site: east", "east", "west"),
    ("group: app, owners: { at-least: 1 }", "1", "2"),
    ("group: app, owners: { at-most: 1 }", "1", "0"),
    ("group: app, failovers: 1", "1", "0"),
    ("resource: app/prog, is: online", "app/prog", "idle/other"),
    ("resource: app/prog, is: online", "online", "failed"),
    ("resource: app/prog, status-contains: online", "online", "bananas"),
    ("resource: app/prog, status-contains: online", "online", "prog"),
    ("resource: app/prog, status-contains: online", "online", "pending"),
    ("resource: app/disk, status-contains: reservation", "app/disk", "app/prog"),
    ("node: n2, is: up", "n2", "n1"),
    ("node: n1, is: down", "down", "up"),
    ("node: n2, is: up", "up", "quarantined"),
    ("node: n1, is: down, where: n2", "down", "up"),
    ("node: n2, is: up, where: n3", "n3", "n1"),
    ("network: lan, is: up", "lan", "heart"),
    ("network: lan, is: up", "up", "partitioned"),
    ("nic: n2/lan, is: up", "lan", "heart"),
    ("nic: n2/lan, is: up", "up", "failed"),
    ("volume: still/csv, is: direct", "still/csv", "idle/unused"),
    ("volume: still/csv, is: direct", "direct", "paused"),
    ("volume: still/csv, is: direct, node: n2", "n2", "n1"),
    ("witness: online", "online", "offline"),
    ("votes: { total: 4 }", "4", "5"),
    ("votes: { have: 3 }", "3", "4"),
    ("votes: { need: 3 }", "3", "2"),
    ("node: n2, vote: 1", "1", "0"),
    ("node: n2, vote: 1", "n2", "spare"),
    ("lun: san/data, holder: n2", "data", "unused"),
    ("lun: san/data, holder: n2", "n2", "n3"),
    ("lun: san/data, holder: n2", "n2", "none"),
    ("dns: APP, resolves: 10.8.0.101", "APP", "CLU1"),
    ("dns: APP, resolves: 10.8.0.101", "10.8.0.101", "none"),
    ("neighbour: 10.8.0.101, where: cli, holder: n2", "101", "102"),
    ("neighbour: 10.8.0.101, where: cli, holder: n2", "cli", "n1"),
    ("neighbour: 10.8.0.101, where: cli, holder: n2", "n2", "n1"),
    ("workload: steady, pause: { at-most: 1s }", "steady", "pings"),
    ("workload: pings, pause: { at-most: 5m }", "5m", "1s"),
    ("workload: connects, pause: { at-most: 5m }", "5m", "1s"),
    ("workload: by-name, pause: { at-most: 5m }", "5m", "1s"),
    ("workload: tool, pause: { at-most: 5m }", "5m", "1s"),
    ("workload: pings, pause: { at-least: 1s }", "1s", "5m"),
    ("workload: pings, pause: { at-least: 1s }", "pings", "steady"),
    ("event: 1135", "1135", "1177"),
    ("event: 1135, node: n2", "n2", "n1"),
    ("log: node n1 is removed", "n1", "n3"),
    ("log: node n1 is removed", "node n1 is removed", "bananas"),
    ("log: node n1 is removed, node: n2", "n2", "n1"),
    ("group: late, is: online, within: 3m", "3m", "10ms"),
    ("group: late, is: offline, for: 10ms", "10ms", "20s"),
    ("group: late, is: online, once: true, within: 3m", ", once: true, within: 3m", ""),
    ("group: idle, is: offline, always: true", "idle", "late"),
    ("group: late, is: offline, always: false", ", always: false", ", always: true"),
];

/// The same for what only real machines can show.
#[rustfmt::skip]
const COMMANDS: &[Mutant] = &[
    ("exec: 'true', node: n2", "true", "false"),
    ("exec: 'exit 3', node: n2, exit: 3", "exit: 3", "exit: 0"),
    ("exec: 'pwd | grep -qw n2', node: n2", "node: n2", "node: n3"),
    ("exec: 'pwd | grep -qw cli', node: cli", "node: cli", "node: n3"),
    ("exec: 'sleep 1', node: n2, timeout: 1m", "1m", "10ms"),
];

/// Availability groups, virtual machines and pools: `db` is online on n1, and `idle` nowhere.
const PRODUCT_LAB: &str = include_str!("products.lab.yaml");
#[rustfmt::skip]
const PRODUCTS: &[Mutant] = &[
    ("replica: db/ag, node: n1, role: primary", "db/ag", "idle/other"),
    ("replica: db/ag, node: n1, role: primary", "n1", "n2"),
    ("replica: db/ag, node: n1, role: primary", "primary", "resolving"),
    ("replica: db/ag, node: n3, is: synchronizing", "synchronizing", "synchronized"),
    ("vm: db/vm, is: running", "db/vm", "idle/spare"),
    ("vm: db/vm, is: running", "running", "saved"),
    ("vm: db/vm, boots: 1", "1", "2"),
    ("pool: good, is: healthy", "good", "worn"),
    ("pool: good, is: healthy", "healthy", "read-only"),
    ("virtual-disk: good/data, is: healthy", "good", "worn"),
    ("virtual-disk: worn/data, is: degraded", "degraded", "detached"),
    ("replicated-disk: san/current, is: in-sync", "current", "stale"),
    ("replicated-disk: san/stale, is: behind", "behind", "in-sync"),
    ("replicated-disk: san/current, source: n1", "n1", "n2"),
    ("workload: commits, pause: { at-most: 5m }", "5m", "1s"),
];
/// The planned failover at the end of [`PRODUCT_LAB`], and a forced one in its place.
const FORCED: [(&str, &str); 2] = [
    ("to: n2 }", "to: n3, allow-data-loss: true }"),
    ("primary, node: n2", "primary, node: n3"),
];

/// Limits that hold in [`LAB`], and values that do not.
const LIMITS: [(&str, &str, &str); 2] = [
    ("failover-p99", "failover-p99: 5m", "failover-p99: 1s"),
    ("node-memory", "node-memory: 64GiB", "node-memory: 1MiB"),
];

/// A client that writes to a share while that leaves n1 by [`MOVE`].
const SHARE_LAB: &str = include_str!("share.lab.yaml");
const MOVE: &str = "{ do: move, group: fs1, to: n2 }";

/// Checks of workloads that hold in [`SHARE_LAB`], and what breaks them in place of the move.
const SHARE_CHECKS: [(&str, &str); 2] = [
    ("no-lost-ack", "fault: { node: n1, do: power-off }"),
    (
        "no-stale-read",
        "fault: { partition: { between: [n1, [n2, n3]] } }\n  - fault: { node: n1, do: pause }",
    ),
];

/// A `command` workload that appends to a file, and a step that leaves the file alone.
const COMMAND_LAB: &str = include_str!("command.lab.yaml");

/// A rule that holds in [`COMMAND_LAB`], a part of the lab, and what breaks the rule in its place.
const COMMAND_CHECKS: [Mutant; 2] = [
    (
        "no-lost-ack",
        "command: cat rows",
        "command: sed -i 1d rows",
    ),
    ("pause", "at-most: 10m", "at-most: 100ms"),
];

pub(crate) fn trials() -> Vec<Trial> {
    let tests: [(&str, fn()); 10] = [
        ("all hold unmutated on sim", || all_hold(On::Sim)),
        ("each fails the run on sim", each_fails_on_sim),
        ("each fails on local", each_fails_on_local),
        ("products hold or fail on sim", || {
            products_hold_or_fail(On::Sim)
        }),
        ("products hold or fail on local", || {
            products_hold_or_fail(On::Local)
        }),
        (
            "a step that is not refused as it says fails",
            refusals_are_checked,
        ),
        ("each check of a share fails on sim", each_share_check_fails),
        (
            "local refuses clients of shares",
            local_refuses_share_clients,
        ),
        (
            "every keyword of the schema has one",
            every_keyword_is_mutated,
        ),
        ("every field of the model has one", every_field_is_mutated),
    ];
    let with_real_clients: [(&str, fn()); 2] = [
        ("all hold unmutated on local", || all_hold(On::Local)),
        ("each check of a command fails", each_command_check_fails),
    ];
    let lacks_nics = nic::is_possible().is_err();
    let mut all = crate::sabotaged::trials("mutants", tests);
    let more = crate::sabotaged::trials("mutants", with_real_clients).into_iter();
    all.extend(more.map(|it| it.with_ignored_flag(lacks_nics)));
    all
}

fn mutants(on: On) -> impl Iterator<Item = &'static Mutant> {
    let commands = COMMANDS.iter().filter(move |_| on == On::Local);
    EXPECTATIONS.iter().chain(commands)
}

fn original((holds, ..): &Mutant) -> String {
    // Lab files leave `always` out instead.
    holds.replace(", always: false", "")
}

fn mutated((holds, part, other): &Mutant) -> String {
    let (before, after) = holds.rsplit_once(part).expect(part);
    format!("{before}{other}{after}")
}

fn is_client_limit(expectation: &str) -> bool {
    expectation.starts_with("workload:")
}

/// Limits of clients get their own step: beside the start of `late` they would cover only that.
fn lab_with(expectations: impl IntoIterator<Item = String>) -> String {
    let (limits, others): (Vec<_>, Vec<_>) =
        expectations.into_iter().partition(|it| is_client_limit(it));
    let lab = match others.is_empty() {
        true => LAB.replace("name: tested, ", ""),
        false => testing(LAB, others),
    };
    let step = "  - { name: tested, expect: [{ cluster: quorate, for: 1ms }] }\n";
    match limits.is_empty() {
        true => lab,
        false => lab + &testing(step, limits),
    }
}

fn testing(lab: &str, expectations: impl IntoIterator<Item = String>) -> String {
    let listed = expectations.into_iter().map(|it| format!("{{ {it} }}"));
    let listed: Vec<String> = listed.collect();
    lab.replace("{ cluster: quorate, for: 1ms }", &listed.join(", "))
}

/// The verdicts of the expectations under test.
fn verdicts(run: &RunReport) -> Vec<(&str, Verdict)> {
    let tested = run
        .steps
        .iter()
        .filter(|it| it.name.as_deref() == Some("tested"));
    let tested = tested.filter(|it| it.step == StepType::Expect);
    tested.map(|it| (it.text.as_str(), it.verdict)).collect()
}

fn all_hold(on: On) {
    let run = play(on, "honest", &lab_with(mutants(on).map(original)));
    assert_eq!(run.verdict, Verdict::Passed, "{}", findings(&run));
    assert_eq!(verdicts(&run).len(), mutants(on).count());
}

fn each_fails_on_sim() {
    for mutant in mutants(On::Sim) {
        let run = play(On::Sim, "honest", &lab_with([mutated(mutant)]));
        let verdict = run.verdict;
        let own = verdicts(&run)[0].1;
        assert_eq!([verdict, own], [Verdict::Failed; 2], "{mutant:?}");
    }
    for (limit, holds, exceeded) in LIMITS {
        fails_by(
            limit,
            &play(On::Sim, "honest", &LAB.replace(holds, exceeded)),
        );
    }
    fails_by("linearizable", &play(On::Sim, "reads-old-values", LAB));
}

fn fails_by(rule: &str, run: &RunReport) {
    assert_eq!((run.verdict, broken(run)), (Verdict::Failed, vec![rule]));
}

/// In few runs, because a run takes its time here; each has its own row in the report. No step
/// begins after a failure, so those that need a later step cannot share a run with the others.
fn each_fails_on_local() {
    let all = mutants(On::Local).map(mutated);
    let (limits, others): (Vec<_>, Vec<_>) = all.partition(|it| is_client_limit(it));
    let awaits_late = |it: &String| it.starts_with("group: late, is: offline");
    let (late, others) = others.into_iter().partition(awaits_late);
    for expectations in [others, late, limits] {
        let count = expectations.len();
        let text = LIMITS
            .iter()
            .fold(lab_with(expectations), |text, it| text.replace(it.1, it.2));
        let run = play(On::Local, "reads-old-values", &text);
        let mut verdicts = verdicts(&run);
        assert_eq!(verdicts.len(), count);
        verdicts.retain(|(_, verdict)| *verdict != Verdict::Failed);
        assert_eq!(verdicts, []);
        assert_eq!(
            broken(&run),
            ["failover-p99", "node-memory", "linearizable"]
        );
        assert_eq!(run.verdict, Verdict::Failed);
    }
}

fn products_hold_or_fail(on: On) {
    let run = play(
        on,
        "honest",
        &testing(PRODUCT_LAB, PRODUCTS.iter().map(original)),
    );
    assert_eq!(run.verdict, Verdict::Passed, "{}", findings(&run));
    let run = play(
        on,
        "honest",
        &testing(PRODUCT_LAB, PRODUCTS.iter().map(mutated)),
    );
    let own: Vec<Verdict> = verdicts(&run).iter().map(|it| it.1).collect();
    assert_eq!(own, [Verdict::Failed; PRODUCTS.len()], "{}", findings(&run));
    let forced = FORCED
        .iter()
        .fold(PRODUCT_LAB.to_owned(), |text, it| text.replace(it.0, it.1));
    fails_by("no-lost-ack", &play(on, "honest", &forced));
}

fn refusals_are_checked() {
    for other in ["to: n3, refused: 5987", "to: n2, refused: 5023"] {
        let text = PRODUCT_LAB.replace("to: n3, refused: 5023", other);
        assert_eq!(
            play(On::Sim, "honest", &text).verdict,
            Verdict::Failed,
            "{other}"
        );
    }
}

fn each_share_check_fails() {
    for (check, other) in SHARE_CHECKS {
        let text = SHARE_LAB.replace("[no-lost-ack, no-stale-read]", check);
        let run = play(On::Sim, "honest", &text);
        assert_eq!(run.verdict, Verdict::Passed, "{}", findings(&run));
        fails_by(check, &play(On::Sim, "honest", &text.replace(MOVE, other)));
    }
    let strict = SHARE_LAB.replace("at-most: 10m", "at-most: 1ms");
    assert_eq!(play(On::Sim, "honest", &strict).verdict, Verdict::Failed);
}

/// The simulator cannot run commands, and must not pass them either.
fn each_command_check_fails() {
    let run = play(On::Local, "honest", COMMAND_LAB);
    assert_eq!(run.verdict, Verdict::Passed, "{}", findings(&run));
    let mutate = |text: String, it: &Mutant| text.replace(it.1, it.2);
    let text = COMMAND_CHECKS.iter().fold(COMMAND_LAB.to_owned(), mutate);
    let run = play(On::Local, "honest", &text);
    fails_by("no-lost-ack", &run);
    assert_eq!(verdicts(&run)[0].1, Verdict::Failed);
    let register = |read| {
        let text = COMMAND_LAB.replace("no-lost-ack", "register");
        play(On::Local, "honest", &text.replace("read: cat", read))
    };
    assert_eq!(register("read: tail -n 1").verdict, Verdict::Passed);
    fails_by("no-lost-ack", &register("read: head -n 1"));
    let run = play(On::Sim, "honest", COMMAND_LAB);
    assert_eq!(run.verdict, Verdict::Inconclusive);
}

/// Their checks cannot pass there unchecked. Once they can be played, they need mutants there.
fn local_refuses_share_clients() {
    let plan = lab_plan::Plan::new(&read(SHARE_LAB)).unwrap();
    assert!(plan.only_simulated.is_some());
}

fn every_keyword_is_mutated() {
    let schema: Value = serde_json::from_str(&lab_file::schema::json_schema()).unwrap();
    let keys = |of: &str| {
        schema["$defs"][of]["properties"]
            .as_object()
            .unwrap()
            .keys()
    };
    let argv = |of: &str| {
        let argv = schema["$defs"][of]["anyOf"][0]["oneOf"].as_array().unwrap();
        argv.iter().map(|it| it["const"].as_str().unwrap())
    };
    for key in ["ExpectationSpec", "VotesSpec", "BoundsMap", "PauseSpec"]
        .into_iter()
        .flat_map(keys)
    {
        let has_key = |it: &Mutant| format!(" {}", it.0).contains(&format!(" {key}: "));
        assert!(
            mutants(On::Local).chain(PRODUCTS).any(has_key),
            "`{key}` has no mutant"
        );
    }
    let limits: Vec<&String> = keys("LimitsSpec").collect();
    assert_eq!(limits, LIMITS.map(|it| it.0));
    let checks: Vec<&str> = argv("Verify").collect();
    assert_eq!(
        checks,
        [
            SHARE_CHECKS[0].0,
            "register",
            SHARE_CHECKS[1].0,
            "linearizable"
        ]
    );
    let workloads = [LAB, SHARE_LAB, COMMAND_LAB, PRODUCT_LAB]
        .map(|it| read(it).workloads)
        .concat();
    for kind in argv("WorkloadKind") {
        let is_mutated = |name: &str| {
            let own = format!("workload: {name},");
            [SHARE_LAB, COMMAND_LAB].iter().any(|it| it.contains(&own))
                || EXPECTATIONS
                    .iter()
                    .chain(PRODUCTS)
                    .any(|it| it.0.starts_with(&own))
        };
        let mut of_kind = workloads.iter().filter(|it| it.kind.label() == kind);
        assert!(
            of_kind.any(|it| is_mutated(&it.name)),
            "`{kind}` has no mutant"
        );
    }
}

fn every_field_is_mutated() {
    let of = |lab, text: String| {
        let text = match lab == LAB {
            true => lab_with([text]),
            false => testing(lab, [text]),
        };
        fields(tested(&read(&text).scenario).unwrap())
    };
    let mut all = BTreeSet::new();
    let mut changed = BTreeSet::new();
    let products = PRODUCTS.iter().map(|it| (PRODUCT_LAB, it));
    for (lab, mutant) in mutants(On::Local).map(|it| (LAB, it)).chain(products) {
        for (one, other) in of(lab, original(mutant))
            .into_iter()
            .zip(of(lab, mutated(mutant)))
        {
            all.insert(one.0);
            changed.extend((one != other).then_some(one.0));
        }
    }
    let unchanged: Vec<_> = all.difference(&changed).collect();
    assert!(unchanged.is_empty(), "no mutant changes {unchanged:?}");
}

/// The first expectation under test.
fn tested(steps: &[Step]) -> Option<&Expectation> {
    steps.iter().find_map(|step| match &step.kind {
        StepKind::Expect(all) if step.name.as_deref() == Some("tested") => all.first(),
        other => tested(other.inner()),
    })
}

/// Names and values of fields.
macro_rules! named {
    ($kind:literal: $($field:ident),*) => {
        vec![$((concat!($kind, " ", stringify!($field)), format!("{:?}", $field))),*]
    };
}

/// Without `..` and `_`, so that a new kind of claim or a new field does not compile.
#[rustfmt::skip]
fn fields(expectation: &Expectation) -> Vec<(&'static str, String)> {
    // `needs_calm` has no key, and cannot make an expectation false.
    let Timing { within, always, held_for, mode, needs_calm: _ } = expectation.timing;
    let claim = match &expectation.claim {
        Claim::Cluster { is, at } => named!("cluster": is, at),
        Claim::Group(GroupClaim { groups, is, node, site, owners, failovers }) =>
            named!("group": groups, is, node, site, owners, failovers),
        Claim::Resource { group, resource, is, status_contains } =>
            named!("resource": group, resource, is, status_contains),
        Claim::Volume { group, resource, nodes, is } =>
            named!("volume": group, resource, nodes, is),
        Claim::Replica { group, resource, nodes, role, is } =>
            named!("replica": group, resource, nodes, role, is),
        Claim::Guest { group, resource, is, boots } => named!("vm": group, resource, is, boots),
        Claim::Pool { array, is } => named!("pool": array, is),
        Claim::VirtualDisk { lun, is } => named!("virtual-disk": lun, is),
        Claim::ReplicatedDisk { lun, source, is } => named!("replicated-disk": lun, source, is),
        Claim::Network { networks, is } => named!("network": networks, is),
        Claim::Nic { nics, is } => named!("nic": nics, is),
        Claim::Node { nodes, is, at } => named!("node": nodes, is, at),
        Claim::Vote { nodes, has_vote } => named!("vote": nodes, has_vote),
        Claim::Witness(is) => named!("witness": is),
        Claim::Votes { total, have, need } => named!("votes": total, have, need),
        Claim::LunHolder { lun, holder } => named!("lun": lun, holder),
        Claim::Dns { name, resolves } => named!("dns": name, resolves),
        Claim::Neighbour { address, at, holder } => named!("neighbour": address, at, holder),
        Claim::Workload { name, pause_min, pause_max } =>
            named!("workload": name, pause_min, pause_max),
        Claim::Event { id, node } => named!("event": id, node),
        Claim::Exec { command, nodes, exit, timeout } =>
            named!("exec": command, nodes, exit, timeout),
        Claim::Log { text, node } => named!("log": text, node),
    };
    [named!("timing": within, always, held_for, mode), claim].concat()
}
