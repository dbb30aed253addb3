//! Computes the state of a cluster shared volume on one node from the cluster's state and the disk
//! driver's report. The functions are pure, so that tests can try every case.

use base::{NodeId, VolumeState};

use super::{Phase, Role};

/// The inputs from which a volume's state is computed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Known {
    /// The cluster's state of the volume.
    pub role: Role,
    /// This node.
    pub me: NodeId,
    /// The volume's previous state.
    pub before: VolumeState,
    /// The owner when the volume was last online.
    pub last_owner: Option<NodeId>,
    /// Whether this node has a working path to the disk; `None` while it is registering.
    pub path: Option<bool>,
}

/// Returns the volume's next state.
pub(super) fn state(known: &Known) -> VolumeState {
    let Known { role, before, .. } = *known;
    match (role.phase, role.owner) {
        (Phase::Failed, Some(owner)) if owner == known.me => VolumeState::DiskFailed,
        (Phase::Online, Some(owner)) => online(known, owner),
        // A former coordinator whose disk failed waits for the new owner like any other node, and
        // gives up after the same time (event 5142).
        (_, Some(owner)) if owner != known.me && before == VolumeState::DiskFailed => {
            VolumeState::Paused { expected: false }
        }
        _ if before.is_usable() => VolumeState::Paused {
            expected: is_expected(known),
        },
        _ => before,
    }
}

/// Returns whether the volume pauses between these states. It does whenever its I/O fails, before
/// another path is tried (event 5120; reference section 16).
pub(super) fn pauses_between(before: VolumeState, after: VolumeState) -> bool {
    match after {
        VolumeState::DiskFailed => before.is_usable(),
        VolumeState::BlockRedirected => before == VolumeState::Direct,
        _ => false,
    }
}

fn online(known: &Known, owner: NodeId) -> VolumeState {
    let Known { role, before, .. } = *known;
    match known.path {
        _ if role.maintenance => VolumeState::Maintenance,
        _ if role.redirected => VolumeState::FileSystemRedirected,
        _ if owner == known.me => VolumeState::Direct,
        _ if role.is_virtual => VolumeState::Unattached,
        Some(true) => VolumeState::Direct,
        Some(false) => VolumeState::BlockRedirected,
        // The node is still registering, so the state stays until the result is known.
        None => before,
    }
}

/// Returns whether a pause is planned: the owner takes the disk offline or moves it.
fn is_expected(known: &Known) -> bool {
    let role = known.role;
    let stays = role.owner.is_some() && role.owner == known.last_owner;
    match role.phase {
        Phase::Failed => false,
        Phase::Down | Phase::Online => stays || (role.owner.is_some() && role.planned),
    }
}
