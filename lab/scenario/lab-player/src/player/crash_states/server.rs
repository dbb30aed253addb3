//! Starts and stops the programs of a role through the cluster.

use std::collections::BTreeSet;
use std::time::Duration;

use base::{DiskId, GroupId, GroupState, NodeId, Notice, ResourceId, ResourceState, Timestamp};
use lab_backend::backend::Backend;
use lab_backend::observation::Observer;
use lab_backend::requests;
use top::api::AdminCommand;

use crate::workload::roles;

/// The interval at which a request is resent, because the cluster refuses requests for a resource
/// in a pending state.
const REPEAT_AFTER: Duration = Duration::from_secs(1);

/// A start or a stop that is under way.
#[derive(Clone, Copy)]
struct Attempt {
    began: Timestamp,
    /// The number of entries in the lab's log when the attempt began.
    entries: usize,
    next_request: Timestamp,
}

pub(super) struct Server {
    pub(super) role: GroupId,
    pub(super) owner: NodeId,
    pub(super) disks: Vec<DiskId>,
    programs: BTreeSet<ResourceId>,
    within: Duration,
    attempt: Option<Attempt>,
}

impl Server {
    pub(super) fn of(name: &str, within: Duration, world: &dyn Backend) -> Result<Self, String> {
        let plan = &world.plan;
        let role = plan.names.group(name);
        let owner = role.and_then(|it| Observer::of(world).group(it).owner());
        let (role, owner) = role
            .zip(owner)
            .ok_or_else(|| format!("{name} has no owner"))?;
        Ok(Self {
            role,
            owner,
            disks: roles::mounted_disks(plan, role)
                .iter()
                .map(|(disk, _)| *disk)
                .collect(),
            programs: roles::programs(plan, role),
            within,
            attempt: None,
        })
    }

    /// Takes the programs offline; returns whether they all are offline.
    pub(super) fn stop(&mut self, world: &mut dyn Backend) -> Result<bool, String> {
        let observer = Observer::of(world);
        let runs = |it: &ResourceId| observer.resource(*it).state() != Some(ResourceState::Offline);
        let running = self.programs.iter().copied().filter(runs);
        let commands: Vec<_> = running
            .map(|resource| AdminCommand::OfflineResource { resource })
            .collect();
        self.pursue(commands, "stop", world)
    }

    /// Brings the role online; returns whether it is online.
    pub(super) fn start(&mut self, world: &mut dyn Backend) -> Result<bool, String> {
        let news = world
            .log
            .notices(self.attempt.map_or(usize::MAX, |it| it.entries));
        let failed = news.filter_map(|(.., notice)| match *notice {
            Notice::ResourceState {
                resource,
                to: ResourceState::Failed,
                ..
            } => Some(resource),
            _ => None,
        });
        if let Some(program) = failed.filter(|it| self.programs.contains(it)).min() {
            self.attempt = None;
            return Err(format!(
                "{} fails to start",
                world.plan.names.of_resource(program)
            ));
        }
        let is_online = Observer::of(world).group(self.role).state == Some(GroupState::Online);
        let command = AdminCommand::OnlineGroup { group: self.role };
        self.pursue(
            Vec::from_iter((!is_online).then_some(command)),
            "start",
            world,
        )
    }

    /// Returns whether the role is still on the node where its crash states (disk contents after a
    /// simulated power loss) are mounted.
    pub(super) fn is_in_place(&self, world: &dyn Backend) -> bool {
        Observer::of(world).group(self.role).owner() == Some(self.owner)
    }

    /// Sends the commands that are still needed, at most once per [`REPEAT_AFTER`]. Returns true if
    /// none is needed, and an error if the attempt has timed out.
    fn pursue(
        &mut self,
        commands: Vec<AdminCommand>,
        verb: &str,
        world: &mut dyn Backend,
    ) -> Result<bool, String> {
        let now = world.now();
        let mut attempt = self.attempt.take().unwrap_or(Attempt {
            began: now,
            entries: world.log.entries().len(),
            next_request: now,
        });
        if commands.is_empty() {
            return Ok(true);
        }
        if now.since(attempt.began) > self.within {
            let within = lab_file::span_text(self.within);
            return Err(format!("the server does not {verb} within {within}"));
        }
        if now >= attempt.next_request {
            attempt.next_request = now + REPEAT_AFTER;
            for command in commands {
                let request = requests::call(world, self.owner, command);
                requests::forget(world, request);
            }
        }
        self.attempt = Some(attempt);
        Ok(false)
    }
}
