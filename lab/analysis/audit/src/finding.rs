//! A weakness of a cluster with its fix: the entries of a report's list of findings.

use std::collections::BTreeSet;

use serde::Serialize;

/// The way in which a finding was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    /// A simulated failure does harm.
    Failure,
    /// A setting is an error.
    Setting,
    /// A role runs, and no client reaches it now.
    Unreachable,
    /// A virtual machine runs on a node, and is no role.
    Guest,
}

/// Harm with one cause.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct Finding {
    /// The way in which it was found.
    pub kind: FindingKind,
    /// The cause, as a sentence.
    pub cause: String,
    /// Whether it fails the audit.
    pub fails: bool,
    /// Whether any of its failures stops the cluster.
    pub stops_cluster: bool,
    /// Positions in [`crate::Report::failures`]; none unless its kind is a failure.
    pub failures: Vec<usize>,
    /// The roles that stay down or that a drain leaves behind; for the other kinds, the roles or
    /// guests at fault.
    pub roles: BTreeSet<String>,
    /// The places where the listing shows it; none if its kind is a failure.
    pub objects: Vec<String>,
    /// The change that prevents it, if one was found.
    pub fix: Option<Fix>,
    /// What to change, as a sentence, if no command is offered.
    pub change: Option<String>,
    /// A lab file that replays the first of its failures; empty if it has none.
    pub lab: String,
    #[serde(skip)]
    pub(crate) is_unavoidable: bool,
}

impl Finding {
    pub(crate) fn new(kind: FindingKind, cause: &str) -> Self {
        Self {
            kind,
            cause: cause.to_owned(),
            fails: false,
            stops_cluster: false,
            failures: Vec::new(),
            roles: BTreeSet::new(),
            objects: Vec::new(),
            fix: None,
            change: None,
            lab: String::new(),
            is_unavoidable: false,
        }
    }
}

/// A change that prevents the harm of a finding. That of a failure was verified by playing the
/// failure again with it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Fix {
    /// The PowerShell commands, one a line. The audit never runs them.
    pub powershell: String,
}

impl Fix {
    pub(crate) fn add(&mut self, line: &str) {
        if !self.powershell.lines().any(|it| it == line) {
            self.powershell
                .extend((!self.powershell.is_empty()).then_some('\n'));
            self.powershell += line;
        }
    }
}
