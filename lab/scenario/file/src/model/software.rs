//! The user's own software on a machine. The lab file keys for it, and their syntax, are those that
//! containerlab has for its nodes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;

/// The environment that a machine's programs run in. The simulator runs no programs.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Software {
    /// The image of its container; absent: it uses the host's programs.
    pub image: Option<String>,
    /// Host files and directories that are mounted into it; targets are unique.
    pub binds: Vec<Bind>,
    /// Added to the environment of its programs.
    pub environment: BTreeMap<String, String>,
    /// The user that runs its programs, as `USER[:GROUP]`, by name or number.
    pub user: Option<String>,
    /// Its TCP ports that are published on the host.
    pub ports: Vec<Port>,
    /// Added to the capabilities of its container, without `CAP_`.
    pub capabilities: Vec<String>,
}

/// A host file or directory that is mounted into a machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bind {
    /// The path on the host: absolute, below `~`, or relative to the lab file.
    pub source: PathBuf,
    /// On the machine; absolute.
    pub target: PathBuf,
    /// The machine cannot change it.
    pub read_only: bool,
}

/// A TCP port of a machine that is published on the host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Port {
    /// The address that the host listens on.
    pub host: SocketAddr,
    /// The port on the machine's loopback address.
    pub machine: u16,
}
