//! Checks that the lab may use a LUN of an external iSCSI target (one that the lab does not run),
//! and writes the disk's initial image to the LUN.

use std::fs::File;
use std::os::unix::fs::FileExt;

use lab_file::model::Overwrite;
use scsi::{Capacity, Command, Lun};

use super::session::Session;

/// The size of one read or write in bytes; few targets limit a transfer to less.
const CHUNK_BYTES: u32 = 256 << 10;

/// A disk of the lab at its external target. Errors are sentences for the user.
pub(super) struct Unit<'a> {
    pub(super) session: &'a mut Session,
    pub(super) disk: &'a lab_plan::Disk,
    pub(super) overwrite: &'a [Overwrite],
}

impl Unit<'_> {
    /// Checks, by reads only, that a LUN has the described size, and no keys or data that the lab
    /// may not destroy.
    pub(super) fn check(&mut self) -> Result<(), String> {
        let lun = self.disk.lun;
        self.check_size()?;
        let keys = self.session.keys(Lun(lun))?;
        if !keys.is_empty() && !self.overwrite.contains(&Overwrite::Keys) {
            let keys: Vec<String> = keys
                .iter()
                .map(|it| format!("{:#018x}", it.value()))
                .collect();
            return Err(format!(
                "LUN {lun} has reservation keys ({}), so a cluster may be using it; to remove \
                 them, add `keys` to `overwrite`",
                keys.join(", ")
            ));
        }
        if self.overwrite.contains(&Overwrite::Data) {
            return Ok(());
        }
        self.first_data()?.map_or(Ok(()), |offset| {
            Err(format!(
                "LUN {lun} holds data at byte {offset}; to erase it, add `data` to `overwrite`"
            ))
        })
    }

    /// Makes the LUN equal to an image of its size.
    pub(super) fn write_image(&mut self, image: &File) -> Result<(), String> {
        let lun = Lun(self.disk.lun);
        if self.overwrite.contains(&Overwrite::Keys) {
            self.session.remove_keys(lun, |_| true)?;
        }
        for (lba, blocks) in self.chunks() {
            let mut data = self.zeros(blocks);
            let read = image.read_exact_at(&mut data, self.offset(lba));
            read.map_err(|why| format!("cannot read the image of LUN {}: {why}", lun.0))?;
            // Without `overwrite: data` the LUN was checked to be all zeros. Chunks that already
            // match are not written, so a thin LUN stays thin.
            let present = match self.overwrite.contains(&Overwrite::Data) {
                true => self.read(lba, blocks)?,
                false => self.zeros(blocks),
            };
            if data != present {
                let write = Command::Write {
                    lba,
                    blocks,
                    data,
                    fua: false,
                };
                self.session.execute(lun, "write to", &write)?;
            }
        }
        self.session
            .execute(lun, "flush", &Command::SynchronizeCache)
            .map(drop)
    }

    fn check_size(&mut self) -> Result<(), String> {
        let lab_plan::Disk {
            lun,
            blocks,
            block_bytes,
            ..
        } = *self.disk;
        let data = self
            .session
            .execute(Lun(lun), "read the size of", &Command::ReadCapacity16)?;
        let found = Capacity::parse(&data).map_err(|why| why.to_string())?;
        if found
            == (Capacity {
                blocks,
                block_bytes,
            })
        {
            return Ok(());
        }
        Err(format!(
            "LUN {lun} has {} bytes in blocks of {}, and the lab file says {} in blocks of \
             {block_bytes}; check its `number`, `size` and `block`",
            found.blocks.saturating_mul(found.block_bytes.into()),
            found.block_bytes,
            self.offset(blocks),
        ))
    }

    /// Returns the offset of the first byte that is not zero.
    fn first_data(&mut self) -> Result<Option<u64>, String> {
        for (lba, blocks) in self.chunks() {
            let data = self.read(lba, blocks)?;
            if data != self.zeros(blocks) {
                let within = data.iter().position(|it| *it != 0).unwrap_or(data.len());
                return Ok(Some(self.offset(lba) + within as u64));
            }
        }
        Ok(None)
    }

    fn read(&mut self, lba: u64, blocks: u32) -> Result<Vec<u8>, String> {
        let block_bytes = self.disk.block_bytes;
        let read = Command::Read {
            lba,
            blocks,
            block_bytes,
        };
        self.session.execute(Lun(self.disk.lun), "read", &read)
    }

    /// Iterates over the chunks of the LUN, each as its first block and number of blocks.
    fn chunks(&self) -> impl Iterator<Item = (u64, u32)> + use<> {
        let all = self.disk.blocks;
        let most = CHUNK_BYTES / self.disk.block_bytes;
        let piece = move |lba| {
            (
                lba,
                u32::try_from(all - lba).map_or(most, |it| it.min(most)),
            )
        };
        (0..all).step_by(most as usize).map(piece)
    }

    fn zeros(&self, blocks: u32) -> Vec<u8> {
        vec![0; (blocks * self.disk.block_bytes) as usize]
    }

    fn offset(&self, lba: u64) -> u64 {
        lba * u64::from(self.disk.block_bytes)
    }
}
