//! Asks the cluster itself what the jobs of a plan will interrupt. Pacemaker's constraints tie
//! roles together in ways that a lab file does not have.

use std::collections::BTreeSet;

use base::GroupId;

use super::effects::Effect;
use super::{Binding, Connection, Job};
use crate::environment::Request;
use crate::look::{Held, Look};
use crate::pacemaker::forecast::{self, Interruption};
use crate::polls::POLL_MAX;
use crate::states::{NodeStatus, State};

/// What a job is going to interrupt.
#[derive(Debug, Default)]
pub struct Consequences {
    /// The roles of the lab among that.
    pub roles: BTreeSet<GroupId>,
    /// The running roles that the lab lacks.
    pub unknown: BTreeSet<String>,
    /// Each action as a clause, also those on instances of clones.
    pub actions: Vec<String>,
    /// The roles that start nowhere afterwards although no step has stopped one, each in a clause
    /// with what hinders it.
    pub stranded: Vec<String>,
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
        let answer = answer.and_then(crate::Error::check);
        let answer = answer.map_err(|why| format!("crm_simulate has failed on {node}: {why}"))?;
        let steps = forecast::read(&answer)?;
        let (mut all, mut before) = (Vec::new(), &binding.found);
        for (job, (interruptions, after)) in jobs.iter().zip(&steps) {
            // `crm_simulate` stops nothing on a node that it has taken down.
            let lost = before.resources.iter().filter_map(|it| {
                let node = &before.group(&it.by)?.by;
                let is_lost = it.state == State::Online && after.state_of(node) == NodeStatus::Down;
                is_lost.then(|| Interruption {
                    verb: "loses",
                    resource: it.name.clone(),
                    node: node.clone(),
                })
            });
            let mut own =
                binding.consequences(&Vec::from_iter(lost.chain(interruptions.iter().cloned())));
            if !matches!(job.effects[..], [Effect::Switched(_, _, false)]) {
                own.stranded = binding.stranded(before, after);
            }
            all.push(own);
            before = after;
        }
        Ok(all)
    }
}

impl Binding {
    fn stranded(&self, before: &Look, after: &Look) -> Vec<String> {
        let runs = |role: &Held| role.state == State::Online;
        let ran = |role: &Held| before.group(&role.name).is_some_and(runs);
        let describe = |role: &Held| {
            let hindrances = self.found.hindrances.iter();
            let own = hindrances.filter(|it| self.found.role_of(&it.resource) == role.name);
            let reasons: String = own.map(|it| format!("; {}", it.text)).collect();
            format!("{} would not start on any node{reasons}", role.name)
        };
        after
            .groups
            .iter()
            .filter(|it| ran(it) && !runs(it))
            .map(describe)
            .collect()
    }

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
            // Clients of a promotable clone notice only what happens to its primary, which is
            // demoted before it stops.
            if self.found.promotable.contains(&held.by) && *verb == "stops" {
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
