//! The meanings of the status codes of event 5120 (I/O to a shared volume was paused), and of error
//! numbers that occur only in the logs of real clusters.

/// A status with which I/O to a shared volume is paused.
#[derive(Clone, Copy, Debug)]
pub struct Status {
    /// Its NTSTATUS value.
    pub code: u32,
    /// Its symbol.
    pub name: &'static str,
    /// The meaning, as a noun phrase.
    pub meaning: &'static str,
    /// What to check.
    pub check: &'static str,
}

const NETWORK: &str = "the cluster networks between this node and the volume's owner, and whether \
                       the owner was restarted or lost at that time";
const STORAGE: &str = "the paths to the array: MPIO, HBA or iSCSI events in the System log";

/// The statuses that Microsoft's guide to event 5120 and its article on auto-pauses explain, and
/// related statuses, which are described by their meaning in MS-ERREF.
#[rustfmt::skip]
pub const STATUSES: &[Status] = &[
    Status { code: 0xc000_020c, name: "STATUS_CONNECTION_DISCONNECTED",
        meaning: "a lost connection to the volume's owner", check: NETWORK },
    Status { code: 0xc000_00b5, name: "STATUS_IO_TIMEOUT", meaning: "an I/O timeout",
        check: "the latency of the storage and of redirected I/O, and backups that ran at that \
            time" },
    Status { code: 0xc000_000e, name: "STATUS_NO_SUCH_DEVICE", meaning: "a missing disk",
        check: STORAGE },
    Status { code: 0xc000_009d, name: "STATUS_DEVICE_NOT_CONNECTED", meaning: "a disconnected disk",
        check: STORAGE },
    Status { code: 0xc000_00be, name: "STATUS_BAD_NETWORK_PATH",
        meaning: "a lost network path to the volume's owner", check: NETWORK },
    Status { code: 0xc000_00c4, name: "STATUS_UNEXPECTED_NETWORK_ERROR", meaning: "a network error",
        check: NETWORK },
    Status { code: 0xc000_0203, name: "STATUS_USER_SESSION_DELETED",
        meaning: "an ended SMB session with the volume's owner", check: NETWORK },
    Status { code: 0xc000_026e, name: "STATUS_VOLUME_DISMOUNTED", meaning: "a dismounted volume",
        check: "why the volume's disk went offline on its owner (events 1038 and 1069 there)" },
    Status { code: 0xc000_00a2, name: "STATUS_MEDIA_WRITE_PROTECTED",
        meaning: "a write-protected disk", check: "the disk's reservations and the array's log" },
];

impl Status {
    /// Returns the status whose symbol or hexadecimal value is in `text`.
    #[must_use]
    pub fn find(text: &str) -> Option<&'static Self> {
        let text = text.to_ascii_uppercase();
        let is_in = |status: &&Self| {
            text.contains(status.name) || text.contains(&format!("{:08X}", status.code))
        };
        STATUSES.iter().find(is_in)
    }
}

/// Returns the text of an error number from a log entry, followed by its meaning if that is known.
pub(crate) fn error_words(text: &str) -> String {
    let meaning = match text.parse() {
        Ok(21) => Some("the device is not ready"),
        Ok(55) => Some("the device no longer exists"),
        Ok(112) => Some("the disk is full"),
        Ok(121) => Some("a timeout"),
        Ok(170) => Some("the disk is in use"),
        Ok(1117) => Some("an I/O device error"),
        Ok(1167) => Some("the device is not connected"),
        Ok(5893) => Some("its cluster instance id differs from the sponsor's"),
        Ok(number) => base::code::name(number),
        Err(_) => None,
    };
    meaning.map_or_else(|| text.to_owned(), |meaning| format!("{text}, {meaning}"))
}
