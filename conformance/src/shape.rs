//! The shape and settings of a cluster that exists before a case begins.

use std::time::Duration;

use crate::lab::Witness;

/// A cluster that the suite does not form. Cases use it unchanged, if it meets their needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shape {
    /// The configured votes of each node, `n1` first.
    pub votes: Vec<u32>,
    /// Its witness. On Pacemaker, `Share` stands for any mechanism that lets half of the nodes keep
    /// quorum.
    pub witness: Witness,
    /// The number of networks that carry cluster traffic.
    pub networks: usize,
    /// Whether some of those networks do not reach every node, so that heartbeats cross subnets.
    pub is_routed: bool,
    /// Whether dynamic quorum is on, so that votes follow the membership.
    pub is_dynamic: bool,
    /// SameSubnetDelay and SameSubnetThreshold, where the cluster has them.
    pub heartbeat: Option<(Duration, u32)>,
    /// Whether the suite can switch nodes off.
    pub can_power_off: bool,
    /// The cluster software.
    pub stack: Stack,
    /// The settings of corosync. Absent on Windows, and in the simulator, which models Windows.
    pub corosync: Option<Corosync>,
}

/// The cluster software, as far as it decides which cases apply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stack {
    /// Windows Server.
    Windows,
    /// Pacemaker, which has no witness resource and no event ids.
    Pacemaker,
    /// Pacemaker with `quorum.two_node`: one vote is enough, so both sides of a split have quorum.
    PacemakerTwoNode,
}

/// The settings that decide quorum and timing on Pacemaker; see corosync.conf(5) and votequorum(5).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Corosync {
    /// The effective `totem.token`: the silence after which a node counts as lost.
    pub token: Duration,
    /// `totem.consensus`: how long the others then wait for consensus on a new membership.
    pub consensus: Duration,
    /// `quorum.auto_tie_breaker`: one half of an even split goes on.
    pub tie_breaker: bool,
    /// The votes of the quorum device.
    pub device_votes: u32,
    /// `quorum.device.sync_timeout`; zero without a device.
    pub device_timeout: Duration,
    /// `stonith-timeout`; zero without fencing.
    pub fencing_timeout: Duration,
}

impl Shape {
    /// Returns a Windows cluster with one vote per node, dynamic quorum and default heartbeats.
    #[must_use]
    pub fn new(nodes: usize, witness: Witness, networks: usize) -> Self {
        Self {
            votes: vec![1; nodes],
            witness,
            networks,
            is_routed: false,
            is_dynamic: true,
            heartbeat: None,
            can_power_off: true,
            stack: Stack::Windows,
            corosync: None,
        }
    }

    /// Returns whether the stack is Pacemaker, with or without `two_node`.
    #[must_use]
    pub fn is_pacemaker(&self) -> bool {
        self.stack != Stack::Windows
    }

    /// Returns whether quorum survives the loss of any one node.
    pub(crate) fn is_redundant(&self) -> bool {
        let voters = self.votes.iter().filter(|it| **it > 0).count();
        voters + usize::from(self.witness != Witness::None) >= 3
    }

    /// Returns whether detecting a lost node takes over 40 seconds, twice the longest default.
    pub(crate) fn detects_slowly(&self) -> bool {
        self.slack() > Duration::from_secs(30)
    }

    /// Returns how much longer than ten seconds the cluster takes to detect a lost node. The fixed
    /// waits of cases allow for ten seconds.
    pub(crate) fn slack(&self) -> Duration {
        let windows = self.heartbeat.map(|(delay, missed)| delay * missed);
        let corosync = self.corosync.map(|it| it.token + it.consensus);
        let detection = windows.or(corosync).unwrap_or_default();
        detection.saturating_sub(Duration::from_secs(10))
    }
}
