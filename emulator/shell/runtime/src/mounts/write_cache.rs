//! A volatile cache for the latest small write to a disk.
//!
//! A database commit is a small write and a flush. Held until the flush, the write becomes one
//! WRITE with FUA, which saves one of two round trips to the target. This is safe, because the
//! kernel assumes anyway that a loop device has a volatile write cache.

use std::io;

use shares::BlockDisk;

/// The capacity of the cache.
const BYTES_MAX: usize = 64 << 10;

/// A disk with the cache in front of it.
pub(super) struct WriteCache<D> {
    disk: D,
    /// The first block of `held`.
    lba: u64,
    /// Consecutive blocks not yet written to the disk. They stay cached if the write fails, so that
    /// no later flush can succeed without them.
    held: Vec<u8>,
    /// Whether the disk may have unflushed writes. True at first, because the disk's previous owner
    /// may have left some.
    needs_sync: bool,
}

impl<D: BlockDisk> WriteCache<D> {
    pub(super) fn new(disk: D) -> Self {
        Self {
            disk,
            lba: 0,
            held: Vec::new(),
            needs_sync: true,
        }
    }

    /// Returns the first block after `bytes` written at `lba`.
    fn end(&self, lba: u64, bytes: &[u8]) -> u64 {
        lba + bytes.len() as u64 / u64::from(self.block_bytes())
    }

    fn write_back(&mut self) -> io::Result<()> {
        if !self.held.is_empty() {
            self.needs_sync = true;
            self.disk.write(self.lba, &self.held)?;
            self.held.clear();
        }
        Ok(())
    }
}

impl<D: BlockDisk> BlockDisk for WriteCache<D> {
    fn block_bytes(&self) -> u32 {
        self.disk.block_bytes()
    }

    fn blocks(&self) -> u64 {
        self.disk.blocks()
    }

    fn read(&mut self, lba: u64, into: &mut [u8]) -> io::Result<()> {
        if lba < self.end(self.lba, &self.held) && self.lba < self.end(lba, into) {
            self.write_back()?;
        }
        self.disk.read(lba, into)
    }

    fn write(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
        if lba != self.end(self.lba, &self.held) || self.held.len() + from.len() > BYTES_MAX {
            self.write_back()?;
            self.lba = lba;
        }
        if from.len() > BYTES_MAX {
            self.needs_sync = true;
            return self.disk.write(lba, from);
        }
        self.held.extend_from_slice(from);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        if self.needs_sync {
            self.write_back()?;
            self.disk.sync()?;
            self.needs_sync = false;
        } else if !self.held.is_empty() {
            self.disk.write_durably(self.lba, &self.held)?;
            self.held.clear();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use base::Rng;

    use super::*;

    const BLOCK: usize = 4_096;
    const BLOCKS: usize = 40;

    /// A disk with a volatile cache of its own, which counts its commands.
    struct Model {
        cached: Vec<u8>,
        durable: Vec<u8>,
        commands: usize,
        refuses: bool,
    }

    impl Model {
        fn command(&mut self) -> io::Result<()> {
            self.commands += 1;
            match self.refuses {
                true => Err(io::ErrorKind::PermissionDenied.into()),
                false => Ok(()),
            }
        }
    }

    fn range(lba: u64, bytes: &[u8]) -> std::ops::Range<usize> {
        let start = usize::try_from(lba).unwrap() * BLOCK;
        start..start + bytes.len()
    }

    impl BlockDisk for Model {
        fn block_bytes(&self) -> u32 {
            4_096
        }

        fn blocks(&self) -> u64 {
            BLOCKS as u64
        }

        fn read(&mut self, lba: u64, into: &mut [u8]) -> io::Result<()> {
            self.command()?;
            into.copy_from_slice(&self.cached[range(lba, into)]);
            Ok(())
        }

        fn write(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
            self.command()?;
            self.cached[range(lba, from)].copy_from_slice(from);
            Ok(())
        }

        fn sync(&mut self) -> io::Result<()> {
            self.command()?;
            self.durable.clone_from(&self.cached);
            Ok(())
        }

        fn write_durably(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
            self.write(lba, from)?;
            self.durable[range(lba, from)].copy_from_slice(from);
            Ok(())
        }
    }

    fn cache() -> WriteCache<Model> {
        WriteCache::new(Model {
            cached: vec![0; BLOCKS * BLOCK],
            durable: vec![0; BLOCKS * BLOCK],
            commands: 0,
            refuses: false,
        })
    }

    #[test]
    fn a_commit_is_one_command() {
        let mut cache = cache();
        cache.sync().unwrap();
        cache.write(3, &[1; BLOCK]).unwrap();
        cache.write(4, &[2; BLOCK]).unwrap();
        cache.sync().unwrap();
        assert_eq!(cache.disk.commands, 2);
    }

    #[test]
    fn reads_see_and_flushes_keep_every_write_that_was_accepted() {
        let mut cache = cache();
        let mut rng = Rng::new(1, 1);
        let mut expected = vec![0; BLOCKS * BLOCK];
        for fill in (0..=u8::MAX).cycle().take(5_000) {
            let blocks = [1, 1, 2, 9, 20][usize::try_from(rng.below(5)).unwrap()];
            let lba = rng.below(6);
            let mut data = vec![fill; blocks * BLOCK];
            cache.disk.refuses = rng.below(8) == 0;
            match rng.below(3) {
                0 if cache.write(lba, &data).is_ok() => {
                    expected[range(lba, &data)].copy_from_slice(&data);
                }
                1 if cache.read(lba, &mut data).is_ok() => {
                    assert!(data == expected[range(lba, &data)]);
                }
                2 if cache.sync().is_ok() => assert!(cache.disk.durable == expected),
                _ => {}
            }
        }
    }
}
