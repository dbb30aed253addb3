//! Mounting the volume of a disk that comes online: one whose dirty bit is set is checked and
//! repaired first, or not, as the properties of the disk say.
//!
//! Facts: reference section 2.1 (SkipChkdsk, ConditionalMount, DiskRunChkDsk). What there is to
//! repair here is the mark itself: the root was listed before, and a volume whose root cannot be
//! listed is not mounted. A check takes as long as its reads and writes.

use base::VolumeFault;
use scsi::{Command, Outcome};
use volume::{Root, mark_corrupt};

use super::disk::{Disk, Purpose};
use super::{PAGE_BYTES, Repair};

/// How far a repair is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RepairStep {
    /// Reading the boot sector of the volume that begins at this block.
    Boot { lba: u64, repair: Repair },
    /// Writing it without the mark.
    Clean { repair: Repair },
}

impl Disk {
    /// The root of a volume that is about to be mounted was listed. True if something has to happen
    /// before it can be.
    pub(super) fn begins_repair(&mut self, root: &Root) -> bool {
        let Some(repair) = self.mounting.take().filter(|_| root.is_corrupt) else {
            return false;
        };
        match repair {
            Repair::Never => return false,
            Repair::StaysOffline => self.unusable(VolumeFault::Corrupt),
            Repair::OrNotMounted | Repair::IfPossible => {
                self.say_of_volume(VolumeFault::Repaired);
                let lba = root.boot_lba;
                let command = Command::Read {
                    lba,
                    blocks: 1,
                    block_bytes: self.block_bytes.unwrap_or(PAGE_BYTES),
                };
                self.send(Purpose::Repair(RepairStep::Boot { lba, repair }), command);
            }
        }
        true
    }

    /// A step of the repair ended.
    pub(super) fn repair_step_done(&mut self, step: RepairStep, outcome: &Outcome) {
        match (step, outcome.good()) {
            (RepairStep::Boot { lba, repair }, Some(data)) => {
                let mut data = data.to_vec();
                mark_corrupt(&mut data, false);
                let command = Command::Write {
                    lba,
                    blocks: 1,
                    data,
                    fua: true,
                };
                self.send(Purpose::Repair(RepairStep::Clean { repair }), command);
            }
            (RepairStep::Clean { .. }, Some(_)) => self.list(),
            (RepairStep::Boot { repair, .. } | RepairStep::Clean { repair }, None) => {
                match repair {
                    Repair::OrNotMounted => self.unusable(VolumeFault::Corrupt),
                    _ => self.list(),
                }
            }
        }
    }
}
