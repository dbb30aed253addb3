//! Requests of administrators and programs: validates, commits, carries out and answers them.

pub(super) mod act;
pub(super) mod additions;
pub(super) mod ask_cluster;
pub(super) mod clients;
pub(super) mod commands;
pub(super) mod configure;
pub(super) mod control;
pub(super) mod create;
pub(super) mod delete;
pub(super) mod dependencies;
pub(super) mod derived;
pub(super) mod describe;
pub(super) mod disks;
pub(super) mod dlls;
pub(super) mod draft;
pub(super) mod evict;
pub(super) mod fault_domains;
pub(super) mod outcomes;
pub(super) mod possible;
pub(super) mod private;
pub(super) mod properties;
mod providers;
pub(super) mod replicas;
pub(super) mod tasks;
pub(super) mod types;
pub(super) mod validate;
pub(super) mod versions;

use base::Feature;

use crate::api::code;
use crate::rcm::turn::Turn;
use commands::Refusal;

/// The administrators' requests that this node has received and not answered yet.
#[derive(Clone, Debug, Default)]
pub(crate) struct Admin {
    pub clients: clients::Clients,
    pub additions: additions::Additions,
}

/// Refuses a request that needs a feature which the cluster's release does not have.
fn require(turn: &Turn<'_, '_>, feature: Feature, what: &str) -> Result<(), Refusal> {
    let release = turn.middle().settings.generation;
    if release.has(feature) {
        return Ok(());
    }
    let reason = format!("a cluster of {release} has no {what}");
    Err(Refusal(code::INVALID_REQUEST, reason))
}
