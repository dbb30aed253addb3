//! Every exact value that a case asserts on a real cluster has a mark of its evidence.

use conformance::{Evidence, Refusal, Selection, Verdict, run_case};

use super::shapes::{TIMEOUT, cluster};
use super::stand_in::StandIn;
use super::*;

/// Returns the usual cluster shapes, and then those that cases with one exact lab require.
fn shapes() -> Vec<Survey> {
    let mut shapes = [2, 3, 4]
        .map(|nodes| cluster(nodes, "disk", 2, V2022))
        .to_vec();
    for (nodes, networks) in (1..=5).flat_map(|nodes| [(nodes, 1), (nodes, 2)]) {
        for witness in ["none", "disk", "share", "cloud", "disk-only"] {
            for is_dynamic in [true, false] {
                let mut survey = cluster(nodes, witness, networks, V2022);
                survey.setup.dynamic = is_dynamic;
                shapes.push(survey);
            }
        }
    }
    shapes
}

/// Prints how many values have each mark.
#[test]
fn every_exact_value_of_a_case_for_real_clusters_has_a_mark() {
    let shapes = shapes();
    let mut values = Vec::new();
    for case in all_cases()
        .iter()
        .filter(|it| it.generations.contains(&V2022))
    {
        let mut rehearsed = shapes.iter().map(|it| it.rehearse(case, V2022, TIMEOUT));
        let lacks = ["nodes", "witness", "networks", "quorum", "shape"];
        let needs_another_shape = |why: &Refusal| {
            let why = why.to_string();
            why.starts_with("it needs") && lacks.iter().any(|it| why.contains(it))
        };
        if let Some(Ok(forecast)) =
            rehearsed.find(|it| !it.as_ref().is_err_and(needs_another_shape))
        {
            let marks = forecast.values.into_iter();
            values.extend(marks.map(|(value, mark)| (mark, format!("{}: {value}", case.id))));
        }
    }
    let with = |mark| values.iter().filter(move |it| it.0 == mark).map(|it| &it.1);
    for mark in [Evidence::Observed, Evidence::Documented, Evidence::Inferred] {
        eprintln!("{mark:?}: {}", with(Some(mark)).count());
    }
    let unmarked: Vec<_> = with(None).collect();
    assert!(values.len() > 100 && unmarked.is_empty(), "{unmarked:#?}");
}

#[test]
fn other_error_numbers_pass_with_differences() {
    let stand_in = StandIn {
        error_offset: 1,
        ..StandIn::sound(cluster(2, "share", 1, V2022))
    };
    let selection = Selection {
        is_safe: true,
        generation: Some(V2022),
        ..Selection::default()
    };
    let cases = selection.runs().into_iter().map(|(case, _)| case);
    let has_refusal =
        |forecast: crate::Forecast| forecast.values.keys().any(|it| it.starts_with("error"));
    let cases = cases.filter(|case| {
        stand_in
            .survey
            .rehearse(case, V2022, TIMEOUT)
            .is_ok_and(has_refusal)
    });
    let rows = cases
        .map(|case| run_case(&case, V2022, &stand_in))
        .collect();
    let report = conformance::Report::new("windows", rows);
    assert_eq!(report.exit_code(), 0, "{report}");
    let text = report.to_string();
    assert!(
        text.contains("refused with 5016, and the answer is a refusal with error 5017"),
        "{text}"
    );
    assert!(
        report.differences > 10 && text.ends_with(" differences"),
        "{text}"
    );
}

fn case(id: &str) -> Case {
    all_cases().into_iter().find(|it| it.id == id).unwrap()
}

#[test]
fn pacemaker_gets_only_the_cases_that_its_own_documents_state() {
    let mut survey = cluster(3, "none", 1, V2022);
    (survey.file.kind, survey.setup.dynamic) = (ClusterKind::Pacemaker, false);
    let why_not = |id| {
        survey
            .rehearse(&case(id), V2022, HOUR)
            .err()
            .map(|it| it.to_string())
    };
    for id in ["events/1006", "events/1092", "events/1653"] {
        assert_eq!(
            why_not(id).as_deref(),
            Some("it needs the events of Windows")
        );
    }
    let quarantine = why_not("quarantine/planned-stops-do-not-count");
    assert!(quarantine.is_some_and(|it| it.starts_with("no document of Pacemaker")));
    assert_eq!(why_not("quorum/never-two-owners"), None);
}

#[test]
fn a_case_does_not_pass_without_the_inferred_event_of_its_title() {
    let sound = StandIn::sound(cluster(3, "none", 1, V2022));
    let silent = StandIn {
        has_events: false,
        ..StandIn::sound(cluster(3, "none", 1, V2022))
    };
    let [sound, silent] = [sound, silent].map(|it| run_case(&case("events/1006"), V2022, &it));
    assert_eq!(sound.verdict, Verdict::Passed);
    assert_eq!(silent.verdict, Verdict::NotApplicable);
    assert_eq!(silent.differences, ["expected that event 1006 is logged"]);
}
