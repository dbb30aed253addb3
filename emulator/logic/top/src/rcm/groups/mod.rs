//! Groups on the node that owns them: the order in which their resources start and stop, and the
//! holds that delay a start.

pub(super) mod group;
pub(super) mod hold;
pub(super) mod persist;
pub(super) mod servers;
pub(super) mod subnet;

use std::collections::{BTreeMap, BTreeSet};

use base::{Defaults, GroupId, NodeSet, Timestamp};

use super::owners::balance::Planned;
use super::owners::drain::DrainStatus;
use super::owners::fence::SelfFence;
use super::owners::lost::LostNodes;
use super::owners::ownership::Ownership;
use super::owners::readiness::Readiness;
use super::stop::Shutdown;
use super::storage::volumes::Volumes;
use super::storage::witness::WitnessResource;
use group::Group;

/// The groups that this node owns, and the state that decides where groups may run. The methods
/// choose owners and mark groups as leaving; they never call a resource's entry points.
#[derive(Clone, Debug)]
pub(crate) struct Groups {
    /// The groups that this node owns, or has just lost.
    pub records: BTreeMap<GroupId, Group>,
    /// The groups that have changed. Before the call ends, each is settled: its resources are
    /// started or stopped as needed.
    pub unsettled: BTreeSet<GroupId>,
    /// The groups that, since they came here, have been kept offline by other groups or have lacked
    /// system resources. Nearly always empty.
    pub contended: BTreeSet<GroupId>,
    /// The groups that others start after, or that have a shared volume.
    pub providers: BTreeSet<GroupId>,
    /// Whether the view is open (agreed on, and with quorum), so that this node may decide and
    /// propose updates.
    pub open: bool,
    /// When this node saw the cluster form.
    pub formed_at: Option<Timestamp>,
    /// The members of the last open view.
    pub members: NodeSet,
    pub ownership: Ownership,
    pub planned: Planned,
    pub readiness: Readiness,
    pub lost: LostNodes,
    pub self_fence: SelfFence,
    pub volumes: Volumes,
    pub witness: WitnessResource,
    pub drain: DrainStatus,
    pub shutdown: Shutdown,
}

impl Groups {
    pub(super) fn new(defaults: &Defaults) -> Self {
        Self {
            records: BTreeMap::new(),
            unsettled: BTreeSet::new(),
            contended: BTreeSet::new(),
            providers: BTreeSet::new(),
            open: false,
            formed_at: None,
            members: NodeSet::EMPTY,
            ownership: Ownership::default(),
            planned: Planned::default(),
            readiness: Readiness::default(),
            lost: LostNodes::new(defaults.share_arbitration_delay),
            self_fence: SelfFence::default(),
            volumes: Volumes::default(),
            witness: WitnessResource::default(),
            drain: DrainStatus::default(),
            shutdown: Shutdown::default(),
        }
    }
}
