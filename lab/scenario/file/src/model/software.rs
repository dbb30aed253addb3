//! The user's own software on a machine. Keys and their forms are those of containerlab's nodes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;

/// What the programs of a machine run in. The simulator runs no programs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Software {
    /// The image of its container; absent: the programs of this computer.
    pub image: Option<String>,
    /// Files and directories of this computer that it sees, each target once.
    pub binds: Vec<Bind>,
    /// Added to the environment of its programs.
    pub environment: BTreeMap<String, String>,
    /// Who runs its programs, as `USER[:GROUP]`, by name or number.
    pub user: Option<String>,
    /// Its TCP ports that this computer can reach.
    pub ports: Vec<Port>,
    /// Added to the capabilities of its container, without `CAP_`.
    pub capabilities: Vec<String>,
}

/// A file or directory of this computer that a machine sees.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bind {
    /// On this computer: absolute, below `~`, or relative to the lab file.
    pub source: PathBuf,
    /// On the machine; absolute.
    pub target: PathBuf,
    /// The machine cannot change it.
    pub read_only: bool,
}

/// A TCP port of a machine that is published on this computer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Port {
    /// Where this computer listens.
    pub host: SocketAddr,
    /// The port on the machine's loopback address.
    pub machine: u16,
}
