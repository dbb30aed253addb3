//! The full description of a cluster object: state, owners and properties.

use base::NodeId;
use middle::database::Value;

use super::Entry;

/// An object with its state, owners and properties.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Described {
    /// The object, its name and its state.
    pub entry: Entry,
    /// The possible owners of a resource, or the preferred owners of a group, best first.
    pub owners: Vec<NodeId>,
    /// Common properties by name.
    pub common: Vec<(String, Value)>,
    /// Private properties by name.
    pub private: Vec<(String, Value)>,
}

wire::codec!(struct Described { entry, owners, common, private });
