//! The syntax of `ticket`.

use std::time::Duration;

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
        /// The time that the student has, for a fault that ends by itself; default: no limit.
        optional deadline: At<Duration>,
        /// One repair. Any other must serve the same clients, and survive the same losses of nodes.
        required repair: Vec<StepSpec>,
        /// The steps that must pass after any repair. The student sees the `name` of a failed one.
        required test: Vec<StepSpec>,
    }
    later {}
}
