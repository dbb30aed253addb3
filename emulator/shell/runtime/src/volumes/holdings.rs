//! The open files and byte-range locks of one cluster member on a shared volume. The member and the
//! volume's coordinator each have a copy.

use std::collections::BTreeSet;

use super::protocol::{FileId, Lock, LockKind, Request};

/// The maximum number of a member's locks, and of its open files; all fit into one datagram.
const HELD_MAX: usize = 2_048;

#[derive(Clone, Debug, Default)]
pub(super) struct Holdings {
    pub open: BTreeSet<FileId>,
    pub locks: Vec<Lock>,
}

impl Holdings {
    /// Returns a lock of another holder that conflicts with `wanted`.
    pub(super) fn conflict(&self, wanted: &Lock) -> Option<Lock> {
        self.locks.iter().copied().find(|held| {
            overlap(held, wanted)
                && held.holder != wanted.holder
                && wanted.kind != LockKind::Unlock
                && [held.kind, wanted.kind].contains(&LockKind::Exclusive)
        })
    }

    pub(super) fn has_room_for(&self, request: &Request) -> bool {
        match request {
            Request::Open(_) => self.open.len() < HELD_MAX,
            Request::Lock(lock) => lock.kind == LockKind::Unlock || self.locks.len() < HELD_MAX,
            _ => true,
        }
    }

    /// Applies a request that was granted.
    pub(super) fn apply(&mut self, request: &Request) {
        match request {
            Request::Open(file) => drop(self.open.insert(*file)),
            Request::Close(file) => {
                self.open.remove(file);
                self.locks.retain(|it| it.file != *file);
            }
            Request::Lock(lock) => self.set(*lock),
            _ => {}
        }
    }

    /// Sets a lock, which replaces the same holder's locks in that range, as in fcntl(2).
    fn set(&mut self, new: Lock) {
        let is_replaced = |it: &mut Lock| it.holder == new.holder && overlap(it, &new);
        for old in Vec::from_iter(self.locks.extract_if(.., is_replaced)) {
            let before = (old.first < new.first).then(|| (old.first, new.first - 1));
            let after = (old.last > new.last).then(|| (new.last + 1, old.last));
            let rest = before.into_iter().chain(after);
            self.locks
                .extend(rest.map(|(first, last)| Lock { first, last, ..old }));
        }
        self.locks
            .extend(Some(new).filter(|it| it.kind != LockKind::Unlock));
    }
}

fn overlap(one: &Lock, other: &Lock) -> bool {
    one.file == other.file && one.first <= other.last && other.first <= one.last
}
