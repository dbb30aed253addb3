//! Events of the system log about computer objects (reference section 9).

use super::status;
use base::object_event_text;
use std::fmt;

/// A documented event with the status that it names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Event {
    /// Number in the system log.
    pub number: u32,
    /// The Win32 status, which also becomes the resource's StatusKerberos.
    pub status: u32,
}

impl Event {
    /// Creates the event for an object that could not be created or taken over.
    pub(super) fn create(status: u32) -> Self {
        Self {
            number: 1_194,
            status,
        }
    }

    /// Creates the event for an object that could not be found or updated.
    pub(super) fn update(status: u32) -> Self {
        Self {
            number: 1_207,
            status,
        }
    }

    /// Creates the event for when the cluster's own account (its name object, the CNO, or its
    /// service account) cannot be used to create or repair a computer object.
    #[must_use]
    pub fn of_cluster_name(status: u32, has_object: bool) -> Self {
        if has_object {
            Self::update(status)
        } else {
            Self::create(status)
        }
    }

    /// Creates the event for when no writable domain controller answers.
    pub(super) fn no_controller() -> Self {
        Self {
            number: 1_212,
            status: status::NO_SUCH_DOMAIN,
        }
    }

    /// Creates the event for an object that could not be renamed. No source says which of the
    /// events about renaming (1213, 1218 to 1221) stands for which failure, so the choice of 1213
    /// is inferred.
    pub(super) fn rename(status: u32) -> Self {
        Self {
            number: 1_213,
            status,
        }
    }

    /// Creates the event for a Network Name that could not log on as its computer object.
    pub(super) fn log_on(status: u32) -> Self {
        Self {
            number: 1_231,
            status,
        }
    }

    /// Creates the event for an object that could not be deleted; the resource is still deleted.
    pub(super) fn delete(status: u32) -> Self {
        Self {
            number: 1_192,
            status,
        }
    }

    /// Creates the event for an object that could be neither deleted nor disabled.
    pub(super) fn disable(status: u32) -> Self {
        Self {
            number: 1_197,
            status,
        }
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&object_event_text(self.number, self.status))
    }
}
