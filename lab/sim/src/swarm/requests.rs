//! What administrators ask for beside the first admin actions: another quorum, nodes that only
//! join, nodes that leave the cluster for good and come back; programs that use shared volumes;
//! what goes wrong with the directory; upgrades, node by node; and forced quorum.
//!
//! Each kind is drawn from random streams of its own, so that a seed keeps every act that it had
//! before. Not drawn: what happens to computer objects that only an administrator of the domain can
//! repair; and forced quorum in a seed with evictions or upgrades, because two sides that evict
//! each other, or end up releases apart, cannot become one cluster again.

use std::time::Duration;

use base::{Feature, Generation, NodeId, QuorumModel, ResourceId, Rng};
use middle::settings::{Settings, Witness};
use nameservice::dns;
use plan::Plan;
use surroundings::Fault;
use surroundings::names::{AccountFault, DirectoryFault};
use top::restype::ResourceKind;

use super::draw::QUIET;
use super::{Act, AdminAction};

/// Random stream of these requests; each kind has the next one.
const STREAM: u64 = 0x410;
/// Most nodes that are out of the configuration at a time.
const EVICTED_MAX: usize = 3;

/// Kinds of requests; each is on or off for a whole seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Quorum,
    Prevent,
    Volumes,
    Members,
    Directory,
    Upgrade,
    Force,
}

const KINDS: [Kind; 7] = [
    Kind::Quorum,
    Kind::Prevent,
    Kind::Volumes,
    Kind::Members,
    Kind::Directory,
    Kind::Upgrade,
    Kind::Force,
];

/// The requests of a seed, those of each kind by time.
pub(super) fn acts(seed: u64, plan: &Plan, length: Duration) -> Vec<(Duration, Act)> {
    let drawer = |kind: Kind| Drawer {
        rng: Rng::new(seed, STREAM + kind as u64),
        plan,
        kind,
        evicted: Vec::new(),
        older: Vec::new(),
    };
    let drawn = KINDS.into_iter().map(|kind| drawer(kind).acts(length));
    let mut acts: Vec<_> = drawn.flatten().collect();
    let is_final = |it: &Act| {
        matches!(
            it,
            Act::AdminAction(AdminAction::Evict(_) | AdminAction::Upgrade(_))
        )
    };
    if acts.iter().any(|(_, it)| is_final(it)) {
        acts.retain(|(_, it)| !matches!(it, Act::AdminAction(AdminAction::ForceQuorum(_))));
    }
    acts
}

struct Drawer<'a> {
    rng: Rng,
    plan: &'a Plan,
    kind: Kind,
    /// Nodes that were evicted and not added since.
    evicted: Vec<NodeId>,
    /// Nodes that have their turn before the functional level is raised.
    older: Vec<NodeId>,
}

impl Drawer<'_> {
    fn acts(mut self, length: Duration) -> Vec<(Duration, Act)> {
        let mut acts = Vec::new();
        let chance = match self.kind {
            // Only labs that have a directory ask.
            Kind::Directory if self.plan.directory.is_none() => 0,
            Kind::Directory => 750_000,
            // Nodes of the next release may join from 2012 R2 on.
            Kind::Upgrade if !can_be_upgraded(self.plan.generation) => 0,
            Kind::Upgrade => 500_000,
            Kind::Force => 250_000,
            Kind::Prevent if self.plan.generation.has(Feature::MscsStartOptions) => 0,
            _ => 150_000,
        };
        if !self.rng.chance(chance) {
            return acts;
        }
        let gap_max = self.rng.pick(&[60, 200, 900]).copied().unwrap_or(60);
        let mut at = QUIET;
        loop {
            at += Duration::from_millis(self.rng.between(1_000, gap_max * 1_000));
            if at >= length {
                return acts;
            }
            acts.extend(self.act().map(|act| (at, act)));
        }
    }

    fn act(&mut self) -> Option<Act> {
        let action = match self.kind {
            Kind::Quorum => self.quorum(),
            Kind::Prevent => AdminAction::PreventQuorum(self.node()?),
            Kind::Force => AdminAction::ForceQuorum(self.node()?),
            Kind::Volumes => self.use_volume()?,
            Kind::Members => self.member()?,
            Kind::Directory => return self.directory(),
            Kind::Upgrade => self.upgrade(),
        };
        Some(Act::AdminAction(action))
    }

    /// A node is evicted, or one that was comes back.
    fn member(&mut self) -> Option<AdminAction> {
        if (self.plan.all().len() == 2 || self.rng.below(2) == 0)
            && let Some(node) = self.evicted.pop()
        {
            return Some(AdminAction::Add(node));
        }
        let node = self.node()?;
        if self.evicted.contains(&node) || self.evicted.len() >= EVICTED_MAX {
            return None;
        }
        self.evicted.push(node);
        Some(AdminAction::Evict(node))
    }

    /// One node after the other, then the whole cluster, and so on with the release after that.
    fn upgrade(&mut self) -> AdminAction {
        if let Some(node) = self.older.pop() {
            return AdminAction::Upgrade(node);
        }
        self.older = self.plan.all().iter().collect();
        AdminAction::UpdateFunctionalLevel
    }

    fn directory(&mut self) -> Option<Act> {
        let resources = self.plan.model.resources.iter();
        let names = resources.filter(|(_, it)| it.kind() == ResourceKind::NetworkName);
        let names: Vec<ResourceId> = names.map(|(id, _)| *id).collect();
        let name = self.rng.pick(&names).copied()?;
        let later = Duration::from_millis(self.rng.between(100, 30_000));
        let faults = [
            DirectoryFault::Dns(dns::Fault::Down),
            DirectoryFault::Dns(dns::Fault::RefuseUpdates),
            DirectoryFault::Dns(dns::Fault::LoseUpdates),
            DirectoryFault::DnsSlow(later),
            DirectoryFault::ControllerDown,
            DirectoryFault::Skew(later * 60),
            DirectoryFault::Quota(0),
            DirectoryFault::Account(name, AccountFault::Disabled),
            DirectoryFault::WinsDown,
            DirectoryFault::NameTaken(name),
        ];
        let fault = self.rng.pick(&faults).copied()?;
        Some(Act::Break {
            faults: vec![Fault::Directory(fault)],
            lasts: Duration::from_millis(self.rng.between(500, 300_000)),
        })
    }

    fn node(&mut self) -> Option<NodeId> {
        let nodes: Vec<NodeId> = self.plan.all().iter().collect();
        self.rng.pick(&nodes).copied()
    }

    /// Another witness, of those that the lab has, or none.
    fn quorum(&mut self) -> AdminAction {
        let planned = self.plan.settings.witness;
        match (planned, self.rng.below(3)) {
            (Witness::Disk(_), 0) => AdminAction::SetQuorum(planned, true),
            (_, 1) => AdminAction::SetQuorum(Witness::None, false),
            _ => AdminAction::SetQuorum(planned, false),
        }
    }

    /// A program on some node writes a page of a shared volume, or reads it.
    fn use_volume(&mut self) -> Option<AdminAction> {
        let node = self.node()?;
        let resources = self.plan.model.resources.iter();
        let volumes = resources.filter(|(_, it)| it.parameters.shared_disk().is_some());
        let volumes: Vec<ResourceId> = volumes.map(|(id, _)| *id).collect();
        let volume = self.rng.pick(&volumes).copied()?;
        let value = Some(self.rng.bits()).filter(|value| value % 2 == 0);
        Some(AdminAction::UseVolume(volume, node, value))
    }
}

fn can_be_upgraded(level: Generation) -> bool {
    level.next().is_some_and(|next| next.fits(level))
}

/// The request that brings the quorum back that the lab has.
pub(super) fn planned_quorum(plan: &Plan) -> AdminAction {
    let first = Settings::read(&plan.hive);
    AdminAction::SetQuorum(first.witness, first.model == QuorumModel::DiskOnly)
}
