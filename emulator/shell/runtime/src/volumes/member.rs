//! A cluster member's state for a shared volume. It hides a change of the volume's coordinator (the
//! node that serves all I/O) from the member's programs: it sends the new one its open files, locks
//! and unsynced writes (it resumes its session), and then repeats the request.

use std::collections::{BTreeMap, BTreeSet};

use fuser::Errno;

use super::holdings::Holdings;
use super::protocol::{Answer, FileId, FileRequest, Lock, LockKind, Request};

/// The maximum number of unsynced writes kept for replay; more force a sync.
const UNSYNCED_MAX: usize = 1_024;

/// Sends a request to the current coordinator. Returns `None` on a timeout.
pub(super) type Exchange = Box<dyn FnMut(&Request) -> Option<Answer> + Send>;

pub(super) struct Member {
    exchange: Exchange,
    holdings: Holdings,
    /// The number of open handles of each file.
    handles: BTreeMap<FileId, usize>,
    /// A replay request for each write that is not known to be durable, oldest first.
    unsynced: Vec<(FileId, Request)>,
    /// The number of its writes so far.
    writes: u64,
    /// Files that have lost locks or writes. Their I/O fails until they are closed.
    lost: BTreeSet<FileId>,
    /// Whether the coordinator has this member's open files and locks.
    has_resumed: bool,
}

impl Member {
    pub(super) fn new(exchange: Exchange) -> Self {
        Self {
            exchange,
            holdings: Holdings::default(),
            handles: BTreeMap::new(),
            unsynced: Vec::new(),
            writes: 0,
            lost: BTreeSet::new(),
            has_resumed: false,
        }
    }

    pub(super) fn ask(&mut self, request: &Request) -> Result<Answer, Errno> {
        if !self.holdings.has_room_for(request) {
            return Err(Errno::ENFILE);
        }
        // A close or unlock takes effect locally even if no coordinator receives it.
        if let Request::Close(_)
        | Request::Lock(Lock {
            kind: LockKind::Unlock,
            ..
        }) = request
        {
            self.holdings.apply(request);
        }
        let mut is_repeated = false;
        loop {
            while !self.has_resumed {
                self.resume()?;
            }
            if used_file(request).is_some_and(|it| self.lost.contains(&it)) {
                return Err(Errno::EIO);
            }
            match self.send(request)? {
                Answer::NoSession => is_repeated = true,
                // The previous coordinator executed the request, but ended before it replied.
                Answer::Error(errno)
                    if is_repeated && unlinks_name(request) && errno == Errno::ENOENT.code() =>
                {
                    return Ok(Answer::Done);
                }
                Answer::Error(errno) => return Err(Errno::from_i32(errno)),
                Answer::Done => {
                    self.holdings.apply(request);
                    return Ok(Answer::Done);
                }
                answer => return Ok(answer),
            }
        }
    }

    pub(super) fn open(&mut self, file: FileId) -> Result<(), Errno> {
        if !self.handles.contains_key(&file) {
            self.ask(&Request::Open(file))?;
        }
        *self.handles.entry(file).or_default() += 1;
        Ok(())
    }

    pub(super) fn close(&mut self, file: FileId) -> Result<(), Errno> {
        if let Some(count) = self.handles.remove(&file).filter(|it| *it > 1) {
            self.handles.insert(file, count - 1);
            return Ok(());
        }
        self.lost.remove(&file);
        self.ask(&Request::Close(file)).map(drop)
    }

    /// Releases the locks of one owner on a file.
    pub(super) fn unlock(&mut self, file: FileId, owner: u64) -> Result<(), Errno> {
        let mut locks = self.holdings.locks.iter();
        let Some(held) =
            locks.find(|it| it.file == file && matches!(it.holder, (_, of) if of == owner))
        else {
            return Ok(());
        };
        let all = Lock {
            first: 0,
            last: u64::MAX,
            kind: LockKind::Unlock,
            ..*held
        };
        self.ask(&Request::Lock(all)).map(drop)
    }

    pub(super) fn write(
        &mut self,
        file: FileId,
        offset: Option<u64>,
        data: &[u8],
    ) -> Result<(), Errno> {
        if self.unsynced.len() >= UNSYNCED_MAX {
            let (oldest, _) = self.unsynced[0];
            self.sync(oldest)?;
        }
        self.writes += 1;
        let request = Request::File(FileRequest::Write {
            number: self.writes,
            file,
            offset,
            data: data.to_vec(),
        });
        let (Answer::Written { offset, epoch }, Request::File(FileRequest::Write { data, .. })) =
            (self.ask(&request)?, request)
        else {
            return Err(Errno::EIO);
        };
        self.unsynced.push((
            file,
            Request::Replay {
                file,
                epoch,
                offset,
                data,
            },
        ));
        Ok(())
    }

    pub(super) fn sync(&mut self, file: FileId) -> Result<(), Errno> {
        match self.ask(&Request::File(FileRequest::Sync(file))) {
            // A file that was deleted meanwhile has nothing to lose.
            Err(errno) if errno.code() != Errno::ESTALE.code() => return Err(errno),
            _ => self.unsynced.retain(|(written, _)| *written != file),
        }
        Ok(())
    }

    fn send(&mut self, request: &Request) -> Result<Answer, Errno> {
        let answer = (self.exchange)(request);
        self.has_resumed &= !matches!(answer, None | Some(Answer::NoSession));
        answer.ok_or(Errno::EIO)
    }

    /// Tries once to resume the session; the coordinator may change again meanwhile.
    fn resume(&mut self) -> Result<(), Errno> {
        let resume = Request::Resume {
            open: self.holdings.open.iter().copied().collect(),
            locks: self.holdings.locks.clone(),
            has_writes: !self.unsynced.is_empty(),
        };
        let replays = self.unsynced.iter().map(|(_, write)| write);
        let requests = [&resume]
            .into_iter()
            .chain(replays)
            .chain([&Request::Resumed]);
        let failure = requests
            .map(&mut self.exchange)
            .find(|it| *it != Some(Answer::Done));
        match failure {
            None => self.has_resumed = true,
            Some(None) => return Err(Errno::EIO),
            Some(Some(Answer::NoSession)) => {}
            Some(Some(_)) => {
                self.lost
                    .extend(self.unsynced.drain(..).map(|(file, _)| file));
                self.lost
                    .extend(self.holdings.locks.drain(..).map(|it| it.file));
            }
        }
        Ok(())
    }
}

/// Returns the file whose content or locks a request relies on.
fn used_file(request: &Request) -> Option<FileId> {
    match request {
        Request::Lock(Lock { file, .. })
        | Request::File(
            FileRequest::Read { file, .. }
            | FileRequest::Write { file, .. }
            | FileRequest::Sync(file),
        ) => Some(*file),
        _ => None,
    }
}

fn unlinks_name(request: &Request) -> bool {
    matches!(
        request,
        Request::File(FileRequest::Remove(_) | FileRequest::Rename { .. })
    )
}
