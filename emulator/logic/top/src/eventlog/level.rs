//! The severity levels of events.
//!
//! Source: reference section 9, the event list of 2016 and 2019. That list lacks some IDs of older
//! releases; for each of them, the table below was given the level of the nearest listed event. Any
//! ID that the table does not name is an error.

use super::Level;

/// Returns the severity level of an event ID.
#[must_use]
pub fn level(id: u16) -> Level {
    match id {
        1000
        | 1001
        | 1006
        | 1057
        | 1070
        | 1073
        | 1080
        | 1090
        | 1092
        | 1093
        | 1135
        | 1146
        | 1177
        | 1282
        | 1546..=1547
        | 1561
        | 1564
        | 1570..=1572
        | 1672
        | 1553
        | 1554 => Level::Critical,
        1011 | 1045 | 1066 | 1068 | 1123 | 1126 | 1155 | 1251 | 1548 | 1558 | 1562 | 1673
        | 1675 | 1681 | 4873 | 5120 | 5157 => Level::Warning,
        1122 | 1592 | 1594 | 1635 | 1636 | 1680 | 1682 | 5121 => Level::Information,
        _ => Level::Error,
    }
}
