//! Asks the cluster itself what the jobs of a plan will interrupt. Pacemaker's constraints tie
//! roles together in ways that a lab file does not have.

use std::collections::BTreeSet;
use std::time::Duration;

use base::GroupId;
use lab_file::model::{Step, StepKind};

use super::effects::Effect;
use super::ready::Obstacle;
use super::{Binding, Connection, Job, RealTarget};
use crate::environment::Request;
use crate::look::{Look, ResourceTimes};
use crate::pacemaker::forecast::{self, Interruption};
use crate::polls::POLL_MAX;
use crate::states::{NodeStatus, State};

/// How long the forecast for a step that waits stays valid.
const FORECAST_LASTS: Duration = Duration::from_secs(2);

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

fn describe_stranded(role: &str, look: &Look) -> String {
    format!(
        "{role} would not start on any node{}",
        look.hindrances_of(role)
    )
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
        let steps = Vec::from_iter(jobs.iter().map(|it| it.simulated()));
        let timeout = POLL_MAX.saturating_mul(jobs.len().try_into().unwrap_or(u32::MAX));
        let answer = cluster.ask(&node, Request::Forecast(&steps), timeout);
        let answer = answer.and_then(crate::Error::check);
        let answer = answer.map_err(|why| format!("crm_simulate has failed on {node}: {why}"))?;
        let steps = forecast::read(&answer)?;
        let mut all = Vec::new();
        let mut before = &binding.found;
        for (job, (interruptions, after)) in jobs.iter().zip(&steps) {
            // `crm_simulate` stops nothing on a node that it has taken down.
            let lost = before.resources.iter().filter_map(|it| {
                let node = &before.group(&it.by)?.by;
                let is_lost = it.state == State::Online
                    && !node.is_empty()
                    && after.state_of(node) == NodeStatus::Down;
                is_lost.then(|| Interruption {
                    verb: "loses",
                    resource: it.name.clone(),
                    node: node.clone(),
                })
            });
            let mut own =
                binding.consequences(&Vec::from_iter(lost.chain(interruptions.iter().cloned())));
            if !matches!(job.effects[..], [Effect::Switched(_, _, false)]) {
                let stranded = forecast::stranded(before, after);
                own.stranded = stranded
                    .map(|it| describe_stranded(it, &binding.found))
                    .collect();
            }
            all.push(own);
            before = after;
        }
        Ok(all)
    }
}

impl RealTarget<'_> {
    /// Asks Pacemaker whether all would run after a step, and returns what the step must wait for.
    pub(super) fn forecast_for(&mut self, step: &Step, job: &Job) -> Option<Obstacle> {
        let at = match &step.kind {
            StepKind::Fault(it) => it.position,
            _ => step.position,
        };
        let place = (at.line, at.column);
        let stops = matches!(job.effects[..], [Effect::Switched(_, _, false)]);
        if self.binding.is_windows() || stops || self.terms.stranding.contains(&place) {
            return None;
        }
        // One without an obstacle lasts while clients are waited for, unless something changes.
        let is_valid = |(at, obstacle): &&(_, Option<Obstacle>)| match obstacle {
            Some(_) => self.now < *at + FORECAST_LASTS,
            None => self.seen.changed_at <= *at,
        };
        if let Some((_, known)) = self.readiness.forecasts.get(&place).filter(is_valid) {
            return known.clone();
        }
        self.route_commands();
        let cluster = &mut self.guarded.cluster;
        let steps = [job.simulated()];
        let answer = cluster.ask(
            &cluster.speaker.clone()?,
            Request::Forecast(&steps),
            POLL_MAX,
        );
        let now = self.polls.cluster()?;
        let obstacle = match forecast::last_state(answer) {
            Err(why) => Some(Obstacle::Forecast(why.into())),
            Ok(after) => match forecast::unready_primary(now, &after) {
                Some((role, _)) => Some(Obstacle::Replica(role.clone())),
                None => forecast::stranded(now, &after)
                    .next()
                    .map(|it| Obstacle::Forecast(describe_stranded(it, now))),
            },
        };
        self.now = cluster.clock.now();
        self.readiness
            .forecasts
            .insert(place, (self.now, obstacle.clone()));
        obstacle
    }
}

impl Binding {
    /// Returns the times in Pacemaker's configuration for the resources of a role.
    pub(super) fn times_of(&self, role: GroupId) -> impl Iterator<Item = &ResourceTimes> {
        let name = self.role_name(role);
        let own = self.found.resources.iter().filter(move |it| it.by == name);
        own.filter_map(|it| self.survey.setup.times.get(&it.name))
    }

    /// Returns the longest time that Pacemaker's timeouts allow for the move of a role. After a
    /// fault it has to notice that first, and may have to fence a node.
    #[must_use]
    pub fn longest_move(&self, role: GroupId, has_fault: bool) -> Duration {
        let is_promotable = self.found.promotable.contains(&self.role_name(role));
        let of_resource = |it: &ResourceTimes| {
            it.restart
                + if is_promotable {
                    it.switch
                } else {
                    Duration::ZERO
                }
        };
        let settings = &self.survey.setup.settings;
        let loss = ["token", "consensus", "device_timeout", "fencing_timeout"]
            .iter()
            .filter_map(|it| Some(Duration::from_millis((*settings.get(*it)?).into())));
        let monitor = self.times_of(role).map(|it| it.monitor).max();
        let detection = loss.chain(monitor).filter(|_| has_fault);
        self.times_of(role).map(of_resource).chain(detection).sum()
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
            let is_replica = self.found.promotable.contains(&held.by) && *verb == "stops";
            if is_replica || self.found.clones.contains(&held.by) {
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
