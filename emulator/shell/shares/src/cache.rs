//! A cache of a partition's blocks, which turns the small reads and writes of the file system into
//! few large commands.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::ops::Range;

use crate::disk::BlockDisk;

/// The number of blocks in a chunk, which has a bit for each.
const CHUNK_BLOCKS: u64 = u128::BITS as u64;
/// The size above which the cache drops its unchanged blocks, in bytes.
const BYTES_MAX: usize = 32 << 20;
/// The most chunks that one read takes ahead, once reads have followed each other.
const AHEAD_MAX: u64 = 16;

struct Chunk {
    bytes: Vec<u8>,
    /// The blocks that have been read or written.
    valid: u128,
}

/// The place of a changed block among the writes, which decides what a crash between them leaves.
#[derive(Clone, Copy)]
#[repr(u64)]
pub(crate) enum WriteOrder {
    /// For an entry that gives clusters up, so that no file has free clusters.
    First = 0,
    /// For the old entry of a renamed file, so that the file always has a name.
    Last = u64::MAX,
}

/// The cache. Writes reach the disk only at [`Self::write_out`].
pub(crate) struct Cache {
    disk: Box<dyn BlockDisk>,
    block_bytes: usize,
    /// The blocks of the partition on the disk. All other block numbers count from its start.
    partition: Range<u64>,
    chunks: BTreeMap<u64, Chunk>,
    /// The runs of changed blocks by their start, each with its end and the number of its last
    /// change.
    changed: BTreeMap<u64, (u64, u64)>,
    changes: u64,
    /// The blocks of the last read from the disk.
    last_read: Range<u64>,
    read_end: u64,
    is_synced: bool,
}

impl Cache {
    pub(crate) fn new(disk: Box<dyn BlockDisk>, partition: Range<u64>) -> Self {
        Self {
            block_bytes: disk.block_bytes() as usize,
            disk,
            partition,
            chunks: BTreeMap::new(),
            changed: BTreeMap::new(),
            changes: 0,
            last_read: 0..0,
            read_end: 0,
            is_synced: true,
        }
    }

    /// Returns the size of the partition in bytes.
    pub(crate) fn size(&self) -> u64 {
        self.blocks() * self.block_bytes as u64
    }

    fn blocks(&self) -> u64 {
        self.partition.end - self.partition.start
    }

    /// Returns the block at a byte offset, and the offset within its chunk.
    fn locate(&self, at: u64) -> (u64, usize) {
        let block_bytes = self.block_bytes as u64;
        let within = at % (CHUNK_BLOCKS * block_bytes);
        (
            at / block_bytes,
            usize::try_from(within).unwrap_or_default(),
        )
    }

    fn valid_chunk(&self, block: u64) -> Option<&Chunk> {
        let chunk = self.chunks.get(&(block / CHUNK_BLOCKS))?;
        (chunk.valid >> (block % CHUNK_BLOCKS) & 1 == 1).then_some(chunk)
    }

    /// Reads from a byte offset within the partition; returns how many bytes were read.
    pub(crate) fn read(&mut self, at: u64, into: &mut [u8]) -> io::Result<usize> {
        let (block, within) = self.locate(at);
        let Some(chunk) = self.valid_chunk(block) else {
            self.fetch(block)?;
            return self.read(at, into);
        };
        let blocks = (chunk.valid >> (block % CHUNK_BLOCKS)).trailing_ones() as usize;
        let count = (blocks * self.block_bytes - within % self.block_bytes).min(into.len());
        into[..count].copy_from_slice(&chunk.bytes[within..within + count]);
        self.read_end = at + count as u64;
        Ok(count)
    }

    /// Returns the byte offset at which the last read has ended.
    pub(crate) fn read_end(&self) -> u64 {
        self.read_end
    }

    /// Writes at a byte offset within the partition; returns how many bytes were written.
    pub(crate) fn write(&mut self, at: u64, from: &[u8]) -> io::Result<usize> {
        self.make_room();
        let (block, within) = self.locate(at);
        let size = self.block_bytes;
        let (count, blocks) = if within % size == 0 && from.len() >= size {
            let blocks = ((from.len() / size) as u64).min(CHUNK_BLOCKS - block % CHUNK_BLOCKS);
            (usize::try_from(blocks).unwrap_or_default() * size, blocks)
        } else {
            if self.valid_chunk(block).is_none() {
                self.fetch(block)?;
            }
            (from.len().min(size - within % size), 1)
        };
        let chunk = self.chunk(block);
        chunk.bytes[within..within + count].copy_from_slice(&from[..count]);
        chunk.valid |= u128::MAX >> (CHUNK_BLOCKS - blocks) << (block % CHUNK_BLOCKS);
        self.note_change(block..block + blocks);
        Ok(count)
    }

    fn chunk(&mut self, block: u64) -> &mut Chunk {
        let bytes = u128::BITS as usize * self.block_bytes;
        let empty = || Chunk {
            bytes: vec![0; bytes],
            valid: 0,
        };
        let entry = self.chunks.entry(block / CHUNK_BLOCKS);
        entry.or_insert_with(empty)
    }

    fn note_change(&mut self, mut blocks: Range<u64>) {
        while let Some((&start, &(end, _))) = self.changed.range(..=blocks.end).next_back()
            && end >= blocks.start
        {
            self.changed.remove(&start);
            blocks = start.min(blocks.start)..end.max(blocks.end);
        }
        self.changes += 1;
        let run = (blocks.end, self.changes);
        self.changed.insert(blocks.start, run);
    }

    /// Gives the changed block at a byte offset its turn in the next [`Self::write_out`].
    pub(crate) fn order(&mut self, at: u64, turn: WriteOrder) {
        let (block, _) = self.locate(at);
        if let Some((_, (end, change))) = self.changed.range_mut(..=block).next_back()
            && block < *end
        {
            *change = turn as u64;
        }
    }

    fn make_room(&mut self) {
        if self.chunks.len() * u128::BITS as usize * self.block_bytes >= BYTES_MAX {
            self.chunks.retain(|number, _| {
                let last = self
                    .changed
                    .range(..(number + 1) * CHUNK_BLOCKS)
                    .next_back();
                last.is_some_and(|(_, (end, _))| *end > number * CHUNK_BLOCKS)
            });
        }
    }

    /// Reads a block with the rest of its chunk, and more if it follows the last read.
    fn fetch(&mut self, first: u64) -> io::Result<()> {
        self.make_room();
        let chunks = match first == self.last_read.end {
            true => (first - self.last_read.start).div_ceil(CHUNK_BLOCKS) * 2,
            false => 1,
        };
        let end = (first / CHUNK_BLOCKS + chunks.clamp(1, AHEAD_MAX)) * CHUNK_BLOCKS;
        let blocks = first..end.min(self.blocks());
        let size = self.block_bytes;
        if blocks.is_empty() {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        let mut bytes = vec![0; blocks.clone().count() * size];
        self.disk.read(self.partition.start + first, &mut bytes)?;
        for (block, bytes) in blocks.clone().zip(bytes.chunks(size)) {
            let (_, within) = self.locate(block * size as u64);
            let bit = block % CHUNK_BLOCKS;
            let chunk = self.chunk(block);
            if chunk.valid >> bit & 1 == 0 {
                chunk.bytes[within..within + size].copy_from_slice(bytes);
                chunk.valid |= 1 << bit;
            }
        }
        self.last_read = blocks;
        Ok(())
    }

    /// Writes the changed blocks, those of the latest change after all others, so that a directory
    /// entry follows the data that it names. After an error all changes are dropped.
    pub(crate) fn write_out(&mut self) -> io::Result<()> {
        self.write_changes().inspect_err(|_| self.clear())
    }

    fn write_changes(&mut self) -> io::Result<()> {
        let mut changed = Vec::from_iter(std::mem::take(&mut self.changed));
        changed.sort_by_key(|(_, (_, change))| *change);
        let is_first = |(_, (_, change)): &(u64, (u64, u64))| *change == WriteOrder::First as u64;
        let first = changed.partition_point(is_first);
        let mut runs = Vec::new();
        for (start, (end, _)) in changed {
            let mut bytes = vec![0; (start..end).count() * self.block_bytes];
            let mut done = 0;
            while done < bytes.len() {
                let at = start * self.block_bytes as u64 + done as u64;
                done += self.read(at, &mut bytes[done..])?;
            }
            runs.push((self.partition.start + start, bytes));
        }
        self.is_synced &= runs.is_empty();
        let (first, rest) = runs.split_at(first);
        let (earlier, latest) = rest.split_at(rest.len().saturating_sub(1));
        self.disk.write_together(first)?;
        self.disk.write_together(earlier)?;
        self.disk.write_together(latest)
    }

    /// Makes all writes durable. Fails if this node has lost the disk.
    pub(crate) fn sync(&mut self) -> io::Result<()> {
        self.write_out()?;
        self.disk.sync()?;
        self.is_synced = true;
        Ok(())
    }

    /// Returns whether all writes are durable.
    pub(crate) fn is_synced(&self) -> bool {
        self.is_synced && !self.has_changes()
    }

    pub(crate) fn has_changes(&self) -> bool {
        !self.changed.is_empty()
    }

    /// Drops all blocks, with changes that were not written out.
    pub(crate) fn clear(&mut self) {
        self.chunks.clear();
        self.changed.clear();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use parking_lot::Mutex;

    use super::*;

    /// The bytes of a disk, and the first block of each write.
    #[derive(Clone)]
    struct Memory(Arc<Mutex<(Vec<u8>, Vec<u64>)>>);

    impl BlockDisk for Memory {
        fn block_bytes(&self) -> u32 {
            512
        }
        fn blocks(&self) -> u64 {
            1_000
        }
        fn read(&mut self, lba: u64, into: &mut [u8]) -> io::Result<()> {
            let at = usize::try_from(lba).unwrap() * 512;
            into.copy_from_slice(&self.0.lock().0[at..][..into.len()]);
            Ok(())
        }
        fn write(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
            let at = usize::try_from(lba).unwrap() * 512;
            let mut disk = self.0.lock();
            disk.0[at..][..from.len()].copy_from_slice(from);
            disk.1.push(lba);
            Ok(())
        }
        fn sync(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn cache() -> (Cache, Memory) {
        let disk = Memory(Arc::new(Mutex::new((vec![7; 512_000], Vec::new()))));
        (Cache::new(Box::new(disk.clone()), 10..1_000), disk)
    }

    fn write_all(cache: &mut Cache, at: usize, bytes: &[u8]) {
        let mut done = 0;
        while done < bytes.len() {
            done += cache.write((at + done) as u64, &bytes[done..]).unwrap();
        }
    }

    #[test]
    fn neighbours_are_written_together_and_the_latest_change_last() {
        let (mut cache, disk) = cache();
        write_all(&mut cache, 3, &[1]);
        for cluster in 0..40 {
            write_all(&mut cache, 51_200 + cluster * 4_096, &[2; 4_096]);
        }
        write_all(&mut cache, 4, &[1]);
        cache.write_out().unwrap();
        assert_eq!(disk.0.lock().1, [110, 10]);
    }

    #[test]
    fn any_reads_and_writes_agree_with_a_plain_array() {
        let (mut cache, disk) = cache();
        let mut random = base::Rng::new(1, 1);
        let mut expected = vec![7; 990 * 512];
        let mut below = |end: usize| usize::try_from(random.below(end as u64)).unwrap();
        for round in 0..600_usize {
            let at = below(expected.len());
            let count = 1 + below([600, 90_000][round % 2].min(expected.len() - at));
            if below(2) == 0 {
                expected[at..at + count].fill(round.to_le_bytes()[0]);
                write_all(&mut cache, at, &expected[at..at + count]);
            } else {
                let mut found = vec![0; count];
                let count = cache.read(at as u64, &mut found).unwrap();
                assert!(count > 0 && found[..count] == expected[at..at + count]);
            }
            if below(20) == 0 {
                cache.write_out().unwrap();
                cache.clear();
            }
        }
        cache.sync().unwrap();
        assert!(disk.0.lock().0[5_120..] == expected);
    }
}
