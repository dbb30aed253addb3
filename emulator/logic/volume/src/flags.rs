//! The state flags in the boot sector of a volume.
//!
//! FAT has one flag for a mounted volume and one for media errors. The second models the dirty bit
//! of Windows Server: detected corruption sets it, a power loss alone does not, and the next mount
//! checks the volume (reference section 2.1).

use crate::Piece;

/// The byte offset of the flags on FAT32. FAT12 and FAT16 use `FLAGS`.
const FLAGS_FAT32: usize = 0x41;
const FLAGS: usize = 0x25;
const IN_USE: u8 = 1;
const CORRUPT: u8 = 2;

/// Sets or clears the flag that marks the volume as mounted.
pub fn mark_in_use(boot: &mut [u8], in_use: bool) {
    mark(boot, IN_USE, in_use);
}

/// Returns whether the volume was mounted and not cleanly unmounted.
#[must_use]
pub fn is_in_use(boot: &[u8]) -> bool {
    has(boot, IN_USE)
}

/// Sets or clears the dirty bit.
pub fn mark_corrupt(boot: &mut [u8], corrupt: bool) {
    mark(boot, CORRUPT, corrupt);
}

/// Returns whether the dirty bit is set.
#[must_use]
pub fn is_corrupt(boot: &[u8]) -> bool {
    has(boot, CORRUPT)
}

/// Returns the write that sets the dirty bit in the boot sector `boot`, which is at the byte offset
/// `at` of its disk, or `None` if that is too short.
#[must_use]
pub fn corruption(boot: &[u8], at: u64) -> Option<Piece> {
    let place = flags_at(boot);
    Some(Piece {
        offset: at + u64::try_from(place).ok()?,
        bytes: vec![boot.get(place)? | CORRUPT],
    })
}

fn mark(boot: &mut [u8], flag: u8, set: bool) {
    if let Some(flags) = boot.get_mut(flags_at(boot)) {
        *flags = if set { *flags | flag } else { *flags & !flag };
    }
}

fn has(boot: &[u8], flag: u8) -> bool {
    boot.get(flags_at(boot))
        .is_some_and(|flags| flags & flag != 0)
}

/// Returns the offset of the flags. FAT32 is recognised by a zero in the 16-bit FAT size.
fn flags_at(boot: &[u8]) -> usize {
    if crate::number(boot, 22, 2) == 0 {
        FLAGS_FAT32
    } else {
        FLAGS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_flag_is_set_and_cleared_by_itself_in_a_volume_of_any_size() {
        for (mib, flags_at) in [(16, FLAGS), (1024, FLAGS_FAT32)] {
            let disk = crate::Disk {
                blocks: (mib << 20) / 512,
                block_bytes: 512,
                signature: 9,
            };
            let pieces = crate::format(disk, "data", crate::Reserve::Nothing).unwrap();
            let table = crate::partition(&pieces[0].bytes).unwrap();
            let at = u64::from(table.lba) * 512;
            let boot = pieces.iter().find(|piece| piece.offset == at).unwrap();
            let clean = boot.bytes.clone();
            let mut boot = boot.bytes.clone();
            assert!(
                !is_in_use(&boot) && !is_corrupt(&boot),
                "setup leaves it cleanly"
            );
            mark_in_use(&mut boot, true);
            mark_corrupt(&mut boot, true);
            assert_eq!(boot[flags_at], clean[flags_at] | 3);
            mark_in_use(&mut boot, false);
            assert!(!is_in_use(&boot) && is_corrupt(&boot));
            let corruption = corruption(&clean, at).unwrap();
            let at = usize::try_from(corruption.offset - at).unwrap();
            assert_eq!((at, corruption.bytes), (flags_at, vec![boot[flags_at]]));
            mark_corrupt(&mut boot, false);
            assert_eq!(boot, clean);
        }
    }
}
