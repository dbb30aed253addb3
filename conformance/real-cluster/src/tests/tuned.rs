//! No case that applies to a real cluster assumes a default: all pass with random settings.
//!
//! `TUNED_SEEDS=FIRST-LAST` runs other seeds than the first.

pub(super) mod draw;

use base::Generation::{V2016, V2019, V2025};
use conformance::{Verdict, run_case};

use super::shapes::{TIMEOUT, cluster, tuned};
use super::stand_in::StandIn;
use super::*;

fn of_seed(seed: u64) -> StandIn {
    let mut rng = base::Rng::new(seed, 1);
    let release = *rng.pick(&[V2016, V2019, V2022, V2025]).unwrap();
    let witness = *rng.pick(&["disk", "share", "cloud"]).unwrap();
    let survey = cluster(*rng.pick(&[2, 3, 4]).unwrap(), witness, 2, release);
    let settings = draw::settings(seed, release, &["lan", "heart"]);
    let value = |name| settings.iter().rfind(|it| it.name == name).unwrap().value;
    let mut survey = tuned(
        survey,
        value("SameSubnetDelay"),
        value("SameSubnetThreshold"),
    );
    survey.setup.dynamic = value("DynamicQuorum") == 1;
    StandIn {
        settings,
        ..StandIn::sound(survey)
    }
}

/// Returns the problems of the cases on the cluster that a seed tunes.
fn mistakes(seed: u64) -> Vec<String> {
    let tuning = of_seed(seed);
    let survey = &tuning.survey;
    let release = survey.generation;
    let mut passed = 0;
    let mut wrong = Vec::new();
    for case in test_depth::sample(5, &all_cases()).filter(|it| it.generations.contains(&release)) {
        // Keep a case that fails its rehearsal: skipping it would hide the failure.
        let rehearsed = survey.rehearse(case, release, TIMEOUT);
        if rehearsed.is_err_and(|why| !why.to_string().contains("not hold")) {
            continue;
        }
        let row = run_case(case, release, &tuning);
        passed += usize::from(row.verdict == Verdict::Passed);
        wrong.extend(
            row.differences
                .iter()
                .map(|it| format!("seed {seed}: {}: {it}", row.case)),
        );
        wrong.extend((row.verdict > Verdict::Passed).then(|| format!("seed {seed}: {row}")));
    }
    wrong.extend(
        (passed < test_depth::choose(15, 100))
            .then(|| format!("seed {seed}: only {passed} cases passed")),
    );
    wrong
}

#[test]
fn every_case_that_applies_passes_with_random_settings() {
    let seeds = test_depth::seeds("TUNED_SEEDS", 1..=1);
    let wrong: Vec<String> = seeds.flat_map(mistakes).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
