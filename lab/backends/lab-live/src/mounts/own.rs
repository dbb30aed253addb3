//! The own disks of machines: ext4 file systems for a machine's directory and for each path of its
//! `own-disk`, which lose what was not synced at a power-off.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use durable::seal::{self, Damage, Seal};
use lab_plan::{Machine, Plan};

use super::system::{self, Mounted, OwnDiskOptions};
use super::{Formatted, MountPoint, changes, image, write_back};
use crate::binds::Bind;
use crate::ledger::Ledger;
use crate::{LabError, LabFolder};

/// The size of each file system. Its image is sparse.
const BYTES: u64 = 8 << 30;

/// Checks that machines can have own disks here; the error has the fix.
pub(crate) fn check() -> Result<(), String> {
    system::loop_devices()
}

/// Returns the directory of a machine's programs, if that is on an own disk.
pub(crate) fn directory(plan: &Plan, machine: &Machine, lab: &LabFolder) -> Option<PathBuf> {
    has_home(plan, machine).then(|| source(lab, machine, "home"))
}

/// Returns the bind mounts through which a machine sees its own disk. Where it cannot have one,
/// the paths of `own-disk` are plain directories.
pub(crate) fn binds(plan: &Plan, machine: &Machine, lab: &LabFolder) -> Vec<Bind> {
    let named = machine
        .software
        .own_disk
        .iter()
        .enumerate()
        .map(|(place, it)| (source(lab, machine, &format!("own-{place}")), it.clone()));
    named
        .chain(directory(plan, machine, lab).map(|it| (it.clone(), it)))
        .map(|(source, target)| Bind {
            source,
            target,
            read_only: false,
        })
        .collect()
}

/// Checks the own disk of a machine, which is in `folder`.
pub(super) fn verify(plan: &Plan, machine: &Machine, folder: &Path) -> Result<(), Damage> {
    let named = (0..machine.software.own_disk.len()).map(|place| format!("own-{place}"));
    let home = has_home(plan, machine).then(|| "home".to_owned());
    for directory in named.chain(home).map(|it| folder.join(it)) {
        let (image, formatted) = (directory.with_extension("img"), Formatted::of(&directory));
        if image.exists() || formatted.is_set() {
            Seal::Length(BYTES).check(&image)?;
            Seal::Length(0).check(&formatted.0)?;
        } else {
            Seal::Length(0).check(&directory)?;
        }
    }
    seal::verify_all(folder)
}

fn has_home(plan: &Plan, machine: &Machine) -> bool {
    plan.programs.start_at_node
        && plan.programs.data_machines.contains(&machine.name)
        && check().is_ok()
}

fn source(lab: &LabFolder, machine: &Machine, name: &str) -> PathBuf {
    lab.path().join("mounts").join(&machine.name).join(name)
}

/// Returns the time and the path on the machine of each regular file at or below a bind's source.
pub(crate) fn file_changes((source, target): &(PathBuf, PathBuf)) -> Vec<(SystemTime, PathBuf)> {
    let below = changes::leaves(source)
        .into_iter()
        .map(|(path, it)| (target.join(path), it));
    let all = below.chain(fs::metadata(source).map(|it| (target.clone(), it)));
    all.filter(|it| it.1.is_file())
        .filter_map(|(path, it)| Some((changes::change_time(&it)?, path)))
        .collect()
}

/// The state of a regular file on an own disk.
#[derive(Debug)]
pub(crate) struct FileState {
    /// The directory at which the machine sees the file system.
    pub(crate) disk: PathBuf,
    pub(crate) size: u64,
    pub(crate) changed: SystemTime,
}

/// The own disk of one machine; it may have no file system.
#[derive(Debug)]
pub(crate) struct OwnDisk {
    /// Each file system, with the directory at which the machine sees it.
    points: Vec<(MountPoint, PathBuf)>,
    mounted: Vec<Mounted>,
    has_lost_power: bool,
    options: OwnDiskOptions,
    lab: String,
}

impl OwnDisk {
    /// Creates the mount points. Machines must bind them before anything is mounted there, or they
    /// would keep the first file system for ever.
    pub(crate) fn create(
        plan: &Plan,
        machine: &Machine,
        lab: &LabFolder,
        ledger: &mut Ledger,
        options: OwnDiskOptions,
    ) -> Result<Self, LabError> {
        let mut points = Vec::new();
        for bind in binds(plan, machine, lab) {
            let directory = bind.source;
            fs::create_dir_all(&directory).map_err(LabError::path("create", &directory))?;
            if check().is_ok() {
                let point = MountPoint {
                    loop_file: directory.with_extension("img"),
                    directory,
                };
                point.create(ledger)?;
                points.push((point, bind.target));
            }
        }
        Ok(Self {
            points,
            mounted: Vec::new(),
            has_lost_power: false,
            options,
            lab: lab.uid().to_string(),
        })
    }

    /// Mounts its file systems, unless they are mounted.
    pub(crate) fn power_on(&mut self) -> io::Result<()> {
        for (point, _) in self.points.iter().skip(self.mounted.len()) {
            let path: &Path = &point.loop_file;
            let formatted = Formatted::of(path);
            let is_new = !formatted.is_set();
            if is_new {
                image::create_anew(path)?.set_len(BYTES)?;
                system::format(path, None, &self.lab)?;
            } else if self.has_lost_power || system::has_loop_device(path) {
                // `mount` would reuse the loop device of the same file, with its dead file system.
                let beside = path.with_extension("new");
                let copy = image::copy(&File::open(path)?, &beside)?;
                if self.options.is_kept {
                    copy.sync_all()?;
                }
                fs::rename(beside, path)?;
            }
            let mounted = Mounted::of_own_disk(point, self.options, &self.lab)?;
            if is_new {
                mounted.initialize(false)?;
                formatted.set()?;
            }
            self.mounted.push(mounted);
        }
        Ok(())
    }

    /// Unmounts its file systems. Their caches are written out only if the machine `shuts_down`.
    pub(crate) fn power_off(&mut self, shuts_down: bool) -> io::Result<()> {
        self.has_lost_power = true;
        for (_mounted, (point, _)) in self.mounted.drain(..).zip(&self.points) {
            if shuts_down {
                rustix::fs::syncfs(File::open(&point.directory)?)?;
            }
            rhs::launch::shutdown::without_flush(&point.directory)?;
        }
        Ok(())
    }

    /// Writes out the files whose time of change `is_old`.
    pub(crate) fn write_back(&self, is_old: impl Fn(SystemTime) -> bool) -> io::Result<()> {
        for (point, _) in self.points.iter().take(self.mounted.len()) {
            write_back::sync(&point.directory, &is_old)?;
        }
        Ok(())
    }

    /// Returns when one of its files last changed.
    pub(crate) fn last_change(&self) -> Option<SystemTime> {
        self.points
            .iter()
            .flat_map(|it| changes::scan(&it.0.directory))
            .max()
    }

    /// Returns its regular files, by their paths on the machine.
    pub(crate) fn files(&self) -> BTreeMap<PathBuf, FileState> {
        let mut files = BTreeMap::new();
        for (point, disk) in &self.points {
            for (path, metadata) in changes::leaves(&point.directory) {
                let changed = changes::change_time(&metadata).filter(|_| metadata.is_file());
                let state = changed.map(|changed| FileState {
                    disk: disk.clone(),
                    size: metadata.len(),
                    changed,
                });
                files.extend(state.map(|it| (disk.join(path), it)));
            }
        }
        files
    }
}
