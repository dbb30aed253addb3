//! Server-side copy between two files, without sending the data through the client (MS-SMB2
//! 2.2.31.1, 2.2.32.1, 2.2.32.3 and 3.3.5.15.6).

use std::io;

use smb_server::wire::messages::{FileId, ReadRequest, WriteRequest};

use super::control::Control;
use super::link::Way;
use super::message::{HEADER_BYTES, Header, command, number, request, status};

/// Windows Server's limits on chunks per request, bytes per chunk, and bytes per request (MS-SMB2
/// 3.3.3).
const CHUNKS_MAX: u32 = 256;
const CHUNK_BYTES_MAX: u32 = 1 << 20;
const BYTES_MAX: u32 = 16 << 20;

/// The size of each read and write: the most that one credit covers.
const PIECE: u32 = 64 << 10;

/// The layout of a request: the resume key's size, the offset of the chunks, and a chunk's size.
const KEY_BYTES: usize = 24;
const CHUNKS: usize = 32;
const CHUNK_BYTES: usize = 24;

/// Length of the answer that has a resume key.
pub(super) const RESUME_KEY_BYTES: u64 = 32;

/// An open file at the backend (the SMB library behind the proxy): its file id, and the tree id of
/// its share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct File {
    id: FileId,
    tree: u64,
}

impl File {
    fn new(id: &[u8], tree: u64) -> Self {
        let id = FileId::new(number(id, 0, 8), number(id, 8, 8));
        Self { id, tree }
    }
}

/// Returns the key by which a client names a file as the source of a copy, with an empty context.
pub(super) fn resume_key(file: &[u8], tree: u64) -> Vec<u8> {
    [file, &tree.to_le_bytes(), &[0; 8]].concat()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Chunk {
    from: u64,
    to: u64,
    length: u32,
}

/// The source, target and chunks of a copy.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct CopyRequest {
    source: File,
    target: File,
    chunks: Vec<Chunk>,
}

/// The progress of a copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Copied {
    chunks: u32,
    /// The bytes copied of the incomplete chunk.
    chunk_bytes: u32,
    bytes: u32,
}

impl Copied {
    /// The length of the encoded progress in a response.
    pub(super) const BYTES: u64 = 12;
    /// The server's limits, which are returned to a client that exceeds them.
    pub(super) const LIMITS: Self = Self {
        chunks: CHUNKS_MAX,
        chunk_bytes: CHUNK_BYTES_MAX,
        bytes: BYTES_MAX,
    };

    pub(super) fn bytes(self) -> Vec<u8> {
        let words = [self.chunks, self.chunk_bytes, self.bytes];
        words.map(u32::to_le_bytes).concat()
    }
}

impl CopyRequest {
    /// Parses a request. Returns `None` if it is truncated or exceeds the limits.
    pub(super) fn read(control: &Control<'_>, tree: u64) -> Option<Self> {
        let input = control.input;
        let count = u32::try_from(number(input, KEY_BYTES, 4)).ok()?;
        let all = input.get(CHUNKS..)?.chunks_exact(CHUNK_BYTES);
        let all = all.map(|it| Chunk {
            from: number(it, 0, 8),
            to: number(it, 8, 8),
            length: u32::try_from(number(it, 16, 4)).unwrap_or(u32::MAX),
        });
        let chunks: Vec<Chunk> = all.take(usize::try_from(count).ok()?).collect();
        let fits = |it: &Chunk| (1..=CHUNK_BYTES_MAX).contains(&it.length);
        let bytes: u64 = chunks.iter().map(|it| u64::from(it.length)).sum();
        let is_whole = u32::try_from(chunks.len()) == Ok(count) && count <= CHUNKS_MAX;
        let is_taken = is_whole && chunks.iter().all(fits) && bytes <= u64::from(BYTES_MAX);
        is_taken.then(|| Self {
            source: File::new(input, number(input, 16, 8)),
            target: File::new(control.file, tree),
            chunks,
        })
    }

    /// Copies chunk by chunk. Returns the status of the first chunk that fails, or success, and the
    /// progress.
    pub(super) async fn carry_out(&self, way: &Way) -> io::Result<(u32, Copied)> {
        let mut copied = Copied::default();
        for chunk in &self.chunks {
            while copied.chunk_bytes < chunk.length {
                let done = u64::from(copied.chunk_bytes);
                let piece = PIECE.min(chunk.length - copied.chunk_bytes);
                let from = chunk.from.saturating_add(done);
                let to = chunk.to.saturating_add(done);
                match self.copy_piece(way, from, to, piece).await? {
                    Ok(0) => return Ok((status::INSUFFICIENT_RESOURCES, copied)),
                    Ok(count) => {
                        copied.chunk_bytes += count;
                        copied.bytes += count;
                    }
                    Err(status) => return Ok((status, copied)),
                }
            }
            copied.chunks += 1;
            copied.chunk_bytes = 0;
        }
        Ok((status::SUCCESS, copied))
    }

    /// Copies at most `length` bytes. Returns the count, or the error status for the client.
    async fn copy_piece(
        &self,
        way: &Way,
        from: u64,
        to: u64,
        length: u32,
    ) -> io::Result<Result<u32, u32>> {
        let data = match read(way, self.source, from, length).await? {
            // The source is closed, so the resume key is invalid.
            Err(status::FILE_CLOSED | status::NETWORK_NAME_DELETED) => {
                return Ok(Err(status::OBJECT_NAME_NOT_FOUND));
            }
            // The source ends before the chunk does.
            Err(status::END_OF_FILE) => return Ok(Err(status::INVALID_VIEW_SIZE)),
            Err(status) => return Ok(Err(status)),
            Ok(data) if data.is_empty() => return Ok(Err(status::INVALID_VIEW_SIZE)),
            Ok(data) => data,
        };
        write(way, self.target, to, data).await
    }
}

async fn read(way: &Way, file: File, offset: u64, length: u32) -> io::Result<Result<Vec<u8>, u32>> {
    let asked = ReadRequest {
        structure_size: 49,
        padding: 80,
        flags: 0,
        length,
        offset,
        file_id: file.id,
        minimum_count: 0,
        channel: 0,
        remaining_bytes: 0,
        read_channel_info_offset: 0,
        read_channel_info_length: 0,
        // The buffer must have one byte, which is ignored (MS-SMB2 2.2.19).
        buffer: vec![0],
    };
    let mut body = Vec::new();
    asked.write_to(&mut body).map_err(io::Error::other)?;
    let answer = ask(way, command::READ, file, &body).await?;
    Ok(answer.map(|answer| {
        let place = |at, length| usize::try_from(number(&answer, HEADER_BYTES + at, length));
        let start = place(2, 1).unwrap_or(0);
        let length = place(4, 4).unwrap_or(0);
        let data = answer.get(start..start.saturating_add(length));
        data.unwrap_or_default().to_vec()
    }))
}

async fn write(way: &Way, file: File, offset: u64, data: Vec<u8>) -> io::Result<Result<u32, u32>> {
    let asked = WriteRequest {
        structure_size: 49,
        data_offset: WriteRequest::STANDARD_DATA_OFFSET,
        length: u32::try_from(data.len()).map_err(io::Error::other)?,
        offset,
        file_id: file.id,
        channel: 0,
        remaining_bytes: 0,
        write_channel_info_offset: 0,
        write_channel_info_length: 0,
        flags: 0,
        data,
    };
    let mut body = Vec::new();
    asked.write_to(&mut body).map_err(io::Error::other)?;
    let answer = ask(way, command::WRITE, file, &body).await?;
    let count = |answer: Vec<u8>| u32::try_from(number(&answer, HEADER_BYTES + 4, 4));
    Ok(answer.map(|answer| count(answer).unwrap_or_default()))
}

async fn ask(way: &Way, command: u64, file: File, body: &[u8]) -> io::Result<Result<Vec<u8>, u32>> {
    let mut asked = request(command, 0, 0, body);
    Header::TreeId.write(&mut asked, file.tree);
    let answer = way.ask(asked).await?;
    let status = u32::try_from(Header::Status.read(&answer)).unwrap_or_default();
    Ok(match status {
        status::SUCCESS => Ok(answer),
        status => Err(status),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_copy_request(count: u32, chunks: &[(u64, u64, u32)]) -> Option<CopyRequest> {
        let mut input = resume_key(&[7; 16], 3)[..KEY_BYTES].to_vec();
        input.extend([count.to_le_bytes(), [0; 4]].concat());
        for (from, to, length) in chunks {
            let offsets = [from.to_le_bytes(), to.to_le_bytes()].concat();
            input.extend([&offsets[..], &length.to_le_bytes(), &[0; 4]].concat());
        }
        let control = Control {
            code: 0,
            file: &[9; 16],
            input: &input,
            room: Copied::BYTES,
        };
        CopyRequest::read(&control, 4)
    }

    #[test]
    fn an_order_is_read_unless_it_is_more_than_the_server_takes() {
        let copy_request = read_copy_request(2, &[(1, 2, 3), (4, 5, 6)]).unwrap();
        assert_eq!((copy_request.source.tree, copy_request.target.tree), (3, 4));
        assert_eq!(copy_request.chunks.len(), 2);
        let most = vec![(0, 0, CHUNK_BYTES_MAX); 17];
        assert!(read_copy_request(16, &most[..16]).is_some());
        assert!(read_copy_request(17, &most).is_none());
        assert!(read_copy_request(1, &[(0, 0, 0)]).is_none());
        assert!(read_copy_request(2, &[(0, 0, 1)]).is_none());
        assert!(read_copy_request(257, &vec![(0, 0, 1); 257]).is_none());
    }
}
