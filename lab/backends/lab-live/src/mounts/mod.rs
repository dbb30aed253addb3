//! The mount service: mounts the file systems of clustered disks for the nodes that own them.
//!
//! Each node has a directory for each disk in the lab's folder, which its machine sees at the path
//! in the disk's `mount` key of the lab file. The node serves the disk's blocks as one file through
//! FUSE ([`runtime::mounts`]); this service has the privileges to mount that file. For a cluster
//! shared volume the node also serves the directory itself through FUSE ([`runtime::volumes`]), and
//! the disk's file system is mounted in a sibling directory that no machine sees.

mod changes;
mod disk;
mod extents;
mod format;
mod image;
pub(crate) mod own;
mod recorder;
mod replay;
mod service;
mod states;
mod system;
pub(crate) mod write_back;

use std::fs::{self, File};
use std::io;
use std::path::PathBuf;

use lab_plan::Plan;
use runtime::Clock;

use crate::binds::Bind;
use crate::ledger::{self, Ledger, LedgerEntry};
use crate::{LabError, LabFolder};
pub(crate) use format::Formatted;
pub(crate) use image::remove as remove_file;
pub(crate) use service::Mounts;
pub(crate) use system::{OwnDiskOptions, is_root, missing};

/// The name of the service's socket.
pub(crate) const SOCKET: &str = "mounts";

/// Iterates over the disks that their owners mount.
pub(crate) fn disks(plan: &Plan) -> impl Iterator<Item = &lab_plan::Disk> {
    plan.disks.iter().filter(|it| it.mount.is_some())
}

/// Returns whether the lab mounts any file system for its machines.
pub(crate) fn are_any(plan: &Plan, folder: &LabFolder) -> bool {
    let has_own = |it| !own::binds(plan, it, folder).is_empty();
    disks(plan).next().is_some() || (own::check().is_ok() && plan.machines().any(has_own))
}

/// Iterates over the mounted disks that are cluster shared volumes.
pub(crate) fn shared(plan: &Plan) -> impl Iterator<Item = &lab_plan::Disk> {
    plan.disks.iter().filter(|it| volume_name(it).is_some())
}

fn volume_name(disk: &lab_plan::Disk) -> Option<&str> {
    disk.mount.as_ref()?.volume.as_deref()
}

/// Returns the bind mounts through which a machine sees each mounted disk while it owns that disk;
/// none for a machine that is not a cluster member.
pub(crate) fn binds(plan: &Plan, folder: &LabFolder, machine: &str) -> Vec<Bind> {
    let is_member = plan.members.iter().any(|it| it.machine.name == machine);
    let bind = |disk: &lab_plan::Disk| {
        Some(Bind {
            target: disk.mount.as_ref()?.path.clone().into(),
            source: MountPoint::of(folder, machine, disk).directory,
            read_only: false,
        })
    };
    plan.disks
        .iter()
        .filter(|_| is_member)
        .filter_map(bind)
        .collect()
}

/// The paths of one disk on one node, on this computer.
#[derive(Clone, Debug)]
struct MountPoint {
    /// The mount point of the file system.
    directory: PathBuf,
    /// The mount point of the FUSE file.
    loop_file: PathBuf,
}

impl MountPoint {
    fn of(folder: &LabFolder, node: &str, disk: &lab_plan::Disk) -> Self {
        let of_node = folder.path().join("mounts").join(node);
        Self {
            directory: of_node.join(format!("disk-{}", disk.id.0)),
            loop_file: of_node.join(format!("disk-{}.img", disk.id.0)),
        }
    }

    /// Returns the paths at which the coordinator of a shared volume mounts its file system.
    fn hidden(&self) -> Self {
        Self {
            directory: self.directory.with_extension("ext4"),
            ..self.clone()
        }
    }

    /// Gives the folder of a shared volume the name that it has below `C:\ClusterStorage`.
    fn link_as(&self, name: &str) -> io::Result<()> {
        let names = self.directory.with_file_name("ClusterStorage");
        fs::create_dir_all(&names)?;
        match std::os::unix::fs::symlink(&self.directory, names.join(name)) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
            other => other,
        }
    }

    fn create(&self, ledger: &mut Ledger) -> Result<(), LabError> {
        let Self {
            directory,
            loop_file,
        } = self.clone();
        let entry = LedgerEntry::Mount {
            directory,
            loop_file,
        };
        let create = || -> io::Result<()> {
            fs::create_dir_all(&self.directory)?;
            // The image of an own disk is there already if the lab resumes.
            File::options()
                .create(true)
                .append(true)
                .open(&self.loop_file)?;
            system::prepare(&self.directory)
        };
        let created = ledger.enter(&entry, create);
        created.map_err(LabError::path("make the mount point", &self.directory))
    }
}

/// Creates the mount points of a lab and starts its service, which reports its actions to `log`.
/// Call it before the machines are created, because they bind the mount points.
pub(crate) fn start(
    plan: &Plan,
    folder: &LabFolder,
    ledger: &mut Ledger,
    clock: Clock,
    log: impl Fn(String) + Send + Sync + 'static,
) -> Result<Option<Mounts>, LabError> {
    if disks(plan).next().is_none() {
        return Ok(None);
    }
    for member in &plan.members {
        for disk in disks(plan) {
            let point = MountPoint::of(folder, &member.machine.name, disk);
            point.create(ledger)?;
            if let Some(name) = volume_name(disk) {
                point.hidden().create(ledger)?;
                let linked = point.link_as(name);
                linked.map_err(LabError::path("link to", &point.directory))?;
            }
        }
    }
    for disk in disks(plan).filter(|_| plan.programs.records_disks) {
        MountPoint::of(folder, "", disk).create(ledger)?;
    }
    let socket = folder.part_socket(SOCKET)?;
    let mounts = service::listen(&socket, plan, folder, clock, log);
    mounts
        .map(Some)
        .map_err(LabError::path("listen at", &socket))
}

/// Unmounts everything that a lab's ledger (its list of things to remove) has. The lab's nodes must
/// have ended, so that no I/O waits for a node. Loop devices are released with their file systems.
pub(crate) fn remove_all(folder: &LabFolder) -> Result<(), LabError> {
    for entry in ledger::entries(&folder.ledger()) {
        if let LedgerEntry::Mount {
            directory,
            loop_file,
        } = entry
        {
            for path in [directory, loop_file] {
                system::detach_all(&path).map_err(LabError::path("unmount", &path))?;
            }
        }
    }
    Ok(())
}
