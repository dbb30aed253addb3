//! What the report of a run has to say about the settings of its lab.

use std::collections::BTreeSet;

use crate::position::Position;

/// The settings with which a lab differs from a real cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SettingNotes {
    /// The timers that are shorter than the release allows, in file order.
    pub short_timers: BTreeSet<SettingNote>,
    /// The properties that are set and have no effect, in file order.
    pub without_effect: BTreeSet<SettingNote>,
    /// From `lab: 4`: a run that sets a property without effect is inconclusive.
    pub needs_effect: bool,
}

/// One such setting.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SettingNote {
    /// Where the file has it.
    pub position: Position,
    /// The name of its property.
    pub property: String,
    /// The step that sets it; absent if it holds from the start.
    pub step: Option<Position>,
    /// The description for people.
    pub what: String,
}
