//! Plays one lab file with the client beside it, and compares the verdict with the oracle.

use std::cell::RefCell;
use std::time::Duration;

use lab_backend::{Backend, Stop};
use lab_file::Severity;
use lab_file::model::Lab;
use lab_report::report::{RunReport, Step, StepType, Verdict};

use crate::oracle::reference::{Objection, Reading, Record, Rule};

/// The cluster has settled when nothing has changed for this long. No timer of a drawn lab is
/// longer, and no `within` with its `for`.
const QUIET: Duration = Duration::from_secs(160);
/// How long the client stays after the run if the cluster never comes to rest, as when a node
/// tries to form it again and again.
const AFTER_RUN_MAX: Duration = Duration::from_secs(480);

/// How a lab ended, and whether the oracle agrees.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Class {
    Passed,
    Failed,
    Inconclusive,
    /// `check` refuses the file.
    Refused,
    /// It failed by an invariant, of which the oracle has no opinion.
    Violation,
    FalseAlarm,
    FalsePass,
    /// Idle time or a stricter expectation changes its verdict.
    Inconsistent,
    Panicked,
}

/// What became of one lab.
pub(crate) struct Outcome {
    pub(crate) class: Class,
    /// The kinds of its class that it belongs to, each with what was seen.
    pub(crate) findings: Vec<(String, String)>,
    /// What the oracle has objected to, whatever the verdict.
    pub(crate) rules: Vec<Rule>,
}

impl Outcome {
    /// Returns the outcome of a lab that was not played to its end.
    pub(crate) fn unplayed(class: Class, kind: String, seen: String) -> Self {
        Self {
            class,
            findings: vec![(kind, seen)],
            rules: Vec::new(),
        }
    }
}

/// A run with the oracle's objections to it.
struct Watched {
    report: RunReport,
    lenient: Vec<Objection>,
    strict: Vec<Objection>,
}

/// Reads a lab file, or returns its first error.
pub(crate) fn read(text: &str) -> Result<Lab, lab_file::Diagnostic> {
    let checked = lab_file::check("drawn.lab.yaml", text.as_bytes());
    let mut problems = checked.diagnostics.into_iter();
    let error = || problems.find(|it| it.severity == Severity::Error).unwrap();
    checked.lab.ok_or_else(error)
}

/// Plays a lab file and compares its verdict with the oracle.
pub(crate) fn compare(text: &str) -> Outcome {
    let lab = match read(text) {
        Ok(lab) => lab,
        Err(error) => {
            return Outcome::unplayed(
                Class::Refused,
                error.message,
                error.hint.unwrap_or_default(),
            );
        }
    };
    let run = watch(&lab);
    let rules = run.lenient.iter().map(|it| it.rule).collect();
    let (class, findings) = match run.report.verdict {
        Verdict::Passed => {
            let mut objections = run.lenient.clone();
            objections.extend(cut_short(&lab, &run.report));
            let findings = objections.iter().map(|it| describe(it, &run.report));
            match objections.is_empty() {
                true => (Class::Passed, Vec::new()),
                false => (Class::FalsePass, findings.collect()),
            }
        }
        Verdict::Failed => failure(&run, text),
        Verdict::Inconclusive | Verdict::NotApplicable => (Class::Inconclusive, Vec::new()),
    };
    Outcome {
        class,
        findings,
        rules,
    }
}

/// Plays a lab, and lets the client go on until the cluster has settled.
fn watch(lab: &Lab) -> Watched {
    let options = sim::Options {
        // The oracle has to see a health check only to tell whether a fault has met it.
        trace_polls: lab.text.contains("entry: looks-alive")
            || lab.text.contains("entry: is-alive"),
        // Signing every heartbeat would take a quarter of the time, and changes no run.
        by_bytes: false,
        ..sim::Options::new(1)
    };
    let mut session = sim::open(lab.clone(), options).unwrap();
    let record = RefCell::new(Record::new(lab));
    let report = lab_player::play_watched(
        &mut session,
        options.seed,
        &mut |step| {
            record.borrow_mut().begin_item(
                step.at.duration(),
                (step.line, step.column),
                step.step.label(),
            )
        },
        &mut |world| {
            record.borrow_mut().look(world);
            true
        },
    );
    let mut record = record.into_inner();
    record.look(session.world());
    record.end_run();
    let stays = match report.verdict {
        Verdict::Inconclusive => Duration::ZERO,
        // A lab can also fail too early.
        _ => AFTER_RUN_MAX,
    };
    let end = session.world().now() + stays;
    let mut goes_on = true;
    while goes_on {
        let limit = end.min(session.world().now() + QUIET);
        goes_on = session.run_to_change(limit) == Stop::Changed;
        record.look(session.world());
    }
    let ends: Vec<_> = report.steps.iter().map(|it| it.until.duration()).collect();
    let objections = |reading| record.objections(&session.world().plan.names, &ends, reading);
    Watched {
        lenient: objections(Reading::Lenient),
        strict: objections(Reading::Strict),
        report,
    }
}

/// A later fault or action must not hide that an expectation was about to be lost. Plays the lab
/// again without what follows such a step, and returns the objections of that kind.
fn cut_short(lab: &Lab, report: &RunReport) -> Vec<Objection> {
    let disturbs = |it: &&Step| matches!(it.step, StepType::Fault | StepType::Do);
    let mut rest = report
        .steps
        .iter()
        .skip_while(|it| it.step != StepType::Expect);
    let Some(next) = rest.find(disturbs) else {
        return Vec::new();
    };
    let mut short = lab.clone();
    short.scenario.retain(|it| it.position.line < next.line);
    let mut objections = watch(&short).lenient;
    objections.retain(|it| it.rule == Rule::HeldBeforeTheReaction);
    objections
}

/// Finds out whether the oracle is content with all that has failed a run.
fn failure(run: &Watched, text: &str) -> (Class, Vec<(String, String)>) {
    let is_objected = |item| run.strict.iter().any(|it| it.item == item);
    // The client does not use the core group.
    let mut failovers = run.report.failovers.iter();

    let is_slow = is_objected(None) || failovers.any(|it| it.group == "Cluster Group");
    let is_cached = text.contains("smb-io") && !text.contains("continuously-available");
    let may_lose_writes = is_cached
        || ["allow-data-loss", "corrupt", "torn-writes"]
            .iter()
            .any(|it| text.contains(it));
    let mut alarms = Vec::new();
    for violation in &run.report.violations {
        let finding = (format!("`{}`", violation.invariant), violation.what.clone());
        match violation.invariant.as_str() {
            "failover-p99" if is_slow => return (Class::Failed, Vec::new()),
            "failover-p99" => alarms.push(finding),
            "no-lost-ack" if may_lose_writes => return (Class::Failed, Vec::new()),
            "no-lost-ack" => alarms.push(finding),
            _ => return (Class::Violation, vec![finding]),
        }
    }
    let rows = run.report.steps.iter().enumerate();
    for (item, row) in rows.filter(|it| it.1.verdict == Verdict::Failed) {
        // The cluster may refuse an action for reasons that no client sees.
        if row.step != StepType::Expect || is_objected(Some(item)) {
            return (Class::Failed, Vec::new());
        }
        let detail = row.detail.as_deref().unwrap_or_default();
        let kind = format!("`{}`", subject(row));
        alarms.push((kind, format!("line {}: {detail}", row.line)));
    }
    (Class::FalseAlarm, alarms)
}

fn describe(objection: &Objection, report: &RunReport) -> (String, String) {
    let row = objection.item.map(|it| &report.steps[it]);
    let line = row.map(|it| {
        format!(
            "line {}, which ended at {:.1?}; ",
            it.line,
            it.until.duration()
        )
    });
    let seen = format!("{}seen at {:.1?}", line.unwrap_or_default(), objection.at);
    (objection.kind(row.map_or("", subject)), seen)
}

/// Returns the first word of a row, such as `role` or `move`.
fn subject(row: &Step) -> &str {
    let mut words = row.text.split(['{', ' ', ':', ',']);
    words.find(|it| !it.is_empty()).unwrap_or_default()
}
