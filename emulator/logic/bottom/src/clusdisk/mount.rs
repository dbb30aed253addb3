//! Repairs a volume whose dirty bit is set before it is mounted, if the disk's properties say so.
//!
//! Facts: reference section 2.1 (SkipChkdsk, ConditionalMount, DiskRunChkDsk). A repair here only
//! clears the dirty bit: the root directory was listed before, and a volume whose root cannot be
//! listed is not mounted. A repair takes as long as its reads and writes.

use base::VolumeFault;
use scsi::{Command, Outcome};
use volume::{Root, mark_corrupt};

use super::disk::{Disk, Purpose};
use super::{PAGE_BYTES, Repair};

/// The command that a repair is waiting for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RepairStep {
    /// Reading the boot sector of the volume that begins at this block.
    Boot { lba: u64, repair: Repair },
    /// Writing the boot sector without the dirty bit.
    Clean { repair: Repair },
}

impl Disk {
    /// Applies the repair policy to a volume that is about to be mounted. Returns true if the mount
    /// has to wait for a repair, or has failed.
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

    /// Continues a repair after one of its commands has ended.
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
