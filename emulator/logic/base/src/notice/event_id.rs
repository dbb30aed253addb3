//! Maps notices to Windows event ids (reference section 9).

use super::Notice;
use crate::{InterfaceState, NetworkState, ResourceState};

impl Notice {
    /// Returns the id under which Windows Server logs this notice, if any.
    #[must_use]
    pub fn event_id(&self) -> Option<u16> {
        match self {
            Self::Halted { reason } => reason.event_id(),
            Self::ConnectionRefused { reason, .. } => reason.event_id(),
            Self::SharedVolume { state, .. } => state.event_id(),
            Self::VolumeFailed { fault, .. } => fault.event_id(),
            Self::OfResource { event, .. } => Some(event.id()),
            Self::OfService { event } => Some(event.id()),
            Self::OfProduct { event, .. } => Some(event.id()).filter(|id| *id != 0),
            Self::NetworkName { event, .. } => Some(*event),
            Self::InterfaceChanged { up: false, .. } => Some(1127),
            Self::InterfaceState { state, .. } => match state {
                InterfaceState::Failed => Some(1127),
                InterfaceState::Unreachable => Some(1126),
                InterfaceState::Unavailable | InterfaceState::Up => None,
            },
            Self::NetworkState { state, .. } => match state {
                NetworkState::Partitioned => Some(1129),
                NetworkState::Down => Some(1130),
                NetworkState::Unavailable | NetworkState::Up => None,
            },
            Self::NodeEvicted { .. } => Some(1011),
            Self::CheckpointNotRestored { crypto: false, .. } => Some(1024),
            Self::DiskLost { .. } => Some(1038),
            Self::AddressInUse { .. } => Some(1049),
            Self::ShareNotCreated { .. } => Some(1053),
            Self::ShareNotFound { .. } => Some(1055),
            Self::ResourceState { to, .. } => (*to == ResourceState::Failed).then_some(1069),
            Self::NotAMember => Some(1093),
            Self::CheckpointNotRestored { crypto: true, .. } => Some(1121),
            Self::Communication { up: true, .. } => Some(1122),
            Self::Communication { up: false, .. } => Some(1123),
            Self::NodeUnreachable { .. } => Some(1126),
            Self::NodeRemoved { .. } => Some(1135),
            Self::DrainMoveFailed { .. } => Some(1137),
            Self::HostExited { .. } => Some(1146),
            Self::QueuedMoveFailed { .. } => Some(1155),
            Self::GroupIncomplete { .. } => Some(1205),
            Self::EntryPointTimedOut { .. } => Some(1230),
            Self::GroupPreempted { .. } => Some(1251),
            Self::FailoversExhausted { .. } => Some(1254),
            Self::HandshakeTimedOut { .. } => Some(1282),
            Self::WitnessFailed => Some(1558),
            Self::CloudWitnessUnreachable => Some(1658),
            Self::ConnectionRestored { .. } => Some(1592),
            Self::MembersNotReached { .. } => Some(1652),
            // Event 1635 is the informational variant of 1069. No source says when Windows logs it.
            Self::RestartScheduled { .. } => Some(1635),
            Self::NodeQuarantined { .. } => Some(1672),
            Self::NodeIsolated { .. } => Some(1673),
            Self::JoinerQuarantined { .. } => Some(1675),
            Self::Quarantined => Some(1676),
            Self::DrainEnded { completed: false } => Some(1677),
            Self::NodeIsolationEnded { .. } => Some(1680),
            Self::GroupUnmonitored { .. } => Some(1681),
            Self::GroupMonitored { .. } => Some(1682),
            Self::NewestConfigurationAbsent { .. } => Some(5398),
            Self::ServiceStarted { .. }
            | Self::InterfaceChanged { up: true, .. }
            | Self::ConnectionTried { .. }
            | Self::ConnectionAccepted { .. }
            | Self::ConnectionSecured { .. }
            | Self::FramesRefused { .. }
            | Self::RouteUp { .. }
            | Self::RouteDown { .. }
            | Self::PeerLost { .. }
            | Self::PeerFound { .. }
            | Self::Regroup { .. }
            | Self::ViewInstalled { .. }
            | Self::ViewClosed { .. }
            | Self::Diagnostic { .. }
            | Self::CausallyDelivered { .. }
            | Self::SponsorsAsked { .. }
            | Self::SponsorsSilent
            | Self::Joined { .. }
            | Self::NodeAdded { .. }
            | Self::QuorumForced { .. }
            | Self::QuorumCounted { .. }
            | Self::WitnessNeeded { .. }
            | Self::WitnessArbitrated { .. }
            | Self::DiskAppeared { .. }
            | Self::DiskChallenged { .. }
            | Self::DiskHeld { .. }
            | Self::DiskArbitrationLost { .. }
            | Self::DiskWithoutReservations { .. }
            | Self::DiskReleased { .. }
            | Self::LockOwner { .. }
            | Self::UpdateCommitted { .. }
            | Self::Reconciled { .. }
            | Self::OwnerChosen { .. }
            | Self::GroupMoved { .. }
            | Self::GroupState { .. }
            | Self::RestartsExhausted { .. }
            | Self::EntryPointCalled { .. }
            | Self::EntryPointReturned { .. }
            | Self::PendingTimedOut { .. }
            | Self::ShareTolerated { .. }
            | Self::HostStarted { .. }
            | Self::LooksAliveFailed { .. }
            | Self::IsAliveFailed { .. }
            | Self::IsAliveAsked { .. }
            | Self::LooksAliveAsked { .. }
            | Self::NoOwnerAvailable { .. }
            | Self::MoveQueued { .. }
            | Self::AntiAffinityConflict { .. }
            | Self::GroupWaits { .. }
            | Self::LostOwnerAwaited { .. }
            | Self::VolumeAwaited { .. }
            | Self::StopDeadlines { .. }
            | Self::DrainEnded { completed: true }
            | Self::VirtualServer { .. }
            | Self::DllLogged { .. }
            | Self::FailureSignalled { .. }
            | Self::Refused { .. } => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{HaltReason, Notice};

    #[test]
    fn the_end_of_a_service_has_the_event_of_its_reason() {
        let id = |reason| Notice::Halted { reason }.event_id();
        assert_eq!(id(HaltReason::DatabaseUnreadable), Some(1057));
        assert_eq!(id(HaltReason::DatabaseFailed), Some(1073));
        assert_eq!(id(HaltReason::QuorumLost), Some(1177));
        assert_eq!(id(HaltReason::Stopped), None);
    }
}
