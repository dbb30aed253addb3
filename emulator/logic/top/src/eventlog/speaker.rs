//! Assigns each notice (a node's report of something that happened) its component and level in the
//! cluster log, where it becomes one row.
//!
//! Source: reference sections 6.2, 9 and 13 (tags). The component is sourced for the rows about
//! lost routes, quorum and resources; elsewhere it is inferred from the managers' duties.

use base::{Diagnostic, EntryResult, Feature, Generation, Notice, ServiceEvent};

use super::{Level, level};

/// The level of a row, which is printed between the time and the component.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ClusterLogLevel {
    /// DBG
    Debug,
    /// INFO
    Info,
    /// WARN
    Warning,
    /// ERR
    Error,
}

impl ClusterLogLevel {
    /// Returns the level as the log prints it, without padding.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Debug => "DBG",
            Self::Info => "INFO",
            Self::Warning => "WARN",
            Self::Error => "ERR",
        }
    }
}

/// A component that writes into the cluster log, by its tag from 2008 on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Component {
    /// The service as a whole.
    Core,
    /// Cluster members.
    Node,
    /// Votes and witness.
    Quorum,
    /// Regroups.
    Rgp,
    /// Joining.
    Jpm,
    /// Connections of other nodes.
    Hm,
    /// Messaging.
    Gem,
    /// Global updates.
    Gum,
    /// The cluster database.
    Dm,
    /// Checkpoints.
    Cp,
    /// Networks and their states.
    Nm,
    /// Interfaces and routes.
    Im,
    /// The network driver.
    Netftapi,
    /// The paths to a node.
    Ndp,
    /// Cluster shared volumes.
    Dcm,
    /// Resource control.
    Rcm,
    /// Resource hosts.
    Rhs,
    /// Resource DLLs.
    Res,
    /// The log manager, which later releases have in the database manager.
    Lm,
    /// Multicast request-reply.
    Mrr,
    /// The start and the end of the service's process.
    Cs,
    /// A summary of the connections to other nodes, from 2022 on.
    Network,
}

impl Component {
    /// Returns the tag that is printed in brackets. Up to 2003 resource DLLs have none: their rows
    /// begin with the type and name of the resource.
    #[must_use]
    pub fn tag(self, generation: Generation) -> Option<&'static str> {
        if !generation.has(Feature::LogLevels) {
            return self.short_tag();
        }
        Some(match self {
            Self::Core => "CORE",
            Self::Node => "NODE",
            Self::Quorum => "QUORUM",
            Self::Rgp => "RGP",
            Self::Jpm => "JPM",
            Self::Hm => "HM",
            Self::Gem => "GEM",
            Self::Gum => "GUM",
            Self::Dm | Self::Lm => "DM",
            Self::Mrr => "MRR",
            Self::Cp => "CP",
            Self::Nm => "NM",
            Self::Im => "IM",
            Self::Netftapi => "NETFTAPI",
            Self::Ndp => "NDP",
            Self::Dcm => "DCM",
            Self::Rcm => "RCM",
            Self::Rhs => "RHS",
            Self::Res => "RES",
            Self::Cs => "CS",
            Self::Network => "NETWORK",
        })
    }

    /// Returns the tag that releases up to 2003 print. Sources show only the tags below, except LM,
    /// so each component gets the closest of them.
    fn short_tag(self) -> Option<&'static str> {
        Some(match self {
            Self::Core | Self::Cs => "EP",
            Self::Jpm => "JOIN",
            Self::Gum => "GUM",
            Self::Dm => "DM",
            Self::Lm => "LM",
            Self::Cp => "CP",
            Self::Rcm | Self::Rhs | Self::Dcm | Self::Quorum => "FM",
            Self::Node
            | Self::Rgp
            | Self::Hm
            | Self::Gem
            | Self::Mrr
            | Self::Nm
            | Self::Im
            | Self::Netftapi
            | Self::Network
            | Self::Ndp => "NM",
            Self::Res => return None,
        })
    }
}

/// Returns the component and level of a notice in the cluster log. A notice that is also an event
/// gets the event's level.
#[must_use]
pub fn speaker(notice: &Notice) -> (Component, ClusterLogLevel) {
    let (component, own) = component_and_level(notice);
    let log_level = match notice.event_id().map(level) {
        Some(Level::Critical | Level::Error) => ClusterLogLevel::Error,
        Some(Level::Warning) => ClusterLogLevel::Warning,
        Some(Level::Information) => ClusterLogLevel::Info,
        None => own,
    };
    (component, log_level)
}

fn component_and_level(notice: &Notice) -> (Component, ClusterLogLevel) {
    use ClusterLogLevel::{Debug, Info, Warning};
    use Component::{
        Core, Cp, Dcm, Dm, Gem, Gum, Hm, Im, Jpm, Ndp, Nm, Node, Quorum, Rcm, Res, Rgp, Rhs,
    };
    match notice {
        Notice::ServiceStarted { .. } | Notice::Halted { .. } => (Core, Info),
        Notice::OfService { event } => (of_service(*event), Info),
        Notice::InterfaceChanged { .. }
        | Notice::NetworkState { .. }
        | Notice::Communication { .. }
        | Notice::NodeUnreachable { .. } => (Nm, Info),
        Notice::InterfaceState { .. } | Notice::RouteUp { .. } => (Im, Info),
        Notice::RouteDown { .. } => (Im, Warning),
        Notice::PeerFound { .. } => (Ndp, Info),
        Notice::PeerLost { .. } => (Ndp, Warning),
        Notice::ConnectionTried { .. }
        | Notice::ConnectionAccepted { .. }
        | Notice::ConnectionSecured { .. }
        | Notice::ConnectionRefused { .. }
        | Notice::HandshakeTimedOut { .. }
        | Notice::ConnectionRestored { .. }
        | Notice::FramesRefused { .. } => (Hm, Info),
        Notice::Regroup { .. } | Notice::ViewInstalled { .. } => (Rgp, Info),
        Notice::Diagnostic { step } => match step {
            Diagnostic::GossipHeard { .. } => (Rgp, Info),
            Diagnostic::RequestRepaired { .. } => (Component::Mrr, Info),
            Diagnostic::HeartbeatsMissed { .. } => (Im, Info),
            Diagnostic::Voters { .. } => (Quorum, Info),
            _ => (Component::Lm, Info),
        },
        Notice::ViewClosed { .. } | Notice::CausallyDelivered { .. } => (Gem, Debug),
        Notice::Joined { .. }
        | Notice::SponsorsAsked { .. }
        | Notice::SponsorsSilent
        | Notice::MembersNotReached { .. }
        | Notice::NodeAdded { .. }
        | Notice::JoinerQuarantined { .. }
        | Notice::Quarantined
        | Notice::NotAMember => (Jpm, Info),
        Notice::NodeRemoved { .. }
        | Notice::NodeIsolated { .. }
        | Notice::NodeIsolationEnded { .. }
        | Notice::NodeQuarantined { .. }
        | Notice::NodeEvicted { .. }
        | Notice::DrainEnded { .. } => (Node, Info),
        Notice::QuorumForced { .. }
        | Notice::QuorumCounted { .. }
        | Notice::NewestConfigurationAbsent { .. }
        | Notice::CloudWitnessUnreachable
        | Notice::WitnessNeeded { .. }
        | Notice::WitnessArbitrated { .. }
        | Notice::WitnessFailed => (Quorum, Info),
        Notice::DiskAppeared { .. }
        | Notice::DiskChallenged { .. }
        | Notice::DiskHeld { .. }
        | Notice::DiskLost { .. }
        | Notice::VolumeFailed { .. }
        | Notice::DiskReleased { .. } => (Res, Info),
        Notice::DiskArbitrationLost { .. } | Notice::DiskWithoutReservations { .. } => {
            (Res, Warning)
        }
        Notice::SharedVolume { .. } => (Dcm, Info),
        Notice::LockOwner { .. } => (Gum, Info),
        Notice::UpdateCommitted { .. } | Notice::Reconciled { .. } => (Dm, Info),
        Notice::CheckpointNotRestored { .. } => (Cp, Info),
        Notice::OwnerChosen { .. }
        | Notice::GroupMoved { .. }
        | Notice::GroupState { .. }
        | Notice::ResourceState { .. }
        | Notice::RestartScheduled { .. }
        | Notice::RestartsExhausted { .. }
        | Notice::FailoversExhausted { .. }
        | Notice::MoveQueued { .. }
        | Notice::QueuedMoveFailed { .. }
        | Notice::GroupPreempted { .. }
        | Notice::AntiAffinityConflict { .. }
        | Notice::GroupWaits { .. }
        | Notice::LostOwnerAwaited { .. }
        | Notice::VolumeAwaited { .. }
        | Notice::GroupUnmonitored { .. }
        | Notice::GroupMonitored { .. }
        | Notice::GroupIncomplete { .. }
        | Notice::DrainMoveFailed { .. }
        | Notice::VirtualServer { .. } => (Rcm, Info),
        Notice::NoOwnerAvailable { .. } | Notice::Refused { .. } => (Rcm, Warning),
        Notice::LooksAliveAsked { .. } | Notice::IsAliveAsked { .. } => (Rhs, Debug),
        Notice::StopDeadlines { .. } => (Rcm, Debug),
        Notice::LooksAliveFailed { .. }
        | Notice::IsAliveFailed { .. }
        | Notice::PendingTimedOut { .. } => (Rhs, Warning),
        Notice::EntryPointCalled { .. }
        | Notice::EntryPointTimedOut { .. }
        | Notice::HostStarted { .. }
        | Notice::HostExited { .. } => (Rhs, Info),
        Notice::EntryPointReturned {
            result: EntryResult::Failure { .. },
            ..
        }
        | Notice::ShareTolerated { .. } => (Res, Warning),
        Notice::EntryPointReturned { .. }
        | Notice::AddressInUse { .. }
        | Notice::ShareNotCreated { .. }
        | Notice::ShareNotFound { .. }
        | Notice::FailureSignalled { .. }
        | Notice::NetworkName { .. }
        | Notice::OfProduct { .. }
        | Notice::OfResource { .. } => (Res, Info),
        Notice::DllLogged { level: 0, .. } => (Res, Info),
        Notice::DllLogged { level: 1, .. } => (Res, Warning),
        Notice::DllLogged { .. } => (Res, ClusterLogLevel::Error),
    }
}

/// Returns the component that logs an event of the service.
fn of_service(event: ServiceEvent) -> Component {
    match event {
        ServiceEvent::ConnectivityIncomplete
        | ServiceEvent::FunctionalLevelRaised
        | ServiceEvent::FunctionalLevelKept => Component::Core,
        ServiceEvent::JoinFailed
        | ServiceEvent::FormFailed
        | ServiceEvent::NobodyReached
        | ServiceEvent::VersionsMixed => Component::Jpm,
        ServiceEvent::DatabaseNotWritten
        | ServiceEvent::WitnessNotUpdated
        | ServiceEvent::QuorumLogCorrupt => Component::Dm,
        ServiceEvent::NoConnectivity
        | ServiceEvent::ConnectivityLost
        | ServiceEvent::OnlyRestrictedNetwork => Component::Nm,
        ServiceEvent::ServiceHung | ServiceEvent::HangRecovery => Component::Netftapi,
        ServiceEvent::ConfigurationOutdated
        | ServiceEvent::WitnessUnhealthy
        | ServiceEvent::WitnessNotArbitrated
        | ServiceEvent::WitnessUnreachable => Component::Quorum,
    }
}
