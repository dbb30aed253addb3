//! The syntax of `ticket`.

use super::macros::record;
use super::{At, Name, OneOrMany, StepSpec, Text};

record! {
    /// An exercise in which a student repairs the cluster. The scenario is its hidden set-up.
    TicketSpec {
        /// What the users report.
        required complaint: At<Text>,
        /// Hints, the weakest first.
        optional hints: OneOrMany<At<Text>>,
        /// What had happened; shown afterwards.
        required cause: At<Text>,
        /// Nodes whose names the seed rotates throughout the file.
        optional vary: OneOrMany<At<Name>>,
        /// One repair. Only `run` plays it, to show that the ticket can be solved.
        required repair: Vec<StepSpec>,
        /// The steps that must pass after any repair. The student sees the `name` of a failed one.
        required test: Vec<StepSpec>,
    }
    later {}
}
