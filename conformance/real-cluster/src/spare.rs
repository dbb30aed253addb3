//! The operations on the spare address, name and disk of a subject file. They act on the role
//! `la-spare`, whose resources are `ip`, `name`, `disk` and `share`.

use serde::{Deserialize, Serialize};

/// The role of the cases on built-in types.
pub(crate) const ROLE: &str = "spare";

/// One command. Those that are sent to each node act only on the owner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SpareCommand {
    AddAddress(String),
    /// Removes the address from the TCP/IP stack, without telling the cluster.
    RemoveAddress(String),
    AddName {
        name: String,
        address: String,
    },
    /// Fails while DNS has this record.
    AssertNameGone {
        name: String,
        address: String,
    },
    AssertDiskEmpty(String),
    /// Moves the disk from Available Storage into the role.
    TakeDisk(String),
    ReturnDisk(String),
    FailDisk(String),
    /// Adds a file server on this disk.
    AddServer(String),
    AddShare {
        name: String,
        disk: String,
    },
    /// Deletes the share under this network name.
    RemoveShare(String),
}

impl SpareCommand {
    /// Returns what the rollback has to do besides deleting the role.
    pub(crate) fn opposite(self) -> Option<Self> {
        match self {
            Self::AddName { name, address } => Some(Self::AssertNameGone { name, address }),
            Self::TakeDisk(disk) => Some(Self::ReturnDisk(disk)),
            _ => None,
        }
    }
}
