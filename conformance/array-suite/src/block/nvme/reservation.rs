//! Translates SCSI persistent reservations to NVMe's commands Register, Acquire, Release and
//! Report.

use super::super::super::initiator::{
    CLEAR, PREEMPT, PREEMPT_AND_ABORT, READ_KEYS, READ_RESERVATION, REGISTER, REGISTER_AND_IGNORE,
    RELEASE, RESERVE,
};
use super::super::super::port::Answer;
use super::super::request::{self, INVALID_FIELD, ReserveOut, byte};
use super::{Command, Controller};

/// Opcode and action.
type Operation = (u8, u32);
const ADD_KEY: Operation = (0x0d, 0);
const REMOVE_KEY: Operation = (0x0d, 1);
const REPLACE_KEY: Operation = (0x0d, 2);
const ACQUIRE: u8 = 0x11;
const GIVE_UP: u8 = 0x15;
const REPORT: u8 = 0x0e;

const IGNORE_EXISTING_KEY: u32 = 1 << 3;
const PERSIST_THROUGH_POWER_LOSS: u32 = 3 << 30;
/// SCSI's reservation type for each of NVMe's, from 1.
const SCSI_TYPES: [u8; 6] = [1, 3, 5, 6, 7, 8];
/// Room for 79 registrants, which is more than the 64 nodes of a cluster.
const REPORT_DWORDS: u32 = 1280;

pub(in super::super) fn reserve_out(
    controller: &mut impl Controller,
    out: &ReserveOut,
) -> Result<Answer, String> {
    let operation = match (out.action, out.key, out.other) {
        (REGISTER_AND_IGNORE, ..) => return register_ignoring(controller, out),
        (REGISTER, _, 0) => REMOVE_KEY,
        (REGISTER, 0, _) => ADD_KEY,
        (REGISTER, ..) => REPLACE_KEY,
        (RESERVE, ..) => (ACQUIRE, 0),
        (PREEMPT, ..) => (ACQUIRE, 1),
        (PREEMPT_AND_ABORT, ..) => (ACQUIRE, 2),
        (RELEASE, ..) => (GIVE_UP, 0),
        (CLEAR, ..) => (GIVE_UP, 1),
        _ => return Ok(request::check_condition(INVALID_FIELD)),
    };
    controller.execute(&command(operation, 0, out))
}

/// Emulates REGISTER AND IGNORE EXISTING KEY, which NVMe lacks. It first tries to add the key. If
/// that conflicts because the host has another key, it replaces that key. The other order would not
/// work, since a replacement may succeed without registering a host that has no key. Removing the
/// key of a host that has none conflicts in NVMe, but succeeds in SCSI.
fn register_ignoring(controller: &mut impl Controller, out: &ReserveOut) -> Result<Answer, String> {
    let first = match out.other {
        0 => command(REMOVE_KEY, IGNORE_EXISTING_KEY, out),
        _ => command(ADD_KEY, 0, out),
    };
    match controller.execute(&first)? {
        answer if answer != request::conflict() => Ok(answer),
        _ if out.other == 0 => Ok(request::good(Vec::new())),
        _ => controller.execute(&command(REPLACE_KEY, IGNORE_EXISTING_KEY, out)),
    }
}

fn command((opcode, action): Operation, flags: u32, out: &ReserveOut) -> Command {
    let mut types = (1..).zip(SCSI_TYPES);
    let kind = types
        .find(|(_, scsi)| *scsi == out.kind)
        .map_or(0, |(nvme, _)| nvme << 8);
    let (field, keys) = match opcode {
        ACQUIRE => (kind, &[out.key, out.other][..]),
        GIVE_UP => (kind, &[out.key][..]),
        _ if out.persistent => (PERSIST_THROUGH_POWER_LOSS, &[out.key, out.other][..]),
        _ => (0, &[out.key, out.other][..]),
    };
    Command {
        opcode,
        dwords: [action | flags | field, 0, 0],
        data_out: keys.iter().flat_map(|key| key.to_le_bytes()).collect(),
        data_in_length: 0,
    }
}

pub(in super::super) fn reserve_in(
    controller: &mut impl Controller,
    action: u8,
) -> Result<Answer, String> {
    let (answer, layout) = report(controller)?;
    if answer.status != 0 {
        return Ok(answer);
    }
    let list = match action {
        READ_KEYS => layout
            .registrants(&answer.data)
            .flat_map(|it| it.key)
            .collect(),
        READ_RESERVATION => reservation(&answer.data, &layout),
        _ => return Ok(request::check_condition(INVALID_FIELD)),
    };
    let generation = [3, 2, 1, 0].map(|at| byte(&answer.data, at));
    let length = u32::try_from(list.len()).unwrap_or(u32::MAX).to_be_bytes();
    Ok(request::good([&generation[..], &length, &list].concat()))
}

/// Reads the reservation report. A controller accepts only the layout that fits the length of its
/// host identifiers, so both are tried.
fn report(controller: &mut impl Controller) -> Result<(Answer, Layout), String> {
    let mut ask = |extended| {
        controller.execute(&Command {
            opcode: REPORT,
            dwords: [REPORT_DWORDS - 1, extended, 0],
            data_out: Vec::new(),
            data_in_length: REPORT_DWORDS as usize * 4,
        })
    };
    match ask(1)? {
        answer if answer.sense == Some(INVALID_FIELD) => Ok((ask(0)?, SHORT)),
        answer => Ok((answer, EXTENDED)),
    }
}

/// Returns the descriptor of READ RESERVATION; empty without a reservation. All-registrants types
/// show key 0.
fn reservation(report: &[u8], layout: &Layout) -> Vec<u8> {
    let index = usize::from(byte(report, 4)).checked_sub(1);
    let Some(&kind) = index.and_then(|index| SCSI_TYPES.get(index)) else {
        return Vec::new();
    };
    let holder = layout.registrants(report).find(|it| it.holds && kind < 7);
    [
        holder.map_or([0; 8], |it| it.key),
        [0, 0, 0, 0, 0, kind, 0, 0],
    ]
    .concat()
}

/// The layout of a reservation report, whose header is as long as each entry.
struct Layout {
    entry_bytes: usize,
    key_offset: usize,
}

const SHORT: Layout = Layout {
    entry_bytes: 24,
    key_offset: 16,
};
const EXTENDED: Layout = Layout {
    entry_bytes: 64,
    key_offset: 8,
};

struct Registrant {
    /// The key, in SCSI's byte order.
    key: [u8; 8],
    holds: bool,
}

impl Layout {
    fn registrants(&self, report: &[u8]) -> impl Iterator<Item = Registrant> {
        let count = u16::from_le_bytes([byte(report, 5), byte(report, 6)]);
        let entries = report.chunks_exact(self.entry_bytes).skip(1);
        entries.take(count.into()).map(|entry| Registrant {
            key: std::array::from_fn(|at| byte(entry, self.key_offset + 7 - at)),
            holds: byte(entry, 2) & 1 == 1,
        })
    }
}
