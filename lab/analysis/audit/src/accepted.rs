//! Applies a user's file of accepted findings and left-out roles to a report.

use std::collections::BTreeSet;
use std::fmt;

use base::some_of;
use lab_file::Acceptance;
use serde::Serialize;

/// An entry of the user's file, and whether it still applies.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct Accepted {
    /// The cause of the finding; `None` for a role that is left out.
    pub cause: Option<String>,
    /// Its roles; none for a finding about the whole cluster.
    pub roles: Vec<String>,
    /// The user's reason.
    pub reason: String,
    /// Whether the audit has found that, or the cluster has that role.
    pub applies: bool,
    /// The roles to which it no longer applies.
    pub stale_roles: Vec<String>,
}

impl Accepted {
    /// Returns the entries of a file. `has_role` tells whether the cluster has a role.
    pub(crate) fn all(file: &Acceptance, has_role: impl Fn(&str) -> bool) -> Vec<Self> {
        let findings = file.findings.iter().map(|it| Self {
            cause: Some(it.cause.clone()),
            roles: it.roles.clone(),
            reason: it.reason.clone(),
            applies: false,
            stale_roles: it.roles.clone(),
        });
        let roles = file.left_out.iter().map(|it| Self {
            cause: None,
            roles: vec![it.role.clone()],
            reason: it.reason.clone(),
            applies: has_role(&it.role),
            stale_roles: Vec::from_iter((!has_role(&it.role)).then(|| it.role.clone())),
        });
        findings.chain(roles).collect()
    }

    /// Removes what this entry accepts from the harm of one cause: its roles, and its stop of the
    /// cluster. The roles that are down only because the cluster stops go with that stop. An error
    /// in a setting of the whole cluster is accepted like a stop.
    pub(crate) fn take(&mut self, cause: &str, stops: &mut bool, roles: &mut BTreeSet<String>) {
        if self
            .cause
            .as_deref()
            .is_none_or(|it| !is_same_cause(it, cause))
        {
            return;
        }
        if *stops && self.roles.is_empty() {
            (self.applies, *stops) = (true, false);
            roles.clear();
        }
        let is_same = |one: &String, other: &String| one.to_lowercase() == other.to_lowercase();
        let is_named = |role: &String| !*stops && self.roles.iter().any(|it| is_same(it, role));
        for role in Vec::from_iter(roles.extract_if(.., is_named)) {
            self.applies = true;
            self.stale_roles.retain(|it| !is_same(it, &role));
        }
    }

    /// Returns whether this entry has accepted a stop of the cluster that has this cause.
    pub(crate) fn has_taken_stop(&self, cause: &str) -> bool {
        let own = self.cause.as_deref();
        self.applies && self.roles.is_empty() && own.is_some_and(|it| is_same_cause(it, cause))
    }

    /// Describes the part that no longer applies, if there is one.
    pub(crate) fn staleness(&self) -> Option<String> {
        let roles = some_of(&self.stale_roles);
        match &self.cause {
            _ if self.applies && roles.is_empty() => None,
            None => Some(format!("the cluster has no role {roles}")),
            Some(cause) if roles.is_empty() => Some(format!(
                "no finding with this cause is about the whole cluster (for others, name their \
                 `roles`): {cause}"
            )),
            Some(cause) => Some(format!("not found for {roles}: {cause}")),
        }
    }
}

impl fmt::Display for Accepted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let roles = self
            .roles
            .iter()
            .filter(|it| !self.stale_roles.contains(it));
        let roles = some_of(&Vec::from_iter(roles.cloned()));
        let reason = &self.reason;
        match &self.cause {
            None => write!(f, "{roles} is left out ({reason})"),
            Some(cause) if roles.is_empty() => write!(f, "{cause} ({reason})"),
            Some(cause) => write!(f, "{cause}, for {roles} ({reason})"),
        }
    }
}

/// Returns whether a user's text is a cause, alone or in the headline of its finding. A part of a
/// cause does not count, since `nodes are down already: n1` must not cover n2 as well.
fn is_same_cause(typed: &str, cause: &str) -> bool {
    let plain = |it: &str| {
        let words = Vec::from_iter(it.trim_end_matches('.').split_whitespace());
        words.join(" ").to_lowercase()
    };
    let typed = plain(typed);
    let cause = plain(cause);
    typed == cause
        || typed
            .split_once(": ")
            .is_some_and(|(_, rest)| rest == cause)
}
