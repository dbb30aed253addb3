//! The report of a run: plain data from which the text, JSON, JUnit and event outputs are made. In
//! the simulator, equal seeds give equal reports.
//!
//! Times are milliseconds of virtual time with three decimals.

pub mod clients;
mod closing;
pub mod crash;
mod exempted;
mod findings;
pub mod ranges;
mod run_log;
mod settings;
mod step;
pub mod writes;

use base::Generation;
use lab_backend::ProgramFailure;
use lab_backend::millis::Millis;
use lab_backend::trouble::Overload;
use serde::{Deserialize, Serialize};

pub use closing::{DoubtSeen, LimitKind, MeasuredLimit};
pub use exempted::Exempted;
pub use findings::LateStop;
pub use run_log::RunLog;
pub use settings::{Setting, Settings};
pub use step::{Answered, Ended, Step, StepType};

/// The version of the JSON document.
pub const VERSION: u32 = 1;

/// The result of a step or of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// It held.
    Passed,
    /// It did not hold.
    Failed,
    /// It ran but proved nothing.
    Inconclusive,
    /// It cannot be done on this backend; the detail gives the reason.
    NotApplicable,
}

impl Verdict {
    /// Returns whether it keeps a run from passing.
    #[must_use]
    pub fn is_problem(self) -> bool {
        matches!(self, Self::Failed | Self::Inconclusive)
    }

    /// Returns the label for text output.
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

/// The consecutive phases of a failover or move. Each is timed from the end of the previous phase;
/// a phase that did not occur is absent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Phases {
    /// The time from the fault until a node detected the lost owner, or else the failed resource.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub detection: Option<Millis>,
    /// The time until the survivors had agreed on a view.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub regroup: Option<Millis>,
    /// The time until that view had quorum, including arbitration for the witness.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum: Option<Millis>,
    /// The time until the new owner was committed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub placement: Option<Millis>,
    /// The time until the new owner held the group's disks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub arbitration: Option<Millis>,
    /// The time that the new owner waited until the lost owner had certainly stopped. That is a
    /// safety measure of the emulator and has no source in Windows.
    #[serde(rename = "emulator-wait", skip_serializing_if = "Option::is_none")]
    pub emulator_wait: Option<Millis>,
    /// The time until every resource of the group was online.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub online: Option<Millis>,
    /// The time until its guest had booted, its databases had recovered, and its load balancer had
    /// found it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready: Option<Millis>,
}

/// A move of a group to another node, for any cause.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Failover {
    /// The group.
    pub group: String,
    /// The old owner.
    pub from: String,
    /// The new owner.
    pub to: String,
    /// The cause: `failover`, `move`, `failed-move`, `shutdown` or `unknown`.
    pub cause: &'static str,
    /// The time of the fault or request that led to it.
    pub at: Millis,
    /// Its phases.
    pub phases: Phases,
    /// The time from the fault until the group was online; absent if it never was.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<Millis>,
    /// `total` minus [`Phases::emulator_wait`], which is the time to expect on Windows; absent if
    /// there was no such wait.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub predicted: Option<Millis>,
    /// The part of `total` that rests on assumed start times; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assumed: Option<Millis>,
}

/// A period in which a client got no answer.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ClientOutage {
    /// The time of the first unanswered probe.
    pub at: Millis,
    /// The time until the next answered probe, or until the end of the run.
    pub took: Millis,
    /// Whether the client has had an answer since.
    pub ended: bool,
    /// The part of `took` that rests on assumed start times; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assumed: Option<Millis>,
    /// The reason for the largest part of it; absent unless the client is modelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
}

/// The results of a background client.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct WorkloadSeen {
    /// Its name.
    pub name: String,
    /// The machine that it ran on.
    pub from: String,
    /// Its kind, as in the lab file.
    pub kind: &'static str,
    /// The address, name or role that it probed.
    pub target: String,
    /// Whether there ever was an answer.
    pub answered: bool,
    /// Why a modelled client has never had an answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// The longest time without an answer since the first one, in seconds.
    pub longest_outage_s: f64,
    /// All of its outages.
    pub outages: Vec<ClientOutage>,
    /// The results of its writes, for the kind `command`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub writes: Option<writes::Writes>,
}

impl WorkloadSeen {
    fn longest_outage(&self) -> Option<&ClientOutage> {
        self.outages.iter().max_by_key(|it| it.took.duration())
    }

    /// Returns why its writes are inconclusive, if they are.
    #[must_use]
    pub fn inconclusive(&self) -> Option<String> {
        let why = self.writes.as_ref()?.inconclusive.as_ref()?;
        Some(format!("workload {}: {why}", self.name))
    }

    /// Returns a line with the client's write counts and longest outage, then a line for each loss
    /// and anomaly. Empty unless the client's kind is `command`.
    #[must_use]
    pub fn write_lines(&self) -> Vec<String> {
        let Some(writes) = &self.writes else {
            return Vec::new();
        };
        let mut first = writes.to_string();
        if self.answered {
            first += &format!(", longest outage {:.3} s", self.longest_outage_s);
        }
        if self.answered && self.longest_outage().is_some_and(|it| !it.ended) {
            first += " (not ended)";
        }
        if writes.failovers > 0 {
            first += &format!(", failovers and restarts {}", writes.failovers);
        }
        if writes.crash_states > 0 {
            first += &format!(", crash states survived {}", writes.crash_states);
        }
        let anomalies = writes.anomalies.iter().map(ToString::to_string);
        [
            vec![first],
            writes.lost_lines(),
            anomalies.collect(),
            writes.recorded.clone(),
        ]
        .concat()
    }
}

/// A rule that did not hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Broken {
    /// The name of the checker, limit or rule.
    pub invariant: String,
    /// The source of the rule, such as ids of clauses in the project's register of specified
    /// behaviour.
    pub clause: String,
    /// The time of the violation, in microseconds of virtual time.
    pub at_us: u64,
    /// The description for people.
    pub what: String,
}

/// An invariant, limit or `verify` rule that the run did not check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Unchecked {
    /// Its name, as a violation would have it.
    pub invariant: &'static str,
    /// Why it was not checked.
    pub why: String,
}

/// The kind of a run's failure.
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
    /// An assertion failed in a node.
    Assertion,
}

impl FailureKind {
    /// Returns the label for text output, which is the same as in JSON.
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

/// The report of one run of a scenario.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RunReport {
    /// Version of this document.
    pub version: u32,
    /// Name of the lab.
    pub lab: String,
    /// The seed of all random choices.
    pub seed: u64,
    /// The release of Windows Server.
    #[serde(serialize_with = "generation_label")]
    pub generation: Generation,
    /// The backend: `sim`, `local` or `docker`.
    pub backend: &'static str,
    /// The speed of the lab's clocks as a multiple of real time, if `--speed` has raised it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub speed: Option<u32>,
    /// The result of the run.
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
    /// When the first step of the scenario could begin.
    #[serde(skip)]
    pub began: Millis,
    /// What the clients have experienced over time, if the run was recorded for the console.
    #[serde(skip)]
    pub clients: Vec<clients::ClientTimeline>,
    /// The log of the run; saved in separate files, not in the JSON report.
    #[serde(skip)]
    pub log: RunLog,
    /// The name and cluster database of each node that ran at the end, if the lab file asks for
    /// them; saved in separate files.
    #[serde(skip)]
    pub databases: Vec<(String, String)>,
    /// The name of each machine with the output of its programs; saved in separate files.
    #[serde(skip)]
    pub program_logs: Vec<(String, Vec<u8>)>,
    /// Steps and expectations in the order in which they began.
    pub steps: Vec<Step>,
    /// Groups that went to another node.
    pub failovers: Vec<Failover>,
    /// The results of the background clients.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub workloads: Vec<WorkloadSeen>,
    /// The failures of the resources' programs, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub program_failures: Vec<ProgramFailure>,
    /// The errors of the lab's own machinery. A run with one does not pass.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lab_errors: Vec<String>,
    /// The delays that this computer has caused, whatever the verdict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overload: Option<Overload>,
    /// The first crash state (disk contents after a simulated power loss) that a server did not
    /// recover from.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crash_state: Option<crash::CrashState>,
    /// Rules that did not hold.
    pub violations: Vec<Broken>,
    /// The programs that the backend did not run, in a sentence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_tested: Option<String>,
    /// The settings in which the run differed from a real cluster.
    #[serde(flatten)]
    pub settings: Settings,
    /// Rules that were not checked.
    pub unchecked_invariants: Vec<Unchecked>,
    /// Periods in which several nodes owned one resource or address without that counting as a
    /// violation, in the order in which they began.
    pub exempted_overlaps: Vec<Exempted>,
    /// Periods in which several nodes owned one resource or address as a consequence of the
    /// cluster's settings, in the order in which they began.
    pub findings: Vec<LateStop>,
    /// The limits on times, each with what was measured.
    pub limits: Vec<MeasuredLimit>,
    /// The rules without a source that could have changed the verdict.
    pub doubts: Vec<DoubtSeen>,
    /// The lines with which every output ends: on clients, limits and doubts.
    pub closing: Vec<String>,
}

impl RunReport {
    /// Describes the skipped steps for the verdict line, as in `1 of 4 expectations skipped`;
    /// `None` if there are none.
    #[must_use]
    pub fn skipped(&self) -> Option<String> {
        let count = |wanted: fn(&Step) -> bool| self.steps.iter().filter(|it| wanted(it)).count();
        let skipped = self.skipped_expectations;
        let all = count(|it| it.step == StepType::Expect);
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

    /// Lists the rules that were not checked, one line for each reason.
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
