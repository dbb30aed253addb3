//! The clients of a real cluster, which run on the operator's machine.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{GroupId, GroupState, Timestamp};
use lab_file::model::Workload;
use lab_plan::Plan;
use lab_report::report::writes::FailoverRef;
use lab_session::{ClusterUnderTest, Workstation};

use super::lost::Explained;
use super::{CommandClient, Disruption, Record, Suspects, Worker, roles};

/// How long after its step a client is waited for: a database may recover long after it is online.
const RECOVERY_MAX: Duration = Duration::from_secs(300);

impl Record {
    pub(crate) fn on(machine: &dyn Workstation, workload: &Workload) -> Self {
        let writer = |(station, commands)| {
            Worker::Commands(Box::new(CommandClient::new(
                station,
                commands,
                workload.every,
            )))
        };
        Self::new(
            workload.clone(),
            machine.commands(workload).map_or(Worker::Outside, writer),
        )
    }

    /// Works like [`Self::work`] if the target has a workstation.
    pub(crate) fn work_outside(&mut self, target: &mut dyn ClusterUnderTest) {
        let now = target.now();
        let Some(machine) = target.workstation() else {
            return;
        };
        let looks = match &mut self.worker {
            Worker::Commands(client) => client.work(now, machine),
            _ => machine.probes(&self.workload.name),
        };
        for look in looks {
            self.see(look);
            target.note_client(self.name(), &self.roles(target.plan()), look);
        }
        self.last = self.last.max(now);
    }

    /// Ends the scenario like [`Self::finish`] if the target has a workstation.
    pub(crate) fn finish_outside(&mut self, target: &mut dyn ClusterUnderTest) {
        let now = target.now();
        if let Some((client, machine)) = self.command_client_mut().zip(target.workstation()) {
            client.finish(now, machine);
        }
    }

    /// Returns the roles that the client is known to use.
    pub(crate) fn roles(&self, plan: &Plan) -> BTreeSet<GroupId> {
        match &self.workload.commands {
            Some(commands) => roles::mentioned(commands, plan),
            None => self
                .workload
                .target
                .iter()
                .filter_map(|(group, _)| plan.names.group(group))
                .collect(),
        }
    }

    /// Returns whether the client still waits for a role that is online.
    pub(crate) fn may_recover(&self, target: &dyn ClusterUnderTest) -> bool {
        let is_online = |role| {
            target
                .group(role)
                .is_ok_and(|it| it.state == Some(GroupState::Online))
        };
        let since = target.mark().at;
        self.answered
            && !self.is_answered_after(since)
            && self.last.since(since) < RECOVERY_MAX
            && self.roles(target.plan()).into_iter().all(is_online)
    }

    /// Compares the writes with the final read; returns why the workload fails its run.
    pub(crate) fn assess_outside(
        &mut self,
        steps: &[Disruption],
        plan: &Plan,
        starts: &[(GroupId, FailoverRef)],
    ) -> Option<String> {
        let roles = self.roles(plan);
        let explained = |(_, failover): &(_, FailoverRef)| {
            let at = Timestamp::ZERO + failover.at.duration();
            Explained {
                at,
                failover: failover.clone(),
                cause: steps
                    .iter()
                    .rfind(|it| it.at <= at)
                    .map(|it| it.step.clone()),
            }
        };
        let failovers = &Vec::from_iter(
            starts
                .iter()
                .filter(|(role, _)| roles.is_empty() || roles.contains(role))
                .map(explained),
        );
        let suspects = Suspects { steps, failovers };
        self.writes = self.command_client().map(|it| it.assess(suspects, || None));
        let silence = self
            .silent_since
            .map(|_| "it had no answer at the end".to_owned());
        let why = self
            .broken(std::slice::from_ref(self))
            .into_iter()
            .map(|it| it.what)
            .chain(silence)
            .next()?;
        Some(format!("workload {}: {why}", self.name()))
    }
}
