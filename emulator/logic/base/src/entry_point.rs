//! The names and results of a resource DLL's entry points (reference section 1.4).

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use crate::ResourceId;

/// The name of an entry point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum EntryName {
    /// Creates the resource instance.
    Open,
    /// Destroys the resource instance.
    Close,
    /// Brings the resource online.
    Online,
    /// Takes the resource offline gracefully.
    Offline,
    /// Stops the resource immediately.
    Terminate,
    /// The quick check.
    LooksAlive,
    /// The thorough check.
    IsAlive,
    /// Tries to take ownership of the quorum resource.
    Arbitrate,
    /// Gives up ownership of the quorum resource.
    Release,
    /// Handles a control code of the resource.
    ResourceControl,
    /// Handles a control code of the resource type.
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

    /// Returns IsAlive if `thorough` is set, and LooksAlive otherwise.
    #[must_use]
    pub fn of_check(thorough: bool) -> Self {
        if thorough {
            Self::IsAlive
        } else {
            Self::LooksAlive
        }
    }

    /// Returns the name that Windows Server uses.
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

    /// Returns whether this is LooksAlive or IsAlive.
    #[must_use]
    pub fn is_check(self) -> bool {
        matches!(self, Self::LooksAlive | Self::IsAlive)
    }

    /// Returns whether this entry point handles control codes.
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

/// The result of an entry point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryResult {
    /// ERROR_SUCCESS, or TRUE of a check.
    Success,
    /// Online succeeded and returned an event handle. The resource signals its own failure, so
    /// LooksAlive is never called.
    Watched,
    /// ERROR_IO_PENDING: a worker thread continues and reports through SetResourceStatus.
    Pending,
    /// FALSE of a check, or any other error number.
    Failure { code: u32 },
}

/// The injected faults of one entry point. The default has none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EntryScript {
    /// The extra duration of the call.
    pub slow: Duration,
    /// The call does not return.
    pub hung: bool,
    /// The call hangs in a driver, so that its resource host cannot be killed either.
    pub stuck: bool,
    /// The Windows error number with which Online or Offline fails, if any.
    pub refusal: Option<u32>,
    /// The resource host crashes when the resource comes online.
    pub crashing: bool,
    /// Restoring checkpoints before Online fails.
    pub fails_restore: bool,
    /// Health checks alternately pass and fail.
    pub flapping: bool,
    /// The forced result of a health check, regardless of the resource's state.
    pub is_healthy: Option<bool>,
}

/// The injected faults of all entry points on one node. A missing entry has no fault.
pub type EntryScripts = BTreeMap<(ResourceId, EntryName), EntryScript>;
