//! Background clients and what they use.

use std::time::Duration;

use crate::position::Position;

/// A client that uses the cluster all the time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Workload {
    /// Its name.
    pub name: String,
    /// Where it stands in the file.
    pub position: Position,
    /// The machine that it runs on.
    pub from: String,
    /// What it does.
    pub kind: WorkloadKind,
    /// The resource that it uses, its group and its name; none for management calls.
    pub target: Option<(String, String)>,
    /// Time between two looks or calls, and how long an answer to a look may take.
    pub every: Duration,
    /// How often management calls read and write in comparison.
    pub mix: (u32, u32),
    /// What has to be true of the answers.
    pub verify: Vec<Verify>,
}

/// What a client does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkloadKind {
    /// An echo request of ICMP.
    Ping,
    /// A new connection of TCP, and a byte there and back.
    Connect,
    /// Connects to a name, trying its addresses one after the other.
    ConnectByName,
    /// Writes to a share and reads from it.
    SmbIo,
    /// Reads and sets a property of the cluster.
    ManagementCalls,
}

impl WorkloadKind {
    /// The word of the lab file.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Ping => "ping",
            Self::Connect => "connect",
            Self::ConnectByName => "connect-by-name",
            Self::SmbIo => "smb-io",
            Self::ManagementCalls => "management-calls",
        }
    }
}

/// What has to be true of the answers to a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verify {
    /// What was acknowledged stays written.
    NoLostAck,
    /// What is read is no older than what was acknowledged before.
    NoStaleRead,
    /// One order of all calls explains every answer.
    Linearizable,
}

impl Verify {
    /// The word of the lab file.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::NoLostAck => "no-lost-ack",
            Self::NoStaleRead => "no-stale-read",
            Self::Linearizable => "linearizable",
        }
    }

    /// The clients whose answers it is about.
    #[must_use]
    pub fn of_kind(self) -> WorkloadKind {
        match self {
            Self::NoLostAck | Self::NoStaleRead => WorkloadKind::SmbIo,
            Self::Linearizable => WorkloadKind::ManagementCalls,
        }
    }
}
