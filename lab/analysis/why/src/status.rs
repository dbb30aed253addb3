//! The meanings of the status codes of event 5120 (I/O to a shared volume was paused).

use logs::Code;

/// A status with which I/O to a shared volume is paused.
#[derive(Clone, Copy, Debug)]
pub struct Status {
    /// Its NTSTATUS value.
    pub code: u32,
    /// The meaning, as a noun phrase.
    pub meaning: &'static str,
    /// What to check.
    pub check: &'static str,
}

const NETWORK: &str = "the cluster networks to the volume's owner, that SMB is bound to their \
                       adapters, and whether the owner was restarted or lost at that time";
const BACKUP: &str = "nothing, unless it happens often: it is usual after a backup";
const STORAGE: &str = "the paths to the array: MPIO, HBA or iSCSI events in the System log";

/// The statuses that Microsoft's guide to event 5120 and its article on auto-pauses explain, and
/// related statuses, which are described by their meaning in MS-ERREF.
#[rustfmt::skip]
pub const STATUSES: &[Status] = &[
    Status { code: 0xc000_020c,
        meaning: "a lost connection to the volume's owner", check: NETWORK },
    Status { code: 0xc000_00b5, meaning: "an I/O timeout",
        check: "the latency of the storage and of redirected I/O, and backups that ran at that \
            time" },
    Status { code: 0xc000_000e, meaning: "a missing disk",
        check: STORAGE },
    Status { code: 0xc000_009d, meaning: "a disconnected disk",
        check: STORAGE },
    Status { code: 0xc000_00be,
        meaning: "a lost network path to the volume's owner", check: NETWORK },
    Status { code: 0xc000_00c4, meaning: "a network error",
        check: NETWORK },
    Status { code: 0xc000_0203,
        meaning: "an ended SMB session with the volume's owner", check: NETWORK },
    Status { code: 0xc000_026e, meaning: "a dismounted volume",
        check: "why the volume's disk went offline on its owner (events 1038 and 1069 there)" },
    Status { code: 0xc000_00a2,
        meaning: "a write-protected disk", check: "the disk's reservations and the array's log" },
    Status { code: 0xc000_00cc, meaning: "an unknown share of the owner", check: NETWORK },
    Status { code: 0xc000_020d, meaning: "a reset connection", check: NETWORK },
    Status { code: 0xc000_023c, meaning: "an unreachable network", check: NETWORK },
    Status { code: 0xc000_0128, meaning: "a file that the owner had closed", check: NETWORK },
    Status { code: 0xc000_0001, meaning: "an unspecified failure", check: NETWORK },
    Status { code: 0xc000_0013, meaning: "a disk without a medium", check: STORAGE },
    Status { code: 0xc000_0467, meaning: "an unavailable file", check: STORAGE },
    Status { code: 0x8000_0011, meaning: "a busy disk",
        check: "whether the owner has lost the disk's reservation" },
    Status { code: 0xc000_009a, meaning: "exhausted resources",
        check: "the free memory of this node and of the owner" },
    Status { code: 0xc000_00a5, meaning: "a call without the rights of an administrator",
        check: "which program used the volume at that time" },
    Status { code: 0xc013_0021, meaning: "a harmless change of snapshots", check: BACKUP },
    Status { code: 0xc013_0027, meaning: "a harmless change of snapshots", check: BACKUP },
];

impl Status {
    pub(crate) fn is_of_network(&self) -> bool {
        self.check == NETWORK
    }

    /// Looks a code up.
    #[must_use]
    pub fn of(code: Code) -> Option<&'static Self> {
        STATUSES.iter().find(|it| it.code == code.value)
    }
}
