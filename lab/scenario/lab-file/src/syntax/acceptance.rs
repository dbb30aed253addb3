//! The syntax of the file in which a user accepts findings of an audit.

use super::macros::record;
use super::number::Natural;
use super::plain::Text;
use super::{At, OneOrMany};

record! {
    /// What an audit is not to fail for.
    AcceptanceFile {
        /// The version of this format: 1.
        required accept: At<Natural>,
        /// Findings that are known.
        optional findings: Vec<AcceptedSpec>,
        /// Roles that are not to be judged.
        optional leave_out: Vec<LeftOutSpec>,
    }
    later {}
}

record! {
    /// A finding that is known.
    AcceptedSpec {
        /// Its cause, as the report words it.
        required cause: At<Text>,
        /// The roles that may stay down for it. Without any, it may stop the cluster.
        optional roles: OneOrMany<At<Text>>,
        /// Why it is accepted.
        required reason: At<Text>,
    }
    later {}
}

record! {
    /// A role that is not to be judged.
    LeftOutSpec {
        /// Its name.
        required role: At<Text>,
        /// Why it is left out.
        required reason: At<Text>,
    }
    later {}
}
