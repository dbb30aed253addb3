//! Cases that put a role (a group) on every node, and test all nodes at once. Each role has a
//! Generic Script resource that records the calls of its entry points.
//!
//! A *mark* is a position in the list of recorded calls; what comes after it is new.
//!
//! Times are compared within the record of one node, so they do not depend on when the suite polls
//! the cluster.

mod intervals;
mod restarts;

use std::time::Duration;

use base::{EntryName, GroupState};

use crate::case::{Case, Stop};
use crate::cases::secs;
use crate::lab::Lab;
use crate::observation::{Call, GroupSeen, Observation};
use crate::trial::Trial;

pub(super) fn cases() -> Vec<Case> {
    vec![
        intervals::case(),
        restarts::then_fails_over(),
        restarts::retries(),
    ]
}

/// One script on the node where its role begins.
#[derive(Debug, Clone)]
struct Script {
    node: String,
    role: String,
    /// The resource, as `role/name`.
    path: String,
}

impl Script {
    /// Returns the script of another name in the same role.
    fn sibling(&self, name: &str) -> Self {
        Self {
            path: format!("{}/{name}", self.role),
            ..self.clone()
        }
    }

    /// Returns the script's calls on all nodes after the mark.
    fn calls<'a>(&self, seen: &'a Observation, mark: usize) -> impl Iterator<Item = &'a Call> {
        super::since(seen, mark).filter(|call| call.resource == self.path)
    }

    /// Returns the times at which an entry point of the script was called on the script's first
    /// node.
    fn times(&self, seen: &Observation, entry: EntryName) -> Vec<Duration> {
        let calls = self.calls(seen, 0);
        let own = calls.filter(|call| call.node == self.node && call.entry == entry);
        own.map(|call| call.at).collect()
    }
}

/// Forms a cluster with one role on each node, and returns the first script of each role.
///
/// `scripts` has the name and the policy of each script, and `role` further settings of the role,
/// each followed by a comma.
fn form(
    trial: &mut Trial<'_>,
    least_nodes: usize,
    role: &str,
    scripts: &[(&str, &str)],
) -> Result<Vec<Script>, Stop> {
    let count = trial.shape().map_or(3, |shape| shape.votes.len());
    let is_pacemaker = trial.shape().is_some_and(|shape| shape.is_pacemaker());
    let resources = scripts.iter().map(|(name, policy)| {
        format!("{name}: {{ type: generic-script, script: 'true', policy: {{ {policy} }} }}")
    });
    let resources = resources.collect::<Vec<_>>().join(", ");
    let mut lab = Lab::of(3).or_nodes(least_nodes..);
    let mut firsts = Vec::new();
    for number in 1..=count {
        let node = format!("n{number}");
        let name = format!("app{number}");
        let owners = match is_pacemaker {
            true => String::new(),
            false => format!("owners: {{ preferred: [{node}] }},"),
        };
        lab = lab.group(
            &name,
            &format!("{{ {owners} {role} resources: {{ {resources} }} }}"),
        );
        firsts.extend(scripts.first().map(|(script, _)| Script {
            node,
            path: format!("{name}/{script}"),
            role: name,
        }));
    }
    let formed = trial.form(&lab);
    let is_failed = |it: &GroupSeen| it.state == GroupState::Failed;
    // If a role has failed, `place` finds out whether its node is to blame.
    if !matches!(formed, Err(Stop::Inconclusive(_))) || !trial.seen().groups.values().any(is_failed)
    {
        formed?;
    }
    let places = Vec::from_iter(firsts.iter().map(|it| (it.role.as_str(), it.node.as_str())));
    super::place(trial, &places, secs(60))?;
    Ok(firsts)
}

/// Makes both checks of these scripts fail until their next Online. Returns the mark before that.
fn break_all(trial: &mut Trial<'_>, scripts: &[Script]) -> Result<usize, Stop> {
    let mark = super::mark(trial);
    let fault = |script: &Script| format!("{{ resource: {}, do: fail }}", script.path);
    trial.faults(&scripts.iter().map(fault).collect::<Vec<_>>())?;
    Ok(mark)
}

/// Formats a time to a tenth of a second.
fn seconds(time: Duration) -> String {
    format!("{:.1} s", time.as_secs_f32())
}
