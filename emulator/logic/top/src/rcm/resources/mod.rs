//! A resource on the node that runs it: its states, entry points, polls, restarts and hosts.

pub(super) mod entry;
pub(super) mod events;
pub(super) mod faults;
pub(super) mod hosts;
pub(super) mod names;
pub(super) mod pending;
pub(super) mod policy;
pub(super) mod poll;
pub(super) mod resource;
pub(super) mod scripts;
pub(super) mod shares;
pub(super) mod standby;
pub(super) mod state;
