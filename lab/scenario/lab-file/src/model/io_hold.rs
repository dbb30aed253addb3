//! The timers for which Windows holds the I/O of a disk that is out of reach.

use std::time::Duration;

/// A timer of the nodes' storage drivers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HoldTimer {
    /// Its name in Windows.
    pub name: &'static str,
    /// How long I/O waits.
    pub time: Duration,
}

impl HoldTimer {
    /// The default of MPIO, from Microsoft's page on `Set-MPIOSetting`.
    pub const MPIO: Self = Self::new("PDORemovePeriod", 20);
    /// The default of iSCSI without MPIO, from the guides of array vendors.
    pub const ISCSI: Self = Self::new("MaxRequestHoldTime", 60);
    /// The default limit of one request, from the guides of array vendors.
    pub const REQUEST: Self = Self::new("DiskTimeoutValue", 60);
    /// The longest time that a lab may set. Two such timers in a row end before a cluster counts
    /// as settled in any case.
    pub const MAX: Duration = Duration::from_secs(12 * 60);

    const fn new(name: &'static str, seconds: u64) -> Self {
        let time = Duration::from_secs(seconds);
        Self { name, time }
    }
}

/// The timers that apply to the disks of one array.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IoHold {
    /// The timer that runs when a node has lost all paths to a disk.
    pub without_path: HoldTimer,
    /// The part of that time which is LinkDownTime. Sources differ on whether it adds.
    pub link_down: Duration,
    /// The timer that runs when a disk answers nothing.
    pub without_answer: HoldTimer,
}
