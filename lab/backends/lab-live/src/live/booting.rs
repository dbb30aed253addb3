//! Starts the commands of machines when they get power, at first in the order of `needs`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use lab_backend::Backend;
use lab_file::model::Boot;
use rhs::family;

use super::Live;
use super::input::Input;
use crate::LabError;
use crate::boot::{BootCommands, Booted, Stage};
use crate::programs::{boot_cgroup, boot_mark};
use crate::wanted::Wanted;

const POLL: Duration = Duration::from_millis(10);
/// The interval of messages while the lab waits for a machine.
const PROGRESS_EVERY: Duration = Duration::from_secs(5);

/// Returns how long a shutdown waits for a machine's command; by default as `docker stop` does.
pub(super) fn grace_period(machine: &lab_plan::Machine) -> Duration {
    let given = machine.software.stop_grace_period;
    given.unwrap_or(Duration::from_secs(10))
}

/// The machines that have commands of their own, by station number.
#[derive(Debug, Default)]
pub(super) struct Boots {
    commands: BTreeMap<usize, Arc<BootCommands>>,
    pub(super) running: BTreeMap<usize, Booted>,
}

impl Live {
    /// Boots all machines. Returns when their `exec` commands have ended, and those that others
    /// need are healthy.
    pub(super) fn boot_all(&mut self, wanted: &[Wanted]) -> Result<(), LabError> {
        for (station, machine) in wanted.iter().filter_map(|it| Some((it.station()?, it))) {
            if machine.software.boot != Boot::default() {
                self.boots
                    .commands
                    .insert(station, Arc::new(self.boot_commands(station, machine)?));
            }
        }
        let mut printed = Instant::now();
        while let Some(name) = self.advance_boots()? {
            if printed.elapsed() >= PROGRESS_EVERY {
                (self.options.progress)(&format!("waiting for the commands of {name}"));
                printed = Instant::now();
            }
            std::thread::sleep(POLL);
        }
        Ok(())
    }

    fn boot_commands(&self, station: usize, machine: &Wanted) -> Result<BootCommands, LabError> {
        let mut launch = self.folder.launch(&machine.name, Vec::new())?;
        if station < self.servers.len() {
            launch.marks.insert(
                family::NODE.to_owned(),
                boot_mark(&self.folder.mark(&machine.name)),
            );
            launch.cgroup = launch.cgroup.as_deref().map(boot_cgroup);
        }
        Ok(BootCommands {
            boot: machine.software.boot.clone(),
            launch,
            stop_signal: machine.stop_signal.clone(),
            program: self.options.program.clone(),
            log: self.folder.log(&machine.name),
            health_file: self.folder.health_file(&machine.name),
        })
    }

    /// Boots the machines whose `needs` are met; returns one that the lab still waits for.
    fn advance_boots(&mut self) -> Result<Option<String>, LabError> {
        let (plan, mut due, mut awaited) = (&self.state.plan, Vec::new(), None);
        let stages = Vec::from_iter(self.boot_stages());
        for (station, machine, stage) in &stages {
            let is_needed = plan.machines().any(|it| it.needs.contains(&machine.name));
            let is_met = || {
                stages
                    .iter()
                    .all(|it| !machine.needs.contains(&it.1.name) || it.2 == Stage::Healthy)
            };
            match (stage, stage.problem()) {
                (Stage::Off, _) => due.extend(is_met().then_some(*station)),
                (Stage::Booting, _) => {}
                (Stage::Starting, _) if is_needed => {}
                (_, Some(why)) if is_needed || matches!(stage, Stage::Broken(_)) => {
                    return Err(LabError::Missing(format!("{} {why}", machine.name)));
                }
                _ => continue,
            }
            if awaited.is_none() || stage.is_pending() {
                awaited = Some(machine.name.clone());
            }
        }
        due.into_iter()
            .for_each(|it| self.boot(it, !self.is_resumed));
        Ok(awaited)
    }

    /// Starts the commands of a machine that has power, unless they run.
    pub(super) fn boot(&mut self, station: usize, is_first: bool) {
        if let Some(commands) = self.boots.commands.get(&station) {
            let (inbox, name) = (
                self.sender.clone(),
                self.state.plan.names.of_machine(station),
            );
            let report = move |what: &str| drop(inbox.send(Input::Note(format!("{name} {what}"))));
            self.boots
                .running
                .entry(station)
                .or_insert_with(|| Booted::start(Arc::clone(commands), is_first, report));
        }
    }

    /// Iterates over the machines that have commands, with their station numbers and stages.
    pub(crate) fn boot_stages(&self) -> impl Iterator<Item = (usize, &lab_plan::Machine, Stage)> {
        let own = self
            .state
            .plan
            .machines()
            .enumerate()
            .filter(|it| self.boots.commands.contains_key(&it.0));
        own.map(|(station, it)| {
            (
                station,
                it,
                self.boots
                    .running
                    .get(&station)
                    .map(Booted::stage)
                    .unwrap_or_default(),
            )
        })
    }

    /// Sends the commands of these machines their stop signal, and waits for them to end. The lab
    /// goes on serving the other machines meanwhile. Returns a line for each that has to be killed.
    pub(super) fn stop_commands(&mut self, stations: impl Iterator<Item = usize>) -> Vec<String> {
        let stopping = |station| {
            let machine = self.state.plan.machines().nth(station)?;
            let booted = self.boots.running.remove(&station)?;
            booted.stop();
            Some((machine.name.clone(), grace_period(machine), booted))
        };
        let mut waiting = Vec::from_iter(stations.filter_map(stopping));
        let (began, mut killed) = (Instant::now(), Vec::new());
        loop {
            waiting.retain(|(_, _, booted)| booted.runs());
            for (name, grace, _) in
                waiting.extract_if(.., |(_, grace, _)| began.elapsed() >= *grace)
            {
                killed.push(format!(
                    "the command of {name} did not end within {} of its stop signal, and was \
                     killed",
                    lab_file::span_text(grace)
                ));
            }
            if waiting.is_empty() {
                killed.iter().for_each(|it| self.note_step(it));
                return killed;
            }
            self.run(self.clock.mono() + POLL * self.clock.speed());
        }
    }

    /// Iterates over the machines that do not work, each with its stage.
    fn unhealthy(&self) -> impl Iterator<Item = (&lab_plan::Machine, Stage)> {
        let optional = &self.state.plan.programs.with_optional_command;
        let stages = self.boot_stages().map(|(_, it, stage)| (it, stage));
        stages.filter(|(it, stage)| match stage {
            Stage::Exited(_) => !optional.contains(&it.name),
            other => other.problem().is_some(),
        })
    }

    /// Describes the machines that do not work.
    pub(crate) fn unhealthy_machines(&self) -> Vec<String> {
        self.unhealthy().filter_map(describe).collect()
    }

    /// Iterates over the machines that will not work before their next boot: the name and the
    /// description of each.
    pub(crate) fn machines_with_failed_command(&self) -> impl Iterator<Item = (&str, String)> {
        let failed = self.unhealthy().filter(|it| it.1.has_failed());
        failed.filter_map(|it| Some((it.0.name.as_str(), describe(it)?)))
    }
}

fn describe((machine, stage): (&lab_plan::Machine, Stage)) -> Option<String> {
    Some(format!("{} {}", machine.name, stage.problem()?))
}
