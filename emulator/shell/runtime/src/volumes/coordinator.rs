//! The coordinator of a shared volume: it has the file system mounted, and serves the I/O of all
//! cluster members, each in a session, for as long as that mount lasts.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::time::Duration;

use base::{NodeId, NodeSet};
use rustix::io::Errno;

use super::holdings::Holdings;
use super::protocol::{Answer, Call, CallId, FileRequest, Reply, Request};
use super::store::Store;
use super::unsynced::Unsynced;

/// The errors that mean that the disk has failed, not just one request. A request that meets such
/// an error gets no reply, so members wait for the next coordinator.
const FATAL: [Errno; 4] = [Errno::IO, Errno::ROFS, Errno::UCLEAN, Errno::BADMSG];

/// Serves a shared volume for as long as it is mounted, and keeps nothing beyond that.
#[derive(Debug)]
pub struct Coordinator {
    store: Store,
    sessions: BTreeMap<NodeId, Session>,
    /// Whether members are still resuming their locks and unsynced writes; other requests wait.
    is_recovering: bool,
    has_failed: bool,
    unsynced: Unsynced,
    /// Whether a node has lost power while it was the last user of a file that it had written.
    has_dropped_cache: bool,
}

#[derive(Debug)]
struct Session {
    holdings: Holdings,
    has_resumed: bool,
    /// Whether the node has lost power, so that its unsynced writes are lost when the session ends.
    has_lost_power: bool,
    /// The last reply, which is sent again if its request is repeated.
    last: Reply,
}

impl Coordinator {
    /// Creates the coordinator for the file system mounted at `mount`.
    ///
    /// # Errors
    /// The file system cannot be written.
    pub fn open(mount: &Path) -> io::Result<Self> {
        Ok(Self {
            store: Store::open(mount)?,
            sessions: BTreeMap::new(),
            is_recovering: true,
            has_failed: false,
            unsynced: Unsynced::default(),
            has_dropped_cache: false,
        })
    }

    /// Returns whether the file system has failed. No call is answered after that.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.has_failed
    }

    /// Makes the unsynced writes to files that were last written `age` ago safe from the loss of
    /// their node, whose cache would have written them back.
    pub fn write_back(&mut self, age: Duration) {
        self.unsynced.write_back(age);
    }

    /// Records that these nodes have lost power. Their unsynced writes are rolled back when the
    /// cluster removes them or they restart.
    pub fn note_power_loss(&mut self, nodes: NodeSet) {
        for (node, session) in &mut self.sessions {
            session.has_lost_power |= nodes.contains(*node);
        }
    }

    /// Returns whether a node has lost power while it was the last user of a file that it had
    /// written.
    #[must_use]
    pub fn has_dropped_cache(&self) -> bool {
        self.has_dropped_cache
    }

    /// Returns whether a node has written to a file since the mount.
    #[must_use]
    pub fn has_writes_of(&self, node: NodeId) -> bool {
        self.unsynced.writers.contains(node)
    }

    fn end_session(&mut self, node: NodeId) {
        if !self
            .sessions
            .remove(&node)
            .is_some_and(|it| it.has_lost_power)
        {
            return self.unsynced.keep(node);
        }
        match self.unsynced.lose(node, &self.store) {
            Ok(was_writer) => self.has_dropped_cache |= was_writer,
            Err(_) => self.has_failed = true,
        }
    }

    /// Executes a call at most once, even if it is repeated. With the result `None` no reply is
    /// sent, and the sender repeats the call. Nodes that are not among the `members` lose their
    /// locks.
    pub fn serve(&mut self, members: NodeSet, call: &Call) -> Option<Reply> {
        let id = call.id;
        let nodes = self.sessions.keys().copied();
        let gone: NodeSet = nodes.filter(|it| !members.contains(*it)).collect();
        gone.iter().for_each(|it| self.end_session(it));
        if self.has_failed || !members.contains(id.node) {
            return None;
        }
        if let Some(last) = self.sessions.get(&id.node).map(|it| &it.last) {
            if (id.incarnation, id.number) <= (last.id.incarnation, last.id.number) {
                return (id == last.id).then(|| last.clone());
            }
            if id.incarnation != last.id.incarnation {
                self.end_session(id.node);
            }
        }
        let has_resumed = |node| self.sessions.get(&node).is_some_and(|it| it.has_resumed);
        self.is_recovering &= !members.iter().all(has_resumed);
        let answer = self.answer(call)?.unwrap_or_else(|error| {
            let errno = Errno::from_io_error(&error).unwrap_or(Errno::INVAL);
            self.has_failed = FATAL.contains(&errno);
            Answer::Error(errno.raw_os_error())
        });
        let reply = Reply { id, answer };
        if let Some(session) = self.sessions.get_mut(&id.node) {
            session.last = reply.clone();
        }
        (!self.has_failed).then_some(reply)
    }

    fn answer(&mut self, Call { id, request }: &Call) -> Option<io::Result<Answer>> {
        let done = match (request, self.sessions.get_mut(&id.node)) {
            (
                Request::Resume {
                    open,
                    locks,
                    has_writes,
                },
                _,
            ) => {
                let holdings = Holdings {
                    open: open.iter().copied().collect(),
                    locks: locks.clone(),
                };
                self.resume(*id, holdings, *has_writes)
            }
            (Request::Replay { .. }, Some(session)) if session.has_resumed => Ok(()),
            (
                Request::Replay {
                    file,
                    epoch,
                    offset,
                    data,
                },
                Some(_),
            ) => self.store.replay(*file, *epoch, *offset, data),
            (Request::Resumed, Some(session)) => {
                session.has_resumed = true;
                Ok(())
            }
            (_, Some(session)) if session.has_resumed => {
                return (!self.is_recovering).then(|| self.carry_out(*id, request));
            }
            _ => return Some(Ok(Answer::NoSession)),
        };
        Some(done.map(|()| Answer::Done))
    }

    /// Starts a member's session. Once recovery has ended, a member that resumes with locks or
    /// unsynced writes is refused, because the other members have continued without those locks and
    /// writes.
    fn resume(&mut self, id: CallId, holdings: Holdings, has_writes: bool) -> io::Result<()> {
        let has_resumed = self.sessions.get(&id.node).is_some_and(|it| it.has_resumed);
        if !has_resumed && !self.is_recovering && (has_writes || !holdings.locks.is_empty()) {
            return Err(Errno::STALE.into());
        }
        let last = Reply {
            id,
            answer: Answer::Done,
        };
        self.sessions.insert(
            id.node,
            Session {
                holdings,
                has_resumed,
                has_lost_power: false,
                last,
            },
        );
        Ok(())
    }

    fn carry_out(&mut self, id: CallId, request: &Request) -> io::Result<Answer> {
        let answer = match request {
            Request::File(request) => {
                self.unsynced.before(id.node, request, &self.store)?;
                self.store.serve((id.node, id.incarnation), request)?
            }
            Request::Open(file) => self.store.stat(*file).map(|_| Answer::Done)?,
            Request::Lock(lock) | Request::TestLock(lock) => {
                let conflict = self
                    .sessions
                    .values()
                    .find_map(|it| it.holdings.conflict(lock));
                conflict.map_or(Answer::Done, Answer::Conflict)
            }
            _ => Answer::Done,
        };
        if let Some(session) = self
            .sessions
            .get_mut(&id.node)
            .filter(|_| answer == Answer::Done)
        {
            session.holdings.apply(request);
        }
        if let Request::Close(_)
        | Request::File(FileRequest::Remove(_) | FileRequest::Rename { .. }) = request
        {
            let is_open = |file| {
                self.sessions
                    .values()
                    .any(|it| it.holdings.open.contains(&file))
            };
            self.store.free_deleted(is_open)?;
        }
        Ok(answer)
    }
}
