//! Reads from the version of a node's cluster database when and where quorum was forced.
//!
//! Source: KB 947713. A forced start turns the epochs of the Paxos tag into its time and the number
//! of its node, such as `2007/12/31-15:35:55.889_4`.

use crate::stamp::Stamp;
use crate::{Fact, Kind, Time};

/// The length of the time in such an epoch.
const TIME_LENGTH: usize = "2007/12/31-15:35:55.889".len();

/// A start with `-ForceQuorum`. Of two databases, the one with the later start counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ForcedStart {
    /// Its time, by the clock of its node.
    pub at: Time,
    /// The number of that node.
    pub node: u32,
}

impl Fact {
    /// Returns the forced start that the database of the row's writer descends from, if the row
    /// shows one.
    #[must_use]
    pub fn forced_start(&self) -> Option<ForcedStart> {
        let has_tag = matches!(self.kind, Kind::Votes | Kind::ForcedDatabase);
        let (before, after) = has_tag.then(|| self.text())?.split_once('_')?;
        let time = before.get(before.len().checked_sub(TIME_LENGTH)?..)?;
        // Colons part the fields of a tag, so its times may have another separator.
        let (stamp, _) = Stamp::dated(&time.replace('`', ":"))?;
        let node = after.split(|it: char| !it.is_ascii_digit()).next()?;
        Some(ForcedStart {
            at: stamp.at,
            node: node.parse().ok()?,
        })
    }
}
