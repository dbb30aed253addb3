//! Asks the cluster itself what the jobs of a plan will interrupt. Pacemaker's constraints tie
//! roles together in ways that a lab file does not have.

use std::collections::BTreeSet;

use base::GroupId;

use super::{Binding, Connection, Job};
use crate::environment::Request;
use crate::pacemaker::forecast::{self, Interruption};
use crate::polls::POLL_MAX;

/// What a job is going to interrupt.
#[derive(Debug, Default)]
pub struct Consequences {
    /// The roles of the lab among that.
    pub roles: BTreeSet<GroupId>,
    /// The running roles that the lab lacks.
    pub unknown: BTreeSet<String>,
    /// Each action as a clause, also those on instances of clones.
    pub actions: Vec<String>,
}

impl Connection {
    /// Returns the consequences of each of a series of jobs; none at all on Windows, which only our
    /// simulator predicts. Nothing is changed.
    ///
    /// # Errors
    /// `crm_simulate` has failed.
    pub fn forecast(
        &mut self,
        binding: &Binding,
        jobs: &[&Job],
    ) -> Result<Vec<Consequences>, String> {
        let cluster = &mut self.guarded.cluster;
        let Some(node) = cluster.speaker.clone().filter(|_| !binding.is_windows()) else {
            return Ok(Vec::new());
        };
        let steps = Vec::from_iter(
            jobs.iter()
                .map(|it| [&it.operations[..], &it.replaced].concat()),
        );
        let timeout = POLL_MAX.saturating_mul(jobs.len().try_into().unwrap_or(u32::MAX));
        let answer = cluster.ask(&node, Request::Forecast(&steps), timeout);
        let answer = answer.and_then(sessions::Answer::done);
        let answer = answer.map_err(|why| format!("crm_simulate has failed on {node}: {why}"))?;
        let steps = forecast::read(&answer);
        Ok(steps.iter().map(|it| binding.consequences(it)).collect())
    }
}

impl Binding {
    fn consequences(&self, interruptions: &[Interruption]) -> Consequences {
        let mut all = Consequences::default();
        for Interruption {
            verb,
            resource,
            node,
        } in interruptions
        {
            let action = format!("{verb} {resource} on {node}");
            if !all.actions.contains(&action) {
                all.actions.push(action);
            }
            let Some(held) = self.found.resources.iter().find(|it| it.name == *resource) else {
                continue;
            };
            // Clients of a promotable clone notice only the demotion of its primary.
            if self.found.promotable.contains(&held.by) && *verb != "demotes" {
                continue;
            }
            match self.role_named(&held.by) {
                Some(role) => drop(all.roles.insert(role)),
                None => drop(all.unknown.insert(held.by.clone())),
            }
        }
        all
    }
}
