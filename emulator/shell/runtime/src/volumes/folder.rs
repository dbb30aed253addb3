//! A shared volume as a FUSE file system. The kernel caches no names and no data, so all nodes see
//! the same files.

use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use base::NodeId;
use fuser::{
    BsdFileFlags, Errno, FileAttr, FileHandle, Filesystem, FopenFlags, Generation, INodeNo,
    InitFlags, KernelConfig, LockOwner, OpenFlags, Owner, RenameFlags, ReplyAttr, ReplyCreate,
    ReplyData, ReplyDirectory, ReplyEmpty, ReplyEntry, ReplyLock, ReplyOpen, ReplyStatfs,
    ReplyWrite, Request, RequestId, TimeOrNow, WriteFlags,
};
use parking_lot::Mutex;
use rustix::fs::{FileType, OFlags};

use super::attributes::{found, kind, lifetime, nanos};
use super::locking::{Locking, finish};
use super::member::Member;
use super::protocol::{self, Answer, Change, Entry, FileId, FileRequest, TRANSFER_MAX};

const TTL: &Duration = &Duration::ZERO;
const UNCACHED: FopenFlags = FopenFlags::FOPEN_DIRECT_IO;
const BLOCK_BYTES: u32 = 4_096;

pub(super) struct Folder {
    member: Arc<Mutex<Member>>,
    locking: Locking,
}

impl Folder {
    pub(super) fn new(node: NodeId, member: &Arc<Mutex<Member>>) -> Self {
        Self {
            member: Arc::clone(member),
            locking: Locking::new(node, Arc::clone(member)),
        }
    }

    fn ask(&self, request: FileRequest) -> Result<Answer, Errno> {
        self.member.lock().ask(&protocol::Request::File(request))
    }

    fn make(&self, entry: Entry, mode: u32, by: Owner, target: &[u8]) -> Result<FileAttr, Errno> {
        // Some programs keep inode numbers in signed integers.
        let file = FileId(getrandom::u64().map_err(|_| Errno::EIO)? >> 1);
        let owner = (by.uid, by.gid);
        let target = target.to_vec();
        found(self.ask(FileRequest::Create {
            entry,
            file,
            mode,
            owner,
            target,
        })?)
    }

    fn attributes(&self, request: FileRequest, reply: ReplyAttr) {
        match self.ask(request).and_then(found) {
            Ok(attributes) => reply.attr(&lifetime(&attributes), &attributes),
            Err(errno) => reply.error(errno),
        }
    }

    fn data(&self, request: FileRequest, reply: ReplyData) {
        match self.ask(request) {
            Ok(Answer::Data(data)) => reply.data(&data),
            other => reply.error(other.err().unwrap_or(Errno::EIO)),
        }
    }
}

fn entry(parent: INodeNo, name: &OsStr) -> Entry {
    Entry {
        directory: FileId(parent.0),
        name: name.as_bytes().to_vec(),
    }
}

fn reply_entry(reply: ReplyEntry, result: Result<FileAttr, Errno>) {
    match result {
        Ok(it) => reply.entry_with_ttls(&lifetime(&it), TTL, &it, Generation(0)),
        Err(errno) => reply.error(errno),
    }
}

fn has(flags: i32, any: OFlags) -> bool {
    flags.cast_unsigned() & any.bits() != 0
}

impl Filesystem for Folder {
    fn init(&mut self, _: &Request, config: &mut KernelConfig) -> io::Result<()> {
        // The kernel limits reads to the larger of `max_readahead` and `max_write`.
        let _smaller = config.set_max_readahead(TRANSFER_MAX);
        let locks =
            config.add_capabilities(InitFlags::FUSE_POSIX_LOCKS | InitFlags::FUSE_FLOCK_LOCKS);
        if locks.is_err() || config.set_max_write(TRANSFER_MAX).is_err() {
            return Err(io::Error::other("this kernel's FUSE cannot pass locks on"));
        }
        Ok(())
    }

    fn interrupt(&self, _: &Request, waiter: RequestId) -> Result<(), Errno> {
        self.locking.stop_waiting(waiter);
        Ok(())
    }

    fn lookup(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        let request = FileRequest::Lookup(entry(parent, name));
        reply_entry(reply, self.ask(request).and_then(found));
    }

    fn getattr(&self, _: &Request, ino: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        self.attributes(FileRequest::Stat(FileId(ino.0)), reply);
    }

    fn setattr(
        &self,
        _: &Request,
        ino: INodeNo,
        mode: Option<u32>,
        user: Option<u32>,
        group: Option<u32>,
        size: Option<u64>,
        _: Option<TimeOrNow>,
        modified: Option<TimeOrNow>,
        _: Option<SystemTime>,
        _: Option<FileHandle>,
        _: Option<SystemTime>,
        _: Option<SystemTime>,
        _: Option<SystemTime>,
        _: Option<BsdFileFlags>,
        _: bool,
        reply: ReplyAttr,
    ) {
        let change = Change {
            mode,
            user,
            group,
            size,
            modified: modified.map(nanos),
        };
        self.attributes(FileRequest::Set(FileId(ino.0), change), reply);
    }

    fn readlink(&self, _: &Request, ino: INodeNo, reply: ReplyData) {
        self.data(FileRequest::ReadLink(FileId(ino.0)), reply);
    }

    fn mkdir(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        mode: u32,
        _: u32,
        owner: Owner,
        reply: ReplyEntry,
    ) {
        let mode = mode | FileType::Directory.as_raw_mode();
        reply_entry(reply, self.make(entry(parent, name), mode, owner, &[]));
    }

    fn symlink(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        target: &Path,
        owner: Owner,
        reply: ReplyEntry,
    ) {
        let mode = FileType::Symlink.as_raw_mode();
        let target = target.as_os_str().as_bytes();
        reply_entry(reply, self.make(entry(parent, name), mode, owner, target));
    }

    fn create(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        mode: u32,
        _: u32,
        flags: i32,
        _: bool,
        owner: Owner,
        reply: ReplyCreate,
    ) {
        let made = self.make(entry(parent, name), mode, owner, &[]);
        match made.and_then(|it| self.member.lock().open(FileId(it.ino.0)).map(|()| it)) {
            Ok(it) => reply.created(TTL, &it, Generation(0), FileHandle(0), UNCACHED),
            // Another node created the file first. ESTALE makes the kernel look the name up again.
            Err(errno) if errno.code() == Errno::EEXIST.code() && !has(flags, OFlags::EXCL) => {
                reply.error(Errno::ESTALE)
            }
            Err(errno) => reply.error(errno),
        }
    }

    fn unlink(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        finish(reply, self.ask(FileRequest::Remove(entry(parent, name))));
    }

    fn rmdir(&self, request: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        self.unlink(request, parent, name, reply);
    }

    fn rename(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        new_parent: INodeNo,
        new_name: &OsStr,
        flags: RenameFlags,
        _: Option<Owner>,
        reply: ReplyEmpty,
    ) {
        if !RenameFlags::RENAME_NOREPLACE.contains(flags) {
            return reply.error(Errno::EINVAL);
        }
        let from = entry(parent, name);
        let to = entry(new_parent, new_name);
        let request = FileRequest::Rename {
            from,
            to,
            may_replace: flags.is_empty(),
        };
        finish(reply, self.ask(request));
    }

    fn open(&self, _: &Request, ino: INodeNo, _: OpenFlags, _: bool, reply: ReplyOpen) {
        match self.member.lock().open(FileId(ino.0)) {
            Ok(()) => reply.opened(FileHandle(0), UNCACHED),
            Err(errno) => reply.error(errno),
        }
    }

    fn read(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        size: u32,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        let file = FileId(ino.0);
        self.data(FileRequest::Read { file, offset, size }, reply);
    }

    fn write(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        data: &[u8],
        _: WriteFlags,
        flags: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        let mut member = self.member.lock();
        let file = FileId(ino.0);
        // An append gets no offset, because only the volume's coordinator knows where the file
        // ends.
        let offset = Some(offset).filter(|_| !has(flags.0, OFlags::APPEND));
        let mut written = member.write(file, offset, data);
        if has(flags.0, OFlags::SYNC | OFlags::DSYNC) {
            written = written.and_then(|()| member.sync(file));
        }
        match written {
            Ok(()) => reply.written(data.len().try_into().unwrap_or(TRANSFER_MAX)),
            Err(errno) => reply.error(errno),
        }
    }

    fn flush(&self, _: &Request, ino: INodeNo, _: FileHandle, by: LockOwner, reply: ReplyEmpty) {
        finish(reply, self.member.lock().unlock(FileId(ino.0), by.0));
    }

    fn release(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        _: OpenFlags,
        owner: Option<LockOwner>,
        _: bool,
        reply: ReplyEmpty,
    ) {
        let mut member = self.member.lock();
        let file = FileId(ino.0);
        let unlocked = owner.map_or(Ok(()), |LockOwner(owner)| member.unlock(file, owner));
        finish(reply, unlocked.and(member.close(file)));
    }

    fn fsync(&self, _: &Request, ino: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        finish(reply, self.member.lock().sync(FileId(ino.0)));
    }

    /// Does nothing: every change of a directory is durable already.
    fn fsyncdir(&self, _: &Request, _: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        reply.ok();
    }

    fn readdir(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        from: u64,
        mut reply: ReplyDirectory,
    ) {
        let directory = FileId(ino.0);
        let entries = match self.ask(FileRequest::List { directory, from }) {
            Ok(Answer::Listing(entries)) => entries,
            other => return reply.error(other.err().unwrap_or(Errno::EIO)),
        };
        for it in entries {
            let name = OsStr::from_bytes(&it.name);
            if reply.add(INodeNo(it.file.0), it.next, kind(it.mode), name) {
                break;
            }
        }
        reply.ok();
    }

    fn statfs(&self, _: &Request, _: INodeNo, reply: ReplyStatfs) {
        let [total, free] = match self.ask(FileRequest::Space) {
            Ok(Answer::Space { total, free }) => {
                [total, free].map(|it| it / u64::from(BLOCK_BYTES))
            }
            other => return reply.error(other.err().unwrap_or(Errno::EIO)),
        };
        reply.statfs(total, free, free, 0, 0, BLOCK_BYTES, 255, BLOCK_BYTES);
    }

    fn getlk(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        owner: LockOwner,
        first: u64,
        last: u64,
        kind: i32,
        _: u32,
        reply: ReplyLock,
    ) {
        let wanted = self.locking.lock_of(ino, owner, (first, last), kind);
        self.locking.test(wanted, reply);
    }

    /// Sets a lock. flock(2) also arrives here, as a lock of the whole file.
    fn setlk(
        &self,
        request: &Request,
        ino: INodeNo,
        _: FileHandle,
        owner: LockOwner,
        first: u64,
        last: u64,
        kind: i32,
        _: u32,
        waits: bool,
        reply: ReplyEmpty,
    ) {
        let wanted = self.locking.lock_of(ino, owner, (first, last), kind);
        self.locking
            .set(wanted, waits.then(|| request.request_id()), reply);
    }
}
