//! Explains what happened to a cluster, from the facts in its logs.
//!
//! Start at [`Report::of`]. A *row* is one log entry. The rules in `nodes` and `resources` each
//! turn a burst of related rows into a finding, `reasons` adds its first error, and `errors` covers
//! the errors that remain. `links` then decides which findings follow from an earlier finding;
//! every other finding is an incident, and gets its `timeline` and its `outages`.
//! `present` finds what is still down, and `recovery` the commands that bring it back, by what the
//! rows show of each node's database and each replica's writes.
//! [`Report::replay`] plays those and the incidents in the simulator, and compares the simulated
//! logs with the real ones.
//!
//! A cause is proven only by rows that are there, never by rows that are missing, because users
//! often supply only extracts of logs.

mod attribution;
mod chart;
mod cluster;
mod consequences;
mod coverage;
mod errors;
mod finding;
mod html;
mod incidents;
mod links;
mod nodes;
mod objects;
mod outages;
mod present;
mod reasons;
mod recovery;
mod replay;
mod report;
mod resources;
mod status;
mod terminal;
mod text;
mod timeline;

pub use cluster::listed_cluster;
pub use present::{Down, DownKind, Evidence};
pub use recovery::{Overview, Recovery, Step, StepOutcome};
pub use replay::{Milestone, Replay};
pub use report::{Cause, Certainty, Class, Incident, LoggedOutage, Period, Report, Row};
pub use status::{STATUSES, Status};

/// The error message for input without any log row.
pub const NOTHING_UNDERSTOOD: &str = "no row has the form of a cluster log, an event or SQL \
    Server's ERRORLOG. Get-ClusterLog -TimeSpan 60 -Destination . writes the logs of all nodes";
