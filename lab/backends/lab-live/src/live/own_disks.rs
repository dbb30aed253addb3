//! Powers the own disks of machines, and gathers the evidence that a server's data is on them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use base::Timestamp;
use lab_backend::{LostFile, OwnFiles, PowerLoss};
use lab_plan::Plan;

use super::Live;
use crate::ledger::Ledger;
use crate::mounts::own::{self, FileState, OwnDisk};
use crate::mounts::{OwnDiskOptions, write_back};
use crate::{LabError, LabFolder, binds};

/// Files here are taken for logs and settings, and not for data.
const NOT_DATA: [&str; 2] = ["/var/log", "/etc"];
/// Every HotSpot JVM keeps counters in a folder with this prefix, and never reads them again.
const JVM_COUNTERS: &str = "hsperfdata_";
/// The most lost files that are recorded.
const LOST_MAX: usize = 10_000;

#[derive(Debug)]
pub(super) struct OwnDisks {
    /// The disk of each machine, by station number.
    disks: Vec<OwnDisk>,
    losses: Vec<PowerLoss>,
    /// For each machine that is off after a power loss: its time, and the files at that time.
    before_loss: BTreeMap<usize, (Timestamp, BTreeMap<PathBuf, FileState>)>,
    pub(super) lost: Vec<LostFile>,
    /// The machines whose next power-off ends a graceful shutdown.
    pub(super) shutting_down: BTreeSet<usize>,
}

impl OwnDisks {
    pub(super) fn create(
        plan: &Plan,
        lab: &LabFolder,
        ledger: &mut Ledger,
        is_kept: bool,
    ) -> Result<Self, LabError> {
        let options = OwnDiskOptions {
            is_kept,
            is_drilled: plan.programs.has_drill,
        };
        Ok(Self {
            disks: plan
                .machines()
                .map(|it| OwnDisk::create(plan, it, lab, ledger, options))
                .collect::<Result<_, _>>()?,
            losses: Vec::new(),
            before_loss: BTreeMap::new(),
            lost: Vec::new(),
            shutting_down: BTreeSet::new(),
        })
    }

    pub(super) fn power_on_all(&mut self) -> Result<(), LabError> {
        (0..self.disks.len()).try_for_each(|it| self.power_on(it))
    }

    fn power_on(&mut self, station: usize) -> Result<(), LabError> {
        self.shutting_down.remove(&station);
        self.disks[station]
            .power_on()
            .map_err(LabError::system("cannot mount a machine's own disk"))
    }

    pub(super) fn clear(&mut self) {
        self.disks.clear();
    }
}

impl Live {
    /// Mounts a machine's own disk, and records the files that its last power loss has damaged.
    pub(super) fn power_own_disk_on(&mut self, station: usize) -> Result<(), LabError> {
        self.own_disks.power_on(station)?;
        let Some((lost, before)) = self.own_disks.before_loss.remove(&station) else {
            return Ok(());
        };
        let now = self.own_disks.disks[station].files();
        for (path, before) in before {
            let after = now.get(&path);
            if after.is_some_and(|it| (it.size, it.changed) == (before.size, before.changed)) {
                continue;
            }
            let file = LostFile {
                machine: self.state.plan.names.of_machine(station),
                disk: before.disk.display().to_string(),
                path: path.display().to_string(),
                size_before: before.size,
                size_after: after.map(|it| it.size),
                changed: self.time_of(before.changed),
                lost,
            };
            self.own_disks.lost.push(file);
        }
        let excess = self.own_disks.lost.len().saturating_sub(LOST_MAX);
        self.own_disks.lost.drain(..excess);
        Ok(())
    }

    /// Takes the power of a machine's own disk. Its processes must have ended.
    pub(super) fn power_own_disk_off(&mut self, station: usize) {
        let shuts_down = self.own_disks.shutting_down.remove(&station);
        if !shuts_down && !self.state.plan.programs.data_machines.is_empty() {
            let changed = self.own_disks.disks[station]
                .last_change()
                .map(|it| self.time_of(it));
            if self.state.plan.programs.has_drill {
                let files = (self.clock.mono(), self.own_disks.disks[station].files());
                self.own_disks.before_loss.insert(station, files);
            }
            let had_command = self.boot_stages().any(|it| it.0 == station);
            self.own_disks.losses.push(PowerLoss {
                at: self.clock.mono(),
                changed,
                had_command,
            });
        }
        let mut written = Ok(());
        if !shuts_down && !self.state.plan.programs.has_drill {
            let now = self.clock.mono();
            let is_old = |changed| now.since(self.time_of(changed)) >= write_back::AGE;
            written = self.own_disks.disks[station].write_back(is_old);
        }
        if let Err(error) = self.own_disks.disks[station]
            .power_off(shuts_down)
            .and(written)
        {
            self.report_error(&LabError::system("cannot power a machine's own disk off")(
                error,
            ));
        }
    }

    pub(super) fn find_own_files(&self) -> Result<OwnFiles, String> {
        own::check()?;
        let plan = &self.state.plan;
        let machines = plan
            .machines()
            .enumerate()
            .filter(|it| plan.programs.data_machines.contains(&it.1.name));
        let elsewhere = machines.filter_map(|(station, machine)| {
            let (at, path) = self.last_change_elsewhere(station, machine)?;
            Some((
                self.time_of(at),
                format!("{} on {}", path.display(), machine.name),
            ))
        });
        Ok(OwnFiles {
            losses: self.own_disks.losses.clone(),
            changed: self
                .own_disks
                .disks
                .iter()
                .filter_map(OwnDisk::last_change)
                .max()
                .map(|it| self.time_of(it)),
            elsewhere: elsewhere.max(),
        })
    }

    pub(super) fn last_change_in_shared_binds(&self) -> Option<(Timestamp, String)> {
        let plan = &self.state.plan;
        let servers = plan
            .machines()
            .filter(|it| plan.programs.data_machines.contains(&it.name));
        let writable =
            servers.flat_map(|it| binds::of_lab_file(plan, it).filter(|it| !it.read_only));
        let mut sources = BTreeSet::new();
        let shared = writable.filter(|it| !sources.insert(it.source.clone()));
        let roots = BTreeSet::from_iter(shared.map(|it| (it.source, it.target)));
        let changes = roots.iter().flat_map(own::file_changes);
        let (at, path) = changes.filter(|it| may_be_data(&it.1)).max()?;
        Some((self.time_of(at), path.display().to_string()))
    }

    fn last_change_elsewhere(
        &self,
        station: usize,
        machine: &lab_plan::Machine,
    ) -> Option<(SystemTime, PathBuf)> {
        let mut roots = match station.checked_sub(self.servers.len()) {
            None => self.servers[station].private_files(),
            Some(other) => self.others.get(other)?.private_files(),
        };
        roots.extend(
            binds::of_lab_file(&self.state.plan, machine)
                .filter(|it| !it.read_only)
                .map(|it| (it.source, it.target)),
        );
        let is_data = |path: &PathBuf| !path.starts_with(self.folder.path()) && may_be_data(path);
        roots
            .iter()
            .flat_map(own::file_changes)
            .filter(|it| is_data(&it.1))
            .max()
    }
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
