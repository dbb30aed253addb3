//! The inputs and outputs of the resilience manager.

use std::collections::BTreeMap;

use base::{NodeId, Notice, Timestamp};

use crate::database::Change;
use crate::membership::Departures;

/// An input of the resilience manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From membership: the view fact is new.
    ViewInstalled,
    /// From gum: the view is open.
    Opened,
    /// From object: the object table fact is new.
    ObjectsChanged,
    /// From membership: an administrator started `node` so that its quarantine ends.
    Clear { node: NodeId },
    /// From gum: the proposal has ended, whether or not it was carried out.
    Done,
}

/// An output of the resilience manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// To the facts: nodes outside the view that keep their virtual machines, and until when; and
    /// the departures that count towards a quarantine.
    Publish {
        isolated: BTreeMap<NodeId, Timestamp>,
        departures: Departures<Timestamp>,
    },
    /// To gum: nodes are isolated or quarantined, or no longer.
    Propose { changes: Vec<Change> },
    /// To the event log.
    Notice(Notice),
}
