//! A violated invariant fails a case, and reports name the invariants that were not checked.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use lab_backend::Backend;

use super::*;
use crate::{BackendSubject, Kept, Table};

/// A simulator with a planted defect: in lab number `in_lab`, the program runs on every node, which
/// violates `single-owner`.
#[derive(Clone, Default)]
struct Doubled {
    in_lab: Option<u32>,
    without: Option<&'static str>,
    built: Arc<AtomicU32>,
}

impl Doubled {
    fn build(&self, lab: lab_file::model::Lab) -> sim::Session {
        let mut session = sim::open(lab, sim::Options::new(1)).unwrap();
        let world = session.world_mut();
        world
            .state_mut()
            .checkers
            .keep(|name| Some(name) != self.without);
        if self.in_lab == Some(self.built.fetch_add(1, Ordering::Relaxed)) {
            let plan = world.plan.clone();
            let program = plan.names.resource("app", "prog").unwrap();
            let parameters = &plan.model.resources[&program].parameters;
            for node in plan.all().iter() {
                world.state_mut().outside.serve(node, program, parameters);
            }
        }
        session
    }
}

impl Factory for Doubled {
    fn name(&self) -> &'static str {
        "doubled"
    }

    fn slower(&self) -> Option<Box<dyn Factory>> {
        Some(Box::new(self.clone()))
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        let doubled = self.clone();
        Ok(Box::new(BackendSubject::new(move |lab, _| {
            Ok(doubled.build(lab))
        })))
    }
}

/// Forms two labs and looks only at their nodes.
fn outcome_of(on: &Doubled) -> crate::Row {
    let blind = case(|trial| {
        (0..2).try_for_each(|_| {
            trial.start(&lab())?;
            trial.run(Duration::from_secs(30));
            let up = trial.seen().all_up(["n1", "n2"]);
            trial.check("both nodes are up", up)
        })
    });
    run_case(&blind, Generation::V2022, on)
}

#[test]
fn a_violation_in_any_lab_of_a_case_fails_it_and_is_not_retried() {
    assert_eq!(outcome_of(&Doubled::default()).verdict, Verdict::Passed);
    for in_lab in [Some(0), Some(1)] {
        let doubled = Doubled {
            in_lab,
            ..Doubled::default()
        };
        let row = outcome_of(&doubled);
        assert_eq!((row.label().as_str(), row.slower), ("failed", false));
        let why = row.why.unwrap();
        assert!(why.starts_with("invariant single-owner violated"), "{why}");
        assert_eq!(doubled.built.load(Ordering::Relaxed), 2);
    }
}

#[test]
fn a_case_that_is_about_a_violation_needs_that_one_and_excuses_no_other() {
    let expects = |invariant: &'static str, in_lab| {
        let mut case = case(|_| Ok(()));
        case.run = Box::new(move |trial| {
            trial.start(&lab())?;
            trial.run(Duration::from_secs(30));
            trial.check("it ran", true)?;
            trial.violates(invariant)
        });
        let doubled = Doubled {
            in_lab,
            ..Doubled::default()
        };
        run_case(&case, Generation::V2022, &doubled)
            .why
            .unwrap_or_default()
    };
    assert!(!expects("single-owner", Some(0)).contains("single-owner"));
    assert!(expects("single-owner", None).contains("expected that"));
    assert!(expects("durability", Some(0)).contains("single-owner violated"));
}

#[test]
fn every_format_names_the_invariants_that_were_not_checked() {
    let all_checked = Report::new("doubled", vec![outcome_of(&Doubled::default())]);
    assert!(all_checked.unchecked.is_empty() && all_checked.unchecked_line().is_none());
    let mut row = outcome_of(&Doubled {
        without: Some("single-owner"),
        ..Doubled::default()
    });
    row.case = all_cases().remove(0).id;
    let report = Report::of_kept("doubled", &[Kept::from(&row)]).unwrap();
    let line = "invariants not checked on doubled: single-owner\n";
    let names = serde_json::json!(["single-owner"]);
    assert!(report.to_string().contains(line), "{report}");
    assert_eq!(serde_json::to_value(&report).unwrap()["unchecked"], names);
    let table = Table::of(vec![report]);
    assert!(table.to_string().contains(line), "{table}");
    let json = serde_json::to_value(&table).unwrap();
    assert_eq!(json["unchecked"]["doubled"], names);
}

#[test]
fn a_subject_that_says_nothing_about_invariants_has_checked_none() {
    let row = run_case(
        &case(|it| it.check("so", true)),
        Generation::V2022,
        &Make(Vec::new()),
    );
    let report = Report::new("scripted", vec![row]);
    assert_eq!(report.verdict, Verdict::Passed);
    assert_eq!(report.unchecked, crate::subject::invariants());
    assert!(report.unchecked.iter().any(|it| it == "one-primary"));
}
