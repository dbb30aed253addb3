//! Cluster shared volumes as a folder on every member, in file-system-redirected mode.
//!
//! ```text
//! program -> FUSE -> its node -> cluster network -> coordinator node -> mount service -> ext4
//! ```
//!
//! The [`Coordinator`] runs in the lab's mount service: a node that waited for the file system
//! whose blocks it serves itself could not be killed. Who coordinates, and for how long a volume
//! may pause, is decided by `bottom::csvfs`.

mod attributes;
mod coordinator;
mod folder;
mod holdings;
mod locking;
mod member;
mod protocol;
mod store;
#[cfg(test)]
mod tests;
mod unsynced;

use std::collections::BTreeMap;
use std::os::unix::net::UnixStream;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use std::{io, thread};

use base::{DiskId, Incarnation, NodeId, NodeSet, VolumeState};
use bottom::csvfs::Phase;
use fuser::{Config, Session, SessionACL};
use node::{Node, NodeSnapshot};
use parking_lot::Mutex;
use tokio::sync::mpsc;

pub use coordinator::Coordinator;
pub(crate) use protocol::Message;
pub use protocol::{Call, Reply};

use crate::driver::Input;
use crate::mounts::protocol::{self as service, receive_descriptor};
use crate::options::MountOptions;
use member::Member;
use protocol::{Answer, CallId, Request};

/// How long redirected synchronous I/O waits for an answer (reference section 16, event 5120).
const REQUEST_TIMEOUT: Duration = Duration::from_secs(120);
/// The interval at which an unanswered request is resent.
const REPEAT_AFTER: Duration = Duration::from_millis(100);
/// How often an idle member checks its session; a new coordinator waits until all members have
/// resumed.
const PING_EVERY: Duration = Duration::from_secs(1);
/// The capacity of the reply queue. Only the latest request needs a reply.
const REPLIES_MAX: usize = 8;

/// The destination of a volume's I/O.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Access {
    #[default]
    Fails,
    Waits,
    /// I/O goes to this coordinator, which serves these members.
    Via(NodeId, NodeSet),
}

/// The node's shared volume folders. Dropping them fails their I/O, and has the lab unmount them.
#[derive(Debug, Default)]
pub(crate) struct Volumes(BTreeMap<DiskId, Volume>);

#[derive(Debug)]
struct Volume {
    access: Arc<Mutex<Access>>,
    replies: SyncSender<Reply>,
    /// Wakes the thread that checks the session.
    changed: SyncSender<()>,
    _mount: UnixStream,
}

impl Volumes {
    pub(crate) fn attach(
        options: &MountOptions,
        (node, incarnation): (NodeId, Incarnation),
        inbox: &mpsc::Sender<Input>,
    ) -> io::Result<Self> {
        let mut volumes = Self::default();
        let Some(socket) = &options.service else {
            return Ok(volumes);
        };
        for &disk in &options.shared {
            let mut mount = UnixStream::connect(socket)?;
            rhs::frames::write(&mut mount, &service::Request::AttachFolder { node, disk })?;
            let access = Arc::default();
            let (replies, received) = sync_channel(REPLIES_MAX);
            let last = CallId {
                node,
                incarnation,
                number: 0,
            };
            let mut link = Link {
                disk,
                last,
                access: Arc::downgrade(&access),
                inbox: inbox.clone(),
                received,
            };
            let member = Arc::new(Mutex::new(Member::new(Box::new(move |it| {
                link.exchange(it)
            }))));
            let folder = folder::Folder::new(node, &member);
            let fuse = receive_descriptor(&mount)?;
            let session = Session::from_fd(folder, fuse, SessionACL::All, Config::default())?;
            thread::spawn(move || session.run());
            let (changed, changes) = sync_channel(1);
            thread::spawn(move || {
                while changes.recv_timeout(PING_EVERY) != Err(RecvTimeoutError::Disconnected) {
                    let _offline = member.lock().ask(&Request::Ping);
                }
            });
            volumes.0.insert(
                disk,
                Volume {
                    access,
                    replies,
                    changed,
                    _mount: mount,
                },
            );
        }
        Ok(volumes)
    }

    /// Updates each volume's I/O destination from the node's state.
    pub(crate) fn follow(&self, node: &Node, snapshot: &NodeSnapshot) {
        for (disk, volume) in &self.0 {
            let role = node.volume_role(*disk).unwrap_or_default();
            let state = snapshot.volumes.get(disk).map(|it| it.state);
            let access = match (role.owner.filter(|_| role.phase == Phase::Online), state) {
                (Some(owner), _) if role.maintenance => Access::Via(owner, NodeSet::one(owner)),
                (Some(owner), _) => Access::Via(owner, role.members),
                (None, Some(VolumeState::Paused { .. } | VolumeState::DiskFailed)) => Access::Waits,
                (None, _) => Access::Fails,
            };
            if std::mem::replace(&mut *volume.access.lock(), access) != access {
                let _awake = volume.changed.try_send(());
            }
        }
    }

    /// Returns the members that `me` serves, if it is the coordinator.
    pub(crate) fn served_by(&self, me: NodeId, disk: DiskId) -> Option<NodeSet> {
        match *self.0.get(&disk)?.access.lock() {
            Access::Via(coordinator, members) if coordinator == me => Some(members),
            _ => None,
        }
    }

    pub(crate) fn replied(&self, disk: DiskId, reply: Reply) {
        if let Some(volume) = self.0.get(&disk) {
            let _repeated = volume.replies.try_send(reply);
        }
    }
}

/// A member's channel to the coordinator.
struct Link {
    disk: DiskId,
    last: CallId,
    access: Weak<Mutex<Access>>,
    inbox: mpsc::Sender<Input>,
    received: Receiver<Reply>,
}

impl Link {
    fn exchange(&mut self, request: &Request) -> Option<Answer> {
        self.last.number += 1;
        let id = self.last;
        let begun = Instant::now();
        while begun.elapsed() < REQUEST_TIMEOUT {
            let access = *self.access.upgrade()?.lock();
            match access {
                Access::Via(to, members) if members.contains(id.node) => {
                    let call = Call {
                        id,
                        request: request.clone(),
                    };
                    self.inbox
                        .blocking_send(Input::Volume(to, Message::Call(self.disk, call)))
                        .ok()?;
                }
                Access::Waits => {}
                Access::Fails | Access::Via(..) => return None,
            }
            let mut replies = std::iter::from_fn(|| self.received.recv_timeout(REPEAT_AFTER).ok());
            if let Some(reply) = replies.find(|it| it.id == id) {
                return Some(reply.answer);
            }
        }
        None
    }
}
