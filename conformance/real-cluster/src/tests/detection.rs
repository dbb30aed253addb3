//! Measures the share of generated defects that the cases for real clusters find. Each defect is a
//! simulated cluster of three nodes that uses another value of one property than it reports: twice
//! or half a time, or a number off by one. docs/measured.md has the result.

use conformance::{Selection, Verdict, run_case};

use super::shapes::{TIMEOUT, cluster};
use super::stand_in::Owner::{Cluster, Group, Node, Resource, Type};
use super::stand_in::{Defect, Owner, StandIn};
use super::*;

/// The values that are too high and too low, computed from the right one.
type Skews = &'static [(&'static str, fn(u32) -> u32)];
const TIME: Skews = &[("high", |it| it.saturating_mul(2)), ("low", |it| it / 2)];
const NUMBER: Skews = &[("high", |it| it + 1), ("low", |it| it.saturating_sub(1))];
/// The skew for a boolean that is on by default.
const SWITCH: Skews = &[("low", |_| 0)];

/// The properties whose effect the safe profile tests.
const OF_SAFE: [(Owner, &str, Skews); 10] = [
    (Resource, "LooksAlivePollInterval", TIME),
    (Resource, "IsAlivePollInterval", TIME),
    (Type, "LooksAlivePollInterval", TIME),
    (Type, "IsAlivePollInterval", TIME),
    (Resource, "RestartAction", NUMBER),
    (Resource, "RestartThreshold", NUMBER),
    (Resource, "RestartDelay", TIME),
    (Resource, "RestartPeriod", TIME),
    (Resource, "RetryPeriodOnFailure", TIME),
    (Group, "FailoverThreshold", NUMBER),
];
/// Further properties whose effect the other cases for real clusters test.
const OF_SUITE: [(Owner, &str, Skews); 6] = [
    (Cluster, "SameSubnetDelay", TIME),
    (Cluster, "SameSubnetThreshold", TIME),
    (Cluster, "ClusSvcRegroupOpeningTimeout", TIME),
    (Cluster, "DynamicQuorum", SWITCH),
    (Node, "NodeWeight", SWITCH),
    (Group, "AutoFailbackType", NUMBER),
];

fn defects(properties: &[(Owner, &'static str, Skews)]) -> Vec<(String, Defect)> {
    let mut defects = Vec::new();
    for &(owner, property, skews) in properties {
        let places = [("", false), (" on the last node", true)];
        let places = &places[..if matches!(owner, Cluster | Node) {
            1
        } else {
            2
        }];
        for &(direction, obeyed) in skews {
            for &(place, is_on_last_node_only) in places {
                let name = format!("{owner:?} {property} {direction}{place}");
                defects.push((
                    name,
                    Defect {
                        owner,
                        property,
                        obeyed,
                        is_on_last_node_only,
                    },
                ));
            }
        }
    }
    defects
}

/// Returns the names of the defects for which no case of the profile fails.
fn undetected(is_safe: bool, defects: &[(String, Defect)]) -> Vec<String> {
    let sound = StandIn::sound(cluster(3, "share", 2, V2022));
    let selection = Selection {
        is_safe,
        generation: Some(V2022),
        ..Selection::default()
    };
    let mut cases = selection.cases();
    // The values that a stand-in shows are right, so only behaviour can reveal its defect.
    cases.retain(|it| it.generations.contains(&V2022) && !it.id.starts_with("properties/"));
    cases.retain(|it| sound.survey.rehearse(it, V2022, TIMEOUT).is_ok());
    cases.sort_by_key(|it| !it.id.contains("every-node"));
    let fails = |case: &Case, defect: Defect| {
        let stand_in = StandIn {
            defect: Some(defect),
            ..sound.clone()
        };
        run_case(case, V2022, &stand_in).verdict == Verdict::Failed
    };
    let is_missed = |(name, defect): &&(String, Defect)| {
        let Some(case) = cases.iter().find(|case| fails(case, *defect)) else {
            return true;
        };
        let harmless = Defect {
            obeyed: |it| it,
            ..*defect
        };
        assert!(!fails(case, harmless), "{} fails without {name}", case.id);
        false
    };
    defects
        .iter()
        .filter(is_missed)
        .map(|(name, _)| name.clone())
        .collect()
}

#[test]
fn the_safe_profile_finds_the_defects_of_its_properties() {
    let defects = defects(&OF_SAFE);
    assert_eq!(defects.len(), 40);
    let tried = Vec::from_iter(test_depth::sample(5, defects));
    assert_eq!(undetected(true, &tried), [""; 0]);
}

#[test]
fn the_whole_suite_misses_only_the_listed_defects() {
    let defects = defects(&OF_SUITE);
    let missed = [
        "Cluster ClusSvcRegroupOpeningTimeout high",
        "Cluster ClusSvcRegroupOpeningTimeout low",
        "Group AutoFailbackType high on the last node",
        "Group AutoFailbackType low on the last node",
    ];
    assert_eq!(defects.len(), 12);
    let tried = Vec::from_iter(test_depth::sample(12, defects));
    let is_tried = |name: &&str| tried.iter().any(|(other, _)| other == name);
    let missed = Vec::from_iter(missed.into_iter().filter(is_tried));
    assert_eq!(undetected(false, &tried), missed);
}
