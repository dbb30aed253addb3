//! The MBR partition table. The disk driver of Windows Server 2003 identifies a disk by the
//! signature in this table (BOT-2).

use crate::number;

/// The byte offset of the cluster database's copy on a disk witness.
pub const COPY_OFFSET: u64 = 1 << 20;
/// The size in bytes of the area for that copy, which ends where the volume begins.
pub const COPY_BYTES: u64 = 9 << 20;

/// The partition type for data without a file system.
pub(crate) const KIND_COPY: u8 = 0xda;
/// The partition types of FAT12, FAT16 and FAT32, with CHS or LBA addressing.
const KINDS_FAT: [u8; 6] = [0x01, 0x04, 0x06, 0x0b, 0x0c, 0x0e];
/// The partition type of new volumes: FAT32 with LBA addressing.
pub(crate) const KIND_FAT: u8 = 0x0c;

/// Type of a partition with a Linux file system.
pub const KIND_LINUX: u8 = 0x83;

/// The number of entries in an MBR partition table.
const SLOTS: usize = 4;
const SLOTS_OFFSET: usize = 446;
const SLOT_BYTES: usize = 16;
const SIGNATURE_OFFSET: usize = 440;
const MARK_OFFSET: usize = 510;
const MARK: [u8; 2] = [0x55, 0xaa];

/// A partition, in blocks of the disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Partition {
    /// The partition type.
    pub kind: u8,
    /// First block.
    pub lba: u32,
    /// The number of blocks.
    pub blocks: u32,
}

/// Encodes the first block of a disk with up to four partitions.
pub(crate) fn write(signature: u32, partitions: &[Partition], block_bytes: u32) -> Vec<u8> {
    let mut block = vec![0; block_bytes as usize];
    let mut put = |at: usize, bytes: &[u8]| block[at..at + bytes.len()].copy_from_slice(bytes);
    put(SIGNATURE_OFFSET, &signature.to_le_bytes());
    put(MARK_OFFSET, &MARK);
    for (slot, partition) in partitions.iter().take(SLOTS).enumerate() {
        let at = SLOTS_OFFSET + slot * SLOT_BYTES;
        // Out-of-range CHS values tell readers to use the LBA fields.
        put(at + 1, &[0xfe, 0xff, 0xff]);
        put(at + 4, &[partition.kind, 0xfe, 0xff, 0xff]);
        put(at + 8, &partition.lba.to_le_bytes());
        put(at + 12, &partition.blocks.to_le_bytes());
    }
    block
}

/// The partition table of a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Table {
    /// The disk signature.
    pub signature: u32,
    /// Its partitions, at most four.
    pub partitions: Vec<Partition>,
}

impl Table {
    /// Parses the first block of a disk. Returns `None` if it has no partition table.
    #[must_use]
    pub fn parse(block: &[u8]) -> Option<Self> {
        let (signature, _) = parse(block)?;
        let partitions = (0..SLOTS).map(|slot| in_slot(block, slot));
        Some(Self {
            signature,
            partitions: partitions.filter(|it| it.blocks > 0).collect(),
        })
    }
}

fn in_slot(block: &[u8], slot: usize) -> Partition {
    let at = SLOTS_OFFSET + slot * SLOT_BYTES;
    Partition {
        kind: block.get(at + 4).copied().unwrap_or_default(),
        lba: number(block, at + 8, 4),
        blocks: number(block, at + 12, 4),
    }
}

/// Returns the first FAT partition in a disk's first block.
#[must_use]
pub fn partition(block: &[u8]) -> Option<Partition> {
    parse(block)?.1
}

/// Returns the disk signature and the first FAT partition, or `None` if the block has no partition
/// table.
pub(crate) fn parse(block: &[u8]) -> Option<(u32, Option<Partition>)> {
    if block.get(MARK_OFFSET..MARK_OFFSET + 2)? != MARK {
        return None;
    }
    let volume = (0..SLOTS)
        .map(|slot| in_slot(block, slot))
        .find(|it| KINDS_FAT.contains(&it.kind) && it.lba > 0 && it.blocks > 0);
    Some((number(block, SIGNATURE_OFFSET, 4), volume))
}
