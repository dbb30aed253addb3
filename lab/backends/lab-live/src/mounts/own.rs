//! The own disks of machines: ext4 file systems for a machine's directory and for each path of its
//! `own-disk`, which lose what was not synced at a power-off.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use lab_plan::{Machine, Plan};

use super::system::{self, Mounted, OwnDiskOptions};
use super::{Formatted, MountPoint, changes, format, image, write_back};
use crate::binds::Bind;
use crate::ledger::Ledger;
use crate::{LabError, LabFolder};

/// The size of each file system. Its image is sparse.
pub(crate) const BYTES: u64 = 8 << 30;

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

/// The place of one file system of an own disk, in the folder of a lab or a snapshot.
#[derive(Debug)]
pub(crate) struct Stored {
    /// What it is for, in messages.
    pub(crate) purpose: String,
    pub(crate) directory: PathBuf,
    /// Whether its files are in the image beside the directory, and not in the directory.
    pub(crate) has_image: bool,
}

/// Lists the file systems of a machine's own disk in the `data` of a kept lab or a snapshot.
///
/// # Errors
/// One is in an image, which cannot be mounted here. The machine would get an empty directory.
pub(crate) fn stored(plan: &Plan, machine: &Machine, data: &Path) -> Result<Vec<Stored>, LabError> {
    let folder = data.join("mounts").join(&machine.name);
    let of = |name: &str, purpose: String| {
        let directory = folder.join(name);
        let is_plain = fs::read_dir(&directory).is_ok_and(|mut files| files.next().is_some());
        let has_image = directory.with_extension("img").exists()
            || Formatted::of(&directory).is_set()
            || (check().is_ok() && !is_plain);
        Stored {
            purpose,
            directory,
            has_image,
        }
    };
    let named = machine.software.own_disk.iter().enumerate();
    let named = named.map(|(place, path)| of(&format!("own-{place}"), path.display().to_string()));
    let had_home = has_home(plan, machine) || folder.join("home.img").exists();
    let home = had_home.then(|| of("home", "its directory".to_owned()));
    let all = Vec::from_iter(named.chain(home));
    match check() {
        Err(why) if all.iter().any(|it| it.has_image) => Err(LabError::Missing(format!(
            "the files of {} are on an own disk: {why}",
            machine.name
        ))),
        _ => Ok(all),
    }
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
    all.filter(|(_, metadata)| metadata.is_file())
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

    /// Mounts a disk of a kept lab on a directory of this computer, for as long as it exists.
    pub(crate) fn mount_at(
        directory: PathBuf,
        lab: &LabFolder,
        ledger: &mut Ledger,
    ) -> Result<Self, LabError> {
        let point = MountPoint {
            loop_file: directory.with_extension("img"),
            directory: directory.clone(),
        };
        point.create(ledger)?;
        let mut disk = Self {
            points: vec![(point, directory.clone())],
            mounted: Vec::new(),
            has_lost_power: false,
            options: OwnDiskOptions {
                is_kept: true,
                is_drilled: false,
            },
            lab: lab.uid().to_string(),
        };
        let mounted = disk.power_on().map(|()| disk);
        mounted.map_err(LabError::path("mount a disk on", &directory))
    }

    /// Mounts its file systems, unless they are mounted.
    pub(crate) fn power_on(&mut self) -> io::Result<()> {
        for (point, _) in self.points.iter().skip(self.mounted.len()) {
            let path: &Path = &point.loop_file;
            let formatted = Formatted::of(path);
            let blank = formatted.permit(|| format::is_blank(path, 0..u64::MAX))?;
            if let Some(blank) = &blank {
                image::create_anew(path)?.set_len(BYTES)?;
                system::format(blank, path, None, &self.lab)?;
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
            if let Some(blank) = blank {
                blank.finish(&mounted, false)?;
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
            .flat_map(|(point, _)| changes::scan(&point.directory))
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
