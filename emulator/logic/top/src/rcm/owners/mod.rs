//! Group ownership: choosing a node, moving the group there, and waiting until it may start.

pub(super) mod arrival;
pub(super) mod balance;
pub(super) mod drain;
pub(super) mod failback;
pub(super) mod failover;
pub(super) mod fence;
mod follow;
pub(super) mod isolated;
pub(super) mod lost;
pub(super) mod memory_use;
pub(super) mod migration;
pub(super) mod orphans;
pub(super) mod owner;
pub(super) mod ownership;
pub(super) mod placement;
pub(super) mod preempt;
pub(super) mod preferences;
pub(super) mod queue;
pub(super) mod readiness;
pub(super) mod replaced;
pub(super) mod room;
