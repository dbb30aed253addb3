//! Powers the own (local) disks of machines, and gathers the evidence that a server's data is on
//! them.
//!
//! A power-off is a power loss, which drops what was not synced, unless a graceful shutdown was
//! announced before. Machines are given by their station numbers on the lab's switch.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::SystemTime;

use base::Timestamp;
use lab_backend::{LostFile, OwnFiles, PowerLoss};
use lab_plan::Plan;

use super::machines::Machines;
use super::site::Site;
use crate::ledger::Ledger;
use crate::mounts::own::{self, FileState, OwnDisk};
use crate::mounts::{OwnDiskOptions, write_back};
use crate::{LabError, binds};

/// Files here are taken for logs and settings, and not for data.
const NOT_DATA: [&str; 2] = ["/var/log", "/etc"];
/// Every HotSpot JVM keeps counters in a folder with this prefix, and never reads them again.
const JVM_COUNTERS: &str = "hsperfdata_";
/// The most lost files that are recorded.
const LOST_MAX: usize = 10_000;

/// The own disks of all machines, and their power losses.
#[derive(Debug)]
pub(super) struct OwnDisks {
    site: Rc<Site>,
    disks: Vec<OwnDisk>,
    losses: Vec<PowerLoss>,
    /// For each machine that is off after a power loss in a drill: its time, and the files then.
    before_loss: BTreeMap<usize, (Timestamp, BTreeMap<PathBuf, FileState>)>,
    /// The files that power losses have damaged, oldest first.
    pub(super) lost: Vec<LostFile>,
    /// The machines whose next power-off ends a graceful shutdown.
    shutting_down: BTreeSet<usize>,
}

impl OwnDisks {
    pub(super) fn create(
        site: Rc<Site>,
        plan: &Plan,
        ledger: &mut Ledger,
    ) -> Result<Self, LabError> {
        let options = OwnDiskOptions {
            is_kept: site.options.keeps_data,
            is_drilled: plan.programs.has_drill,
        };
        let create = |it| OwnDisk::create(plan, it, &site.folder, ledger, options);
        Ok(Self {
            disks: plan.machines().map(create).collect::<Result<_, _>>()?,
            site,
            losses: Vec::new(),
            before_loss: BTreeMap::new(),
            lost: Vec::new(),
            shutting_down: BTreeSet::new(),
        })
    }

    /// Mounts a machine's own disk, and records the files that its last power loss has damaged.
    pub(super) fn power_on(&mut self, station: usize, plan: &Plan) -> Result<(), LabError> {
        self.shutting_down.remove(&station);
        let disk = &mut self.disks[station];
        disk.power_on()
            .map_err(LabError::system("cannot mount a machine's own disk"))?;
        let Some((lost, before)) = self.before_loss.remove(&station) else {
            return Ok(());
        };
        let now = disk.files();
        for (path, before) in before {
            let after = now.get(&path);
            if after.is_some_and(|it| (it.size, it.changed) == (before.size, before.changed)) {
                continue;
            }
            self.lost.push(LostFile {
                machine: plan.names.of_machine(station),
                disk: before.disk.display().to_string(),
                path: path.display().to_string(),
                size_before: before.size,
                size_after: after.map(|it| it.size),
                changed: self.site.time_of(before.changed),
                lost,
            });
        }
        let excess = self.lost.len().saturating_sub(LOST_MAX);
        self.lost.drain(..excess);
        Ok(())
    }

    /// Announces that a machine's next power-off ends a graceful shutdown.
    pub(super) fn shut_down(&mut self, station: usize) {
        self.shutting_down.insert(station);
    }

    /// Takes the power of a machine's own disk. Its processes must have ended.
    pub(super) fn power_off(
        &mut self,
        station: usize,
        had_command: bool,
        plan: &Plan,
    ) -> Result<(), LabError> {
        let site = &self.site;
        let disk = &mut self.disks[station];
        let shuts_down = self.shutting_down.remove(&station);
        if !shuts_down && !plan.programs.data_machines.is_empty() {
            let changed = disk.last_change().map(|it| site.time_of(it));
            if plan.programs.has_drill {
                self.before_loss
                    .insert(station, (site.clock.mono(), disk.files()));
            }
            self.losses.push(PowerLoss {
                at: site.clock.mono(),
                changed,
                had_command,
            });
        }
        // The kernel of a real server would have written old files back, so they survive. A drill
        // loses those too.
        let mut written = Ok(());
        if !shuts_down && !plan.programs.has_drill {
            let now = site.clock.mono();
            written =
                disk.write_back(|changed| now.since(site.time_of(changed)) >= write_back::AGE);
        }
        let done = disk.power_off(shuts_down).and(written);
        done.map_err(LabError::system("cannot power a machine's own disk off"))
    }

    pub(super) fn clear(&mut self) {
        self.disks.clear();
    }

    /// Returns the evidence on where the servers under test keep their data.
    pub(super) fn own_files(&self, plan: &Plan, machines: &Machines) -> Result<OwnFiles, String> {
        own::check()?;
        let stations = plan.machines().enumerate();
        let servers = stations.filter(|(_, it)| plan.programs.data_machines.contains(&it.name));
        let elsewhere = servers.filter_map(|(station, machine)| {
            let mut roots = machines.at(station)?.private_files();
            roots.extend(writable_binds(plan, machine));
            let changes = roots.iter().flat_map(own::file_changes);
            let outside = changes.filter(|(_, path)| !path.starts_with(self.site.folder.path()));
            let (at, path) = self.last_change_of_data(outside)?;
            Some((at, format!("{} on {}", path.display(), machine.name)))
        });
        let changed = self.disks.iter().filter_map(OwnDisk::last_change).max();
        Ok(OwnFiles {
            losses: self.losses.clone(),
            changed: changed.map(|it| self.site.time_of(it)),
            elsewhere: elsewhere.max(),
        })
    }

    /// Returns the last change of data in a folder that several servers under test can write to.
    pub(super) fn last_change_in_shared_binds(&self, plan: &Plan) -> Option<(Timestamp, String)> {
        let servers = plan
            .machines()
            .filter(|it| plan.programs.data_machines.contains(&it.name));
        let writable = servers.flat_map(|it| writable_binds(plan, it));
        let mut sources = BTreeSet::new();
        let shared =
            BTreeSet::from_iter(writable.filter(|(source, _)| !sources.insert(source.clone())));
        let (at, path) = self.last_change_of_data(shared.iter().flat_map(own::file_changes))?;
        Some((at, path.display().to_string()))
    }

    fn last_change_of_data(
        &self,
        changes: impl Iterator<Item = (SystemTime, PathBuf)>,
    ) -> Option<(Timestamp, PathBuf)> {
        let (at, path) = changes.filter(|(_, path)| may_be_data(path)).max()?;
        Some((self.site.time_of(at), path))
    }
}

/// Iterates over the source and the target of each bind that a machine can write to.
fn writable_binds(
    plan: &Plan,
    machine: &lab_plan::Machine,
) -> impl Iterator<Item = (PathBuf, PathBuf)> {
    let writable = binds::of_lab_file(plan, machine).filter(|it| !it.read_only);
    writable.map(|it| (it.source, it.target))
}

fn may_be_data(path: &Path) -> bool {
    let folder = path.parent().and_then(|it| it.file_name()?.to_str());
    !NOT_DATA.iter().any(|it| path.starts_with(it))
        && !folder.is_some_and(|it| it.starts_with(JVM_COUNTERS))
}

#[test]
fn the_counters_of_a_jvm_are_no_data_but_other_temporary_files_may_be() {
    assert!(!may_be_data(Path::new("/var/tmp/hsperfdata_root/1")));
    assert!(may_be_data(Path::new("/var/tmp/zookeeper/log.1")));
}
