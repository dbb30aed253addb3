//! Tests, by rehearsal, which cases apply to common cluster shapes.

use std::collections::BTreeSet;

use base::Generation::{self, V2016, V2019};
use conformance::{Shaped, Verdict, run_case};

use super::*;

pub(super) const TIMEOUT: Duration = Duration::from_secs(900);

pub(super) fn cluster(nodes: u8, witness: &str, networks: u8, generation: Generation) -> Survey {
    let adapters = |network| {
        let adapter = |node| Adapter {
            node: member(node).name,
            address: format!("10.0.{network}.{node}"),
        };
        (1..=nodes).map(adapter).collect()
    };
    let mut survey = two_nodes(&ALL);
    survey.members = (1..=nodes).map(member).collect();
    survey.setup.networks = (1..=networks).map(adapters).collect();
    survey.setup.witness = witness.into();
    survey.generation = generation;
    tuned(survey, 1000, if generation == V2016 { 10 } else { 20 })
}

pub(super) fn tuned(mut survey: Survey, delay: u32, threshold: u32) -> Survey {
    let settings = [
        ("SameSubnetDelay", delay),
        ("SameSubnetThreshold", threshold),
    ];
    survey.setup.settings = settings.map(|(name, it)| (name.into(), it)).into();
    survey
}

/// Returns the applicable cases with this prefix. None may fail in the simulator, or send a harmful
/// command.
fn applying(survey: &Survey, prefix: &str) -> BTreeSet<String> {
    let generation = survey.generation;
    let applies = |case: &Case| match survey.rehearse(case, generation, TIMEOUT) {
        Ok(crate::Forecast { commands, .. }) => {
            let harmful = [
                "DynamicQuorum",
                "Hang",
                "Deadlock",
                "Regroup",
                "etThreshold' '3'",
            ];
            for set in commands.iter().filter(|it| it.contains("Set-Property")) {
                assert!(!harmful.iter().any(|it| set.contains(it)), "{set}");
            }
            true
        }
        Err(why) => {
            assert!(!why.to_string().contains("not hold"), "{}: {why}", case.id);
            false
        }
    };
    let cases = all_cases().into_iter();
    let cases =
        cases.filter(|it| it.id.starts_with(prefix) && it.generations.contains(&generation));
    cases.filter(applies).map(|it| it.id).collect()
}

#[test]
fn the_safe_profile_takes_a_quarter_of_an_hour_and_covers_its_subjects() {
    let cases = conformance::Selection {
        is_safe: true,
        ..Default::default()
    }
    .cases();
    for nodes in test_depth::sample(3, [2, 1, 16]) {
        let mut survey = cluster(nodes, "none", 1, V2022);
        survey.file.may = vec![May::OwnGroups];
        let mut whole = crate::Forecast::default();
        let mut ids = Vec::new();
        for case in &cases {
            if let Ok(forecast) = survey.rehearse(case, V2022, TIMEOUT) {
                whole.add(&forecast);
                ids.push(case.id.as_str());
            }
        }
        assert!(
            whole.duration <= TIMEOUT && whole.power_offs + whole.partitions == 0,
            "{nodes} nodes: {whole}"
        );
        eprintln!("{nodes} nodes, {} cases: {:?}", ids.len(), whole.duration);
        let subjects = [
            "looks-alive/",
            "is-alive/",
            "restart/",
            "properties/",
            "groups/",
        ];
        for subject in &subjects[..usize::from(nodes.min(2)) + 3] {
            assert!(
                ids.iter().any(|id| id.starts_with(subject)),
                "{subject} on {nodes}: {ids:?}"
            );
        }
    }
}

#[test]
fn a_forecast_counts_power_offs_and_partitions() {
    let survey = cluster(3, "none", 1, V2022);
    let of = |id: &str| {
        let case = all_cases().into_iter().find(|it| it.id == id).unwrap();
        let forecast = survey.rehearse(&case, V2022, TIMEOUT).unwrap();
        (forecast.power_offs, forecast.partitions)
    };
    assert_eq!(
        of("failover-timing/a-silent-node-is-removed-in-time"),
        (1, 0)
    );
    assert_eq!(of("failover-timing/a-split-is-decided-in-time"), (0, 1));
}

fn assert_enough(nodes: u8, witnesses: [&str; 3]) {
    for (generation, witness) in
        test_depth::sample(3, [V2016, V2019, V2022].into_iter().zip(witnesses))
    {
        let ids = applying(&cluster(nodes, witness, 2, generation), "");
        let count = |prefix| ids.iter().filter(|it| it.starts_with(prefix)).count();
        let counts = (count(""), count("quorum/"), count("failover-timing/"));
        let is_enough = counts.0 >= 100 && counts.1 >= 8 && counts.2 >= 4;
        assert!(is_enough, "{generation}, {witness}: {counts:?}");
    }
}

#[test]
fn a_hundred_cases_apply_to_two_nodes_with_a_witness_and_two_networks() {
    assert_enough(2, ["disk", "share", "cloud"]);
}

#[test]
fn a_hundred_cases_apply_to_four_nodes_with_a_witness_and_two_networks() {
    assert_enough(4, ["cloud", "disk", "share"]);
}

#[test]
fn quorum_and_timing_follow_other_shapes_and_settings() {
    let mut fixed = cluster(4, "disk", 1, V2022);
    fixed.setup.dynamic = false;
    let mut voteless = cluster(5, "share", 3, V2022);
    voteless.setup.votes.insert(member(2).name, 0);
    let mut without_hooks = cluster(2, "disk", 2, V2022);
    without_hooks.file.hooks = None;
    let surveys = [
        tuned(cluster(2, "share", 3, V2022), 2000, 40),
        tuned(cluster(3, "none", 1, V2016), 500, 20),
        cluster(3, "cloud", 2, V2019),
        fixed,
        voteless,
        without_hooks,
    ];
    for survey in test_depth::sample(3, surveys) {
        let quorum = applying(&survey, "quorum/");
        let timing = applying(&survey, "failover-timing/");
        let shape = survey.shape();
        assert!(quorum.len() >= 8, "{shape:?}: {quorum:?}");
        assert!(timing.len() >= 4, "{shape:?}: {timing:?}");
    }
}

#[test]
fn a_tuned_setting_is_reported_and_moves_the_bound() {
    let on = Shaped(tuned(cluster(2, "disk", 2, V2022), 1000, 40).shape());
    let row = |id: &str| {
        let case = all_cases().into_iter().find(|it| it.id.ends_with(id));
        let row = run_case(&case.unwrap(), V2022, &on);
        assert_eq!(row.verdict, Verdict::Passed, "{row}");
        row
    };
    let notes = row("cluster-same-subnet-threshold").notes;
    assert!(
        notes[0].starts_with("SameSubnetThreshold is 40"),
        "{notes:?}"
    );
    let time = &row("a-silent-node-is-removed-in-time").times[0];
    let bound = time.bound.as_ref().unwrap();
    assert_eq!((bound.least_ms, bound.most_ms), (38_000, 47_000));
}
