//! The result of the Windows profile (the tests of whether a LUN is fit for a Windows cluster), as
//! one screen of text and as JSON.

use std::fmt;

use serde::Serialize;

use super::{Remark, SPACES};
use crate::host::Failure;
use crate::lun::Lun;
use crate::safety::{Protection, Usage};

const DISCLAIMER: &str =
    "This is a reconstruction of Microsoft's storage validation, not Microsoft's certification.";

/// Whether a Windows failover cluster will work on the storage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fitness {
    /// Every test that applies ran, none that clusters need failed, and the LUNs were restored.
    Fit,
    /// A test failed.
    NotFit,
    /// No test failed, but the run was not complete.
    #[serde(rename = "not-judged")]
    Undetermined,
}

impl Fitness {
    /// Returns the process exit code: 0, 1 or 2.
    #[must_use]
    pub fn exit_code(self) -> u8 {
        self as u8
    }
}

impl fmt::Display for Fitness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Fit => "fit",
            Self::NotFit => "not fit",
            Self::Undetermined => "not judged",
        })
    }
}

/// The result of one test. If several LUNs have different results, the test gets the status that
/// comes latest in this enum.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// The run ended before this test did.
    NotRun,
    /// It does not apply to these hosts and LUNs.
    NotTested,
    /// Every reply was right.
    Passed,
    /// Something needs attention, or a reply that only Storage Spaces depend on was wrong.
    Warning,
    /// A reply was wrong.
    Failed,
}

/// A wrong reply of a LUN.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LunFailure {
    /// The first address or device of the LUN.
    pub lun: String,
    /// The command and the replies.
    #[serde(flatten)]
    pub failure: Failure,
}

/// One test on all LUNs.
#[derive(Debug, Clone, Serialize)]
pub struct TestResult {
    /// Its name in Microsoft's validation.
    pub name: &'static str,
    /// Its result.
    pub status: Status,
    /// A note on its measurements, or on parts that it skipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The first wrong reply of each LUN.
    pub failures: Vec<LunFailure>,
}

/// A LUN that was tested.
#[derive(Debug, Clone, Serialize)]
pub struct LunSummary {
    /// The addresses or devices that lead to it.
    pub subjects: Vec<String>,
    /// Vendor and product.
    pub product: String,
    /// The serial number, as `--serial` expects it.
    pub serial: String,
    /// Its NAA, EUI-64 and SCSI name designators.
    pub identifiers: Vec<String>,
    /// Its size; 0 if that could not be read.
    pub bytes: u64,
    /// How many hosts took part.
    pub nodes: usize,
    /// The keys and data found on it before the run.
    #[serde(flatten)]
    pub usage: Usage,
}

/// The tests that write, repeated through the hosts' multipath tool.
#[derive(Debug, Clone, Serialize)]
pub struct ToolResult {
    /// The tool, such as `mpathpersist`.
    pub name: &'static str,
    /// Whether a cluster will work if its reservations go through this tool.
    pub verdict: Fitness,
    /// The reason why these tests ended early, or did not start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The tests. Their replies are the tool's, and may never have come from the array.
    pub tests: Vec<TestResult>,
}

/// The result of the Windows profile.
#[derive(Debug, Clone, Serialize)]
pub struct Validation {
    /// The version of the JSON format.
    pub version: u32,
    /// Always `windows`.
    pub profile: &'static str,
    /// The notice that this result is not Microsoft's certification.
    pub disclaimer: &'static str,
    /// The verdict.
    pub verdict: Fitness,
    /// Whether a test failed that only Storage Spaces need; that does not change the verdict.
    pub unfit_for_storage_spaces: bool,
    /// The reason why the run ended early.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The LUNs.
    pub luns: Vec<LunSummary>,
    /// The tests, in their order.
    pub tests: Vec<TestResult>,
    /// The result of the hosts' multipath tool, if they have one and the array has passed. It does
    /// not change the verdict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub host_tool: Option<ToolResult>,
    /// The changes to the LUNs that were not restored.
    pub not_restored: Vec<String>,
}

impl Validation {
    pub(super) fn new(names: impl Iterator<Item = &'static str>) -> Self {
        let test = |name| TestResult {
            name,
            status: Status::NotRun,
            note: None,
            failures: Vec::new(),
        };
        Self {
            version: 1,
            profile: "windows",
            disclaimer: DISCLAIMER,
            verdict: Fitness::Undetermined,
            unfit_for_storage_spaces: false,
            reason: None,
            luns: Vec::new(),
            tests: names.map(test).collect(),
            host_tool: None,
            not_restored: Vec::new(),
        }
    }

    /// Returns the result of a run that could not start.
    pub(crate) fn not_started(reason: String) -> Self {
        let mut report = Self::new(super::plan(true).map(|(name, _)| name));
        report.stop(reason);
        report
    }

    pub(super) fn stop(&mut self, reason: impl Into<String>) {
        self.reason.get_or_insert(reason.into());
    }

    pub(super) fn remark(&mut self, name: &str, remark: Remark) {
        let (status, note) = match remark {
            Remark::Undecided(why) => return self.stop(why),
            Remark::None => (Status::Passed, None),
            Remark::Note(note) => (Status::Passed, Some(note)),
            Remark::Warning(note) => (Status::Warning, Some(note)),
            Remark::NotTested(note) => (Status::NotTested, Some(note.to_owned())),
        };
        let is_worse = |test: &&mut TestResult| test.name == name && status > test.status;
        if let Some(test) = self.tests.iter_mut().find(is_worse) {
            (test.status, test.note) = (status, note);
        }
    }

    pub(super) fn fail(&mut self, name: &str, lun: &Lun, failure: Failure) {
        self.unfit_for_storage_spaces |= name == SPACES;
        if let Some(test) = self.tests.iter_mut().find(|test| test.name == name) {
            let lun = lun.name().to_owned();
            let status = if name == SPACES {
                Status::Warning
            } else {
                Status::Failed
            };
            (test.status, test.note) = (status, None);
            if test.failures.iter().all(|it| it.lun != lun) {
                test.failures.push(LunFailure { lun, failure });
            }
        }
    }

    pub(super) fn finish(mut self, luns: &[Lun], protection: Protection) -> Self {
        let mut usages = protection.usages.into_iter();
        let summary = |lun: &Lun| LunSummary {
            subjects: lun.names.clone(),
            product: lun.identity.product.clone(),
            serial: lun.identity.serial.clone(),
            identifiers: lun.identity.names.clone(),
            bytes: lun.capacity.bytes(),
            nodes: lun.hosts.len(),
            usage: usages.next().unwrap_or_default(),
        };
        self.luns = luns.iter().map(summary).collect();
        if !protection.errors.is_empty() {
            self.stop("the LUN could not be restored");
        }
        self.not_restored = [protection.lost, protection.errors].concat();
        self.verdict = self.fitness();
        self
    }

    pub(super) fn of_tool(self, name: &'static str) -> ToolResult {
        ToolResult {
            name,
            verdict: self.fitness(),
            reason: self.reason,
            tests: self.tests,
        }
    }

    /// Returns the verdict for the results so far.
    pub(super) fn fitness(&self) -> Fitness {
        match (self.count(Status::Failed), self.count(Status::NotRun)) {
            (0, 0) if self.reason.is_none() => Fitness::Fit,
            (0, _) => Fitness::Undetermined,
            _ => Fitness::NotFit,
        }
    }

    /// Returns the exit code. A fit array behind an unfit tool is not judged, because only the user
    /// knows whether the cluster's commands pass through that tool.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        let is_tool_unfit = self
            .host_tool
            .iter()
            .any(|it| it.verdict == Fitness::NotFit);
        match self.verdict {
            Fitness::Fit if is_tool_unfit => Fitness::Undetermined.exit_code(),
            verdict => verdict.exit_code(),
        }
    }

    /// Returns the verdict with its restrictions.
    pub(super) fn conclusion(&self) -> String {
        let mut text = self.verdict.to_string();
        if self.verdict == Fitness::Fit && self.unfit_for_storage_spaces {
            text += " for failover clusters, not for Storage Spaces";
        }
        let tool = self
            .host_tool
            .iter()
            .filter(|it| it.verdict != Fitness::Fit);
        text.extend(tool.map(|it| format!("; {} through {}", it.verdict, it.name)));
        text
    }

    fn count(&self, status: Status) -> usize {
        self.tests.iter().filter(|it| it.status == status).count()
    }

    /// Prints one of `tests` with its first failure. If an earlier test had the same failure,
    /// prints only a reference to that test.
    fn write_test(
        &self,
        f: &mut fmt::Formatter<'_>,
        test: &TestResult,
        tests: &[TestResult],
    ) -> fmt::Result {
        let note = test.note.as_ref().map(|note| format!(" ({note})"));
        let status = test.status;
        let name = test.name;
        let note = note.unwrap_or_default();
        writeln!(f, "{status:<12}{name}{note}")?;
        let Some(LunFailure { lun, failure }) = test.failures.first() else {
            return Ok(());
        };
        let cause = |it: &Failure| (it.command.clone(), it.expected.clone(), it.actual.clone());
        let mut earlier = tests.iter().take_while(|it| it.name != test.name);
        let is_same = |it: &LunFailure| cause(&it.failure) == cause(failure);
        if let Some(first) = earlier.find(|it| it.failures.first().is_some_and(is_same)) {
            return writeln!(f, "{INDENT}as in {}", first.name);
        }
        let Failure {
            rule,
            host,
            command,
            expected,
            actual,
            ..
        } = failure;
        writeln!(f, "{INDENT}got {actual} instead of {expected}")?;
        match test.failures.len() {
            _ if self.luns.len() == 1 => {}
            1 => writeln!(f, "{INDENT}LUN       {lun}")?,
            count => writeln!(f, "{INDENT}LUN       {lun} and {} more", count - 1)?,
        }
        writeln!(f, "{INDENT}sent      {command} (from {host})")?;
        writeln!(f, "{INDENT}rule      {rule}")
    }

    fn write_tool(&self, f: &mut fmt::Formatter<'_>, tool: &ToolResult) -> fmt::Result {
        let name = tool.name;
        let verdict = tool.verdict;
        writeln!(
            f,
            "Above is the array over its single paths. Through the host's {name}: {verdict}"
        )?;
        for test in tool.tests.iter().filter(|it| it.status > Status::Passed) {
            self.write_test(f, test, &tool.tests)?;
        }
        tool.reason
            .iter()
            .try_for_each(|it| writeln!(f, "Stopped: {it}"))?;
        writeln!(f)
    }
}

const INDENT: &str = "              ";

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::NotRun => "not run",
            Self::NotTested => "not tested",
            Self::Passed => "passed",
            Self::Warning => "warning",
            Self::Failed => "FAILED",
        })
    }
}

impl fmt::Display for LunSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let subjects = self.subjects.join(", ");
        let product = &self.product;
        write!(f, "{subjects}\n  {product}, serial {}", self.serial)?;
        if self.bytes >= 1 << 20 {
            write!(f, ", {} MiB", self.bytes >> 20)?;
        }
        let plural = if self.nodes == 1 { "" } else { "s" };
        write!(f, ", {} node{plural}", self.nodes)
    }
}

impl fmt::Display for Validation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.luns.iter().try_for_each(|lun| writeln!(f, "{lun}"))?;
        writeln!(f)?;
        for test in &self.tests {
            self.write_test(f, test, &self.tests)?;
        }
        writeln!(f)?;
        self.host_tool
            .iter()
            .try_for_each(|it| self.write_tool(f, it))?;
        for what in &self.not_restored {
            writeln!(f, "NOT RESTORED: {what}")?;
        }
        if let Some(reason) = &self.reason {
            writeln!(f, "Stopped: {reason}")?;
        }
        writeln!(f, "{}", self.disclaimer)?;
        write!(f, "Windows failover clustering: {}", self.conclusion())
    }
}
