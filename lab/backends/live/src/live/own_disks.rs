//! Powers the own disks of machines, and gathers the evidence that a server's data is on them.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::SystemTime;

use plan::Plan;
use play::{OwnFiles, PowerLoss};

use super::Live;
use crate::ledger::Ledger;
use crate::mounts::own::{self, OwnDisk};
use crate::{LabError, LabFolder, binds};

/// Files here are taken for logs and settings, and not for data.
const NOT_DATA: [&str; 2] = ["/var/log", "/etc"];

#[derive(Debug)]
pub(super) struct OwnDisks {
    /// The disk of each machine, by station number.
    disks: Vec<OwnDisk>,
    losses: Vec<PowerLoss>,
    /// The machines whose next power-off ends a graceful shutdown.
    pub(super) shutting_down: BTreeSet<usize>,
}

impl OwnDisks {
    pub(super) fn create(
        plan: &Plan,
        lab: &LabFolder,
        ledger: &mut Ledger,
    ) -> Result<Self, LabError> {
        Ok(Self {
            disks: plan
                .machines()
                .map(|it| OwnDisk::create(plan, it, lab, ledger))
                .collect::<Result<_, _>>()?,
            losses: Vec::new(),
            shutting_down: BTreeSet::new(),
        })
    }

    pub(super) fn power_on_all(&mut self) -> Result<(), LabError> {
        (0..self.disks.len()).try_for_each(|it| self.power_on(it))
    }

    pub(super) fn power_on(&mut self, station: usize) -> Result<(), LabError> {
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
    /// Takes the power of a machine's own disk. Its processes must have ended.
    pub(super) fn power_own_disk_off(&mut self, station: usize) {
        let shuts_down = self.own_disks.shutting_down.remove(&station);
        if !shuts_down && !self.state.plan.programs.data_machines.is_empty() {
            let changed = self.own_disks.disks[station]
                .last_change()
                .map(|it| self.time_of(it));
            let had_command = self.boot_stages().any(|it| it.0 == station);
            self.own_disks.losses.push(PowerLoss {
                at: self.clock.mono(),
                changed,
                had_command,
            });
        }
        if let Err(error) = self.own_disks.disks[station].power_off(shuts_down) {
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

    fn last_change_elsewhere(
        &self,
        station: usize,
        machine: &plan::Machine,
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
        let is_data = |path: &PathBuf| {
            !path.starts_with(self.folder.path()) && !NOT_DATA.iter().any(|it| path.starts_with(it))
        };
        roots
            .iter()
            .flat_map(own::file_changes)
            .filter(|it| is_data(&it.1))
            .max()
    }
}
