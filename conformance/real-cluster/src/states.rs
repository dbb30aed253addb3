//! The states that a real cluster reports, by the names that Windows has for them. A name that no
//! rule depends on is kept for messages.

use std::fmt;

use base::{GroupState, InterfaceState, ResourceState};
use serde::{Deserialize, Serialize};

macro_rules! states {
    ($(#[doc = $doc:literal])* $visibility:vis $name:ident { $($state:ident),+ }) => {
        $(#[doc = $doc])*
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        $visibility enum $name {
            $(#[doc = stringify!($state)] $state,)+
            /// Any other state.
            #[serde(untagged)]
            Other(String),
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(match self {
                    $(Self::$state => stringify!($state),)+
                    Self::Other(name) => name,
                })
            }
        }
    };
}

states! {
    /// The state of a node.
    pub(crate) NodeStatus { Up, Paused, Down, Joining, Isolated, Quarantined }
}
states! {
    /// The state of a group or resource.
    pub State {
        Online, PartialOnline, Offline, Failed, Pending, OnlinePending, OfflinePending, Unmonitored
    }
}
states! {
    /// The state of a network adapter.
    pub(crate) AdapterState { Up, Failed, Unreachable, Unavailable }
}
states! {
    /// The state of a replica of an availability group.
    pub(crate) ReplicaHealth { Synchronized }
}

impl NodeStatus {
    pub(crate) fn is_member(&self) -> bool {
        matches!(self, Self::Up | Self::Paused)
    }
}

impl State {
    /// Returns whether it is online, wholly or in part.
    pub(crate) fn runs(&self) -> bool {
        matches!(self, Self::Online | Self::PartialOnline)
    }

    pub(crate) fn is_pending(&self) -> bool {
        matches!(
            self,
            Self::Pending | Self::OnlinePending | Self::OfflinePending
        )
    }

    pub(crate) fn of_group(&self) -> GroupState {
        match self {
            Self::Online => GroupState::Online,
            Self::Failed => GroupState::Failed,
            Self::PartialOnline => GroupState::PartialOnline,
            Self::Pending => GroupState::Pending,
            _ => GroupState::Offline,
        }
    }

    pub(crate) fn of_resource(&self) -> ResourceState {
        match self {
            Self::Online => ResourceState::Online,
            Self::Failed => ResourceState::Failed,
            Self::OnlinePending | Self::Pending => ResourceState::OnlinePending,
            Self::OfflinePending => ResourceState::OfflinePending,
            _ => ResourceState::Offline,
        }
    }
}

impl From<GroupState> for State {
    fn from(state: GroupState) -> Self {
        match state {
            GroupState::Online => Self::Online,
            GroupState::Offline => Self::Offline,
            GroupState::Failed => Self::Failed,
            GroupState::PartialOnline => Self::PartialOnline,
            GroupState::Pending => Self::Pending,
        }
    }
}

impl From<InterfaceState> for AdapterState {
    fn from(state: InterfaceState) -> Self {
        match state {
            InterfaceState::Up => Self::Up,
            InterfaceState::Failed => Self::Failed,
            InterfaceState::Unreachable => Self::Unreachable,
            InterfaceState::Unavailable => Self::Unavailable,
        }
    }
}
