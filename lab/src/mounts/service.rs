//! Serves the nodes' connections, each of which stands for one mount.

use std::collections::{BTreeMap, BTreeSet};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;
use std::{fmt, fs, io, thread};

use base::{DiskId, NodeId};
use parking_lot::Mutex;
use plan::Plan;
use rhs::frames;
use runtime::mounts::protocol::Request;
use runtime::volumes::Coordinator;

use super::system::{self, Mounted};
use super::{MountPoint, changes, disks, volume_name};
use crate::LabFolder;

/// The mount service of a lab, which runs on threads of its own.
pub(crate) struct Mounts(Arc<Service>);

impl Mounts {
    /// When the files on a disk were last changed: as they are now, and were at each unmount.
    pub(crate) fn file_changes(&self, disk: DiskId) -> BTreeSet<SystemTime> {
        let mut all = BTreeSet::new();
        for (_, slot) in self.0.slots.iter().filter(|((_, of), _)| *of == disk) {
            all.extend(slot.changes.lock().iter());
            // A node that has lost the disk may be frozen with it mounted.
            if *slot.mounted_by.lock() == slot.node {
                all.extend(changes::scan_in_time(slot.directory.clone()));
            }
        }
        all
    }
}

impl fmt::Debug for Mounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Mounts").field(&self.0.lab).finish()
    }
}

struct Service {
    slots: BTreeMap<(NodeId, DiskId), Slot>,
    /// The value of [`rhs::family::LAB`] for the programs that it starts.
    lab: String,
    log: Box<dyn Fn(String) + Send + Sync>,
    /// A workload will ask whether the disks were written to.
    records_changes: bool,
}

/// One disk on one node.
struct Slot {
    node: String,
    /// Such as `san/data at /srv/data`.
    disk: String,
    /// Locked by the connection that uses it, so a new mount waits for the end of the last one.
    point: Mutex<MountPoint>,
    /// Of a shared volume: the directory that the node serves. It is locked like `point`.
    folder: Option<Mutex<PathBuf>>,
    /// Shared by all nodes. A disk is formatted once: a damaged file system must not be replaced.
    is_formatted: Arc<AtomicBool>,
    /// Shared by all nodes: the one that has mounted the disk last.
    mounted_by: Arc<Mutex<String>>,
    /// That of `point`, for those who cannot wait for the end of the mount.
    directory: PathBuf,
    /// The times of the files at each unmount on this node.
    changes: Mutex<BTreeSet<SystemTime>>,
}

pub(super) fn listen(
    socket: &Path,
    plan: &Plan,
    folder: &LabFolder,
    log: impl Fn(String) + Send + Sync + 'static,
) -> io::Result<Mounts> {
    let listener = UnixListener::bind(socket)?;
    let service = Arc::new(Service {
        slots: slots(plan, folder),
        lab: folder.uid().to_string(),
        log: Box::new(log),
        records_changes: plan.programs.have_workload,
    });
    let mounts = Mounts(Arc::clone(&service));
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

fn slots(plan: &Plan, folder: &LabFolder) -> BTreeMap<(NodeId, DiskId), Slot> {
    let mut slots = BTreeMap::new();
    for disk in disks(plan) {
        let (is_formatted, mounted_by) = (Arc::default(), Arc::default());
        let lun = plan.names.disks.get(usize::from(disk.id.0));
        let name = lun
            .zip(disk.mount.as_ref())
            .map(|(lun, it)| format!("{lun} at {}", it.path));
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
                disk: name.clone().unwrap_or_default(),
                directory: point.directory.clone(),
                point: Mutex::new(point),
                mounted_by: Arc::clone(&mounted_by),
                changes: Mutex::default(),
                is_formatted: Arc::clone(&is_formatted),
            };
            slots.insert((member.id, disk.id), slot);
        }
    }
    slots
}

impl Service {
    fn serve(&self, mut stream: &UnixStream) -> Option<()> {
        match frames::read(&mut stream).ok()?? {
            Request::Attach { node, disk } => {
                let slot = self.slots.get(&(node, disk))?;
                let point = slot.point.lock();
                if self.hand_over(stream, slot, system::attach(&point.loop_file)) {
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

    /// Returns whether there was a connection. Only the node keeps it, so that it is aborted when
    /// the node ends.
    fn hand_over(&self, stream: &UnixStream, slot: &Slot, fuse: io::Result<OwnedFd>) -> bool {
        let fuse = fuse.inspect_err(|error| self.report(slot, "mount", error));
        fuse.map(|it| rhs::descriptors::send(stream, &[it.as_fd()]))
            .is_ok()
    }

    fn answer_all(&self, mut stream: &UnixStream, slot: &Slot, point: &MountPoint) {
        let (mut mounted, mut coordinator) = (None, None::<Coordinator>);
        while let Ok(Some(request)) = frames::read(&mut stream) {
            let (verb, done) = match (request, &mounted) {
                (Request::Serve(members, call), _) => {
                    let coordinator = coordinator.as_mut().filter(|_| mounted.is_some());
                    let reply = coordinator.and_then(|it| it.serve(members, &call));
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
        let is_new = !slot.is_formatted.load(Ordering::Acquire);
        if is_new {
            system::format(&point.loop_file, owner, &self.lab)?;
        }
        let mounted = Mounted::new(point, &self.lab)?;
        if is_new {
            mounted.initialize(owner.is_some())?;
            slot.is_formatted.store(true, Ordering::Release);
        }
        slot.mounted_by.lock().clone_from(&slot.node);
        (self.log)(format!("{} mounts {}", slot.node, slot.disk));
        Ok(mounted)
    }

    fn unmount(&self, slot: &Slot, mounted: Option<Mounted>) -> io::Result<()> {
        if let Some(mounted) = mounted {
            if self.records_changes {
                let found = changes::scan(&slot.directory);
                slot.changes.lock().extend(found);
            }
            mounted.unmount()?;
            (self.log)(format!("{} unmounts {}", slot.node, slot.disk));
        }
        Ok(())
    }

    fn report(&self, slot: &Slot, verb: &str, error: &io::Error) {
        (self.log)(format!(
            "{} cannot {verb} {}: {error}",
            slot.node, slot.disk
        ));
    }
}

fn list(directory: &Path) -> io::Result<()> {
    fs::read_dir(directory)?.try_for_each(|entry| entry.map(drop))
}
