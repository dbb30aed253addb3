//! The entry points of resource DLLs by name, and how they return (reference section 1.4).

use std::fmt;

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
