//! Checks that every implemented clause has a case that observes its effect, not only a node's own
//! log line. Each case is run with everything but the timeline hidden from its assertions. If none
//! of them fails, the case has observed no effect.

use super::*;

fn observes_an_effect(case: &Case) -> bool {
    let mut subject = Simulator.make().unwrap();
    let generation = *case.generations.last().unwrap();
    let mut trial = crate::Trial::timeline_only(subject.as_mut(), generation);
    match (case.run)(&mut trial) {
        Err(Stop::Failed(_)) => true,
        // The case may take the hidden state for a missing capability of the subject.
        Err(Stop::NotApplicable(_)) => {
            run_case(case, generation, &Simulator).verdict == Verdict::Passed
        }
        Ok(()) | Err(Stop::Inconclusive(_)) => false,
    }
}

/// Returns the clauses of these cases whose effect none of them observes.
fn only_in_the_timeline(cases: &[Case]) -> Vec<&'static str> {
    let mut open: BTreeSet<&str> = cases.iter().flat_map(|it| it.clauses).copied().collect();
    for case in cases {
        if case.clauses.iter().any(|it| open.contains(it)) && observes_an_effect(case) {
            open.retain(|it| !case.clauses.contains(it));
        }
    }
    open.into_iter().collect()
}

#[test]
fn every_built_clause_has_a_case_that_observes_more_than_the_timeline() {
    let found = only_in_the_timeline(&all_cases());
    assert!(
        found.is_empty(),
        "the cases of {found:?} pass on the timeline alone: assert their effect, or set the \
         status to \"later\" in clauses.toml"
    );
}

/// Breaks the program, and asserts that a node logs it.
fn reads_the_timeline(trial: &mut crate::Trial<'_>) -> Result<(), Stop> {
    trial.form(&crate::Lab::of(2).program("restart: { on-failure: do-nothing }"))?;
    trial.fault("{ resource: app/prog, do: fail }")?;
    trial.needs(Duration::from_secs(70), "it fails", |seen| {
        !seen.online("app")
    })?;
    let failed = |it: &Notice| matches!(it, Notice::IsAliveFailed { .. });
    trial.first(0, "the failure", failed).map(drop)
}

#[test]
fn a_clause_whose_case_only_reads_the_timeline_is_named() {
    let planted = case(reads_the_timeline);
    let row = run_case(&planted, Generation::V2022, &Simulator);
    assert_eq!(row.verdict, Verdict::Passed);
    assert_eq!(only_in_the_timeline(&[planted]), ["TOP-2"]);
    let sound = case(|trial| {
        reads_the_timeline(trial)?;
        let state = trial.seen().state("app/prog");
        trial.equal("the state", state, ResourceState::Failed)
    });
    assert_eq!(only_in_the_timeline(&[sound]), [""; 0]);
}
