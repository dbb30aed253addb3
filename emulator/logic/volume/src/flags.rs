//! The state flags in the boot sector of a volume.
//!
//! FAT knows two: one for a volume that somebody has mounted, and one for a volume whose medium
//! gave trouble. The second stands for what Windows Server calls the dirty bit: it is set where
//! something was found to be wrong, not by every loss of power, and the next mount has the volume
//! checked (reference section 2.1).

use crate::Piece;

/// Place of the flags: on FAT32, and on FAT12 or FAT16.
const FLAGS_FAT32: usize = 0x41;
const FLAGS: usize = 0x25;
const IN_USE: u8 = 1;
const CORRUPT: u8 = 2;

/// Marks a boot sector as that of a volume in use, or as cleanly left.
pub fn mark_in_use(boot: &mut [u8], in_use: bool) {
    mark(boot, IN_USE, in_use);
}

/// Whether the boot sector says that somebody had the volume mounted and did not leave it cleanly.
#[must_use]
pub fn is_in_use(boot: &[u8]) -> bool {
    has(boot, IN_USE)
}

/// Sets or clears the dirty bit.
pub fn mark_corrupt(boot: &mut [u8], corrupt: bool) {
    mark(boot, CORRUPT, corrupt);
}

/// Whether the dirty bit is set.
#[must_use]
pub fn is_corrupt(boot: &[u8]) -> bool {
    has(boot, CORRUPT)
}

/// What to write to a disk that was laid out like this, so that the dirty bit of its volume is set.
/// Nothing where there is no volume.
#[must_use]
pub fn corruption(laid_out: &[Piece], block_bytes: u32) -> Option<Piece> {
    let volume = crate::partition(&laid_out.first()?.bytes)?;
    let at = u64::from(volume.lba) * u64::from(block_bytes);
    let boot = laid_out.iter().find(|piece| piece.offset == at)?;
    let place = flags_at(&boot.bytes);
    Some(Piece {
        offset: at + u64::try_from(place).ok()?,
        bytes: vec![boot.bytes.get(place)? | CORRUPT],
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

/// FAT32 has no number of blocks per table in the short field.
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
        for (mib, flags_at) in [(64, FLAGS), (1024, FLAGS_FAT32)] {
            let disk = crate::Disk {
                blocks: (mib << 20) / 512,
                block_bytes: 512,
                signature: 9,
            };
            let pieces = crate::format(disk, "data", crate::Reserve::Nothing).unwrap();
            let table = crate::partition(&pieces[0].bytes).unwrap();
            let at = u64::from(table.lba) * 512;
            let boot = pieces.iter().find(|piece| piece.offset == at).unwrap();
            let (clean, mut boot) = (boot.bytes.clone(), boot.bytes.clone());
            assert!(
                !is_in_use(&boot) && !is_corrupt(&boot),
                "setup leaves it cleanly"
            );
            mark_in_use(&mut boot, true);
            mark_corrupt(&mut boot, true);
            assert_eq!(boot[flags_at], clean[flags_at] | 3);
            mark_in_use(&mut boot, false);
            assert!(!is_in_use(&boot) && is_corrupt(&boot));
            let corruption = corruption(&pieces, 512).unwrap();
            let at = usize::try_from(corruption.offset - at).unwrap();
            assert_eq!((at, corruption.bytes), (flags_at, vec![boot[flags_at]]));
            mark_corrupt(&mut boot, false);
            assert_eq!(boot, clean);
        }
    }
}
