//! The errors of planning a lab's cluster.

use base::limits;
use top::rcm::model::ModelError;

/// A reason why a lab cannot be built as a cluster.
#[derive(Debug, thiserror::Error)]
pub enum PlanError {
    /// The lab exceeds a cluster limit.
    #[error("the lab has {count} {what}, a cluster at most {most}; split the lab")]
    TooMany {
        /// The kind of object, in the plural.
        what: &'static str,
        /// The number that the lab has.
        count: usize,
        /// The limit.
        most: usize,
    },
    /// A name that does not exist. Lab file validation rules this out, so it occurs only in labs
    /// that were built programmatically.
    #[error("the lab refers to the {what} `{name}`, which does not exist")]
    Unknown {
        /// The kind of object.
        what: &'static str,
        /// The name.
        name: String,
    },
    /// A step creates an object with a property that the operation to create it cannot carry.
    #[error("{0} is not supported yet for what a step creates; set it with `do: set`")]
    NotInStep(&'static str),
    /// The groups and resources are inconsistent.
    #[error("the groups cannot be built: {0}")]
    Groups(#[from] ModelError),
}

impl PlanError {
    pub(crate) fn unknown(what: &'static str, name: &str) -> Self {
        let name = name.to_owned();
        Self::Unknown { what, name }
    }

    pub(crate) fn check_count(what: &'static str, count: usize, most: usize) -> Result<(), Self> {
        if count > most {
            return Err(Self::TooMany { what, count, most });
        }
        Ok(())
    }

    pub(crate) fn check_nodes(count: usize) -> Result<(), Self> {
        Self::check_count("members", count, limits::NODES_MAX)
    }
}
