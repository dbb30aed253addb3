//! Serves the nodes' connections, each of which stands for one mount.

use std::collections::BTreeMap;
use std::os::fd::AsFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::{fs, io, thread};

use base::{DiskId, NodeId};
use plan::Plan;
use rhs::frames;
use runtime::mounts::protocol::Request;

use super::system::{self, Mounted};
use super::{MountPoint, disks};
use crate::LabFolder;

struct Service {
    slots: BTreeMap<(NodeId, DiskId), Slot>,
    /// The value of [`rhs::family::LAB`] for the programs that it starts.
    lab: String,
    log: Box<dyn Fn(String) + Send + Sync>,
}

/// One disk on one node.
struct Slot {
    node: String,
    /// Such as `san/data at /srv/data`.
    disk: String,
    /// Locked by the connection that uses it, so a new mount waits for the end of the last one.
    point: Mutex<MountPoint>,
    /// Shared by all nodes. A disk is formatted once: a damaged file system must not be replaced.
    is_formatted: Arc<AtomicBool>,
}

pub(super) fn listen(
    socket: &Path,
    plan: &Plan,
    folder: &LabFolder,
    log: impl Fn(String) + Send + Sync + 'static,
) -> io::Result<()> {
    let listener = UnixListener::bind(socket)?;
    let service = Arc::new(Service {
        slots: slots(plan, folder),
        lab: folder.uid().to_string(),
        log: Box::new(log),
    });
    thread::Builder::new()
        .name("mounts".to_owned())
        .spawn(move || {
            for stream in listener.incoming().filter_map(control::accepted) {
                let service = Arc::clone(&service);
                // Without a thread the connection closes, and the node fails the disk.
                let _closed = thread::Builder::new().spawn(move || service.serve(&stream));
            }
        })?;
    Ok(())
}

fn slots(plan: &Plan, folder: &LabFolder) -> BTreeMap<(NodeId, DiskId), Slot> {
    let mut slots = BTreeMap::new();
    for disk in disks(plan) {
        let is_formatted = Arc::default();
        let lun = plan.names.disks.get(usize::from(disk.id.0));
        let name = lun
            .zip(disk.mount.as_ref())
            .map(|(lun, it)| format!("{lun} at {}", it.path));
        for member in &plan.members {
            let node = &member.machine.name;
            let slot = Slot {
                node: node.clone(),
                disk: name.clone().unwrap_or_default(),
                point: Mutex::new(MountPoint::of(folder, node, disk)),
                is_formatted: Arc::clone(&is_formatted),
            };
            slots.insert((member.id, disk.id), slot);
        }
    }
    slots
}

impl Service {
    fn serve(&self, mut stream: &UnixStream) {
        let Ok(Some(Request::Attach { node, disk })) = frames::read(&mut stream) else {
            return;
        };
        let Some(slot) = self.slots.get(&(node, disk)) else {
            return;
        };
        let point = slot.point.lock().unwrap_or_else(PoisonError::into_inner);
        match system::attach(&point.loop_file) {
            Ok(connection) => {
                // Only the node keeps the connection, so that it is aborted when the node ends.
                let sent = rhs::descriptors::send(stream, &[connection.as_fd()]);
                drop(connection);
                if sent.is_ok() {
                    self.answer_all(stream, slot, &point);
                }
            }
            Err(error) => self.report(slot, "mount", &error),
        }
        let _left_to_the_ledger = system::detach_all(&point.loop_file);
    }

    fn answer_all(&self, mut stream: &UnixStream, slot: &Slot, point: &MountPoint) {
        let mut mounted = None;
        while let Ok(Some(request)) = frames::read(&mut stream) {
            let (verb, done) = match (request, &mounted) {
                (Request::Mount { owner }, None) => {
                    let made = self.mount(slot, point, owner);
                    ("mount", made.map(|it| mounted = Some(it)))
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
        (self.log)(format!("{} mounts {}", slot.node, slot.disk));
        Ok(mounted)
    }

    fn unmount(&self, slot: &Slot, mounted: Option<Mounted>) -> io::Result<()> {
        if let Some(mounted) = mounted {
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
