//! Recognises partition tables, file systems and volume managers by their magic numbers.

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

/// The size of the LUN's start that is read in one piece, since most signatures are there.
const HEAD_BYTES: usize = 36 * KIB;

/// Returns the description of the first known format found on the LUN.
pub(super) fn find(host: &mut Host, size: Capacity) -> Result<Option<&'static str>, Problem> {
    let block_bytes = size.block_bytes;
    let head = read(host, size, 0, HEAD_BYTES.div_ceil(block_bytes))?;
    let mut last = (usize::MAX, Vec::new());
    for (what, offset, magic) in SIGNATURES {
        let block = offset / block_bytes;
        if *offset >= head.len() && block != last.0 {
            last = (block, read(host, size, block, 1)?);
        }
        let found = head.get(*offset..).filter(|it| !it.is_empty());
        let found = found.or(last.1.get(offset % block_bytes..));
        if found.is_some_and(|it| it.starts_with(magic)) {
            return Ok(Some(what));
        }
    }
    Ok(None)
}

/// Reads blocks. Those beyond the end and those with a medium error hold nothing that a test could
/// destroy, and give no data.
fn read(host: &mut Host, size: Capacity, first: usize, count: usize) -> Result<Vec<u8>, Problem> {
    let count = (count as u64).min(size.blocks.saturating_sub(first as u64));
    let (Ok(first), Ok(count @ 1..)) = (u32::try_from(first), u16::try_from(count)) else {
        return Ok(Vec::new());
    };
    let rule = "the disk must be readable";
    let command = Command::read(first, count, size.block_bytes);
    let reply = host.ask(rule, &command, Want::Good)?;
    match (reply.status, reply.sense) {
        (GOOD, _) => Ok(reply.data),
        (_, Some((MEDIUM_ERROR, _))) => Ok(Vec::new()),
        _ => Err(host.wrong(rule, &command, "GOOD", explained(&reply))),
    }
}
