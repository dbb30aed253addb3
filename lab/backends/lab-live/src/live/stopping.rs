//! Stops a kept lab in order, so that it loses no data: first the roles, then the cluster services,
//! then the machines' own commands, and last their disks. The event loop runs during each wait.

use std::fs;
use std::time::{Duration, Instant};

use admin_server::access;
use base::restype::Runner;
use base::{EntryName, Notice, ResourceState};
use lab_backend::log::{Entry, EntryKind};
use lab_backend::{Backend, CORE_GROUP, machines};
use lab_plan::Plan;
use rhs::outside::FromLab;
use runtime::control::Request;

use super::history::Instance;
use super::{Live, booting};
use crate::LabError;
use crate::kept::Record;

/// How long the roles apart from their programs, and then the cluster services, may take to stop,
/// in real time.
const STOP_MAX: Duration = Duration::from_secs(120);
/// How long a stop waits for network names, and how long none of them must have been starting.
const NAMES_MAX: Duration = Duration::from_secs(10);
const CALM: Duration = Duration::from_millis(250);
const POLL: Duration = Duration::from_millis(50);

/// Returns the longest that an orderly stop of a lab takes, in real time.
pub(crate) fn longest_stop(plan: &Plan) -> Duration {
    let commands = plan.machines().map(booting::grace_period).max();
    let cluster = longest_end_of_roles(plan).saturating_add(STOP_MAX);
    cluster.saturating_add(commands.unwrap_or_default())
}

/// Returns the longest that the roles take to go offline. Programs may end one after another.
fn longest_end_of_roles(plan: &Plan) -> Duration {
    let programs = plan.programs_of_resources();
    let timeouts = programs.map(|(_, it)| it.pending_timeout);
    timeouts.fold(STOP_MAX, Duration::saturating_add)
}

impl Live {
    /// Lets network names finish their start. One that is stopped between creating its computer
    /// object and storing that in the cluster database never comes online again.
    fn await_names(&mut self) {
        let mut calm_since = Instant::now();
        let until = Instant::now() + NAMES_MAX;
        while self.plan.directory.is_some() && calm_since.elapsed() < CALM && Instant::now() < until
        {
            self.run(self.site.after(POLL));
            let is_network = |id| {
                let resource = self.plan.model.resources.get(id);
                resource.is_some_and(|it| it.kind().runner() == Runner::Network)
            };
            let snapshots = self.awake().iter().filter_map(|it| self.snapshot(it));
            let mut states = snapshots.flat_map(|it| &it.running);
            if states.any(|(id, state)| *state == ResourceState::OnlinePending && is_network(id)) {
                calm_since = Instant::now();
            }
        }
    }

    /// Returns the resources of roles that have not stopped.
    fn running_resources(&self) -> Vec<Instance> {
        let is_of_role = |id| {
            self.plan
                .model
                .resources
                .get(id)
                .is_some_and(|it| it.group != CORE_GROUP)
        };
        let nodes = self.those(|it| it.runs);
        let snapshots = nodes.iter().filter_map(|it| self.snapshot(it));
        let states = snapshots.flat_map(|it| it.running.iter().map(|state| (it.node, state)));
        let running = states.filter(|(_, (id, state))| {
            !matches!(state, ResourceState::Offline | ResourceState::Failed) && is_of_role(id)
        });
        running
            .map(|(node, (&resource, _))| Instance { node, resource })
            .collect()
    }

    /// Takes the roles offline while all nodes keep their votes. A node that lost quorum would kill
    /// its programs and drop the caches of its disks. Returns a line for each program that is
    /// killed.
    fn end_roles(&mut self) -> Vec<String> {
        let began = Instant::now();
        let limit = longest_end_of_roles(&self.state.plan);
        let mut killed = Vec::new();
        let mut read = 0;
        self.state.log.unread(&mut read);
        self.hosts.tell_all(&FromLab::Stopping);
        let mut running = self.running_resources();
        while !running.is_empty() {
            // A node that joins meanwhile must not take the roles.
            self.machines
                .servers
                .iter()
                .for_each(|it| it.tell(Request::Vacate));
            self.run(self.site.after(POLL));
            let plan = &self.state.plan;
            let entries = self.state.log.unread(&mut read).iter();
            killed.extend(entries.filter_map(|it| killed_program(it, plan)));
            let is_late = began.elapsed() >= limit;
            let nodes = self.those(|it| it.runs);
            let cut_off = running
                .iter()
                .filter(|it| is_late || !nodes.contains(it.node));
            killed.extend(cut_off.map(|instance| {
                let resource = plan.names.of_resource(instance.resource);
                let node = plan.names.of_node(instance.node);
                format!("{resource} was killed with the cluster service of {node}")
            }));
            running = if is_late {
                Vec::new()
            } else {
                self.running_resources()
            };
        }
        killed
    }

    /// Shuts all machines down: first the roles and cluster services, as Stop-Cluster does, and
    /// then the machines' own commands. Dropping the lab ends the rest.
    pub(crate) fn stop_in_order(&mut self) -> Result<(), LabError> {
        // No request is answered any more, so the lab must not look as if it were up.
        let _absent = fs::remove_file(self.folder().socket(access::SOCKET)?);
        self.await_names();
        for node in self.those(|it| it.frozen).iter() {
            let _stays_frozen = machines::thaw(self, node);
        }
        let mut warnings = self.end_roles();
        let until = Instant::now() + STOP_MAX;
        // A service that loses quorum is started again, so the request is repeated.
        while !self.those(|it| it.runs).is_empty() && Instant::now() < until {
            for node in self.those(|it| it.runs && !it.stopping).iter() {
                machines::stop(self, node);
            }
            // A container whose service is only about to start drops the signal.
            for node in self.those(|it| it.runs).iter() {
                self.machines.servers[node.index()].machine.stop();
            }
            self.run(self.site.after(POLL));
        }
        for node in self.those(|it| it.powered).iter() {
            if self.state.machines[node.index()].runs {
                warnings.push(format!(
                    "the cluster service of {} did not stop within {}, and was killed",
                    self.state.plan.names.of_node(node),
                    lab_file::span_text(STOP_MAX)
                ));
            }
            // This also cancels a start that is due.
            machines::stop(self, node);
        }
        let stations = 0..self.state.plan.machines().count();
        let killed = self.stop_commands(stations.clone()).into_iter();
        warnings.extend(killed.map(|it| it + "; `stop-grace-period` gives it longer"));
        for station in stations {
            self.own_disks.shut_down(station);
            self.power_own_disk_off(station);
        }
        Record::update(self.folder(), |it| it.warnings = warnings)
    }

    /// Sends the commands of these machines their stop signal, and waits for them to end. Returns a
    /// line for each that has to be killed.
    pub(super) fn stop_commands(&mut self, stations: impl Iterator<Item = usize>) -> Vec<String> {
        let stopping = stations.filter_map(|it| self.boots.stop(it, &self.state.plan));
        let mut waiting = Vec::from_iter(stopping);
        let began = Instant::now();
        let mut killed = Vec::new();
        loop {
            waiting.retain(|it| it.booted.runs());
            for late in waiting.extract_if(.., |it| began.elapsed() >= it.grace) {
                killed.push(format!(
                    "the command of {} did not end within {} of its stop signal, and was killed",
                    late.machine,
                    lab_file::span_text(late.grace)
                ));
            }
            if waiting.is_empty() {
                killed.iter().for_each(|it| self.note_step(it));
                return killed;
            }
            self.run(self.site.after(booting::POLL));
        }
    }
}

/// Describes the end of a program whose Offline has timed out, if the entry is about that.
fn killed_program(entry: &Entry, plan: &Plan) -> Option<String> {
    match &entry.what {
        EntryKind::Notice(
            _,
            Notice::PendingTimedOut {
                resource,
                entry: EntryName::Offline,
                waited,
            },
        ) => Some(format!(
            "{} did not end within its PendingTimeout of {}, and was killed",
            plan.names.of_resource(*resource),
            lab_file::span_text(*waited)
        )),
        _ => None,
    }
}
