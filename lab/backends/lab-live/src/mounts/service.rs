//! The mount service, which mounts clustered disks for the nodes that own them. Each connection
//! from a node stands for one mount.

use std::collections::{BTreeMap, BTreeSet};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::SystemTime;
use std::{fmt, fs, io, thread};

use base::{DiskId, NodeId, NodeSet};
use lab_plan::Plan;
use parking_lot::Mutex;
use rhs::frames;
use runtime::Clock;
use runtime::mounts::linux_partition;
use runtime::mounts::protocol::Request;
use runtime::volumes::{Call, Coordinator, Reply};

use super::disk::Disk;
use super::recorder::Recorder;
use super::states::States;
use super::system::{self, Mounted};
use super::{MountPoint, changes, disks, format, volume_name};
use crate::LabFolder;

/// The mount service of a lab, which runs on threads of its own.
pub(crate) struct Mounts {
    service: Arc<Service>,
    pub(crate) states: States,
}

impl Mounts {
    /// Returns the change times of the files on a disk, as they are now and were at each unmount.
    pub(crate) fn file_changes(&self, disk: DiskId) -> BTreeSet<SystemTime> {
        let mut all = BTreeSet::new();
        for (_, slot) in self.service.slots.iter().filter(|((_, of), _)| *of == disk) {
            all.extend(slot.changes.lock().iter());
            // Scan only the latest mount: a node that lost the disk may be frozen with it mounted.
            if slot.disk.mount.lock().is_some_and(|it| it.node == slot.id) {
                all.extend(changes::scan_in_time(slot.directory.clone()));
            }
        }
        all
    }

    /// Returns whether a node has lost unsynced writes to a disk.
    pub(crate) fn has_dropped_cache(&self, disk: DiskId) -> bool {
        let disk = self.service.disk(disk);
        disk.is_ok_and(|it| it.has_dropped_cache.load(Ordering::Relaxed))
    }

    /// Records a node's power loss, which makes it lose its unsynced writes to shared volumes.
    pub(crate) fn note_power_loss(&self, node: NodeId) {
        for disk in self.service.disks.values() {
            disk.powered_off.lock().insert(node);
        }
    }
}

impl fmt::Debug for Mounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Mounts").field(&self.service.lab).finish()
    }
}

pub(super) struct Service {
    disks: BTreeMap<DiskId, Arc<Disk>>,
    slots: BTreeMap<(NodeId, DiskId), Slot>,
    /// The lab's id, which marks the programs that the service starts: it is the value of their
    /// environment variable [`rhs::family::LAB`].
    pub(super) lab: String,
    log: Box<dyn Fn(String) + Send + Sync>,
    /// Whether files' change times are recorded at each unmount, as evidence that the lab's
    /// workload uses the disk.
    records_changes: bool,
}

/// One disk on one node.
struct Slot {
    id: NodeId,
    node: String,
    disk: Arc<Disk>,
    /// The mount point. The connection that uses it holds the lock, so a new mount waits for the
    /// end of the previous mount.
    point: Mutex<MountPoint>,
    /// For a shared volume: the directory that the node serves. It is locked like `point`.
    folder: Option<Mutex<PathBuf>>,
    /// The directory of `point`, readable without its lock.
    directory: PathBuf,
    /// The change times of the files at each unmount on this node.
    changes: Mutex<BTreeSet<SystemTime>>,
}

pub(super) fn listen(
    socket: &Path,
    plan: &Plan,
    folder: &LabFolder,
    clock: Clock,
    log: impl Fn(String) + Send + Sync + 'static,
) -> io::Result<Mounts> {
    let listener = UnixListener::bind(socket)?;
    let disk = |it: &lab_plan::Disk| (it.id, Arc::new(Disk::of(it, plan, folder, clock)));
    let disks = disks(plan).map(disk).collect();
    let service = Arc::new(Service {
        slots: slots(plan, folder, &disks),
        disks,
        lab: folder.uid().to_string(),
        log: Box::new(log),
        records_changes: plan.programs.have_workload,
    });
    let mounts = Mounts {
        service: Arc::clone(&service),
        states: States::new(Arc::clone(&service)),
    };
    thread::Builder::new()
        .name("mounts".to_owned())
        .spawn(move || {
            for stream in listener.incoming().filter_map(control::accepted) {
                let service = Arc::clone(&service);
                // Without a thread the connection closes, and the node fails the disk.
                let _closed = thread::Builder::new().spawn(move || service.serve(&stream));
            }
        })?;
    Ok(mounts)
}

fn slots(
    plan: &Plan,
    folder: &LabFolder,
    known: &BTreeMap<DiskId, Arc<Disk>>,
) -> BTreeMap<(NodeId, DiskId), Slot> {
    let mut slots = BTreeMap::new();
    for (disk, known) in disks(plan).filter_map(|it| Some((it, known.get(&it.id)?))) {
        for member in &plan.members {
            let node = &member.machine.name;
            let point = MountPoint::of(folder, node, disk);
            let (point, folder) = if volume_name(disk).is_some() {
                (point.hidden(), Some(Mutex::new(point.directory)))
            } else {
                (point, None)
            };
            let slot = Slot {
                folder,
                node: node.clone(),
                id: member.id,
                disk: Arc::clone(known),
                directory: point.directory.clone(),
                point: Mutex::new(point),
                changes: Mutex::default(),
            };
            slots.insert((member.id, disk.id), slot);
        }
    }
    slots
}

impl Service {
    pub(super) fn disk(&self, disk: DiskId) -> io::Result<&Disk> {
        let found = self.disks.get(&disk).map(Arc::as_ref);
        found.ok_or_else(|| io::Error::other("it has no `mount`"))
    }

    pub(super) fn recorder(&self, disk: DiskId) -> io::Result<&Recorder> {
        let recorder = self.disk(disk)?.recorder.as_ref();
        recorder.ok_or_else(|| io::Error::other("it is not recorded"))
    }

    /// Returns where a node has a disk mounted.
    pub(super) fn directory(&self, node: NodeId, disk: DiskId) -> io::Result<&Path> {
        let found = self
            .slots
            .get(&(node, disk))
            .map(|it| it.directory.as_path());
        found.ok_or_else(|| io::Error::other("the disk's owner is not a member of the cluster"))
    }

    fn serve(&self, mut stream: &UnixStream) -> Option<()> {
        match frames::read(&mut stream).ok()?? {
            Request::Attach { node, disk } => {
                let slot = self.slots.get(&(node, disk))?;
                let point = slot.point.lock();
                if self.hand_over(stream, slot, system::attach(&point.loop_file))
                    && Self::offer_log(stream, slot)
                        .inspect_err(|it| self.report(slot, "record", it))
                        .is_ok()
                {
                    self.answer_all(stream, slot, &point);
                }
                system::detach_all(&point.loop_file).ok()
            }
            Request::AttachFolder { node, disk } => {
                let slot = self.slots.get(&(node, disk))?;
                let folder = slot.folder.as_ref()?.lock();
                self.hand_over(stream, slot, system::attach_folder(&folder))
                    .then_some(())?;
                let _ended = frames::read::<Request>(&mut stream);
                system::detach(&folder).ok().map(drop)
            }
            _ => None,
        }
    }

    /// Passes the FUSE connection in `fuse` to the node, or logs the error that `fuse` holds;
    /// returns whether there was a connection. Only the node keeps the connection open, so that it
    /// is aborted when the node ends.
    fn hand_over(&self, stream: &UnixStream, slot: &Slot, fuse: io::Result<OwnedFd>) -> bool {
        let fuse = fuse.inspect_err(|error| self.report(slot, "mount", error));
        fuse.map(|it| rhs::descriptors::send(stream, &[it.as_fd()]))
            .is_ok()
    }

    /// Tells a node whether its writes to the disk are recorded and, if so, sends it the file to
    /// log them to.
    fn offer_log(mut stream: &UnixStream, slot: &Slot) -> io::Result<()> {
        let log = slot
            .disk
            .recorder
            .as_ref()
            .map(Recorder::begin)
            .transpose()?;
        frames::write(&mut stream, &log.is_some())?;
        log.map_or(Ok(()), |it| rhs::descriptors::send(stream, &[it.as_fd()]))
    }

    fn answer_all(&self, mut stream: &UnixStream, slot: &Slot, point: &MountPoint) {
        let mut mounted = None;
        let mut coordinator = None::<Coordinator>;
        while let Ok(Some(request)) = frames::read(&mut stream) {
            let (verb, done) = match (request, &mounted) {
                (Request::Serve(members, call), _) => {
                    let coordinator = coordinator.as_mut().filter(|_| mounted.is_some());
                    let reply = coordinator.and_then(|it| slot.redirect(it, members, &call));
                    let _next_read_ends = frames::write(&mut stream, &reply);
                    continue;
                }
                (Request::Mount { owner }, None) => {
                    let made = self.mount(slot, point, owner).and_then(|it| {
                        let opened = slot
                            .folder
                            .as_ref()
                            .map(|_| Coordinator::open(&point.directory));
                        (coordinator, mounted) = (opened.transpose()?, Some(it));
                        Ok(())
                    });
                    ("mount", made)
                }
                (Request::Check, Some(_))
                    if coordinator.as_ref().is_some_and(Coordinator::has_failed) =>
                {
                    ("use", Err(io::Error::other("its file system has failed")))
                }
                (Request::Check, Some(_)) => ("list", list(&point.directory)),
                (Request::Unmount, _) => ("unmount", self.unmount(slot, mounted.take())),
                _ => return,
            };
            let ok = done
                .inspect_err(|error| self.report(slot, verb, error))
                .is_ok();
            if frames::write(&mut stream, &ok).is_err() {
                return;
            }
        }
    }

    fn mount(
        &self,
        slot: &Slot,
        point: &MountPoint,
        owner: Option<(u32, u32)>,
    ) -> io::Result<Mounted> {
        let Disk {
            file,
            block_bytes,
            formatted,
            ..
        } = &*slot.disk;
        let blank =
            formatted.permit(|| format::is_blank(file, linux_partition(file, *block_bytes)?))?;
        if let Some(blank) = &blank {
            system::format(blank, &point.loop_file, owner, &self.lab)?;
        }
        let mounted = Mounted::new(point, slot.disk.write_back, &self.lab)?;
        if let Some(blank) = blank {
            blank.finish(&mounted, owner.is_some())?;
        }
        // On a shared volume a new mount loses no unsynced writes: the nodes that made them send
        // them again, unless those nodes have failed too.
        slot.disk.note_mount(slot.id, slot.folder.is_none());
        slot.disk.recorder.iter().for_each(Recorder::note_mounted);
        (self.log)(format!("{} mounts {}", slot.node, slot.disk.name));
        Ok(mounted)
    }

    fn unmount(&self, slot: &Slot, mounted: Option<Mounted>) -> io::Result<()> {
        if let Some(mounted) = mounted {
            if self.records_changes {
                let found = changes::scan(&slot.directory);
                slot.changes.lock().extend(found);
            }
            mounted.unmount()?;
            slot.disk.note_writes(slot.id, false);
            (self.log)(format!("{} unmounts {}", slot.node, slot.disk.name));
        }
        Ok(())
    }

    fn report(&self, slot: &Slot, verb: &str, error: &io::Error) {
        (self.log)(format!(
            "{} cannot {verb} {}: {error}",
            slot.node, slot.disk.name
        ));
    }
}

impl Slot {
    /// Carries out a member's I/O on the shared volume that this node coordinates.
    fn redirect(
        &self,
        coordinator: &mut Coordinator,
        members: NodeSet,
        call: &Call,
    ) -> Option<Reply> {
        let disk = &self.disk;
        let powered_off = std::mem::take(&mut *disk.powered_off.lock());
        if let Some(age) = disk.write_back.filter(|_| !powered_off.is_empty()) {
            coordinator.write_back(age);
        }
        coordinator.note_power_loss(powered_off);
        let reply = coordinator.serve(members, call);
        disk.note_writes(self.id, coordinator.has_writes_of(self.id));
        disk.has_dropped_cache
            .fetch_or(coordinator.has_dropped_cache(), Ordering::Relaxed);
        reply
    }
}

fn list(directory: &Path) -> io::Result<()> {
    fs::read_dir(directory)?.try_for_each(|entry| entry.map(drop))
}
