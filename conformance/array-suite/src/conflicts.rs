//! Cases from the conflict table, `conflicts.txt`: whether each command conflicts with each type of
//! persistent reservation, and with a RESERVE of SPC-2.

use crate::Case;
use crate::answer::{RESERVATION_CONFLICT, Want, is_unknown};
use crate::bench::{Bench, ROLES, Role, TYPES, is_for_registrants, is_write_exclusive, type_text};
use crate::initiator::{ALL, Initiator, REPORT_CAPABILITIES};
use conformance::{Mark, Source, Stop};
use libiscsi::Answer;

const SECTION: &[Source] = &[("SPC-2 annex B", Mark::Stated)];
const UNSOURCED: &[Source] = &[("SPC-2 annex B", Mark::Inferred)];
const TABLE: &str = include_str!("conflicts.txt");

/// The data transfer of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Data {
    None,
    In(usize),
    Out(usize),
    InBlock,
    OutBlocks(usize),
}

/// One line of the table.
#[derive(Debug, Clone)]
pub(super) struct Line {
    pub name: String,
    /// The expected result for an outsider under write exclusive types, exclusive access types, and
    /// SPC-2: `A` allowed, `C` conflict, `-` not tested, and otherwise as ALLOW COMMANDS
    /// advertises.
    pub cells: [char; 3],
    is_safe: bool,
    data: Data,
    pub cdb: Vec<u8>,
}

/// Parses the table. A malformed line is skipped, which the tests would notice.
pub(super) fn table() -> Vec<Line> {
    let lines = TABLE.lines().filter(|line| !line.starts_with('#'));
    lines.filter_map(line).collect()
}

/// Returns the name of the table's first line with this CDB, or else of the first with the same
/// operation code and service action.
pub(super) fn name(cdb: &[u8]) -> Option<String> {
    let lines = table()
        .into_iter()
        .filter(|it| it.cdb.get(..2) == cdb.get(..2));
    let line = lines.min_by_key(|it| it.cdb != cdb)?;
    Some(line.name.replace('-', " ").to_uppercase())
}

fn line(text: &str) -> Option<Line> {
    let mut parts = text.split('|').map(str::trim);
    let name = parts.next()?.to_owned();
    let cells: Vec<char> = parts.next()?.chars().filter(|it| *it != ' ').collect();
    let is_safe = parts.next()? == "safe";
    let data = data(parts.next()?)?;
    let bytes = parts.next()?.split(' ');
    let cdb: Result<Vec<u8>, _> = bytes.map(|byte| u8::from_str_radix(byte, 16)).collect();
    Some(Line {
        name,
        cells: cells.try_into().ok()?,
        is_safe,
        data,
        cdb: cdb.ok()?,
    })
}

fn data(text: &str) -> Option<Data> {
    Some(match text.split_once(' ') {
        None => Data::None,
        Some(("in", "block")) => Data::InBlock,
        Some(("in", bytes)) => Data::In(bytes.parse().ok()?),
        Some(("out", "block")) => Data::OutBlocks(1),
        Some(("out", "2 blocks")) => Data::OutBlocks(2),
        Some(("out", bytes)) => Data::Out(bytes.parse().ok()?),
        Some(_) => return None,
    })
}

/// Returns whether a command is missing from the conflict annexes of all standards that were
/// consulted, so that its expected results are inferred.
fn is_inferred(name: &str) -> bool {
    let newer = [
        "sanitize",
        "write-atomic",
        "orwrite",
        "compare-and-write",
        "extended-copy",
    ];
    let newer = newer
        .into_iter()
        .chain(["get-lba-status", "unmap", "receive-copy"]);
    newer.into_iter().any(|word| name.starts_with(word))
}

pub(super) fn cases() -> Vec<Case> {
    let lines = table();
    let under_types = lines.iter().flat_map(|line| {
        TYPES.into_iter().filter_map(|kind| {
            let cell = line.cells[usize::from(!is_write_exclusive(kind))];
            (cell != '-').then(|| under_type(line.clone(), kind, cell))
        })
    });
    let under_legacy = lines.iter().map(|line| {
        let id = format!("conflict/spc-2-{}", line.name);
        let line = line.clone();
        let title = format!(
            "{} while another holds RESERVE of SPC-2",
            line.name.replace('-', " ")
        );
        let case = Case::new(id, title, SECTION, move |bench| legacy(bench, &line));
        // Annex B of SPC-2 has no row for some commands; their expected results rest on general
        // knowledge.
        case.unverified_if(is_doubtful)
    });
    under_types.chain(under_legacy).collect()
}

/// Returns whether an SPC-2 case rests on general knowledge alone.
fn is_doubtful(id: &str) -> bool {
    id.ends_with("persistent-reserve-in") || id.ends_with("persistent-reserve-out-register")
}

impl Case {
    fn unverified_if(self, doubtful: impl Fn(&str) -> bool) -> Self {
        if doubtful(&self.id) {
            self.unverified()
        } else {
            self
        }
    }
}

fn under_type(line: Line, kind: u8, cell: char) -> Case {
    let id = format!("conflict/type-{kind}-{}", line.name);
    let name = line.name.replace('-', " ");
    let words = type_text(kind);
    let title = format!("{name} of outsider, registrant and holder under {words}");
    let section = if is_inferred(&line.name) {
        UNSOURCED
    } else {
        SECTION
    };
    let case = Case::new(id, title, section, move |bench| {
        one_type(bench, &line, kind, cell)
    });
    case.unverified_if(|id| {
        is_inferred(
            id.rsplit_once(&format!("type-{kind}-"))
                .map_or("", |(_, rest)| rest),
        )
    })
}

/// Returns a write command's CDB with its LBA set to `block`.
fn at_block(cdb: &[u8], block: u32) -> Vec<u8> {
    let mut cdb = cdb.to_vec();
    let end = if cdb.len() == 16 { 10 } else { 6 };
    cdb[end - 4..end].copy_from_slice(&block.to_be_bytes());
    cdb
}

/// Sends a line's command. A write goes to the block reserved for tests and repeats `block`, its
/// current contents, so nothing changes.
fn send(one: &mut Initiator, line: &Line, block: &[u8]) -> Result<Answer, Stop> {
    match line.data {
        Data::None if line.name.starts_with("start-stop-unit") && !line.is_safe => {
            let answer = one.send(&line.cdb, &[], 0)?;
            if answer.status != RESERVATION_CONFLICT {
                // Restart a LUN that has wrongly accepted the stop.
                one.send(&[0x1b, 0, 0, 0, 1, 0], &[], 0)?;
            }
            Ok(answer)
        }
        Data::None => one.send(&line.cdb, &[], 0),
        Data::In(bytes) => one.send(&line.cdb, &[], bytes),
        Data::InBlock => one.send(&line.cdb, &[], block.len()),
        Data::OutBlocks(count) => {
            let cdb = at_block(&line.cdb, one.scratch_block());
            one.send(&cdb, &block.repeat(count), 0)
        }
        Data::Out(bytes) => one.send(&line.cdb, &vec![0; bytes], 0),
    }
}

/// Ends the case as not applicable if the unit lacks the command.
fn needs(line: &Line, answer: &Answer) -> Result<(), Stop> {
    if is_unknown(answer) {
        let name = line.name.replace('-', " ");
        return Err(Stop::NotApplicable(format!("the unit has no {name}")));
    }
    Ok(())
}

/// Returns the response that the unit's ALLOW COMMANDS field advertises for commands whose handling
/// varies, if any (SPC-4 6.15.4).
fn advertised(bench: &mut Bench<'_>, kind: u8) -> Result<Option<Want>, Stop> {
    let answer = bench.observer().reserve_in(REPORT_CAPABILITIES, ALL)?;
    let allowed = answer.data.get(3).map_or(0, |byte| byte >> 4 & 7);
    Ok(match (allowed, is_write_exclusive(kind)) {
        (2, _) | (3, false) => Some(Want::Conflict),
        (3, true) | (4, _) => Some(Want::NoConflict),
        _ => None,
    })
}

fn one_type(bench: &mut Bench<'_>, line: &Line, kind: u8, cell: char) -> Result<(), Stop> {
    let block = bench.actor(Role::Holder).read_block()?.data;
    if line.is_safe {
        let answer = send(bench.actor(Role::Outsider), line, &block)?;
        needs(line, &answer)?;
    }
    bench.arrange(Some(kind))?;
    let outsider = match cell {
        'A' => Some(Want::NoConflict),
        'C' => Some(Want::Conflict),
        _ => advertised(bench, kind)?,
    };
    let Some(outsider) = outsider else {
        let why = "ALLOW COMMANDS says nothing about this command";
        return Err(Stop::NotApplicable(why.to_owned()));
    };
    for role in ROLES {
        let inside = role == Role::Holder || role == Role::Registrant && is_for_registrants(kind);
        let want = if inside { Want::NoConflict } else { outsider };
        if line.is_safe || want == Want::Conflict {
            let answer = send(bench.actor(role), line, &block)?;
            needs(line, &answer)?;
            without_sense(bench, role, &answer)?;
            bench.expect(&format!("the {}'s command", role.word()), &answer, want)?;
        }
    }
    Ok(())
}

/// Asserts that a RESERVATION CONFLICT comes without sense or data.
fn without_sense(bench: &mut Bench<'_>, role: Role, answer: &Answer) -> Result<(), Stop> {
    if answer.status != RESERVATION_CONFLICT {
        return Ok(());
    }
    let is_bare = answer.sense.is_none() && answer.data.is_empty();
    bench.check(
        &format!("the {}'s conflict comes with sense or data", role.word()),
        is_bare,
    )
}

fn legacy(bench: &mut Bench<'_>, line: &Line) -> Result<(), Stop> {
    let block = bench.actor(Role::Holder).read_block()?.data;
    if line.is_safe {
        let answer = send(bench.actor(Role::Outsider), line, &block)?;
        needs(line, &answer)?;
        super::legacy::release(bench.actor(Role::Outsider))?;
    }
    super::legacy::reserve(bench, Role::Holder)?;
    let answer = send(bench.actor(Role::Outsider), line, &block)?;
    needs(line, &answer)?;
    let want = match line.cells[2] {
        'C' => Want::Conflict,
        _ => Want::NoConflict,
    };
    bench.expect("the outsider's command under RESERVE(6)", &answer, want)
}
