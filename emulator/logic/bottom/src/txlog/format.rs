//! The formats of the two files: the checkpoint in CLUSDB, and the header and records of the log.
//!
//! The checkpoint has a serial number, and the log names the checkpoint that it follows. So a crash
//! between replacing the checkpoint and emptying the log cannot apply records twice. The layout is
//! in docs/protocol/transaction-log.md.

use wire::{Reader, checksum};

const CHECKPOINT_MAGIC: [u8; 8] = *b"LACHKPT1";
const LOG_MAGIC: [u8; 8] = *b"LATXLOG1";

/// The error for a file that is corrupt in another way than by an incomplete last record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Damaged;

/// The readable part of a log file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Scan {
    /// Whole records, oldest first.
    pub records: Vec<Vec<u8>>,
    /// Bytes of the header and the whole records. The rest is a torn tail: an incomplete last
    /// write.
    pub whole: usize,
}

/// Encodes a checkpoint as the content of CLUSDB.
pub(super) fn checkpoint(serial: u64, content: &[u8]) -> Vec<u8> {
    let serial = serial.to_be_bytes();
    let sum = checksum(&[&serial, content]).to_be_bytes();
    [&CHECKPOINT_MAGIC, &serial[..], &sum, content].concat()
}

/// Decodes CLUSDB into its serial number and content; `None` for an empty file.
pub(super) fn read_checkpoint(file: &[u8]) -> Result<Option<(u64, Vec<u8>)>, Damaged> {
    if file.is_empty() {
        return Ok(None);
    }
    let mut reader = Reader::new(file);
    let serial = expect_header(&mut reader, CHECKPOINT_MAGIC)?;
    let sum = number(&mut reader)?;
    let content = reader.take(reader.remaining()).map_err(|_| Damaged)?;
    if checksum(&[&serial, content]) != sum {
        return Err(Damaged);
    }
    Ok(Some((u64::from_be_bytes(serial), content.to_vec())))
}

/// Encodes an empty log that follows the checkpoint with this serial number.
pub(super) fn log_header(serial: u64) -> Vec<u8> {
    let serial = serial.to_be_bytes();
    let sum = checksum(&[&serial]).to_be_bytes();
    [&LOG_MAGIC, &serial[..], &sum].concat()
}

/// Encodes one record with its length and checksum.
pub(super) fn record(content: &[u8]) -> Vec<u8> {
    let len = u32::try_from(content.len())
        .unwrap_or(u32::MAX)
        .to_be_bytes();
    let sum = checksum(&[&len, content]).to_be_bytes();
    [&len, &sum, content].concat()
}

/// Reads a log that should follow checkpoint `serial`. Returns `None` if the log is empty, or is
/// left over from an earlier checkpoint.
pub(super) fn read_log(file: &[u8], serial: u64) -> Result<Option<Scan>, Damaged> {
    if file.is_empty() {
        return Ok(None);
    }
    let mut reader = Reader::new(file);
    let follows = expect_header(&mut reader, LOG_MAGIC)?;
    if checksum(&[&follows]) != number(&mut reader)? {
        return Err(Damaged);
    }
    match u64::from_be_bytes(follows).cmp(&serial) {
        std::cmp::Ordering::Less => Ok(None),
        std::cmp::Ordering::Equal => Ok(Some(scan(file.len(), reader))),
        // The checkpoint that these records follow is gone.
        std::cmp::Ordering::Greater => Err(Damaged),
    }
}

fn scan(len: usize, mut reader: Reader<'_>) -> Scan {
    let mut records = Vec::new();
    let mut whole = len - reader.remaining();
    while let Some(content) = next_record(&mut reader) {
        records.push(content.to_vec());
        whole = len - reader.remaining();
    }
    Scan { records, whole }
}

fn next_record<'a>(reader: &mut Reader<'a>) -> Option<&'a [u8]> {
    let len: [u8; 4] = reader.array().ok()?;
    let sum = number(reader).ok()?;
    let content = reader
        .take(usize::try_from(u32::from_be_bytes(len)).ok()?)
        .ok()?;
    (checksum(&[&len, content]) == sum).then_some(content)
}

fn expect_header(reader: &mut Reader<'_>, magic: [u8; 8]) -> Result<[u8; 8], Damaged> {
    if reader.array() != Ok(magic) {
        return Err(Damaged);
    }
    reader.array().map_err(|_| Damaged)
}

fn number(reader: &mut Reader<'_>) -> Result<u32, Damaged> {
    reader.array().map(u32::from_be_bytes).map_err(|_| Damaged)
}
