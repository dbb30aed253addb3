//! Reads the timers for which nodes hold the I/O of a disk that is out of reach.
//!
//! Each node has its own, and a lab has one set for an array, so the shortest ones count.

use lab_file::model::HoldTimer;

use crate::inventory::Inventory;
use crate::kind::Kind;
use crate::notes::Notes;
use crate::record::Record;

const LINK_DOWN: &str = "LinkDownTime";

/// The listed timers of a cluster's nodes.
#[derive(Clone, Debug, Default)]
pub struct StorageTimers {
    /// The keys of an array in a lab file, with their seconds.
    pub(crate) keys: Vec<(&'static str, u64)>,
    /// The number of nodes whose timer for lost paths is listed.
    pub nodes: usize,
}

/// A node's timer for lost paths. The order is that of their lengths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct OfPaths {
    seconds: u64,
    link_down: Option<u64>,
    name: &'static str,
}

impl StorageTimers {
    pub(crate) fn of(inventory: &Inventory, notes: &mut Notes) -> Self {
        let rows = inventory.all(Kind::Timers);
        // A pasted registry key of iSCSI has MaxRequestHoldTime even where MPIO overrides it.
        let has_mpio = rows.iter().any(|it| it.get(HoldTimer::MPIO.name).is_some());
        let used = rows
            .iter()
            .filter(|it| !has_mpio || it.has(HoldTimer::MPIO.name));
        let paths: Vec<_> = used.filter_map(|it| of_paths(it, notes)).collect();
        let request = HoldTimer::REQUEST.name;
        let requests: Vec<_> = rows
            .iter()
            .filter_map(|it| seconds(it, request, notes))
            .collect();
        let path = paths.iter().min();
        let shortest = requests.iter().min();
        if path != paths.iter().max() || shortest != requests.iter().max() {
            notes.omit(
                "the nodes' storage timers differ; the shortest count for all",
                "",
            );
        }
        let keys = [
            path.map(|it| (it.name, it.seconds)),
            path.and_then(|it| Some((LINK_DOWN, it.link_down?))),
            shortest.map(|it| (request, *it)),
        ];
        Self {
            keys: keys.into_iter().flatten().collect(),
            nodes: paths.len(),
        }
    }
}

fn of_paths(row: &Record, notes: &mut Notes) -> Option<OfPaths> {
    let (name, link_down) = match row.get(HoldTimer::MPIO.name) {
        Some(_) => (HoldTimer::MPIO.name, seconds(row, LINK_DOWN, notes)),
        None => (HoldTimer::ISCSI.name, None),
    };
    Some(OfPaths {
        seconds: seconds(row, name, notes)?,
        link_down,
        name,
    })
}

fn seconds(row: &Record, name: &str, notes: &mut Notes) -> Option<u64> {
    let text = row.get(name)?;
    let most = HoldTimer::MAX.as_secs();
    // PowerShell may show a large registry value as a negative number.
    let signed = || text.parse().map(i32::cast_unsigned);
    let Ok(seconds) = text.parse().or_else(|_| signed()).map(u64::from) else {
        let value = format!("{name} = {text:.40} at {}", row.place);
        notes.doubt("these values are not understood", &value);
        return None;
    };
    if seconds > most {
        notes.omit(&format!("storage timers are cut to {most} s"), name);
    }
    Some(seconds.min(most))
}
