//! The inputs and outputs of the resilience manager, which isolates and quarantines nodes.
//!
//! "From" and "To" name other managers of the same node; gum is the global update manager. The
//! facts are the state that all managers may read.

use std::collections::BTreeMap;

use base::{NodeId, Notice, Timestamp};

use crate::database::Change;
use crate::membership::Departures;

/// An input of the resilience manager.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// From membership: a new view (set of members) was installed.
    ViewInstalled,
    /// From gum: the view is open for updates.
    Opened,
    /// From object: the tables of owners and states have changed.
    ObjectsChanged,
    /// From the database: the cluster's settings have changed.
    SettingsChanged,
    /// From membership: an administrator started `node` with the option that clears its quarantine.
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
    /// To gum: propose that nodes enter or leave isolation or quarantine.
    Propose { changes: Vec<Change> },
    /// To the event log.
    Notice(Notice),
}
