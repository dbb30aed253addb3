//! Real clusters as subjects of the conformance suite: Windows and Pacemaker, reached over SSH or
//! by PowerShell remoting (`transport`). The audit uses the same agent (`reader`).
//!
//! A case is first played in the simulator (`rehearsal`), which tells whether it applies and what
//! it would send. Then `script` turns its words into a `RemoteOperation` each, the `journal` notes
//! how that is taken back, a `dialect` words it, and the agent at the end of a `link` runs it. What
//! nodes tell (`look`) becomes what cases see (`observer`).
//!
//! Not done here: forming a cluster, and anything that could not be taken back.

mod cluster;
mod diagnosis;
mod dialect;
mod discovery;
mod factory;
mod guard;
mod hook;
mod journal;
mod link;
mod look;
mod observer;
mod operation;
mod pacemaker;
mod reader;
mod recorder;
mod rehearsal;
mod script;
mod secrets;
mod shape;
mod subject;
mod survey;
mod transcript;
mod transport;
mod undo;
mod verify;
mod windows;

#[cfg(test)]
mod tests;

pub use discovery::{THIS_NODE, discover};
pub use factory::{Remote, take_all_back, take_back};
pub use reader::Reader;
pub use rehearsal::Forecast;
pub use survey::{Finding, Survey, diagnose, examine};
pub use transcript::keep_transcript;

use conformance::Refusal;

fn unfit(why: impl Into<String>) -> Refusal {
    Refusal::NotApplicable(why.into())
}

fn broken(why: impl ToString) -> Refusal {
    Refusal::Broken(why.to_string())
}
