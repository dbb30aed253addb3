//! Gives the simulated copy of a cluster, on which repairs are tried, what a listing lacks: forced
//! quorum, the history of availability groups, and the direction of replicated disks.

use admin_api::StartOption;
use base::{DiskId, NodeSet};
use lab_file::model::{self, LunRef, Replication, ReplicationChange};

use super::steps::make_primary;
use super::{Action, COMMAND_TAKES, DAMAGE_SHOWS, DamagedCopy, ReplicationReversal};
use crate::Error;
use crate::simulated::SimulatedCluster;
use crate::step::{self, Step};

/// What the logs show of an availability group that is down. Its names are those of the real
/// cluster.
#[derive(Clone, Debug)]
pub struct GroupHistory {
    /// Its role.
    pub role: String,
    /// The node of its last primary.
    pub primary: String,
    /// The nodes whose replicas had fallen behind that.
    pub behind: Vec<String>,
    /// Whether quorum was forced since, so that only a forced failover starts it.
    pub is_forced_since: bool,
}

/// A replicated disk of a lab file.
#[derive(Clone, Debug)]
pub struct ReplicatedDisk {
    /// The name of its resource.
    pub resource: String,
    /// Its copies, as they are at the start.
    pub replication: Replication,
}

impl SimulatedCluster {
    /// Returns the replicated disks of a lab file; none for a listing.
    #[must_use]
    pub fn replicated_disks(&self) -> Vec<ReplicatedDisk> {
        let baseline = self.subject().listing().is_none().then(|| self.baseline());
        let Some(Ok(baseline)) = baseline else {
            return Vec::new();
        };
        let resources = baseline.snapshot.iter().flat_map(|it| &it.resources);
        let disks = resources.filter_map(|resource| {
            let LunRef { array, lun } = LunRef::of(resource.disk.as_ref()?);
            let array = baseline.lab.storage.iter().find(|it| it.name == array)?;
            let lun = array.luns.iter().find(|it| it.name == lun)?;
            Some(ReplicatedDisk {
                resource: resource.name.clone(),
                replication: lun.replication.clone()?,
            })
        });
        disks.collect()
    }
}

impl DamagedCopy<'_> {
    /// Plays the `histories`, and records the groups that have come to be as those say.
    pub(super) fn relive(&mut self, histories: &[GroupHistory]) -> Result<(), Error> {
        if histories.is_empty() {
            return Ok(());
        }
        // A former primary may be listed as down.
        let stopped = self
            .snapshot
            .nodes
            .iter()
            .filter(|it| !it.state.is_member());
        let stopped = Vec::from_iter(stopped.map(|it| it.name.clone()));
        let start = |node: &String, option| step::start(step::name(node), option);
        if !stopped.is_empty() {
            self.damage(&Vec::from_iter(
                stopped.iter().map(|it| start(it, StartOption::Plain)),
            ))?;
        }
        self.set_primaries(histories.iter())?;
        self.known = histories
            .iter()
            .filter(|it| self.is_as(it))
            .cloned()
            .collect();
        let nodes = Vec::from_iter(self.snapshot.nodes.iter().map(|it| it.name.clone()));
        if let Some((first, others)) = nodes.split_first()
            && histories.iter().any(|it| it.is_forced_since)
        {
            let mut steps = Vec::from_iter(nodes.iter().map(|it| step::stop(it)));
            steps.extend([
                Step::Run(DAMAGE_SHOWS),
                start(first, StartOption::ForceQuorum),
                Step::Run(COMMAND_TAKES),
            ]);
            steps.extend(others.iter().map(|it| start(it, StartOption::Plain)));
            self.damage(&steps)?;
            self.set_primaries(histories.iter().filter(|it| !it.is_forced_since))?;
        }
        Ok(())
    }

    fn set_primaries<'h>(
        &mut self,
        histories: impl Iterator<Item = &'h GroupHistory>,
    ) -> Result<(), Error> {
        let steps = histories.filter_map(|history| {
            let group = self.availability_group(&history.role)?;
            let is_behind = |node: &String| {
                let mut behind = history.behind.iter();
                behind.any(|it| self.subject.stands_for(node, it))
            };
            let nodes = group.replicas.iter().flatten().map(|it| &it.node);
            let current = nodes.filter(|it| !is_behind(it));
            Some(make_primary(
                &group.group,
                self.node(&history.primary)?,
                current,
            ))
        });
        let steps = Vec::from_iter(steps.flatten());
        match steps.is_empty() {
            true => Ok(()),
            false => self.damage(&steps),
        }
    }

    fn is_as(&self, history: &GroupHistory) -> bool {
        let world = self.session.world();
        let group = self
            .availability_group(&history.role)
            .and_then(|it| self.resource_id(it));
        let group = group.and_then(|it| world.outside.products().availability_group(it));
        let primary = self
            .node(&history.primary)
            .and_then(|it| world.plan.names.node(it));
        group
            .zip(primary)
            .is_some_and(|(group, node)| group.primaries() == NodeSet::one(node))
    }

    /// Returns whether a role is an availability group whose replicas the copy does not know.
    #[must_use]
    pub fn lacks_history(&self, role: &str) -> bool {
        self.availability_group(role).is_some() && self.known.iter().all(|it| it.role != role)
    }

    fn disk(&self, resource: &str) -> Option<(LunRef, DiskId)> {
        let lun = LunRef::of(self.resource(resource)?.disk.as_ref()?);
        let id = self.session.world().plan.names.disk(&lun)?;
        Some((lun, id))
    }

    /// Returns whether the copy replicates the disks of a *turn* (a reversal of their replication),
    /// and has its node at their destination.
    #[must_use]
    pub fn can_turn(&self, turn: &ReplicationReversal) -> bool {
        let world = self.session.world();
        let node = self
            .node(&turn.node)
            .and_then(|it| world.plan.names.node(it));
        // The copy may leave out the disk of the replication's log.
        let mut disks = turn.disks.iter().filter_map(|it| self.disk(it)).peekable();
        disks.peek().is_some()
            && disks.all(|(_, id)| {
                let disk = world.outside.products().replicated_disk(id);
                disk.zip(node)
                    .is_some_and(|(disk, node)| disk.destination().contains(node))
            })
    }

    /// Returns the steps that leave the copies behind which a command makes the source. They would
    /// otherwise take over when the nodes of the source leave.
    pub(super) fn cut_replication(&self, planned: &Action) -> Vec<Step> {
        match planned {
            Action::TurnReplication(turn) if self.can_turn(turn) => {
                self.change_replication(turn, &ReplicationChange::Suspend)
            }
            _ => Vec::new(),
        }
    }

    /// Returns the steps of a lab file for a turn; `None` if the copy cannot play it.
    pub(super) fn turn(&self, turn: &ReplicationReversal) -> Option<Vec<Step>> {
        let node = self.node(&turn.node).filter(|_| self.can_turn(turn))?;
        Some(self.change_replication(turn, &ReplicationChange::Force(step::name(node))))
    }

    fn change_replication(
        &self,
        turn: &ReplicationReversal,
        change: &ReplicationChange,
    ) -> Vec<Step> {
        let disks = turn.disks.iter().filter_map(|it| self.disk(it));
        let step = |(lun, _)| {
            model::Action::Replication {
                lun,
                change: change.clone(),
            }
            .into()
        };
        disks.map(step).collect()
    }
}
