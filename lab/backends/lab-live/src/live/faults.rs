//! Applies fault commands to the networks, disks and resources of a lab that runs in real time.
//! [`lab_backend::faults`] decides which commands a fault results in.

use std::fs::OpenOptions;
use std::ops::RangeInclusive;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::time::Duration;

use base::{DiskId, NodeId, ResourceId};
use lab_backend::Unable;
use lab_backend::backend::FaultCommand;
use lab_environment::storage::Rule;
use rhs::outside::FromLab;
use runtime::control::DiskCondition;
use scsi::Lun;

use super::Live;
use super::schedule::Later;
use super::targets::{TargetProcess, disk_file};

/// The delay before LUN faults are sent again to an iSCSI target that did not answer.
const TELL_AGAIN: Duration = Duration::from_secs(2);

impl Live {
    pub(super) fn apply_fault(&mut self, command: FaultCommand<'_>) -> Result<(), Unable> {
        match command {
            FaultCommand::AddNetworkRules(id, rules) => {
                self.change_networks(|networks| networks.add_all(id, rules.to_vec()))
            }
            FaultCommand::LiftNetworkRules(rules) => {
                self.change_networks(|networks| networks.retain(|_, rule| !rules.contains(rule)))
            }
            FaultCommand::Heal(id) => {
                self.change_networks(|networks| networks.heal(id));
                for resource in self.state.scripts.heal(id) {
                    self.tell_script(resource);
                }
            }
            FaultCommand::UpdatePaths => {
                self.state.changes += 1;
                (0..self.servers.len()).for_each(|place| self.tell_disks(place));
                self.tell_units();
            }
            FaultCommand::WriteDisk(disk, offset, bytes) => self.write_disk(disk, offset, bytes)?,
            FaultCommand::Preempt(_, disk) => self.intrude(disk, "preempt-reservation")?,
            FaultCommand::ClearReservations(disk) => self.intrude(disk, "clear-reservations")?,
            FaultCommand::CycleArray(place) => self.cut_array(place)?,
            FaultCommand::Script(id, resource, behaviour, scope) => {
                self.state.scripts.add(id, resource, behaviour, scope);
                self.tell_script(resource);
            }
            FaultCommand::BreakOnce(resource) => self.break_resource(resource),
            FaultCommand::HangOnce(resource) => self.tell_hosts(&FromLab::Hang(resource)),
            FaultCommand::RemoveShare(resource) => {
                self.state.outside.remove_share(resource);
                self.tell_hosts(&FromLab::RemoveShare(resource));
            }
            FaultCommand::Lose(..) => {
                return Err(self.unable("take away what one health check looks at"));
            }
        }
        Ok(())
    }

    /// Writes directly to a disk's backing file, from which the iSCSI target reads.
    fn write_disk(&self, disk: DiskId, offset: u64, bytes: &[u8]) -> Result<(), Unable> {
        let path = self.disk_path(disk);
        let file = path.and_then(|path| OpenOptions::new().write(true).open(path).ok());
        let file = file.ok_or_else(|| self.unable("open the file of the disk"))?;
        let written = file.write_all_at(bytes, offset);
        written.map_err(|why| self.unable(&format!("write to a disk: {why}")))
    }

    /// Ends the hangs that faults have injected into the entry points of resources, so that those
    /// calls return.
    pub(crate) fn end_hangs(&mut self) {
        let resources: Vec<ResourceId> = self.state.plan.model.resources.keys().copied().collect();
        for resource in resources {
            self.tell_hosts(&FromLab::Recover(resource));
        }
    }

    fn intrude(&mut self, disk: DiskId, how: &str) -> Result<(), Unable> {
        let lun = self.targets.iter().find_map(|it| Some((it, it.lun(disk)?)));
        let Some((target, lun)) = lun else {
            return Err(self.unable(&format!("there is no target for {disk}")));
        };
        let words = [("lun", lun.0.to_string()), ("do", how.to_owned())];
        let done = target
            .fault(&words)
            .map_err(|error| self.unable(&error.to_string()));
        self.poll_holder(disk);
        done
    }

    /// Returns the file in which a target keeps the blocks of a disk.
    pub(super) fn disk_path(&self, disk: DiskId) -> Option<PathBuf> {
        let disk = self.state.plan.disks.iter().find(|it| it.id == disk)?;
        let array = &self.state.plan.arrays.get(disk.array)?.name;
        Some(disk_file(&self.folder.array(array), disk.lun))
    }

    fn cut_array(&mut self, place: usize) -> Result<(), Unable> {
        let target = self.targets.get(place);
        let target = target.ok_or_else(|| self.unable(&format!("there is no array {place}")))?;
        let words = [
            ("target", "restart".to_owned()),
            ("power-loss", "true".to_owned()),
        ];
        target
            .fault(&words)
            .map_err(|error| self.unable(&error.to_string()))
    }

    pub(super) fn tell_disks(&mut self, place: usize) {
        let Some(server) = self.servers.get(place) else {
            return;
        };
        let (node, runs) = (server.id, self.state.machines[place].runs);
        let of_disk = |disk: &lab_plan::Disk| {
            let all = [
                self.condition(node, disk.id),
                self.portal_in_use(node, disk),
                Some(DiskCondition::Held).filter(|_| self.state.io_holds.has(node, disk.id)),
                Some(DiskCondition::Stuck).filter(|_| self.state.is_stuck(node, disk.id)),
            ];
            all.map(|it| Some((disk.id, it?)))
        };
        let conditions: Vec<_> = self
            .state
            .plan
            .disks
            .iter()
            .flat_map(of_disk)
            .flatten()
            .collect();
        if runs {
            self.end_lost_sessions(node, &server.conditions, &conditions);
        }
        let server = &mut self.servers[place];
        if runs && server.conditions != conditions {
            server.conditions.clone_from(&conditions);
            server.tell_disks(conditions);
        }
    }

    /// Returns the fault condition of a disk as a node sees it, if any.
    pub(super) fn condition(&self, node: NodeId, disk: DiskId) -> Option<DiskCondition> {
        let paths = &self.state.disk_paths;
        // A new owner arbitrates before the lab hears of it, so a copy that may take over is open.
        let replicated = self.state.outside.products().replicated_disk(disk);
        let is_standby = replicated.is_some_and(|it| it.standby().contains(node));
        if !paths.has_path(node, disk, &self.state.networks)
            || (paths.is_locked(node, disk) && !is_standby)
        {
            Some(DiskCondition::Unreachable)
        } else if paths.has(Rule::Silent(disk)) {
            Some(DiskCondition::Silent)
        } else if paths.has(Rule::Broken(disk)) {
            Some(DiskCondition::Broken)
        } else {
            None
        }
    }

    /// Sends each LUN's faults to its target, if they have changed.
    pub(super) fn tell_units(&mut self) {
        let mut is_left = false;
        for disk in self
            .state
            .plan
            .disks
            .iter()
            .map(|it| it.id)
            .collect::<Vec<_>>()
        {
            let wanted = self.lun_faults(disk);
            let known = self
                .applied_lun_faults
                .get(&disk)
                .cloned()
                .unwrap_or_default();
            let target = self.targets.iter().find_map(|it| Some((it, it.lun(disk)?)));
            let Some((target, lun)) = target.filter(|_| wanted != known) else {
                continue;
            };
            match wanted.tell(target, lun) {
                Ok(()) => {
                    self.applied_lun_faults.insert(disk, wanted);
                }
                Err(_) => is_left = true,
            }
        }
        // Retry later for an iSCSI target that does not answer now.
        let known = self.later.iter().any(|(_, it)| *it == Later::TellUnits);
        if is_left && !known {
            self.do_later(TELL_AGAIN, Later::TellUnits);
        }
    }

    pub(super) fn lun_faults(&self, disk: DiskId) -> LunFaults {
        LunFaults {
            latency: self.clock.real(self.state.disk_paths.latency(disk)),
            full: self.state.disk_paths.has(Rule::Full(disk)),
            bad_blocks: self.state.disk_paths.bad_blocks(disk).collect(),
            tears: self.state.disk_paths.has(Rule::Tearing(disk)),
        }
    }
}

/// The faults of a LUN that its target has to apply.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LunFaults {
    /// The delay added to every command.
    latency: Duration,
    /// Whether writes to unallocated blocks fail for lack of space.
    full: bool,
    bad_blocks: Vec<RangeInclusive<u64>>,
    /// Whether a power loss drops or tears the writes that were not flushed.
    tears: bool,
}

impl LunFaults {
    /// Replaces the faults of a LUN at its target by these.
    fn tell(&self, target: &TargetProcess, lun: Lun) -> std::io::Result<()> {
        let say = |what: &str, more: Option<(&'static str, String)>| {
            let mut words = vec![("lun", lun.0.to_string()), ("do", what.to_owned())];
            words.extend(more);
            target.fault(&words)
        };
        say("heal", None)?;
        if self.full {
            say("full", None)?;
        }
        if self.tears {
            say("torn-writes", None)?;
        }
        for blocks in &self.bad_blocks {
            let mut words = vec![
                ("lun", lun.0.to_string()),
                ("do", "medium-error".to_owned()),
            ];
            words.extend([blocks.start(), blocks.end()].map(|it| ("blocks", it.to_string())));
            target.fault(&words)?;
        }
        if !self.latency.is_zero() {
            let latency = format!("{}ms", self.latency.as_millis());
            say("slow", Some(("latency", latency)))?;
        }
        Ok(())
    }
}
