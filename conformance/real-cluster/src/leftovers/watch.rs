//! Polls a real cluster while `looksalive gc` rolls back what a failover test has left behind, and
//! tells whether the user's services run again. Unlike the test, `gc` has no clients to ask.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::cluster::NO_EVENTS;
use crate::environment::Channel;
use crate::error::Error;
use crate::look::Records;
use crate::operation::RemoteOperation;
use crate::polls::Polls;
use crate::roles::{FailedOn, RoleCommand};
use crate::services::{Answers, Services};
use crate::states::State;
use crate::undo::{Guarded, Supervisor, TICK};

#[derive(Debug)]
pub(super) struct Watch<'a> {
    guarded: &'a mut Guarded,
    polls: Polls,
    records: BTreeMap<String, Records>,
    /// The roles that ran before the test, each with the resources that did.
    services: BTreeMap<String, Vec<String>>,
    /// Whether the ledger lists them all. One of format 1 or 2 has only those that were moved.
    knows_all: bool,
}

impl<'a> Watch<'a> {
    pub(super) fn new(guarded: &'a mut Guarded) -> Result<Self, Error> {
        let mut services = BTreeMap::new();
        let mut knows_all = false;
        for entry in guarded.owed()? {
            match entry {
                RemoteOperation::Found(all) => {
                    knows_all = true;
                    services.extend(all);
                }
                RemoteOperation::Role(role, RoleCommand::Restore { online, .. }) => {
                    services.extend((!online.is_empty()).then_some((role.name, online)));
                }
                _ => {}
            }
        }
        let aliases = guarded.cluster.aliases().into_iter();
        Ok(Self {
            records: aliases.map(|it| (it, NO_EVENTS)).collect(),
            polls: Polls::on(Channel::Watch),
            services,
            knows_all,
            guarded,
        })
    }

    /// Returns the state of the services once they all answer, or after `timeout`.
    pub(super) fn services(&mut self, timeout: Duration) -> Services {
        let end = self.guarded.cluster.clock.now() + timeout;
        loop {
            let look = <dyn Supervisor>::look_at_cluster(self);
            let look = look.as_ref().map(Option::as_ref);
            let cluster = &self.guarded.cluster;
            if let (Ok(Some(look)), false) = (look, self.knows_all) {
                let roles = look.groups.iter().filter(|it| it.name != look.core);
                for role in roles.filter(|it| it.state != State::Offline) {
                    self.services.entry(role.name.clone()).or_default();
                }
            }
            let services = Services::of(&self.services, look, &Answers::default(), &cluster.file);
            if matches!(services, Services::Answer { .. }) || cluster.clock.now() >= end {
                return services;
            }
        }
    }
}

impl Supervisor for Watch<'_> {
    fn guarded(&mut self) -> &mut Guarded {
        self.guarded
    }

    fn polls(&self) -> Option<&Polls> {
        Some(&self.polls)
    }

    fn tick(&mut self) {
        let cluster = &self.guarded.cluster;
        if self
            .polls
            .advance(cluster, &mut self.records, false)
            .is_none()
        {
            cluster.clock.wait(cluster.clock.now() + TICK);
        }
    }

    fn end(&mut self, result: &Result<String, Error>) {
        // The entry in the ledger keeps the rollback from moving the role to that node again.
        let roles = self.polls.cluster().into_iter().flat_map(|it| &it.groups);
        let failed =
            roles.filter(|it| it.state == State::Failed && self.services.contains_key(&it.name));
        for role in failed.filter(|_| matches!(result, Err(Error::Refused(_)))) {
            let (role, node) = (role.name.clone(), role.by.clone());
            let _unnoted = self
                .guarded
                .owe(&[RemoteOperation::Failed(FailedOn { role, node })]);
        }
    }
}
