//! Plays a new test plan in the simulator, to tell how long a maintenance window it needs.

use std::time::{Duration, Instant};

use lab_report::report::{RunReport, Step, StepType, Verdict};

/// How long the simulator may compute. The plan of a very large cluster would take hours.
const COMPUTING_MAX: Duration = Duration::from_secs(20);

/// Returns a sentence on the duration of a plan, or on the step that is predicted to fail.
pub(super) fn of(plan: &str) -> String {
    let report = match simulate(plan) {
        Ok(report) => report,
        Err(why) => return format!("the plan's duration is not predicted: {why}"),
    };
    if let Some(step) = report.steps.iter().find(|it| it.verdict == Verdict::Failed) {
        let why = step.detail.as_deref().unwrap_or_default();
        return format!(
            "warning: the plan fails in the simulator, in {}: {why}",
            step.place()
        );
    }
    if report.verdict == Verdict::Failed {
        let why = report.why.unwrap_or_default();
        return format!("warning: the plan fails in the simulator: {why}");
    }
    let is_setup = |it: &&Step| it.name.as_deref() != Some(import::HEALTH_STEP);
    let steps = report.steps.iter().skip_while(is_setup);
    let is_action = |it: &&Step| matches!(it.step, StepType::Do | StepType::Fault);
    let count = steps.clone().filter(is_action).count();
    let checks = steps.filter(|it| it.step == StepType::Expect);
    let (Some(first), Some(last)) = (checks.clone().next(), checks.last()) else {
        return "the plan's duration is not predicted: the simulator did not reach it".to_owned();
    };
    let total = last.until.duration().saturating_sub(first.at.duration());
    format!(
        "the plan has {count} actions, and takes {} in the simulator; on the cluster each \
         restarted role also stays about a minute for a health check, and real boots, migrations \
         and repairs may take much longer",
        in_minutes(total)
    )
}

fn simulate(plan: &str) -> Result<RunReport, String> {
    let lab = lab_file::check("the plan", plan.as_bytes()).lab;
    let lab = lab.ok_or("it is not a valid lab")?;
    let mut session = sim::open(lab, sim::Options::new(1)).map_err(|why| why.to_string())?;
    let began = Instant::now();
    let mut is_in_time = true;
    let report = lab_player::play_watched(&mut session, 1, &mut |_| {}, &mut |_| {
        is_in_time = began.elapsed() < COMPUTING_MAX;
        is_in_time
    });
    match is_in_time {
        true => Ok(report),
        false => {
            Err("that takes long for this cluster; `looksalive run` simulates all of it".to_owned())
        }
    }
}

/// Formats a duration, rounded up to minutes.
fn in_minutes(time: Duration) -> String {
    match time.as_secs().div_ceil(60).max(1) {
        minutes @ ..60 => format!("{minutes} min"),
        minutes => format!("{} h {} min", minutes / 60, minutes % 60),
    }
}
