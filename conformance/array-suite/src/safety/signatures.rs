//! Looks for data in a sample of a LUN's blocks, and names partition tables, file systems and
//! volume managers by their magic numbers.

use std::collections::BTreeSet;
use std::iter::successors;

use super::scratch;
use crate::answer::{GOOD, MEDIUM_ERROR, Want, explained};
use crate::command::Command;
use crate::host::{Host, Problem};
use crate::identity::Capacity;

const KIB: usize = 1024;

/// Each format's description, byte offset and magic number. The first match is reported.
const SIGNATURES: &[(&str, usize, &[u8])] = &[
    ("a GPT partition table", 512, b"EFI PART"),
    ("a GPT partition table", 4 * KIB, b"EFI PART"),
    ("an NTFS file system", 3, b"NTFS    "),
    ("a ReFS file system", 3, b"ReFS"),
    ("an exFAT file system", 3, b"EXFAT   "),
    ("a BitLocker volume", 3, b"-FVE-FS-"),
    ("a FAT file system", 54, b"FAT1"),
    ("a FAT file system", 82, b"FAT32"),
    ("an MBR partition table", 510, &[0x55, 0xaa]),
    ("an XFS file system", 0, b"XFSB"),
    ("a LUKS volume", 0, b"LUKS\xba\xbe"),
    ("a qcow2 image", 0, b"QFI\xfb"),
    ("a Ceph OSD", 0, b"bluestore block device"),
    ("an SBD fencing device", 0, b"SBD_SBD_"),
    ("an Oracle ASM disk", 32, b"ORCLDISK"),
    ("an LVM physical volume", 0, b"LABELONE"),
    ("an LVM physical volume", 512, b"LABELONE"),
    ("an ext2, ext3 or ext4 file system", KIB + 56, &[0x53, 0xef]),
    ("an F2FS file system", KIB, &[0x10, 0x20, 0xf5, 0xf2]),
    ("an OCFS2 file system", KIB, b"OCFSV2"),
    ("an OCFS2 file system", 2 * KIB, b"OCFSV2"),
    ("an OCFS2 file system", 4 * KIB, b"OCFSV2"),
    ("an OCFS2 file system", 8 * KIB, b"OCFSV2"),
    ("a Linux RAID member", 0, &[0xfc, 0x4e, 0x2b, 0xa9]),
    ("a Linux RAID member", 4 * KIB, &[0xfc, 0x4e, 0x2b, 0xa9]),
    ("Linux swap space", 4 * KIB - 10, b"SWAPSPACE2"),
    ("an ISO 9660 file system", 32 * KIB + 1, b"CD001"),
    ("a GFS2 file system", 64 * KIB, &[0x01, 0x16, 0x19, 0x70]),
    ("a Btrfs file system", 64 * KIB + 64, b"_BHRfS_M"),
    // The checksum trailer of the first label's configuration.
    ("a ZFS pool", 128 * KIB - 40, ZFS),
    ("a VMFS volume", 1024 * KIB, &[0x0d, 0xd0, 0x01, 0xc0]),
];
const ZFS: &[u8] = &[0x11, 0x7a, 0x0c, 0xb1, 0x7a, 0xda, 0x10, 0x02];

/// The size of one read of the sample, which is at least one block.
const PIECE_BYTES: usize = 64 * KIB;
/// The number of pieces at the LUN's start, which cover all signatures and the start of a usual
/// first partition; at its end, where RAID and GPT have labels; and at even distances in between.
const HEAD_PIECES: u64 = 17;
const TAIL_PIECES: u64 = 4;
const SPREAD_PIECES: u64 = 32;

/// Returns the description of the data on the LUN, or `None` if the sample has only zeros.
pub(super) fn find(host: &mut Host, size: Capacity) -> Result<Option<&'static str>, Problem> {
    let piece_blocks = PIECE_BYTES / size.block_bytes;
    let piece_bytes = piece_blocks * size.block_bytes;
    let mut head = Vec::new();
    let mut has_data = false;
    for piece in sample(size.blocks.div_ceil(piece_blocks as u64)) {
        if has_data && piece >= HEAD_PIECES {
            break;
        }
        let first = piece * piece_blocks as u64;
        let mut data = read(host, size, first, piece_blocks)?;
        let mut blocks = (first..).zip(data.chunks(size.block_bytes));
        has_data |= blocks.any(|(number, block)| {
            block.iter().any(|it| *it != 0) && !scratch::is_leftover(size, number, block)
        });
        if piece < HEAD_PIECES {
            data.resize(piece_bytes, 0);
            head.extend(data);
        }
    }
    let is_at = |offset, magic| {
        head.get(offset..)
            .is_some_and(|it: &[u8]| it.starts_with(magic))
    };
    let known = SIGNATURES
        .iter()
        .find(|(_, offset, magic)| is_at(*offset, magic));
    Ok(has_data.then(|| known.map_or("data of an unknown format", |(format, ..)| format)))
}

/// Returns the numbers of the pieces to read, out of so many. Since disks fill from their start,
/// each power of two is among them.
fn sample(pieces: u64) -> BTreeSet<u64> {
    let spread = (0..SPREAD_PIECES)
        .map(|it| pieces / SPREAD_PIECES * it + pieces % SPREAD_PIECES * it / SPREAD_PIECES);
    let powers = successors(Some(1_u64), |it| it.checked_mul(2));
    let tail = pieces.saturating_sub(TAIL_PIECES)..pieces;
    let all = (0..HEAD_PIECES).chain(powers).chain(spread).chain(tail);
    all.filter(|it| *it < pieces).collect()
}

/// Reads blocks. Those beyond the end and those with a medium error hold nothing that a test could
/// destroy, and give no data.
fn read(host: &mut Host, size: Capacity, first: u64, count: usize) -> Result<Vec<u8>, Problem> {
    let count = (count as u64).min(size.blocks.saturating_sub(first));
    let Ok(count @ 1..) = u16::try_from(count) else {
        return Ok(Vec::new());
    };
    let rule = "the disk must be readable";
    let command = Command::read_anywhere(first, count, size.block_bytes);
    let reply = host.ask(rule, &command, Want::Good)?;
    match (reply.status, reply.sense) {
        (GOOD, _) => Ok(reply.data),
        (_, Some((MEDIUM_ERROR, _))) => Ok(Vec::new()),
        _ => Err(host.wrong(rule, &command, "GOOD", explained(&reply))),
    }
}
