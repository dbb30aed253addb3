//! Notes for a run's report about settings in which the lab differs from a real cluster.

use std::collections::BTreeSet;

use crate::position::Position;

/// The settings in which a lab differs from a real cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SettingNotes {
    /// The timers that are shorter than the Windows Server release allows, in file order.
    pub short_timers: BTreeSet<SettingNote>,
    /// The properties that are set and have no effect, in file order.
    pub without_effect: BTreeSet<SettingNote>,
}

/// One setting in which a lab differs from a real cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SettingNote {
    /// Its position in the lab file.
    pub position: Position,
    /// The name of its property.
    pub property: String,
    /// The step that sets it; absent if it holds from the start.
    pub step: Option<Position>,
    /// A human-readable description.
    pub what: String,
}
