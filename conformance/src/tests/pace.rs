//! Tests the handling of real-time subjects: timeouts, slower reruns and void attempts.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use lab_backend::Backend;
use lab_backend::trouble::Trouble;

use super::*;
use crate::BackendSubject;

/// A real-time subject with a very short timeout per case.
struct Hurried;

impl Factory for Hurried {
    fn name(&self) -> &'static str {
        "hurried"
    }

    fn timeout(&self) -> Option<Duration> {
        Some(Duration::from_secs(5))
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        Simulator.make()
    }
}

#[test]
fn what_takes_too_long_for_a_subject_does_not_apply_and_says_how_long_it_takes() {
    let cases = all_cases();
    let outcome_of = |id: &str| {
        let case = cases.iter().find(|case| case.id == id).unwrap();
        crate::run_case(case, Generation::V2022, &Hurried)
    };
    let mut verdicts = cases.iter().take(12).map(|case| outcome_of(&case.id));
    let long = verdicts.find(|row| row.verdict == Verdict::NotApplicable);
    let why = long.and_then(|row| row.why).unwrap_or_default();
    assert!(why.contains("s on its clock"), "{why}");
}

/// A subject that fails at high speed only, or at any speed.
struct Speedy {
    hurries: bool,
    fails_slowly: bool,
}

impl Factory for Speedy {
    fn name(&self) -> &'static str {
        "speedy"
    }

    fn slower(&self) -> Option<Box<dyn Factory>> {
        let slower = Self {
            hurries: false,
            ..*self
        };
        self.hurries.then(|| Box::new(slower) as Box<dyn Factory>)
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        let fails = self.hurries || self.fails_slowly;
        let script: Vec<(u64, Happening)> = if fails { vec![(30, fail)] } else { vec![] };
        Make(script).make()
    }
}

fn stays_online() -> Case {
    case(|trial| {
        trial.form(&lab())?;
        trial.stays(Duration::from_secs(60), "it is online", |seen| {
            seen.online("app")
        })
    })
}

fn at_speed(hurries: bool, fails_slowly: bool) -> crate::Row {
    let speedy = Speedy {
        hurries,
        fails_slowly,
    };
    run_case(&stays_online(), Generation::V2022, &speedy)
}

#[test]
fn a_rerun_at_a_lower_speed_tells_flaky_from_broken_and_the_first_result_stands() {
    for (hurries, fails_slowly, label) in [
        (true, false, "failed (flaky)"),
        (true, true, "failed"),
        (false, false, "passed"),
    ] {
        let row = at_speed(hurries, fails_slowly);
        assert_eq!((row.label().as_str(), row.slower), (label, hurries));
        let why = row.why.unwrap_or_default();
        assert_eq!(why.starts_with("after 30"), hurries, "{why}");
    }
}

#[test]
fn a_flaky_case_reads_as_passed_in_no_format() {
    let row = at_speed(true, false);
    assert!(crate::suite::in_libtest_words(&row).is_err());
    let report = Report::new("speedy", vec![row]);
    assert_eq!(report.exit_code(), 1);
    let text = report.to_string();
    assert!(text.starts_with("failed (flaky): tests/made-up"), "{text}");
    assert!(text.contains("\nflaky: 1 runs"), "{text}");
    let json = serde_json::to_value(&report).unwrap();
    assert_eq!(json["counts"], serde_json::json!({ "failed": 1 }));
    assert_eq!(
        (&json["flaky"], &json["cases"][0]["flaky"]),
        (&1.into(), &true.into())
    );
    let table = crate::Table::of(vec![report]);
    assert!(table.to_string().contains("failed (flaky) [1]"), "{table}");
    let json = serde_json::to_value(&table).unwrap();
    assert_eq!(json["cases"][0]["outcomes"][0]["flaky"], true);
}

/// A factory that declares its first attempt void.
struct Doubting(AtomicBool);

impl Factory for Doubting {
    fn name(&self) -> &'static str {
        "doubting"
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        match self.0.swap(true, Ordering::Relaxed) {
            true => Make(Vec::new()).make(),
            false => Err(Refusal::Void("quarantined".into())),
        }
    }
}

#[test]
fn an_attempt_that_the_subject_declares_void_is_repeated_and_reported() {
    let row = run_case(&stays_online(), Generation::V2022, &Doubting(false.into()));
    assert_eq!(row.verdict, Verdict::Passed);
    let text = Report::new("doubting", vec![row]).to_string();
    let note = "repeated after a void attempt: tests/made-up\n    quarantined\n";
    assert!(text.starts_with(note), "{text}");
}

/// A factory whose subjects all finish with a refusal.
struct Spoilt(Refusal);

impl Factory for Spoilt {
    fn name(&self) -> &'static str {
        "spoilt"
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        Ok(Box::new(super::Scripted {
            doubt: Some(self.0.clone()),
            ..Default::default()
        }))
    }
}

#[test]
fn the_kind_of_a_refusal_decides_about_further_attempts_and_not_its_text() {
    let why = || "quarantined".to_owned();
    for (refusal, voided) in [(Refusal::Void(why()), 3), (Refusal::Broken(why()), 0)] {
        let row = run_case(&stays_online(), Generation::V2022, &Spoilt(refusal));
        assert_eq!(
            (row.verdict, row.voided.len()),
            (Verdict::Inconclusive, voided)
        );
    }
}

/// The simulator, on a computer that stands still for this many seconds from the 60th on.
struct Stalling(u64);

impl Factory for Stalling {
    fn name(&self) -> &'static str {
        "stalling"
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        let from = base::Timestamp::ZERO + Duration::from_secs(60);
        let lost = Duration::from_secs(self.0);
        let mut trouble = Trouble::default();
        trouble.add_delay(from..from + lost, lost);
        let trouble = Arc::new(trouble);
        Ok(Box::new(BackendSubject::new(move |lab, _| {
            let mut session = sim::open(lab, sim::Options::new(1)).unwrap();
            session.world_mut().state_mut().meter = Some(Arc::new(trouble.clone()));
            Ok(session)
        })))
    }
}

#[test]
fn a_case_that_misses_its_time_is_inconclusive_if_a_delay_could_explain_that() {
    let case = case(|trial| {
        trial.form(&crate::Lab::of(3))?;
        let now = trial.seen().at;
        trial.run(Duration::from_secs(60).saturating_sub(now));
        trial.fault("{ node: n1, do: power-off }")?;
        trial.within(Duration::from_secs(2), "n1 is removed", |seen| {
            !seen.nodes["n2"].view.contains("n1")
        })
    });
    let row = |seconds| run_case(&case, Generation::V2022, &Stalling(seconds));
    assert_eq!(row(2).verdict, Verdict::Failed);
    let excused = row(60);
    assert_eq!(excused.verdict, Verdict::Inconclusive);
    assert!(excused.why.unwrap().contains("this computer was too busy"));
}
