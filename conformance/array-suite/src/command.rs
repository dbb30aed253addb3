//! The SCSI commands of the Windows profile (the tests of whether a LUN is fit for a Windows
//! cluster) and of the checks that a LUN is safe to test, and their names in reports.

use crate::conflicts;
use crate::initiator::{Out, READ_KEYS, READ_RESERVATION, out_cdb};

/// A command with its data.
#[derive(Debug, Clone)]
pub(super) struct Command {
    pub cdb: Vec<u8>,
    pub data_out: Vec<u8>,
    pub data_in_max: usize,
}

/// An allocation length for READ KEYS with room for a thousand keys.
pub(super) const KEYS_BYTES: u16 = 8192;

impl Command {
    fn reading(cdb: &[u8], data_in_max: usize) -> Self {
        Self {
            cdb: cdb.to_vec(),
            data_out: Vec::new(),
            data_in_max,
        }
    }

    fn writing(cdb: &[u8], data_out: Vec<u8>) -> Self {
        Self {
            cdb: cdb.to_vec(),
            data_out,
            data_in_max: 0,
        }
    }

    pub(super) fn test_unit_ready() -> Self {
        Self::reading(&[0; 6], 0)
    }

    pub(super) fn inquiry() -> Self {
        Self::reading(&[0x12, 0, 0, 0, 36, 0], 36)
    }

    pub(super) fn vpd(page: u8) -> Self {
        Self::reading(&[0x12, 1, page, 0x10, 0, 0], 4096)
    }

    pub(super) fn read_capacity_10() -> Self {
        Self::reading(&[0x25, 0, 0, 0, 0, 0, 0, 0, 0, 0], 8)
    }

    pub(super) fn read_capacity_16() -> Self {
        let cdb = [0x9e, 0x10, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 32, 0, 0];
        Self::reading(&cdb, 32)
    }

    pub(super) fn read(block: u32, count: u16, block_bytes: usize) -> Self {
        let bytes = usize::from(count) * block_bytes;
        Self::reading(&transfer(0x28, block, count), bytes)
    }

    /// Reads with READ(10), or with READ(16) where the block's number needs that.
    pub(super) fn read_anywhere(block: u64, count: u16, block_bytes: usize) -> Self {
        if let Ok(block) = u32::try_from(block) {
            return Self::read(block, count, block_bytes);
        }
        let block = block.to_be_bytes();
        let blocks = u32::from(count).to_be_bytes();
        let cdb = [&[0x88, 0], &block[..], &blocks, &[0, 0]].concat();
        Self::reading(&cdb, usize::from(count) * block_bytes)
    }

    /// Writes one block.
    pub(super) fn write(block: u32, data: &[u8]) -> Self {
        Self::writing(&transfer(0x2a, block, 1), data.to_vec())
    }

    /// Turns READ(10) or WRITE(10) into the 16-byte command, if `is_needed`.
    pub(super) fn long(mut self, is_needed: bool) -> Self {
        if is_needed && let [code, _, a, b, c, d, _, high, low, _] = self.cdb[..] {
            let code = code + 0x60;
            self.cdb = vec![code, 0, 0, 0, 0, 0, a, b, c, d, 0, 0, high, low, 0, 0];
        }
        self
    }

    pub(super) fn read_keys(allocation: u16) -> Self {
        Self::reserve_in(READ_KEYS, allocation)
    }

    pub(super) fn read_reservation() -> Self {
        Self::reserve_in(READ_RESERVATION, 24)
    }

    pub(super) fn reserve_in(action: u8, allocation: u16) -> Self {
        let [high, low] = allocation.to_be_bytes();
        let cdb = [0x5e, action, 0, 0, 0, 0, 0, high, low, 0];
        Self::reading(&cdb, usize::from(allocation))
    }

    pub(super) fn reserve_out(out: &Out) -> Self {
        let list = out.list();
        let cdb = out_cdb(out.action, out.scope << 4 | out.kind, list.len());
        Self::writing(&cdb, list)
    }

    pub(super) fn describe(&self) -> String {
        describe(&self.cdb, &self.data_out)
    }
}

fn transfer(code: u8, block: u32, count: u16) -> [u8; 10] {
    let [a, b, c, d] = block.to_be_bytes();
    let [high, low] = count.to_be_bytes();
    [code, 0, a, b, c, d, 0, high, low, 0]
}

/// Returns the big-endian number in `length` bytes from `at`, if the data is that long.
pub(super) fn number(data: &[u8], at: usize, length: usize) -> Option<u64> {
    let bytes = data.get(at..at.checked_add(length)?)?.iter();
    Some(bytes.fold(0, |sum, byte| sum << 8 | u64::from(*byte)))
}

/// Describes a command by its name in the standard and its relevant fields.
pub(super) fn describe(cdb: &[u8], data_out: &[u8]) -> String {
    let field = |at, length| number(cdb, at, length).unwrap_or_default();
    match cdb {
        [0x00, ..] => "TEST UNIT READY".to_owned(),
        [0x12, 0, ..] => "INQUIRY".to_owned(),
        [0x12, _, page, ..] => format!("INQUIRY, VPD page {page:02X}h"),
        [0x25, ..] => "READ CAPACITY(10)".to_owned(),
        [0x9e, 0x10, ..] => "READ CAPACITY(16)".to_owned(),
        [0x28, ..] => format!("READ(10), block {}", field(2, 4)),
        [0x2a, ..] => format!("WRITE(10), block {}", field(2, 4)),
        [0x88, ..] => format!("READ(16), block {}", field(2, 8)),
        [0x8a, ..] => format!("WRITE(16), block {}", field(2, 8)),
        [0x5e, 0, ..] => format!("READ KEYS, allocation length {}", field(7, 2)),
        [0x5e, 1, ..] if field(7, 2) < 24 => {
            format!("READ RESERVATION, allocation length {}", field(7, 2))
        }
        [0x5e, 1, ..] => "READ RESERVATION".to_owned(),
        [0x5e, 2, ..] => "REPORT CAPABILITIES".to_owned(),
        [0x5e, 3, ..] => "READ FULL STATUS".to_owned(),
        [0x5e, action, ..] => format!("PERSISTENT RESERVE IN, service action {action:02X}h"),
        [0x5f, action, kind, ..] => describe_out(*action, *kind, data_out),
        _ => conflicts::name(cdb).unwrap_or_else(|| format!("operation code {:02X}h", field(0, 1))),
    }
}

fn describe_out(action: u8, kind: u8, list: &[u8]) -> String {
    let [key, other] = [0, 8].map(|at| number(list, at, 8).unwrap_or_default());
    let name = action_name(action);
    match action {
        0 => format!("{name}, key {key:#x}, new key {other:#x}"),
        1 | 2 => format!("{name}, type {kind}, key {key:#x}"),
        3 => format!("{name}, key {key:#x}"),
        4 | 5 => format!("{name}, type {kind}, key {key:#x}, victim {other:#x}"),
        6 => format!("{name}, new key {other:#x}"),
        _ => name,
    }
}

/// Returns the name of a service action of PERSISTENT RESERVE OUT.
pub(super) fn action_name(action: u8) -> String {
    let names = [
        "REGISTER",
        "RESERVE",
        "RELEASE",
        "CLEAR",
        "PREEMPT",
        "PREEMPT AND ABORT",
        "REGISTER AND IGNORE EXISTING KEY",
        "REGISTER AND MOVE",
    ];
    let unknown = || format!("PERSISTENT RESERVE OUT, service action {action:02X}h");
    let name = names.get(usize::from(action));
    name.map_or_else(unknown, |it| (*it).to_owned())
}

/// Returns the distinct keys in ascending order.
pub(super) fn distinct(keys: &[u64]) -> Vec<u64> {
    let mut keys = keys.to_vec();
    keys.sort_unstable();
    keys.dedup();
    keys
}

/// Formats keys for a message; a long list is shortened.
pub(super) fn keys_text(keys: &[u64]) -> String {
    let shown: Vec<String> = keys.iter().take(4).map(|key| format!("{key:#x}")).collect();
    match (keys.len(), shown.join(", ")) {
        (0, _) => "no keys".to_owned(),
        (1, shown) => format!("key {shown}"),
        (2..=4, shown) => format!("keys {shown}"),
        (count, shown) => format!("{count} keys: {shown}, …"),
    }
}

/// Formats a reservation, given as key and type, for a message.
pub(super) fn reservation_text(held: Option<(u64, u8)>) -> String {
    held.map_or("no reservation".to_owned(), |(key, kind)| {
        format!("a reservation of type {kind} with key {key:#x}")
    })
}
