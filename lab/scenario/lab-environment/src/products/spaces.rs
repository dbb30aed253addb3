//! Storage Spaces Direct: the quorum of a pool, and which virtual disks have a current copy.
//!
//! Facts: reference section 16. A node's drives count while the node is a member of the cluster.
//! Copies that miss writes are stale until a repair has ended. A drive in maintenance mode takes no
//! reads or writes; that it keeps its vote in the pool is our choice. A pool is identified by its
//! index among the lab's storage arrays.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{DiskId, NodeId, NodeSet, NodeState, ProductEvent, RequestId, Timestamp};
use lab_file::model::{PoolState, VirtualDiskState};
use lab_plan::products::Pool;
use middle::settings::Witness;
use top::api::{AdminCommand, SPACE_DEGRADED};
use top::rcm::ResourceParameters;

use super::ProductFault;
use super::inputs::Update;
use super::pool_votes::Votes;
use super::product::Product;
use super::request::Request;

/// The grace period for first joins. A lab starts as if its cluster had been running, so nodes that
/// join within this time have missed no writes.
const FIRST_START: Duration = Duration::from_secs(30);

/// All pools of a lab.
#[derive(Clone, Debug, Default)]
pub struct Spaces {
    /// The current members; `joined` has all nodes that have ever been members.
    present: NodeSet,
    joined: NodeSet,
    copies: BTreeMap<DiskId, Copies>,
    detached: BTreeSet<DiskId>,
    /// The drives in maintenance mode, as array index and drive number.
    maintenance: BTreeSet<(usize, u32)>,
    /// The votes of each pool, by array index.
    votes: BTreeMap<usize, Votes>,
    shown: States,
    request: Request,
}

#[derive(Clone, Debug, Default)]
struct States {
    /// The pool states, by array index.
    pools: BTreeMap<usize, PoolState>,
    disks: BTreeMap<DiskId, VirtualDiskState>,
    drives: BTreeMap<usize, Vec<Drive>>,
}

/// A drive of a pool.
#[derive(Clone, Copy, Debug)]
pub struct Drive {
    /// Its number. Drives are counted from 0, node after node.
    pub number: u32,
    /// The node that it is in.
    pub node: NodeId,
    /// Whether that node is a member of the cluster.
    pub is_connected: bool,
    /// Whether it has failed. A fault fails the first drives of a node.
    pub has_failed: bool,
    /// Whether it is in storage maintenance mode, by a command or by a pause of its node.
    pub is_in_maintenance: bool,
}

impl Drive {
    pub(super) fn is_sound(&self) -> bool {
        self.is_connected && !self.has_failed
    }
}

/// The state of one virtual disk's copies.
#[derive(Clone, Debug, Default)]
struct Copies {
    stale: NodeSet,
    repair: Option<Repair>,
}

#[derive(Clone, Copy, Debug)]
struct Repair {
    nodes: NodeSet,
    ends: Timestamp,
}

impl Spaces {
    /// Returns the state of the pool with this array index.
    #[must_use]
    pub fn pool(&self, array: usize) -> PoolState {
        let state = self.shown.pools.get(&array).copied();
        state.unwrap_or(PoolState::Unknown)
    }

    /// Returns the state of a virtual disk.
    #[must_use]
    pub fn disk(&self, disk: DiskId) -> VirtualDiskState {
        let state = self.shown.disks.get(&disk).copied();
        state.unwrap_or(VirtualDiskState::Unknown)
    }

    /// Returns the drives of the pool with this array index.
    #[must_use]
    pub fn drives(&self, array: usize) -> &[Drive] {
        self.shown.drives.get(&array).map_or(&[], Vec::as_slice)
    }

    /// Returns the virtual disks that would lack a current copy of some data without these drives.
    #[must_use]
    pub fn lost_without(&self, pool: &Pool, drives: &[u32]) -> Vec<DiskId> {
        let is_out = |it: &&Drive| {
            let is_in_maintenance = self.maintenance.contains(&(pool.array, it.number));
            !it.is_sound() || is_in_maintenance || drives.contains(&it.number)
        };
        let out = self.drives(pool.array).iter().filter(is_out);
        let out = |copies| without_copy(pool, copies, &out);
        let stale = |disk| self.copies.get(disk).map_or(NodeSet::EMPTY, |it| it.stale);
        let disks = pool.disks.iter();
        let lost = disks
            .filter(|(disk, copies)| !survives(pool, **copies, out(**copies).union(stale(*disk))));
        lost.map(|(disk, _)| *disk).collect()
    }

    pub(super) fn set_maintenance(&mut self, pool: &Pool, drives: &[u32], on: bool) {
        for drive in drives.iter().map(|it| (pool.array, *it)) {
            match on {
                true => self.maintenance.insert(drive),
                false => self.maintenance.remove(&drive),
            };
        }
    }

    pub(super) fn called(&mut self, request: RequestId) {
        self.request.called(request);
    }

    /// Updates the set of members, which stays unchanged during a regroup.
    fn update_members(&mut self, update: &mut Update<'_>) {
        let inputs = update.inputs;
        let views = inputs
            .active
            .iter()
            .filter_map(|it| (inputs.snapshot)(it)?.view);
        match views.max_by_key(|(view, _)| view.epoch) {
            Some((_, members)) => self.present = members,
            None if self.present.iter().any(|it| inputs.member(it).is_some()) => {}
            None => self.present = NodeSet::EMPTY,
        }
        self.joined = self.joined.union(self.present);
    }

    fn update_pool(&mut self, pool: &Pool, states: &mut States, update: &mut Update<'_>) {
        let late = pool.nodes().difference(self.joined);
        let is_early = !late.is_empty() && !update.has_reached(Timestamp::ZERO + FIRST_START);
        let present = if is_early { pool.nodes() } else { self.present };
        let drives = self.drives_now(pool, present, update);
        let unused = drives
            .iter()
            .filter(|it| !it.is_sound() || it.is_in_maintenance);
        let is_whole = unused.clone().next().is_none();
        let state = match self.has_quorum(pool, &drives, present, update) {
            false => PoolState::ReadOnly,
            true if is_whole => PoolState::Healthy,
            true => PoolState::Degraded,
        };
        states.pools.insert(pool.array, state);
        for (disk, count) in &pool.disks {
            let survives = |failed| state != PoolState::ReadOnly && survives(pool, *count, failed);
            let copies = self.copies.entry(*disk).or_default();
            let failed = without_copy(pool, *count, &unused);
            let state = match copies.update(failed, survives, pool.repair_time, update) {
                VirtualDiskState::Healthy if !is_whole => VirtualDiskState::Degraded,
                other => other,
            };
            states.disks.insert(*disk, state);
        }
        states.drives.insert(pool.array, drives);
    }

    /// Returns whether a pool has quorum. A tie is won with a witness or with most of the nodes;
    /// this reproduces Microsoft's table of outcomes.
    ///
    /// In a campus cluster (two racks) each rack has one vote instead, because such a cluster
    /// survives the loss of a rack and one more node. So has each node of a nested mirror, which
    /// survives the loss of a node and one more drive.
    fn has_quorum(
        &mut self,
        pool: &Pool,
        drives: &[Drive],
        present: NodeSet,
        update: &mut Update<'_>,
    ) -> bool {
        let has_witness = update.inputs.plan.settings.witness != Witness::None;
        let nodes = pool.nodes();
        let is_nested = pool.disks.values().any(|it| pool.is_nested(*it));
        if pool.domains.len() == 2 && (nodes.len() > 2 || is_nested) {
            let sound = drives.iter().filter(|drive| drive.is_sound());
            let sound: NodeSet = sound.map(|drive| drive.node).collect();
            let works = |domain: &&NodeSet| !domain.intersection(sound).is_empty();
            return pool.domains.iter().filter(works).count() + usize::from(has_witness) >= 2;
        }
        let wins_tie = has_witness || 2 * nodes.intersection(present).len() > nodes.len();
        let votes = self.votes.entry(pool.array).or_default();
        let tally = votes.update(pool, drives, wins_tie, update);
        update.effects.rests_on_pool_votes |= tally.is_in_doubt;
        tally.has_quorum
    }

    fn drives_now(&self, pool: &Pool, present: NodeSet, update: &Update<'_>) -> Vec<Drive> {
        let is_paused = |node| {
            update
                .inputs
                .member(node)
                .is_some_and(|it| it.state == NodeState::Paused)
        };
        let slots = |node| (0..pool.drives).map(move |slot| (node, slot));
        let drive = |((node, slot), number): ((NodeId, u32), u32)| Drive {
            number,
            node,
            is_connected: present.contains(node),
            has_failed: slot < failed_drives(pool, node, &update.faults),
            is_in_maintenance: self.maintenance.contains(&(pool.array, number))
                || (pool.maintenance_on_pause && is_paused(node)),
        };
        let nodes = pool.nodes();
        nodes.iter().flat_map(slots).zip(0..).map(drive).collect()
    }

    /// Passes the set of detached disks to the backend. No disk counts as detached while the
    /// cluster has no members, so that the next cluster to form can find the disks.
    fn detach(&mut self, states: &States, update: &mut Update<'_>) {
        let disks = states.disks.iter().filter(|_| !self.present.is_empty());
        let detached = disks.filter(|(_, state)| **state == VirtualDiskState::Detached);
        let detached: BTreeSet<DiskId> = detached.map(|(disk, _)| *disk).collect();
        if detached != self.detached {
            self.detached.clone_from(&detached);
            update.effects.detached = Some(detached);
        }
    }

    /// Returns whether the cluster database agrees with `states` on whether any virtual disk is
    /// degraded. If not, reports the current state to the cluster.
    fn is_recorded(&mut self, states: &States, update: &mut Update<'_>) -> bool {
        self.request.poll(update);
        let degraded = states
            .disks
            .values()
            .any(|it| *it != VirtualDiskState::Healthy);
        let Some(member) = update
            .inputs
            .active
            .first()
            .and_then(update.inputs.snapshot)
        else {
            return true;
        };
        let is_recorded = (member.hive.dword("", SPACE_DEGRADED) == Some(1)) == degraded;
        if !is_recorded && self.request.is_idle() {
            self.request
                .send(member.node, AdminCommand::ReportSpaces { degraded }, update);
        }
        is_recorded
    }
}

impl Product for Spaces {
    fn update(&mut self, update: &mut Update<'_>) {
        let pools = &update.inputs.plan.products.pools;
        if pools.is_empty() {
            return;
        }
        self.update_members(update);
        let mut states = States::default();
        for pool in pools {
            self.update_pool(pool, &mut states, update);
        }
        self.detach(&states, update);
        // Publish a state only once the cluster has recorded it, so that a client that sees a
        // degraded disk also finds node pauses refused.
        if self.is_recorded(&states, update) {
            log_changes(&self.shown, &states, update);
            self.shown = states;
        }
    }
}

impl Copies {
    fn update(
        &mut self,
        failed: NodeSet,
        survives: impl Fn(NodeSet) -> bool,
        repair_time: Duration,
        update: &mut Update<'_>,
    ) -> VirtualDiskState {
        if let Some(Repair { nodes, .. }) = self.repair.take_if(|it| it.ends <= update.now) {
            self.stale = self.stale.difference(nodes);
        }
        if !survives(failed.union(self.stale)) {
            self.repair = None;
            return VirtualDiskState::Detached;
        }
        self.stale = self.stale.union(failed);
        let returned = self.stale.difference(failed);
        let going_on = self.repair.filter(|it| it.nodes == returned);
        let repair = going_on.unwrap_or(Repair {
            nodes: returned,
            ends: update.now + repair_time,
        });
        self.repair =
            Some(repair).filter(|it| !it.nodes.is_empty() && !update.has_reached(it.ends));
        if self.repair.is_some() {
            return VirtualDiskState::InService;
        }
        self.stale = failed;
        match failed.is_empty() {
            true => VirtualDiskState::Healthy,
            false => VirtualDiskState::Degraded,
        }
    }
}

/// Returns the nodes that may lack some of a disk's data without the `unused` drives. A nested
/// mirror bears the loss of one drive in each node.
fn without_copy<'d>(
    pool: &Pool,
    copies: u32,
    unused: &(impl Iterator<Item = &'d Drive> + Clone),
) -> NodeSet {
    let spare = usize::from(pool.is_nested(copies) && pool.drives > 1);
    let lacks = |node: &NodeId| unused.clone().filter(|it| it.node == *node).count() > spare;
    pool.nodes().iter().filter(lacks).collect()
}

fn failed_drives(pool: &Pool, node: NodeId, faults: &[ProductFault]) -> u32 {
    let counts = faults.iter().map(|fault| match *fault {
        ProductFault::Drives(array, at, count) if (array, at) == (pool.array, node) => count,
        _ => 0,
    });
    counts.fold(0, u32::saturating_add)
}

/// Returns whether all data of a disk with this many copies has a copy outside the `failed` nodes.
/// Data is spread over all fault domains, so the worst placement is assumed.
fn survives(pool: &Pool, copies: u32, failed: NodeSet) -> bool {
    let domains = u32::try_from(pool.domains.len()).unwrap_or(u32::MAX).max(1);
    let in_each = (copies / domains).max(1);
    let is_broken = |it: &&NodeSet| it.intersection(failed).len() >= in_each.min(it.len());
    let broken = pool.domains.iter().filter(is_broken).count();
    u32::try_from(broken).is_ok_and(|it| it < copies.min(domains))
}

/// Logs the state changes of virtual disks as events of their resources, on the lowest active
/// member.
fn log_changes(old: &States, new: &States, update: &mut Update<'_>) {
    let plan = update.inputs.plan;
    let Some(node) = update.inputs.active.first().or(update.inputs.awake.first()) else {
        return;
    };
    for (id, resource) in &plan.model.resources {
        let ResourceParameters::PhysicalDisk { disk, .. } = resource.parameters else {
            continue;
        };
        let was = old.disks.get(&disk).unwrap_or(&VirtualDiskState::Healthy);
        let event = match new.disks.get(&disk).filter(|it| *it != was) {
            Some(VirtualDiskState::Healthy) => ProductEvent::SpaceHealthy,
            Some(VirtualDiskState::Degraded) => ProductEvent::SpaceDegraded,
            Some(VirtualDiskState::InService) => ProductEvent::SpaceInService,
            Some(VirtualDiskState::Detached) => ProductEvent::SpaceDetached,
            Some(VirtualDiskState::Unknown) | None => continue,
        };
        let pool = plan
            .products
            .pools
            .iter()
            .find(|it| it.disks.contains_key(&disk));
        if pool.and_then(|it| new.pools.get(&it.array)) == Some(&PoolState::ReadOnly) {
            update.log(node, *id, ProductEvent::PoolQuorumLost);
        }
        update.log(node, *id, event);
    }
}
