//! The requests and replies between the members and the coordinator of a shared volume.

use base::{DiskId, Incarnation, NodeId};
use wire::{Codec, checksum};

/// The magic that starts each datagram: `LAV` and the version.
const MAGIC: [u8; 4] = *b"LAV\x01";
/// The maximum size of a read or write. Such a datagram fits into a socket's default buffer.
pub(super) const TRANSFER_MAX: u32 = 128 << 10;
/// The root directory; FUSE uses the same inode number.
pub(super) const ROOT: FileId = FileId(1);

/// The id of a file, directory or symbolic link. It stays the same when the coordinator changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FileId(pub u64);

/// A name in a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub directory: FileId,
    pub name: Vec<u8>,
}

/// File attributes as in stat(2); times are nanoseconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Attributes {
    pub mode: u32,
    pub user: u32,
    pub group: u32,
    pub size: u64,
    pub blocks: u64,
    pub modified: u64,
    pub changed: u64,
}

/// The attributes to set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Change {
    pub mode: Option<u32>,
    pub user: Option<u32>,
    pub group: Option<u32>,
    pub size: Option<u64>,
    pub modified: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LockKind {
    Shared,
    Exclusive,
    Unlock,
}

/// A lock on the bytes from `first` to `last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lock {
    pub file: FileId,
    /// The node, and its kernel's lock owner id.
    pub holder: (NodeId, u64),
    pub first: u64,
    pub last: u64,
    pub kind: LockKind,
}

/// A directory entry, with the position at which the listing continues.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Listed {
    pub name: Vec<u8>,
    pub file: FileId,
    pub mode: u32,
    pub next: u64,
}

/// A request to the file system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum FileRequest {
    Lookup(Entry),
    Stat(FileId),
    Set(FileId, Change),
    /// Creates a file. The member chooses the id, so a repeated request recognises its own file.
    Create {
        entry: Entry,
        file: FileId,
        mode: u32,
        owner: (u32, u32),
        target: Vec<u8>,
    },
    Remove(Entry),
    Rename {
        from: Entry,
        to: Entry,
        may_replace: bool,
    },
    List {
        directory: FileId,
        from: u64,
    },
    ReadLink(FileId),
    Read {
        file: FileId,
        offset: u64,
        size: u32,
    },
    /// Writes at an offset, or appends if there is none.
    Write {
        file: FileId,
        offset: Option<u64>,
        data: Vec<u8>,
        /// The member's count of its writes, by which a new coordinator recognises an append.
        number: u64,
    },
    Sync(FileId),
    Space,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Request {
    /// Begins a session with the member's open files and locks.
    Resume {
        open: Vec<FileId>,
        locks: Vec<Lock>,
        has_writes: bool,
    },
    /// A write that an earlier coordinator has acknowledged, and may have lost.
    Replay {
        file: FileId,
        epoch: u64,
        offset: u64,
        data: Vec<u8>,
    },
    /// Ends the replay of writes.
    Resumed,
    /// Finds out whether the session still exists.
    Ping,
    /// The node opens its first handle to a file.
    Open(FileId),
    /// The node closes its last handle to a file.
    Close(FileId),
    Lock(Lock),
    TestLock(Lock),
    File(FileRequest),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Done,
    /// An errno.
    Error(i32),
    /// The request was not carried out: the member has to resume first.
    NoSession,
    Found(FileId, Attributes),
    Data(Vec<u8>),
    /// The offset of a write, and the file's write epoch, which a `Replay` of the write must quote.
    /// The epoch changes when another node changes the file.
    Written {
        offset: u64,
        epoch: u64,
    },
    Listing(Vec<Listed>),
    /// The total and free space, in bytes.
    Space {
        total: u64,
        free: u64,
    },
    Conflict(Lock),
}

/// The id of a member's request. A member has one request in flight, and numbers its requests in
/// ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CallId {
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub number: u64,
}

/// A request of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub(super) id: CallId,
    pub(super) request: Request,
}

/// The answer to a [`Call`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reply {
    pub(super) id: CallId,
    pub(super) answer: Answer,
}

/// A message between nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Message {
    Call(DiskId, Call),
    Reply(DiskId, Reply),
}

impl Call {
    pub(crate) fn sender(&self) -> NodeId {
        self.id.node
    }
}

impl Message {
    pub(crate) fn is_in(datagram: &[u8]) -> bool {
        datagram.starts_with(&MAGIC)
    }

    pub(crate) fn datagram(&self) -> Vec<u8> {
        let body = self.to_bytes();
        [&MAGIC, &checksum(&[&body]).to_be_bytes(), body.as_slice()].concat()
    }

    /// Decodes a datagram. Returns `None` if it is corrupt.
    pub(crate) fn read(datagram: &[u8]) -> Option<Self> {
        let (sum, body) = datagram.strip_prefix(&MAGIC)?.split_first_chunk()?;
        let is_whole = u32::from_be_bytes(*sum) == checksum(&[body]);
        is_whole.then(|| Self::from_bytes(body).ok())?
    }
}

wire::codec!(struct FileId(id));
wire::codec!(struct Entry { directory, name });
wire::codec!(struct Attributes { mode, user, group, size, blocks, modified, changed });
wire::codec!(struct Change { mode, user, group, size, modified });
wire::codec!(enum LockKind { 0 = Shared, 1 = Exclusive, 2 = Unlock });
wire::codec!(struct Lock { file, holder, first, last, kind });
wire::codec!(struct Listed { name, file, mode, next });
wire::codec!(enum FileRequest {
    0 = Lookup(entry), 1 = Stat(file), 2 = Set(file, change),
    3 = Create { entry, file, mode, owner, target }, 4 = Remove(entry),
    5 = Rename { from, to, may_replace }, 6 = List { directory, from }, 7 = ReadLink(file),
    8 = Read { file, offset, size }, 9 = Write { file, offset, data, number },
    10 = Sync(file), 11 = Space,
});
wire::codec!(enum Request {
    0 = Resume { open, locks, has_writes }, 1 = Replay { file, epoch, offset, data }, 2 = Resumed,
    3 = Ping, 4 = Open(file), 5 = Close(file), 6 = Lock(lock), 7 = TestLock(lock), 8 = File(it),
});
wire::codec!(enum Answer {
    0 = Done, 1 = Error(errno), 2 = NoSession, 3 = Found(file, attributes), 4 = Data(data),
    5 = Written { offset, epoch }, 6 = Listing(entries), 7 = Space { total, free },
    8 = Conflict(lock),
});
wire::codec!(struct CallId { node, incarnation, number });
wire::codec!(struct Call { id, request });
wire::codec!(struct Reply { id, answer });
wire::codec!(enum Message { 0 = Call(disk, call), 1 = Reply(disk, reply) });
