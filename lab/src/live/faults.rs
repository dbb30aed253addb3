//! How a live lab breaks its parts; what a fault comes to is decided for every backend by
//! [`Breakable`].

use std::fs::OpenOptions;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::time::Duration;

use base::{DiskId, NodeId, ResourceId};
use play::{Breakable, Machines, Standing, Unable};
use rhs::outside::FromLab;
use runtime::control::DiskCondition;
use scsi::Lun;
use surroundings::names::Clocks;
use surroundings::net;
use surroundings::outside::Outside;
use surroundings::script::Behaviour;
use surroundings::share::Shares;
use surroundings::storage::Portals;
use surroundings::{Fault, FaultId, MachineFault, storage};

use super::Live;
use super::targets::{Target, disk_file};
use super::time::Later;

/// When targets are told again what ails their units.
const TELL_AGAIN: Duration = Duration::from_secs(2);

impl Breakable for Live {
    fn standing(&mut self) -> &mut Standing {
        &mut self.standing
    }

    fn outside_mut(&mut self) -> &mut Outside {
        &mut self.outside
    }

    fn shares_mut(&mut self) -> &mut Shares {
        &mut self.shares
    }

    /// The nodes of a live lab share the clock of this computer.
    fn clocks(&self) -> Clocks {
        let now = self.clock.now();
        Clocks {
            node: now.wall,
            directory: now.wall,
            mono: now.mono,
        }
    }

    fn break_networks(&mut self, id: FaultId, rules: Vec<net::Rule>) {
        self.change_networks(|it| it.add_all(id, rules));
        self.surroundings_changed();
    }

    fn break_disk(&mut self, id: FaultId, rule: storage::Rule) {
        self.storage_rules.push((id, rule));
        self.surroundings_changed();
    }

    fn heal_disks(&mut self, id: FaultId) {
        self.storage_rules.retain(|(owner, _)| *owner != id);
    }

    /// The target reads what its file holds.
    fn write_disk(&mut self, disk: DiskId, offset: u64, bytes: &[u8]) -> Result<(), Unable> {
        let path = self.disk_path(disk);
        let file = path.and_then(|path| OpenOptions::new().write(true).open(path).ok());
        let file = file.ok_or_else(|| self.unable("open the file of the disk"))?;
        let written = file.write_all_at(bytes, offset);
        written.map_err(|why| self.unable(&format!("write to a disk: {why}")))
    }

    fn heal_parts(&mut self, id: FaultId) {
        self.change_networks(|it| it.heal(id));
        self.heal_disks(id);
        let scripts = std::mem::take(&mut self.scripts).into_iter();
        let (healed, kept): (Vec<_>, Vec<_>) = scripts.partition(|it| it.0 == id);
        self.scripts = kept;
        for (_, resource, _) in healed {
            self.tell_script(resource);
        }
    }

    fn script(&mut self, id: FaultId, of: ResourceId, to: Behaviour) -> Result<(), Unable> {
        if let Behaviour::Refusing(_) = to {
            return Err(self.unable("have Online fail with a given error"));
        }
        self.scripts.push((id, of, to));
        self.tell_script(of);
        Ok(())
    }

    fn break_once(&mut self, resource: ResourceId, behaviour: Behaviour) {
        match behaviour {
            Behaviour::Hung => self.tell_hosts(&FromLab::Hang(resource)),
            _ => self.break_resource(resource),
        }
    }

    fn break_inside(&mut self, node: NodeId, what: MachineFault, on: bool) -> Result<(), Unable> {
        let Some(seat) = self.seat(node) else {
            return Ok(());
        };
        match what {
            MachineFault::KillMonitors => seat.end_hosts(),
            MachineFault::DiskFails => seat.tell_own_disk(on),
            MachineFault::DatabaseDamaged(damage) => {
                let damaged = self.damage_database(node, damage);
                damaged.map_err(|why| self.unable(&why.to_string()))?;
            }
            MachineFault::ClockRuns(_) | MachineFault::ClockJumps(_) => {
                return Err(self.unable("set the clock of one node alone"));
            }
            MachineFault::PowerOff
            | MachineFault::Crash
            | MachineFault::Freeze
            | MachineFault::Reboot
            | MachineFault::ShutDown
            | MachineFault::StopService
            | MachineFault::KillService
            | MachineFault::ServiceHangs => {}
        }
        Ok(())
    }

    fn strike(&mut self, fault: Fault) -> Result<(), Unable> {
        match fault {
            Fault::Preempt(_, disk) => self.intrude(disk, "preempt-reservation"),
            Fault::ClearReservations(disk) => self.intrude(disk, "clear-reservations"),
            Fault::ArrayPower(place) => self.cut_array(place),
            Fault::ShareRemoved(resource) => {
                self.outside.remove_share(resource);
                self.tell_hosts(&FromLab::RemoveShare(resource));
                Ok(())
            }
            Fault::Lost(..) => Err(self.unable("take away what one health check looks at")),
            Fault::Machine(..)
            | Fault::Network(_)
            | Fault::Storage(_)
            | Fault::Resource(..)
            | Fault::VolumeCorrupted(_)
            | Fault::RootCorrupted(_)
            | Fault::FirstFileCorrupted(..)
            | Fault::BreakOnce(_)
            | Fault::HangOnce(_)
            | Fault::WitnessUnreachable(_)
            | Fault::Product(_)
            | Fault::Directory(_) => Ok(()),
        }
    }
}

impl Live {
    /// Calls of resources that a fault has made hang return.
    pub(crate) fn end_hangs(&mut self) {
        let resources: Vec<ResourceId> = self.plan.model.resources.keys().copied().collect();
        for resource in resources {
            self.tell_hosts(&FromLab::Recover(resource));
        }
    }

    /// Refuses a fault that needs the lab's own target, on an external array.
    pub(super) fn refuse_on_external(&self, fault: Fault) -> Result<(), Unable> {
        let place = match fault {
            Fault::ArrayPower(place) => Some(place),
            Fault::Storage(storage::Rule::Slow(disk, _) | storage::Rule::Full(disk))
            | Fault::Preempt(_, disk)
            | Fault::ClearReservations(disk)
            | Fault::VolumeCorrupted(disk)
            | Fault::RootCorrupted(disk)
            | Fault::FirstFileCorrupted(_, disk) => self
                .plan
                .disks
                .iter()
                .find(|it| it.id == disk)
                .map(|it| it.array),
            _ => None,
        };
        let array = place.and_then(|it| self.plan.arrays.get(it));
        match array.filter(|it| it.external.is_some()) {
            Some(array) => Err(self.unable(&format!(
                "inject this fault into external array `{}`",
                array.name
            ))),
            None => Ok(()),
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
        self.look_at(disk);
        done
    }

    /// The file in which a target keeps the blocks of a disk.
    pub(super) fn disk_path(&self, disk: DiskId) -> Option<PathBuf> {
        let disk = self.plan.disks.iter().find(|it| it.id == disk)?;
        let array = &self.plan.arrays.get(disk.array)?.name;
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
        let Some(seat) = self.seats.get(place) else {
            return;
        };
        let node = seat.state.id;
        let of_disk = |disk: &plan::Disk| {
            let both = [
                self.condition(node, disk.id),
                self.portal_in_use(node, disk),
            ];
            both.map(|it| Some((disk.id, it?)))
        };
        let conditions: Vec<_> = self.plan.disks.iter().flat_map(of_disk).flatten().collect();
        if seat.state.runs {
            self.end_lost_sessions(node, &seat.conditions, &conditions);
        }
        let seat = &mut self.seats[place];
        if seat.state.runs && seat.conditions != conditions {
            seat.conditions.clone_from(&conditions);
            seat.tell_disks(conditions);
        }
    }

    /// What is wrong with a disk as a node sees it.
    pub(super) fn condition(&self, node: NodeId, disk: DiskId) -> Option<DiskCondition> {
        let is = |wanted: storage::Rule| self.storage_rules.iter().any(|(_, it)| *it == wanted);
        if !self.has_path(node, disk) {
            Some(DiskCondition::Unreachable)
        } else if is(storage::Rule::Silent(disk)) {
            Some(DiskCondition::Silent)
        } else if is(storage::Rule::Broken(disk)) {
            Some(DiskCondition::Broken)
        } else {
            None
        }
    }

    fn has_path(&self, node: NodeId, disk: DiskId) -> bool {
        let Some(array) = self
            .plan
            .disks
            .iter()
            .find(|it| it.id == disk)
            .map(|it| it.array)
        else {
            return false;
        };
        let rules = || self.storage_rules.iter().map(|(_, rule)| rule);
        let cut = |rule: &storage::Rule| match rule {
            storage::Rule::UnitUnreachable(unit, from) => *unit == disk && from.contains(node),
            _ => false,
        };
        !rules().any(cut) && self.open_portal(node, array).is_some()
    }

    /// The first portal of an array that a node has a path to.
    pub(super) fn open_portal(&self, node: NodeId, array: usize) -> Option<usize> {
        Portals::of(&self.plan, array).first_open(node, &self.storage_rules, &self.networks)
    }

    /// Tells the targets which units are slow, and which have no room left.
    pub(super) fn tell_units(&mut self) {
        let mut is_left = false;
        for disk in self.plan.disks.iter().map(|it| it.id).collect::<Vec<_>>() {
            let wanted = self.ailment(disk);
            let known = self.ailing.get(&disk).copied().unwrap_or_default();
            let target = self.targets.iter().find_map(|it| Some((it, it.lun(disk)?)));
            let Some((target, lun)) = target.filter(|_| wanted != known) else {
                continue;
            };
            match wanted.tell(target, lun) {
                Ok(()) => {
                    self.ailing.insert(disk, wanted);
                }
                Err(_) => is_left = true,
            }
        }
        // A target that does not answer now is told when it does.
        let known = self.later.iter().any(|(_, it)| *it == Later::TellUnits);
        if is_left && !known {
            self.do_later(TELL_AGAIN, Later::TellUnits);
        }
    }

    /// How much later than usual a disk answers, by the lab's clock.
    fn latency_of(&self, disk: DiskId) -> Duration {
        let slow = self
            .storage_rules
            .iter()
            .filter_map(|(_, rule)| match *rule {
                storage::Rule::Slow(slow, latency) if slow == disk => Some(latency),
                _ => None,
            });
        slow.sum()
    }

    pub(super) fn ailment(&self, disk: DiskId) -> Ailment {
        let rules = || self.storage_rules.iter().map(|(_, rule)| *rule);
        Ailment {
            latency: self.clock.real(self.latency_of(disk)),
            full: rules().any(|rule| rule == storage::Rule::Full(disk)),
        }
    }

    /// What this backend cannot do, or did not manage to do.
    pub(super) fn unable(&self, what: &str) -> Unable {
        Unable {
            backend: self.machines.backend(),
            what: what.to_owned(),
        }
    }
}

/// What ails a unit that its target has to know of.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Ailment {
    /// Every command takes so much longer.
    latency: Duration,
    /// It has no room for what was never written.
    full: bool,
}

impl Ailment {
    /// Tells a target that a unit is like this, whatever it was before.
    fn tell(self, target: &Target, lun: Lun) -> std::io::Result<()> {
        let say = |what: &str, more: Option<(&'static str, String)>| {
            let mut words = vec![("lun", lun.0.to_string()), ("do", what.to_owned())];
            words.extend(more);
            target.fault(&words)
        };
        say("heal", None)?;
        if self.full {
            say("full", None)?;
        }
        if !self.latency.is_zero() {
            let latency = format!("{}ms", self.latency.as_millis());
            say("slow", Some(("latency", latency)))?;
        }
        Ok(())
    }
}
