//! The entry points of resource DLLs by name, and how they return (reference section 1.4).

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use crate::ResourceId;

/// An entry point, without what it is called with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum EntryName {
    /// Makes the instance.
    Open,
    /// Removes it.
    Close,
    /// Brings the resource online.
    Online,
    /// Takes it offline.
    Offline,
    /// Ends it at once.
    Terminate,
    /// The quick check.
    LooksAlive,
    /// The thorough check.
    IsAlive,
    /// Fights for the quorum resource.
    Arbitrate,
    /// Stops defending it.
    Release,
    /// Carries out a control code of the resource.
    ResourceControl,
    /// Carries out a control code of its type.
    ResourceTypeControl,
}

impl EntryName {
    /// Every entry point.
    pub const ALL: [Self; 11] = [
        Self::Open,
        Self::Close,
        Self::Online,
        Self::Offline,
        Self::Terminate,
        Self::LooksAlive,
        Self::IsAlive,
        Self::Arbitrate,
        Self::Release,
        Self::ResourceControl,
        Self::ResourceTypeControl,
    ];

    /// IsAlive for the thorough health check, and LooksAlive for the quick one.
    #[must_use]
    pub fn of_check(thorough: bool) -> Self {
        if thorough {
            Self::IsAlive
        } else {
            Self::LooksAlive
        }
    }

    /// Windows Server's name.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Open => "Open",
            Self::Close => "Close",
            Self::Online => "Online",
            Self::Offline => "Offline",
            Self::Terminate => "Terminate",
            Self::LooksAlive => "LooksAlive",
            Self::IsAlive => "IsAlive",
            Self::Arbitrate => "Arbitrate",
            Self::Release => "Release",
            Self::ResourceControl => "ResourceControl",
            Self::ResourceTypeControl => "ResourceTypeControl",
        }
    }

    /// Whether it is one of the health checks.
    #[must_use]
    pub fn is_check(self) -> bool {
        matches!(self, Self::LooksAlive | Self::IsAlive)
    }

    /// Whether it carries out a control code.
    #[must_use]
    pub fn is_control(self) -> bool {
        matches!(self, Self::ResourceControl | Self::ResourceTypeControl)
    }
}

impl fmt::Display for EntryName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.label())
    }
}

/// How an entry point returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryResult {
    /// ERROR_SUCCESS, or TRUE of a check.
    Success,
    /// ERROR_SUCCESS of Online, or its worker's success, together with an event handle: the
    /// resource is never asked LooksAlive, it says by itself that it has failed.
    Watched,
    /// ERROR_IO_PENDING: a worker goes on, and SetResourceStatus ends it.
    Pending,
    /// FALSE of a check, or any other error number.
    Failure { code: u32 },
}

/// What the faults of a lab make a call of an entry point do. The default changes nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EntryScript {
    /// The call takes so much longer.
    pub slow: Duration,
    /// The call does not return.
    pub hung: bool,
    /// It hangs in a driver, so its host cannot be ended either.
    pub stuck: bool,
    /// Online or Offline fails with this Windows error number.
    pub refusal: Option<u32>,
    /// The host ends when the resource comes online.
    pub crashing: bool,
    /// No checkpoint can be restored before Online.
    pub fails_restore: bool,
    /// Health checks pass and fail by turns.
    pub flapping: bool,
    /// The result of a health check, whatever the state of the resource.
    pub is_healthy: Option<bool>,
}

/// The scripts of the entry points on one node. One that is missing has the default.
pub type EntryScripts = BTreeMap<(ResourceId, EntryName), EntryScript>;
