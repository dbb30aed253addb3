//! Real clusters as subjects of the conformance suite: Windows and Pacemaker, reached through
//! the crate `sessions`.
//!
//! A case is first played in the simulator (`rehearsal`), which tells whether it applies and what
//! it would send. Then `script` turns its words into a `RemoteOperation` each, the `journal` notes
//! how that is taken back, a `dialect` words it, and the agent on a node runs it. What
//! nodes tell (`look`) becomes what cases see (`observer`).
//!
//! Not done here: forming a cluster, and anything that could not be taken back.

mod cluster;
mod dialect;
mod factory;
mod guard;
mod hook;
mod journal;
mod look;
mod observer;
mod operation;
mod pacemaker;
mod recorder;
mod rehearsal;
mod script;
mod shape;
mod subject;
mod survey;
mod undo;
mod verify;
mod windows;

#[cfg(test)]
mod tests;

pub use factory::{Remote, take_all_back, take_back};
pub use rehearsal::Forecast;
pub use survey::{Survey, diagnose, examine};

use conformance::Refusal;

fn unfit(why: impl Into<String>) -> Refusal {
    Refusal::NotApplicable(why.into())
}

fn broken(why: impl ToString) -> Refusal {
    Refusal::Broken(why.to_string())
}
