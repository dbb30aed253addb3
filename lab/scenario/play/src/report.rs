//! What a run was: plain data for text, JSON, JUnit and events, equal for equal seeds.
//!
//! Times are milliseconds of virtual time with three decimals.

pub mod crash;
mod exempted;
mod findings;
mod programs;
pub mod ranges;
mod run_log;
mod settings;
mod target;
pub mod writes;

use base::{Generation, Timestamp};
use serde::{Deserialize, Serialize};

pub use exempted::Exempted;
pub use findings::Finding;
pub use programs::ProgramFailure;
pub use run_log::RunLog;
pub use settings::{Setting, Settings};
pub use target::Target;

/// Version of the JSON document.
pub const VERSION: u32 = 1;

/// How something ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// It held.
    Passed,
    /// It did not.
    Failed,
    /// It ran but proved nothing.
    Inconclusive,
    /// It cannot be done here, for a reason that is given.
    NotApplicable,
}

impl Verdict {
    /// The label for people.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::Inconclusive => "inconclusive",
            Self::NotApplicable => "not applicable",
        }
    }
}

/// Milliseconds of virtual time.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Millis(pub f64);

impl From<Timestamp> for Millis {
    fn from(at: Timestamp) -> Self {
        Self::of_nanos(at.0)
    }
}

impl From<std::time::Duration> for Millis {
    fn from(span: std::time::Duration) -> Self {
        Self::of_nanos(u64::try_from(span.as_nanos()).unwrap_or(u64::MAX))
    }
}

impl Millis {
    /// The same as a span of time; zero if it is negative.
    #[must_use]
    pub fn duration(self) -> std::time::Duration {
        std::time::Duration::try_from_secs_f64(self.seconds()).unwrap_or_default()
    }

    /// The same in seconds.
    pub(crate) fn seconds(self) -> f64 {
        self.0 / 1_000.0
    }

    #[allow(clippy::cast_precision_loss, reason = "microseconds of centuries fit")]
    fn of_nanos(nanos: u64) -> Self {
        Self((nanos / 1_000) as f64 / 1e3)
    }
}

/// What a step of the scenario was.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepType {
    /// Something was broken.
    Fault,
    /// An administrator did something.
    Do,
    /// Time passed.
    Run,
    /// Something had to be true.
    Expect,
    /// Something was waited for before a step.
    When,
    /// A question to who learns from the lab.
    Ask,
}

impl StepType {
    /// The keyword of the lab file.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Fault => "fault",
            Self::Do => "do",
            Self::Run => "run",
            Self::Expect => "expect",
            Self::When => "when",
            Self::Ask => "ask",
        }
    }
}

/// One step of the scenario, or one expectation of a step.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Step {
    /// The file that it stands in, if the lab file includes that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Its line in that file.
    pub line: u32,
    /// Its column there.
    pub column: u32,
    /// The name that the file gives the step.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// What it was.
    pub step: StepType,
    /// What the file has after the word.
    pub text: String,
    /// How it ended.
    pub verdict: Verdict,
    /// When it began.
    pub at: Millis,
    /// When its verdict was known.
    pub until: Millis,
    /// Why, where there is something to say.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
    /// What a reader should know although it does not change the verdict, such as the failure of an
    /// operation that the step did not wait for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// The targets of a fault.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub targets: Vec<Target>,
    /// It was skipped because the lab file says that it is for other backends.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub for_other_backends: bool,
    /// What became of a question.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answer: Option<crate::player::Answered>,
}

impl Step {
    /// Whether it was skipped although the lab file does not say that it is for other backends.
    #[must_use]
    pub fn is_skipped_unexpectedly(&self) -> bool {
        self.verdict == Verdict::NotApplicable && !self.for_other_backends
    }

    /// Where it stands, for people.
    #[must_use]
    pub fn place(&self) -> String {
        match &self.file {
            Some(file) => format!("{file} line {}", self.line),
            None => format!("line {}", self.line),
        }
    }
}

/// The phases of a failover or move; a phase that did not occur is absent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Phases {
    /// From the fault until somebody knew: the node is down, or the resource has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detection: Option<Millis>,
    /// Until the survivors had agreed on a view.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub regroup: Option<Millis>,
    /// Until that view had quorum, the witness included.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum: Option<Millis>,
    /// Until the new owner was agreed on everywhere.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub placement: Option<Millis>,
    /// Until the new owner held the group's disks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub arbitration: Option<Millis>,
    /// While the new owner waited until the lost one had certainly stopped. That is a safety
    /// measure of the emulator and has no source in Windows.
    #[serde(rename = "emulator-wait", skip_serializing_if = "Option::is_none")]
    pub emulator_wait: Option<Millis>,
    /// Until every resource of the group was online.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub online: Option<Millis>,
}

/// A group that went to another node.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Failover {
    /// The group.
    pub group: String,
    /// Where it was.
    pub from: String,
    /// Where it went.
    pub to: String,
    /// Why: `failover`, `move`, `failed-move`, `shutdown` or `unknown`.
    pub cause: &'static str,
    /// When what led to it happened.
    pub at: Millis,
    /// Its phases.
    pub phases: Phases,
    /// From the fault until the group was online; absent when it never was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<Millis>,
    /// `total` without [`Phases::emulator_wait`], if there was one: what to expect of Windows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub predicted: Option<Millis>,
}

/// A time without an answer, as a client saw it.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Outage {
    /// When the first look had none.
    pub at: Millis,
    /// Until the next one that had, or to the end of the run.
    pub took: Millis,
}

/// What a background client saw of an address.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct WorkloadSeen {
    /// Its name.
    pub name: String,
    /// The machine that it ran on.
    pub from: String,
    /// Its kind, as in the lab file.
    pub kind: &'static str,
    /// What it looked at.
    pub target: String,
    /// Whether there ever was an answer.
    pub answered: bool,
    /// The longest time without an answer since the first one, in seconds.
    pub longest_outage_s: f64,
    /// All of them.
    pub outages: Vec<Outage>,
    /// What became of its writes, for the kind `command`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writes: Option<writes::Writes>,
}

impl WorkloadSeen {
    /// Why its writes prove nothing, if so.
    #[must_use]
    pub fn inconclusive(&self) -> Option<String> {
        let why = self.writes.as_ref()?.inconclusive.as_ref()?;
        Some(format!("workload {}: {why}", self.name))
    }

    /// Its writes and its longest outage in one line, then a line for each loss and anomaly;
    /// empty unless its kind is `command`.
    #[must_use]
    pub fn write_lines(&self) -> Vec<String> {
        let Some(writes) = &self.writes else {
            return Vec::new();
        };
        let mut first = writes.to_string();
        if self.answered {
            first += &format!(", longest outage {:.3} s", self.longest_outage_s);
        }
        if writes.failovers > 0 {
            first += &format!(", failovers and restarts {}", writes.failovers);
        }
        if writes.crash_states > 0 {
            first += &format!(", crash states survived {}", writes.crash_states);
        }
        let anomalies = writes.anomalies.iter().map(ToString::to_string);
        [vec![first], writes.lost_lines(), anomalies.collect()].concat()
    }
}

/// A rule that did not hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Broken {
    /// Which checker found it.
    pub invariant: String,
    /// What the checker stands for.
    pub clause: String,
    /// When, in microseconds of virtual time.
    pub at_us: u64,
    /// The description for people.
    pub what: String,
}

/// An invariant, limit or `verify` rule that the run says nothing about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Unchecked {
    /// Its name, as a violation would have it.
    pub invariant: &'static str,
    /// Why it was not checked.
    pub why: String,
}

/// One line of the timeline.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Event {
    /// The time of the lab.
    pub at: Millis,
    /// Who said it: a node, or nobody for the world and the scenario.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The id in the Windows event log, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<u16>,
    /// The description for people.
    pub text: String,
}

/// How a run failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailureKind {
    /// A rule was broken that must hold at all times.
    Safety,
    /// After all faults had ended the cluster did not come back in time.
    Liveness,
    /// An expectation of the scenario did not hold.
    Expectation,
    /// Two runs of one seed differed.
    NotReproducible,
    /// A node asserted that it is broken.
    Assertion,
}

impl FailureKind {
    /// The label for people, which JSON has too.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Safety => "safety",
            Self::Liveness => "liveness",
            Self::Expectation => "expectation",
            Self::NotReproducible => "not-reproducible",
            Self::Assertion => "assertion",
        }
    }
}

/// A run of a scenario.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RunReport {
    /// Version of this document.
    pub version: u32,
    /// Name of the lab.
    pub lab: String,
    /// What decided every draw.
    pub seed: u64,
    /// The release of Windows Server.
    #[serde(serialize_with = "generation_label")]
    pub generation: Generation,
    /// Where it ran: `sim`, `local` or `docker`.
    pub backend: &'static str,
    /// How it ended.
    pub verdict: Verdict,
    /// Why the run is inconclusive although no step is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// How many expectations were skipped, whatever the reason.
    pub skipped_expectations: usize,
    /// The kind of the failure, if it failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<FailureKind>,
    /// Hash of everything that happened.
    pub trace: String,
    /// How much virtual time passed.
    pub elapsed: Millis,
    /// What was logged; written beside the report, not into it.
    #[serde(skip)]
    pub log: RunLog,
    /// The cluster database of each node that ran at the end, by its name, if the lab file asks for
    /// it; written like the logs.
    #[serde(skip)]
    pub databases: Vec<(String, String)>,
    /// What the programs of each machine have printed, by its name; written like the logs.
    #[serde(skip)]
    pub program_logs: Vec<(String, Vec<u8>)>,
    /// Steps and expectations in the order in which they began.
    pub steps: Vec<Step>,
    /// Groups that went to another node.
    pub failovers: Vec<Failover>,
    /// What background clients saw.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub workloads: Vec<WorkloadSeen>,
    /// How the programs of resources have failed, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub program_failures: Vec<ProgramFailure>,
    /// The first crash state that a server did not recover from.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crash_state: Option<crash::CrashState>,
    /// Rules that did not hold.
    pub violations: Vec<Broken>,
    /// The programs that the backend did not run, in a sentence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_tested: Option<String>,
    /// The settings with which it differed from a real cluster.
    #[serde(flatten)]
    pub settings: Settings,
    /// Rules that were not checked.
    pub unchecked_invariants: Vec<Unchecked>,
    /// Overlaps that were exempt from a rule, in the order in which they began.
    pub exempted_overlaps: Vec<Exempted>,
    /// Overlaps that follow from the cluster's settings, in the order in which they began.
    pub findings: Vec<Finding>,
}

impl RunReport {
    /// What was skipped, for the verdict line: `1 of 4 expectations skipped`; `None` if nothing.
    #[must_use]
    pub fn skipped(&self) -> Option<String> {
        let count = |wanted: fn(&Step) -> bool| self.steps.iter().filter(|it| wanted(it)).count();
        let (skipped, all) = (
            self.skipped_expectations,
            count(|it| it.step == StepType::Expect),
        );
        let expectations = format!("{skipped} of {all} expectations");
        match (
            skipped,
            count(|it| it.verdict == Verdict::NotApplicable) - skipped,
        ) {
            (0, 0) => None,
            (_, 0) => Some(format!("{expectations} skipped")),
            (_, 1) => Some(format!("{expectations} and 1 other step skipped")),
            (_, others) => Some(format!("{expectations} and {others} other steps skipped")),
        }
    }

    /// The rules that were not checked, one line for each reason.
    #[must_use]
    pub fn unchecked_lines(&self) -> Vec<String> {
        let line = |same: &[Unchecked]| {
            let names: Vec<&str> = same.iter().map(|it| it.invariant).collect();
            Some(format!("{} ({})", names.join(", "), same.first()?.why))
        };
        let reasons = self
            .unchecked_invariants
            .chunk_by(|one, other| one.why == other.why);
        reasons.filter_map(line).collect()
    }
}

fn generation_label<S: serde::Serializer>(
    generation: &Generation,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(generation.label())
}
