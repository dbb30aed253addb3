//! Reads a LUN's identity: product, serial number, designators and size.

use crate::answer::{GOOD, Want};
use crate::command::{Command, number};
use crate::host::{Host, Problem};

/// One designator of VPD page 83h (SPC-4 7.8.6).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Designator {
    /// The entity that it names: 0 the LUN, 1 the target port, 2 the target.
    pub association: u8,
    pub kind: u8,
    pub bytes: Vec<u8>,
}

impl Designator {
    /// Parses the designators in the data of page 83h.
    pub(super) fn parse(page: &[u8]) -> Vec<Self> {
        let mut rest = payload(page);
        let mut found = Vec::new();
        while let [_, second, _, length, after @ ..] = rest {
            let (bytes, next) = after.split_at(usize::from(*length).min(after.len()));
            found.push(Self {
                association: second >> 4 & 3,
                kind: second & 0x0f,
                bytes: bytes.to_vec(),
            });
            rest = next;
        }
        found
    }

    /// Returns the LUN's name, if Windows accepts this designator: EUI-64, NAA or SCSI name string.
    fn lun_name(&self) -> Option<String> {
        let is_blank = self.bytes.iter().all(|byte| *byte == 0);
        match self.kind {
            _ if self.association != 0 || is_blank => None,
            2 => Some(format!("eui.{}", hex::encode(&self.bytes))),
            3 => Some(format!("naa.{}", hex::encode(&self.bytes))),
            8 => Some(text(&self.bytes)),
            _ => None,
        }
    }
}

/// Returns the data after the header of a VPD page.
fn payload(page: &[u8]) -> &[u8] {
    let length = number(page, 2, 2).and_then(|it| usize::try_from(it).ok());
    let rest = page.get(4..).unwrap_or_default();
    &rest[..rest.len().min(length.unwrap_or_default())]
}

/// Returns the printable characters of a padded field.
fn text(bytes: &[u8]) -> String {
    let printable = bytes.iter().filter(|it| matches!(it, b' '..=b'~'));
    let text: String = printable.map(|byte| char::from(*byte)).collect();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// A LUN as one port sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Identity {
    /// Vendor and product.
    pub product: String,
    /// The serial number from VPD page 80h; without one, the LUN's first name, or `none`.
    pub serial: String,
    /// Its names from VPD page 83h that Windows accepts, sorted.
    pub names: Vec<String>,
    /// Its other designators from that page, as type and bytes in hexadecimal, sorted.
    pub other_names: Vec<String>,
}

const RULE: &str = "every node must see the disk";

impl Identity {
    pub(super) fn read(host: &mut Host) -> Result<Self, Problem> {
        let inquiry = host.expect(RULE, &Command::inquiry(), Want::Good)?;
        let mut page = |page| {
            let reply = host.ask(RULE, &Command::vpd(page), Want::Good)?;
            Ok(Some(reply.data).filter(|_| reply.status == GOOD))
        };
        let serial = page(0x80)?.map(|it| text(payload(&it)));
        let designators = Designator::parse(&page(0x83)?.unwrap_or_default());
        let mut names: Vec<String> = designators.iter().filter_map(|it| it.lun_name()).collect();
        names.sort();
        let others = designators
            .iter()
            .filter(|it| it.association == 0 && it.lun_name().is_none());
        let mut other_names: Vec<String> = others
            .map(|it| format!("type {} {}", it.kind, hex::encode(&it.bytes)))
            .collect();
        other_names.sort();
        let serial = serial.filter(|it| !it.is_empty());
        let serial = serial.or_else(|| names.first().cloned());
        let field = |range| text(inquiry.get(range).unwrap_or_default());
        Ok(Self {
            product: format!("{} {}", field(8..16), field(16..32)),
            serial: serial.unwrap_or_else(|| "none".to_owned()),
            names,
            other_names,
        })
    }

    /// Returns the parts of the identity as text, each with the command that reads it. Microsoft's
    /// validation rejects a disk if any part differs between nodes (KB 2914974).
    pub(super) fn parts(&self) -> [(Command, String); 4] {
        let list = |names: &[String], none: &str| match names {
            [] => none.to_owned(),
            names => names.join(", "),
        };
        [
            (
                Command::vpd(0x83),
                list(&self.names, "no NAA, EUI-64 or SCSI name"),
            ),
            (Command::vpd(0x80), format!("serial number {}", self.serial)),
            (
                Command::vpd(0x83),
                list(&self.other_names, "no further designator"),
            ),
            (Command::inquiry(), format!("product {}", self.product)),
        ]
    }

    /// Returns whether a multipath driver could take the two identities for one disk, because they
    /// share a name.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        self.names.iter().any(|name| other.names.contains(name))
    }
}

/// The size of a LUN.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Capacity {
    pub blocks: u64,
    pub block_bytes: usize,
}

impl Capacity {
    pub(super) fn read(host: &mut Host) -> Result<Self, Problem> {
        Self::read_for(RULE, host)
    }

    /// Reads the capacity like [`Self::read`], but a failure is reported as breaking `rule`.
    pub(super) fn read_for(rule: &str, host: &mut Host) -> Result<Self, Problem> {
        let short = host.fetch(rule, &Command::read_capacity_10(), |it| Self::parse(it, 4))?;
        if !short.needs_long_commands() {
            return Ok(short);
        }
        host.fetch(rule, &Command::read_capacity_16(), |it| Self::parse(it, 8))
    }

    /// Returns whether the LUN has more blocks than 10-byte commands can address.
    pub(super) fn needs_long_commands(self) -> bool {
        self.blocks > u64::from(u32::MAX)
    }

    /// Parses READ CAPACITY data: the last block's number in `width` bytes, then the block length.
    fn parse(data: &[u8], width: usize) -> Option<Self> {
        let block_bytes = number(data, width, 4).filter(|it| (512..=65536).contains(it))?;
        Some(Self {
            blocks: number(data, 0, width)?.checked_add(1)?,
            block_bytes: usize::try_from(block_bytes).ok()?,
        })
    }

    pub(super) fn bytes(self) -> u64 {
        self.blocks.saturating_mul(self.block_bytes as u64)
    }
}

/// Sorts the numbers below `count` into groups, so that any two that are `linked` share a group.
pub(super) fn groups(count: usize, linked: impl Fn(usize, usize) -> bool) -> Vec<Vec<usize>> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for one in 0..count {
        let joins = |group: &mut Vec<usize>| group.iter().any(|other| linked(one, *other));
        let mut merged: Vec<usize> = groups.extract_if(.., joins).flatten().collect();
        merged.push(one);
        merged.sort_unstable();
        groups.push(merged);
    }
    groups.sort();
    groups
}
