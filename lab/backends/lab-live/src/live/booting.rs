//! Starts the commands of machines when they get power, at first in the order of `needs`, and
//! stops them at a shutdown. Machines are given by their station numbers on the lab's switch.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use lab_file::model::Boot;
use lab_plan::{Machine, Plan};
use rhs::family;

use super::input::Input;
use super::site::Site;
use crate::LabError;
use crate::boot::{BootCommands, Booted, Stage};
use crate::programs::{boot_cgroup, boot_mark};
use crate::wanted::Wanted;

pub(super) const POLL: Duration = Duration::from_millis(10);
/// The interval of messages while the lab waits for a machine.
const PROGRESS_EVERY: Duration = Duration::from_secs(5);

/// Returns how long a shutdown waits for a machine's command; by default as `docker stop` does.
pub(super) fn grace_period(machine: &Machine) -> Duration {
    let given = machine.software.stop_grace_period;
    given.unwrap_or(Duration::from_secs(10))
}

/// The machines that have commands of their own.
#[derive(Debug)]
pub(crate) struct Boots {
    site: Rc<Site>,
    commands: BTreeMap<usize, Arc<BootCommands>>,
    /// The machines that have power. Dropping an entry starts no more commands on its machine.
    running: BTreeMap<usize, Booted>,
}

/// How far a machine with commands has come.
pub(crate) struct BootState<'p> {
    pub(crate) station: usize,
    pub(crate) machine: &'p Machine,
    pub(crate) stage: Stage,
}

/// A main command that has been sent its stop signal.
pub(super) struct Stopping {
    pub(super) machine: String,
    pub(super) grace: Duration,
    pub(super) booted: Booted,
}

impl Boots {
    pub(super) fn new(site: Rc<Site>) -> Self {
        Self {
            site,
            commands: BTreeMap::new(),
            running: BTreeMap::new(),
        }
    }

    /// Boots all machines. Returns when their `exec` commands have ended, and those that others
    /// need are healthy.
    pub(super) fn boot_all(
        &mut self,
        wanted: &[Wanted],
        plan: &Plan,
        is_first: bool,
    ) -> Result<(), LabError> {
        for (station, machine) in wanted.iter().filter_map(|it| Some((it.station()?, it))) {
            if machine.software.boot != Boot::default() {
                let commands = self.commands_of(machine, station < plan.members.len())?;
                self.commands.insert(station, Arc::new(commands));
            }
        }
        let mut printed = Instant::now();
        while let Some(name) = self.advance(plan, is_first)? {
            if printed.elapsed() >= PROGRESS_EVERY {
                (self.site.options.progress)(&format!("waiting for the commands of {name}"));
                printed = Instant::now();
            }
            std::thread::sleep(POLL);
        }
        Ok(())
    }

    fn commands_of(&self, machine: &Wanted, is_member: bool) -> Result<BootCommands, LabError> {
        let folder = &self.site.folder;
        let mut launch = folder.launch(&machine.name, Vec::new())?;
        if is_member {
            let mark = boot_mark(&folder.mark(&machine.name));
            launch.marks.insert(family::NODE.to_owned(), mark);
            launch.cgroup = launch.cgroup.as_deref().map(boot_cgroup);
        }
        Ok(BootCommands {
            boot: machine.software.boot.clone(),
            launch,
            stop_signal: machine.stop_signal.clone(),
            program: self.site.options.program.clone(),
            log: folder.log(&machine.name),
            health_file: folder.health_file(&machine.name),
        })
    }

    /// Boots the machines whose `needs` are met; returns one that the lab still waits for.
    fn advance<'p>(&mut self, plan: &'p Plan, is_first: bool) -> Result<Option<&'p str>, LabError> {
        let mut due = Vec::new();
        let mut awaited = None;
        let states = Vec::from_iter(self.states(plan));
        for BootState {
            station,
            machine,
            stage,
        } in &states
        {
            let is_needed = plan.machines().any(|it| it.needs.contains(&machine.name));
            let mut needed = states
                .iter()
                .filter(|it| machine.needs.contains(&it.machine.name));
            let is_met = needed.all(|it| it.stage == Stage::Healthy);
            match (stage, stage.problem()) {
                (Stage::Off, _) => due.extend(is_met.then_some(*station)),
                (Stage::Booting, _) => {}
                (Stage::Starting, _) if is_needed => {}
                (_, Some(why)) if is_needed || matches!(stage, Stage::Broken(_)) => {
                    return Err(LabError::Missing(format!("{} {why}", machine.name)));
                }
                _ => continue,
            }
            if awaited.is_none() || stage.is_pending() {
                awaited = Some(machine.name.as_str());
            }
        }
        due.into_iter().for_each(|it| self.boot(it, plan, is_first));
        Ok(awaited)
    }

    /// Starts the commands of a machine that has power, unless they run.
    pub(super) fn boot(&mut self, station: usize, plan: &Plan, is_first: bool) {
        if let Some(commands) = self.commands.get(&station) {
            let inbox = self.site.inbox.clone();
            let name = plan.names.of_machine(station);
            let report = move |what: &str| drop(inbox.send(Input::Note(format!("{name} {what}"))));
            let start = || Booted::start(Arc::clone(commands), is_first, report);
            self.running.entry(station).or_insert_with(start);
        }
    }

    /// Sends a machine's main command its stop signal, if the machine has booted.
    pub(super) fn stop(&mut self, station: usize, plan: &Plan) -> Option<Stopping> {
        let machine = plan.machines().nth(station)?;
        let booted = self.running.remove(&station)?;
        booted.stop();
        Some(Stopping {
            machine: machine.name.clone(),
            grace: grace_period(machine),
            booted,
        })
    }

    /// Starts no more commands on a machine, whose processes the caller is about to kill.
    pub(super) fn power_off(&mut self, station: usize) {
        self.running.remove(&station);
    }

    pub(super) fn clear(&mut self) {
        self.running.clear();
    }

    pub(super) fn has_commands(&self, station: usize) -> bool {
        self.commands.contains_key(&station)
    }

    /// Iterates over the machines that have commands.
    pub(crate) fn states<'p>(&self, plan: &'p Plan) -> impl Iterator<Item = BootState<'p>> {
        let machines = plan.machines().enumerate();
        let own = machines.filter(|(station, _)| self.has_commands(*station));
        own.map(|(station, machine)| BootState {
            station,
            machine,
            stage: self
                .running
                .get(&station)
                .map(Booted::stage)
                .unwrap_or_default(),
        })
    }

    /// Returns why a machine does not work, or has not proved that it does within the last `age`,
    /// and whether that lasts until its next boot.
    pub(super) fn problem(&self, name: &str, age: Duration, plan: &Plan) -> Option<(String, bool)> {
        let BootState { station, stage, .. } =
            self.states(plan).find(|it| it.machine.name == name)?;
        let unconfirmed = self.running.get(&station).and_then(|it| it.confirm(age));
        let problem = stage.problem().or(unconfirmed.as_deref())?;
        Some((format!("{name} {problem}"), stage.has_failed()))
    }

    /// Returns how the health check of a machine that is still starting has last failed.
    pub(crate) fn failed_check(&self, station: usize) -> Option<String> {
        self.running.get(&station)?.failed_check()
    }

    /// Iterates over the machines that do not work.
    pub(crate) fn unhealthy<'p>(&self, plan: &'p Plan) -> impl Iterator<Item = BootState<'p>> {
        let optional = &plan.programs.with_optional_command;
        self.states(plan).filter(|state| match &state.stage {
            Stage::Exited(_) => !optional.contains(&state.machine.name),
            other => other.problem().is_some(),
        })
    }

    /// Iterates over the machines that will not work before their next boot.
    pub(crate) fn failed<'p>(&self, plan: &'p Plan) -> impl Iterator<Item = BootState<'p>> {
        self.unhealthy(plan).filter(|it| it.stage.has_failed())
    }
}

impl BootState<'_> {
    /// Describes why the machine does not work.
    pub(crate) fn problem(&self) -> Option<String> {
        Some(format!("{} {}", self.machine.name, self.stage.problem()?))
    }
}
