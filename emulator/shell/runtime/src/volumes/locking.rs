//! Lock requests of the kernel, which may wait for another node and be interrupted.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use base::NodeId;
use fuser::{Errno, INodeNo, LockOwner, ReplyEmpty, ReplyLock, RequestId};
use parking_lot::Mutex;

use super::member::Member;
use super::protocol::{Answer, FileId, Lock, LockKind, Request};

/// The polling interval of a blocked lock request.
const ASK_EVERY: Duration = Duration::from_millis(20);
/// The maximum number of blocked lock requests per node; each has a thread.
const WAITING_MAX: usize = 256;
// As in fcntl.h of Linux.
const F_RDLCK: i32 = 0;
const F_WRLCK: i32 = 1;
const F_UNLCK: i32 = 2;

#[derive(Clone)]
pub(super) struct Locking {
    node: NodeId,
    member: Arc<Mutex<Member>>,
    waiting: Arc<Mutex<BTreeSet<u64>>>,
}

impl Locking {
    pub(super) fn new(node: NodeId, member: Arc<Mutex<Member>>) -> Self {
        Self {
            node,
            member,
            waiting: Arc::default(),
        }
    }

    pub(super) fn lock_of(
        &self,
        ino: INodeNo,
        owner: LockOwner,
        (first, last): (u64, u64),
        kind: i32,
    ) -> Lock {
        let kind = match kind {
            F_RDLCK => LockKind::Shared,
            F_WRLCK => LockKind::Exclusive,
            _ => LockKind::Unlock,
        };
        Lock {
            file: FileId(ino.0),
            holder: (self.node, owner.0),
            first,
            last,
            kind,
        }
    }

    /// Tests a lock. The holder may be on another node, so the reply has the PID 0.
    pub(super) fn test(&self, wanted: Lock, reply: ReplyLock) {
        match self.member.lock().ask(&Request::TestLock(wanted)) {
            Ok(Answer::Conflict(it)) => {
                let kind = if it.kind == LockKind::Shared {
                    F_RDLCK
                } else {
                    F_WRLCK
                };
                reply.locked(it.first, it.last, kind, 0);
            }
            Ok(_) => reply.locked(wanted.first, wanted.last, F_UNLCK, 0),
            Err(errno) => reply.error(errno),
        }
    }

    /// Sets a lock. With a `waiter`, a conflicting request waits on another thread, because the
    /// unlock that it waits for may have to be handled on this thread.
    pub(super) fn set(&self, wanted: Lock, waiter: Option<RequestId>, reply: ReplyEmpty) {
        match (self.try_set(wanted), waiter) {
            (Some(result), _) => finish(reply, result),
            (None, None) => reply.error(Errno::EAGAIN),
            (None, Some(_)) if self.waiting.lock().len() >= WAITING_MAX => {
                reply.error(Errno::ENOLCK)
            }
            (None, Some(waiter)) => {
                self.waiting.lock().insert(waiter.0);
                let this = self.clone();
                thread::spawn(move || finish(reply, this.wait(wanted, waiter)));
            }
        }
    }

    pub(super) fn stop_waiting(&self, waiter: RequestId) {
        self.waiting.lock().remove(&waiter.0);
    }

    fn wait(&self, wanted: Lock, waiter: RequestId) -> Result<(), Errno> {
        while self.waiting.lock().contains(&waiter.0) {
            thread::sleep(ASK_EVERY);
            if let Some(result) = self.try_set(wanted) {
                self.stop_waiting(waiter);
                return result;
            }
        }
        Err(Errno::EINTR)
    }

    fn try_set(&self, wanted: Lock) -> Option<Result<(), Errno>> {
        match self.member.lock().ask(&Request::Lock(wanted)) {
            Ok(Answer::Conflict(_)) => None,
            other => Some(other.map(drop)),
        }
    }
}

pub(super) fn finish<T>(reply: ReplyEmpty, result: Result<T, Errno>) {
    match result {
        Ok(_) => reply.ok(),
        Err(errno) => reply.error(errno),
    }
}
