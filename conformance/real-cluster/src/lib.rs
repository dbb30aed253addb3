//! Real clusters as subjects of the conformance suite: Windows and Pacemaker, reached through the
//! crate `remote-sessions`. Start reading at [`Remote`].
//!
//! A case first runs in the simulator (`rehearsal`), which shows whether it applies and which
//! commands it would send. Then `script` turns its steps into `RemoteOperation`s, the `journal`
//! records their rollback, a `dialect` translates them to commands, and the agent on a node runs
//! those. `observer` turns the nodes' status reports (`look`) into observations for the case.
//!
//! [`scenario`] plays a lab file on the user's own roles through the same layers. All time and
//! transport come from an [`environment`], which may be a simulated cluster.
//!
//! Not supported: forming a cluster, and any change that could not be rolled back.
//!
//! `polls` is the one poller, and `lock` keeps other operators out. Decisions 0110 and 0111 give
//! the reasons for virtual time and for the rollback.

mod cluster;
mod dialect;
pub mod environment;
mod error;
mod factory;
mod guard;
mod hazards;
mod journal;
mod leftovers;
mod lock;
mod look;
mod observer;
mod operation;
mod pacemaker;
mod polls;
mod readiness;
mod recorder;
mod rehearsal;
mod roles;
pub mod scenario;
mod script;
mod services;
mod shape;
mod snapshot;
mod spare;
mod states;
mod subject;
mod survey;
mod undo;
mod verify;
mod windows;

#[cfg(test)]
mod tests;

pub use error::Error;
pub use factory::{Remote, take_all_back};
pub use journal::all_ledgers;
pub use leftovers::Leftovers;
pub use lock::{LOCK_TIME, operator};
pub use rehearsal::Forecast;
pub use services::Services;
pub use survey::{Survey, diagnose, examine};
pub use undo::Rollback;

use conformance::Refusal;

fn unfit(why: impl Into<String>) -> Refusal {
    Refusal::NotApplicable(why.into())
}

fn broken(why: impl ToString) -> Refusal {
    Refusal::Broken(why.to_string())
}
