//! The headers of an `.evtx` file, of its chunks and of their records. Numbers are little-endian.

/// The first bytes of a file.
pub const ELFFILE_MAGIC: [u8; 8] = *b"ElfFile\0";
/// The size of a chunk in bytes.
pub const CHUNK_SIZE: u64 = 64 << 10;
/// The offset of a chunk's first record.
pub const CHUNK_RECORDS_OFFSET: u64 = 512;

/// The header of a file, none of whose fields is needed.
#[derive(Debug)]
pub struct EvtxFileHeader;

impl EvtxFileHeader {
    /// Returns `None` unless the bytes begin with a file's signature.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        bytes.starts_with(&ELFFILE_MAGIC).then_some(Self)
    }
}

/// The header of a chunk.
#[derive(Debug)]
pub struct EvtxChunkHeader {
    /// The offset in the chunk at which its records end.
    pub free_space_offset: u32,
}

impl EvtxChunkHeader {
    /// Returns `None` unless the bytes begin with a valid header.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let free_space_offset = u32::from_le_bytes(field(bytes, 48)?);
        let fits = (CHUNK_RECORDS_OFFSET..=CHUNK_SIZE).contains(&free_space_offset.into());
        (fits && bytes.starts_with(b"ElfChnk\0")).then_some(Self { free_space_offset })
    }
}

/// The header of a record.
#[derive(Debug)]
pub struct EvtxRecordHeader {
    /// The record's size in bytes, with this header.
    pub size: u32,
    /// The record's number in its log.
    pub record_id: u64,
    /// The time at which it was written, as a `FILETIME`.
    pub timestamp: u64,
}

impl EvtxRecordHeader {
    /// Returns `None` unless the bytes begin with a valid header.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let header = Self {
            size: u32::from_le_bytes(field(bytes, 4)?),
            record_id: u64::from_le_bytes(field(bytes, 8)?),
            timestamp: u64::from_le_bytes(field(bytes, 16)?),
        };
        let fits = (24..=CHUNK_SIZE).contains(&header.size.into());
        (fits && bytes.starts_with(b"**\0\0")).then_some(header)
    }
}

fn field<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}
