//! File systems on clustered disks, which the node's programs use.
//!
//! ```text
//! program -> ext4 -> loop device -> FUSE file -> this process -> its iSCSI session -> target
//! ```
//!
//! The kernel's cache is above this process. So whatever ends the process loses what was not
//! synced, and whatever takes its reservation fails the file system's I/O.

mod lease;
mod partition;
pub mod protocol;
pub mod recording;
mod write_cache;

use std::collections::BTreeMap;
use std::io;
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;

use base::{DiskId, Incarnation, IoId, NodeId, NodeSet};
use bottom::clusdisk::FileSystemRequest;
use fuser::{Config, Session, SessionACL};
use node::Event;
use parking_lot::Mutex;
use rhs::frames;
use rhs::launch::User;
use shares::{Execute, Lun};
use tokio::runtime::Handle;
use tokio::sync::mpsc;

use crate::clock::Clock;
use crate::disks::Ways;
use crate::driver::Input;
use crate::options::MountOptions;
use crate::volumes::{Call, Message, Reply, Volumes};
use lease::Lease;
use partition::Partition;
pub use partition::linux_partition;
use protocol::{Request, receive_descriptor};
use recording::Recorded;
use write_cache::WriteCache;

/// The node's mounted disks.
#[derive(Debug)]
pub(crate) struct Mounts {
    node: NodeId,
    clock: Clock,
    options: MountOptions,
    ways: Ways,
    inbox: mpsc::Sender<Input>,
    mounted: BTreeMap<DiskId, Mount>,
    volumes: Volumes,
}

/// A job for a mount's worker thread.
#[derive(Debug)]
enum Job {
    Own(IoId, Request),
    /// A member's call to a shared volume that this node coordinates, with the volume's current
    /// members.
    Redirected(NodeSet, Call),
}

/// One mount. Dropping it fails its I/O and has the lab unmount it.
#[derive(Debug)]
struct Mount {
    lease: Lease,
    /// The worker's queue. The node has at most a check and an unmount outstanding.
    requests: Sender<Job>,
    /// The members that have a call queued in `requests`. Their retries are dropped, which bounds
    /// the queue.
    callers: Arc<Mutex<NodeSet>>,
    service: Option<Arc<UnixStream>>,
}

impl Drop for Mount {
    fn drop(&mut self) {
        self.lease.revoke();
        if let Some(service) = &self.service {
            let _closed = service.shutdown(Shutdown::Both);
        }
    }
}

impl Mounts {
    pub(crate) fn new(
        (node, incarnation): (NodeId, Incarnation),
        clock: Clock,
        options: MountOptions,
        ways: Ways,
        inbox: mpsc::Sender<Input>,
    ) -> io::Result<Self> {
        Ok(Self {
            volumes: Volumes::attach(&options, (node, incarnation), &inbox)?,
            node,
            clock,
            options,
            ways,
            inbox,
            mounted: BTreeMap::new(),
        })
    }

    pub(crate) fn volumes(&self) -> &Volumes {
        &self.volumes
    }

    /// Handles a shared volume message. A call is served only while the mount's lease (its
    /// permission to do I/O) is valid, because a node that has stopped being the volume's
    /// coordinator has a stale cache.
    pub(crate) fn receive(&self, message: Message) {
        let (disk, call) = match message {
            Message::Call(disk, call) => (disk, call),
            Message::Reply(disk, reply) => return self.volumes.replied(disk, reply),
        };
        let mount = self.mounted.get(&disk).filter(|it| it.lease.is_valid());
        if let Some((mount, members)) = mount.zip(self.volumes.served_by(self.node, disk))
            && !mount.callers.lock().contains(call.sender())
        {
            mount.callers.lock().insert(call.sender());
            let _sent = mount.requests.send(Job::Redirected(members, call));
        }
    }

    /// Begins a request; the answer goes to the inbox.
    pub(crate) fn submit(&mut self, disk: DiskId, request: FileSystemRequest) {
        match request {
            FileSystemRequest::Mount(io) => {
                self.mounted.insert(disk, self.start(disk));
                let owner = self.owner(disk);
                self.send(disk, io, Request::Mount { owner });
            }
            FileSystemRequest::Check(io) => self.send(disk, io, Request::Check),
            FileSystemRequest::Unmount(io) => self.send(disk, io, Request::Unmount),
            FileSystemRequest::Renew { until } => {
                if let Some(mount) = self.mounted.get(&disk) {
                    mount.lease.renew(self.clock.instant(until));
                }
            }
            FileSystemRequest::Abort => drop(self.mounted.remove(&disk)),
        }
    }

    /// Fails the I/O of all file systems.
    pub(crate) fn abort_all(&mut self) {
        self.mounted.clear();
        self.volumes = Volumes::default();
    }

    /// Returns the uid and gid for a disk's root. An unknown user is reported when its resource
    /// starts.
    fn owner(&self, disk: DiskId) -> Option<(u32, u32)> {
        let user = User::find(self.options.users.get(&disk)?);
        user.ok().map(|it| it.ids())
    }

    fn send(&self, disk: DiskId, io: IoId, request: Request) {
        if let Some(mount) = self.mounted.get(&disk) {
            // The worker lives as long as the mount.
            let _sent = mount.requests.send(Job::Own(io, request));
        }
    }

    fn start(&self, disk: DiskId) -> Mount {
        let lease = Lease::expired();
        let socket = self.options.service.as_ref();
        let service = socket.and_then(|it| UnixStream::connect(it).ok());
        let service = service.map(Arc::new);
        let callers = Arc::default();
        let worker = Worker {
            callers: Arc::clone(&callers),
            node: self.node,
            disk,
            clock: self.clock,
            service: service.clone(),
            execute: lease.guard(self.ways.clone(), disk),
            runtime: Handle::current(),
            failed: Arc::default(),
        };
        let (requests, queue) = channel();
        let inbox = self.inbox.clone();
        thread::spawn(move || worker.run(&queue, &inbox));
        Mount {
            lease,
            requests,
            callers,
            service,
        }
    }
}

/// The thread that executes the blocking requests of one mount.
struct Worker {
    node: NodeId,
    disk: DiskId,
    clock: Clock,
    service: Option<Arc<UnixStream>>,
    callers: Arc<Mutex<NodeSet>>,
    execute: Execute,
    runtime: Handle,
    /// Whether any I/O of the file system has failed.
    failed: Arc<AtomicBool>,
}

impl Worker {
    fn run(self, queue: &Receiver<Job>, inbox: &mpsc::Sender<Input>) {
        for input in queue.iter().filter_map(|job| self.work(job)) {
            let _ended = inbox.blocking_send(input);
        }
    }

    fn work(&self, job: Job) -> Option<Input> {
        let disk = self.disk;
        match job {
            Job::Own(io, request) => {
                let ok = self.perform(&request).unwrap_or_else(|error| {
                    tracing::error!("the file system of disk {disk} cannot be used: {error}");
                    false
                });
                Some(Input::Event(Event::FileSystem { disk, io, ok }))
            }
            Job::Redirected(members, call) => {
                let caller = call.sender();
                let reply = self.serve(members, call);
                self.callers.lock().remove(caller);
                Some(Input::Volume(caller, Message::Reply(disk, reply?)))
            }
        }
    }

    /// Serves a redirected call. After a disk failure it returns `None`, so the caller waits for
    /// the next coordinator.
    fn serve(&self, members: NodeSet, call: Call) -> Option<Reply> {
        let mut service = self.service.as_deref()?;
        frames::write(&mut service, &Request::Serve(members, call)).ok()?;
        let reply: Option<Reply> = frames::read(&mut service).ok()??;
        reply.filter(|_| !self.failed.load(Ordering::Relaxed))
    }

    fn perform(&self, request: &Request) -> io::Result<bool> {
        let missing = || io::Error::other("the lab's mount service does not answer");
        let mut service = self.service.as_deref().ok_or_else(missing)?;
        if let Request::Mount { .. } = request {
            self.serve_partition(service)?;
        }
        frames::write(&mut service, request)?;
        let ok = frames::read(&mut service)? == Some(true);
        Ok(ok && !self.failed.load(Ordering::Relaxed))
    }

    /// Serves the disk's partition as a FUSE file on a thread of its own, until the kernel has
    /// closed the file.
    fn serve_partition(&self, mut service: &UnixStream) -> io::Result<()> {
        let lun = self.runtime.block_on(Lun::over(Arc::clone(&self.execute)));
        let cache = WriteCache::new(lun.map_err(io::Error::other)?);
        let node = self.node;
        let disk = self.disk;
        frames::write(&mut service, &Request::Attach { node, disk })?;
        let connection = receive_descriptor(service)?;
        let is_recorded = frames::read(&mut service)? == Some(true);
        let log = is_recorded
            .then(|| receive_descriptor(service))
            .transpose()?;
        let disk = Recorded::new(cache, log.map(Into::into), self.clock);
        let partition = Partition::find(disk, Arc::clone(&self.failed))?;
        let session = Session::from_fd(partition, connection, SessionACL::All, Config::default())?;
        thread::spawn(move || session.run());
        Ok(())
    }
}
