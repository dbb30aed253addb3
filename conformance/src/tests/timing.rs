//! A measured time passes only if all of its error lies within the bound.

use super::*;
use crate::Bound;

/// A subject that shows a fault's outcome at once, and reports this range of seconds as its time.
struct Polled(Scripted, Option<(u64, u64)>);

impl Subject for Polled {
    fn form(&mut self, lab: &str) -> Result<(), Refusal> {
        self.0.form(lab)
    }

    fn fault(&mut self, _: &str) -> Result<(), Refusal> {
        self.1.iter().for_each(|_| fail(&mut self.0.seen));
        Ok(())
    }

    fn act(&mut self, action: &str) -> Result<(), Refusal> {
        self.0.act(action)
    }

    fn health(&mut self, resource: &str, health: Health) -> Result<(), Refusal> {
        self.0.health(resource, health)
    }

    fn stopwatch(&self) -> Option<(Duration, Duration)> {
        let (least, most) = self.1?;
        Some((Duration::from_secs(least), Duration::from_secs(most)))
    }

    fn elapsed(&mut self) -> Duration {
        self.0.elapsed()
    }

    fn observe(&mut self) -> &Observation {
        self.0.observe()
    }

    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool {
        self.0.wait(bound, until)
    }
}

struct Takes(Option<(u64, u64)>);

impl Factory for Takes {
    fn name(&self) -> &'static str {
        "polled"
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        Ok(Box::new(Polled(Scripted::default(), self.0)))
    }
}

#[test]
fn an_error_that_reaches_over_the_bound_is_inconclusive_and_the_time_is_always_reported() {
    let timed = case(|trial| {
        trial.form(&lab())?;
        let mut watch = trial.timed_fault("{ node: all, do: power-off }")?;
        let [least, most] = [8, 27].map(Duration::from_secs);
        let bound = Bound::new(least, most, "its settings".into());
        trial.measure(&mut watch, ("it is down", &bound), |it| !it.online("app"))
    });
    for (took, verdict) in [
        (Some((8, 27)), Verdict::Passed),
        (Some((7, 12)), Verdict::Inconclusive),
        (Some((20, 28)), Verdict::Inconclusive),
        (Some((0, 60)), Verdict::Inconclusive),
        (Some((5, 7)), Verdict::Failed),
        (Some((28, 29)), Verdict::Failed),
        (None, Verdict::Failed),
    ] {
        let row = run_case(&timed, Generation::V2022, &Takes(took));
        assert_eq!(row.verdict, verdict, "{took:?}: {row}");
        let predicted = row.times.iter().filter(|it| it.predicted_ms.is_some());
        assert_eq!(predicted.count(), usize::from(took.is_some()));
    }
}

#[test]
fn the_error_of_the_phase_before_counts_against_a_start() {
    let timed = case(|trial| {
        trial.form(&lab())?;
        let mut watch = trial.timed_fault("{ node: all, do: power-off }")?;
        let [least, most, limit] = [8, 27, 5].map(Duration::from_secs);
        let bound = Bound::new(least, most, "its settings".into());
        trial.measure(&mut watch, ("it is down", &bound), |it| !it.online("app"))?;
        trial.measure_start(&mut watch, ("it starts", ("its timeout", limit)), |_| true)
    });
    let verdict = |took| run_case(&timed, Generation::V2022, &Takes(Some(took))).verdict;
    assert_eq!(verdict((10, 15)), Verdict::Passed);
    assert_eq!(verdict((10, 16)), Verdict::Inconclusive);
}
