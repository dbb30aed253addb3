//! Parses SCSI commands into fields, for the tools that take no command descriptor block.

use super::super::port::Answer;

/// How long a device may take for one command. Windows gives a disk 60 seconds by default, but half
/// of that is enough here: by then, an owner's reservation command is far too late to defend its
/// disk against a challenger.
pub(super) const TIMEOUT_SECONDS: u64 = 30;

pub(super) const RESERVE_OUT: u8 = 0x5f;

/// Sense key and additional sense code, as [`Answer`] has them.
pub(super) type Sense = (u8, u16);
pub(super) const INVALID_OPCODE: Sense = (5, 0x2000);
pub(super) const INVALID_FIELD: Sense = (5, 0x2400);

/// A PERSISTENT RESERVE OUT command with a basic parameter list (SPC-4 6.16).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ReserveOut {
    pub action: u8,
    /// The reservation type.
    pub kind: u8,
    pub key: u64,
    /// SERVICE ACTION RESERVATION KEY: the new key, or the one to preempt.
    pub other: u64,
    /// APTPL.
    pub persistent: bool,
}

impl ReserveOut {
    pub(super) fn parse(cdb: &[u8], list: &[u8]) -> Self {
        Self {
            action: byte(cdb, 1) & 0x1f,
            kind: byte(cdb, 2) & 0x0f,
            key: big_endian(list, 0, 8),
            other: big_endian(list, 8, 8),
            persistent: byte(list, 20) & 1 == 1,
        }
    }
}

/// Returns the byte at `at`, or zero past the end.
pub(super) fn byte(bytes: &[u8], at: usize) -> u8 {
    bytes.get(at).copied().unwrap_or_default()
}

pub(super) fn big_endian(bytes: &[u8], start: usize, length: usize) -> u64 {
    (start..start + length).fold(0, |sum, at| sum << 8 | u64::from(byte(bytes, at)))
}

pub(super) fn good(data: Vec<u8>) -> Answer {
    Answer { data, ..status(0) }
}

pub(super) fn conflict() -> Answer {
    status(0x18)
}

pub(super) fn check_condition(sense: Sense) -> Answer {
    let sense = Some(sense);
    Answer { sense, ..status(2) }
}

pub(super) fn status(status: u8) -> Answer {
    let sense = None;
    let data = Vec::new();
    Answer {
        status,
        sense,
        data,
    }
}
