//! The conformance suite: the required behaviour of a failover cluster, written once and run on any
//! *subject*, which is a simulated, emulated or real cluster. Start reading at [`Case`] and
//! [`Subject`].
//!
//! A [`Case`] drives a [`Subject`] in the lab file's syntax and checks only what can be seen from
//! outside: an [`Observation`]. Each case names the *clauses* that it covers (required behaviours,
//! listed in `clauses.toml`) and the rows of the *reference* that it rests on (documented facts,
//! listed in `reference.toml`). Unsourced facts are never asserted: [`Mark`] has no variant for
//! them.
//!
//! Invariants are checked by the subject, after every event; a violation fails the case.

mod attempt;
mod case;
mod cases;
mod compare;
mod evidence;
mod kept;
mod known;
mod lab;
mod measurement;
mod observation;
mod polls;
mod reference;
mod register;
mod report;
mod selection;
mod shape;
mod sources;
mod subject;
mod suite;
mod table;
mod timed;
mod timeline;
mod trial;
mod words;

#[cfg(test)]
mod tests;

pub use attempt::{in_time, run_case, simulated_times};
// The types of observations, so that a subject needs no other crate.
pub use base::{
    EntryName, Generation, GroupState, NodeId, NodeState, Notice, PaxosTag, QuorumModel,
    ResourceId, ResourceState,
};
pub use case::{Case, Mark, Source, Stop, Verdict};
pub use cases::all as all_cases;
pub use cases::events::when_logged;
pub use compare::{Before, Comparison, Earlier, is_slower};
pub use evidence::{Evidence, Exact};
pub use kept::{Kept, Resumed, UnknownRun};
pub use known::{BadLine, KnownFailures};
pub use lab::{Lab, Witness};
pub use measurement::{Measurement, NodeMeasurement};
pub use observation::{
    Call, Event, Frame, GroupSeen, NodeSeen, Observation, Protection, ResourceSeen, Service, Sign,
    Votes, WitnessSeen, WitnessState,
};
pub use polls::PollChecks;
pub use reference::{Answer, Fact, Reference};
pub use register::{Clause, Register, Scope, Status};
pub use report::{
    Circumstances, Drawings, HealthCheck, Html, Report, Row, Summary, TestedCluster, page,
};
pub use selection::Selection;
pub use shape::{Corosync, Shape, Stack};
pub use sources::{Document, address, document};
pub use subject::{
    BackendSubject, Check, Database, Factory, Health, Of, PlainReply, Refusal, Shaped, Simulator,
    Subject, Violation,
};
pub use suite::{ListedCase, RowListener, list, run_silently, run_with_progress};
pub use table::{Line, Outcome, Table};
pub use timed::{Bound, Timed};
pub use timeline::Timeline;
pub use trial::{Stopwatch, Trial};
pub use words::Worded;

/// The text of `clauses.toml`, the list of required behaviours.
pub const CLAUSES: &str = include_str!("../clauses.toml");
/// The text of `reference.toml`, the list of documented facts.
pub const REFERENCE: &str = include_str!("../reference.toml");
