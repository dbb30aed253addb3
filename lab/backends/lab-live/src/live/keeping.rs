//! Stops a kept lab in order, and gives a resumed one the state of its machines back.

use std::fs;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};

use base::restype::Runner;
use base::{NodeId, ResourceState};
use bottom::txlog::FileName;
use durable::seal::Seal;
use lab_backend::{Backend, machines};

use super::Live;
use super::input::Input;
use crate::LabError;
use crate::kept::{self, Record, State};

/// How long the cluster services may take to stop, in real time.
const STOP_MAX: Duration = Duration::from_secs(120);
/// How long a stop waits for network names, and how long none of them must have been starting.
const NAMES_MAX: Duration = Duration::from_secs(10);
const CALM: Duration = Duration::from_millis(250);
const POLL: Duration = Duration::from_millis(50);

/// The file in a node's folder with its release, if that is not the one of the lab file.
pub(crate) const RELEASE: &str = "release";
/// The file in the folder of a kept lab's node that tells a lost database from an eviction.
pub(super) const MEMBER: &str = "member";

/// The inbox of the kept lab that this process serves, once it has data to keep.
static INBOX: OnceLock<Sender<Input>> = OnceLock::new();

/// Asks the kept lab of this process to stop in order; returns false if there is none yet.
#[must_use]
pub fn ask_to_stop() -> bool {
    let Some(inbox) = INBOX.get() else {
        return false;
    };
    // A lab that no longer reads its inbox is stopping already.
    let _ = inbox.send(Input::Stop);
    true
}

impl Live {
    /// Protects the lab's data from `gc`, and makes it outlast this process if the lab is kept.
    pub(crate) fn begin_keeping(&self) -> Result<(), LabError> {
        let (path, mark) = (self.folder.path(), self.folder.built());
        if !self.options.keeps_data {
            return fs::write(&mark, "").map_err(LabError::path("write to", &mark));
        }
        for node in self.those(|it| !it.evicted).iter() {
            self.keep_membership(node)?;
        }
        durable::sync_all(path)
            .and_then(|()| kept::seal_description(&self.folder))
            .and_then(|()| durable::write(&mark, b"kept"))
            .map_err(LabError::path("write to", path))?;
        Record::update(&self.folder, |record| {
            record.state = State::Started;
            record.ports = self.ports.iter().map(|it| it.1.port.host.port()).collect();
        })?;
        INBOX.get_or_init(|| self.sender.clone());
        Ok(())
    }

    /// Makes the lab end with its data, like one that is not kept.
    pub(crate) fn end_keeping(&self) {
        Record::discard(&self.folder);
    }

    fn node_file(&self, node: NodeId, name: &str) -> PathBuf {
        let node = self.state.plan.names.of_node(node);
        self.folder.node(&node).join(name)
    }

    /// Records that a node of a kept lab has a cluster database.
    pub(super) fn keep_membership(&self, node: NodeId) -> Result<(), LabError> {
        let path = self.node_file(node, MEMBER);
        if !self.options.keeps_data || path.exists() {
            return Ok(());
        }
        durable::write(&path, b"").map_err(LabError::path("write to", &path))
    }

    /// Records the release of a kept lab's node, which an upgrade may have changed.
    pub(super) fn keep_release(&self, node: NodeId) -> Result<(), LabError> {
        let path = self.node_file(node, RELEASE);
        let release = self.state.machines[node.index()].version;
        let planned = self.state.plan.members[node.index()].version;
        if !self.options.keeps_data || (release == planned && !path.exists()) {
            return Ok(());
        }
        let written = Seal::write(Seal::Whole, &path, release.label().as_bytes());
        written.map_err(LabError::path("write to", &path))
    }

    /// Reads which machines of a resumed lab are in the cluster, and their releases. The roles come
    /// with the first report of a member.
    pub(super) fn resume_machines(&mut self) {
        self.state.plan.expect_any_change();
        for node in Vec::from_iter(self.servers.iter().map(|it| it.id)) {
            // `Kept::verify` has refused a file that holds no release.
            let release = fs::read_to_string(self.node_file(node, RELEASE)).ok();
            let release = release.and_then(|it| it.trim().parse().ok());
            // An eviction removes the database, and a spare server starts with an empty one.
            let is_spare = self.state.plan.members[node.index()].spare.is_some();
            let database = self.node_file(node, FileName::Hive.label()).metadata();
            let length = database.ok().map(|it| it.len());
            let is_member = self.node_file(node, MEMBER).exists()
                || length.is_some_and(|it| it > 0 || !is_spare);
            if is_member && length.is_none_or(|it| it == 0) {
                self.blank_members.insert(node);
            }
            let machine = &mut self.state.machines[node.index()];
            machine.version = release.unwrap_or(machine.version);
            machine.evicted = !is_member;
        }
    }

    /// Lets network names finish their start. One that is stopped between creating its computer
    /// object and storing that in the cluster database never comes online again.
    fn await_names(&mut self) {
        let (mut calm_since, until) = (Instant::now(), Instant::now() + NAMES_MAX);
        while self.plan.directory.is_some() && calm_since.elapsed() < CALM && Instant::now() < until
        {
            self.run(self.now() + POLL * self.clock.speed());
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

    /// Shuts all machines down: first their cluster services, as Stop-Cluster does, and then their
    /// own commands. Dropping the lab ends the rest.
    pub(crate) fn stop_in_order(&mut self) -> Result<(), LabError> {
        self.await_names();
        let mut warnings = Vec::new();
        let until = Instant::now() + STOP_MAX;
        // A service that loses quorum is started again, so the request is repeated.
        while !self.those(|it| it.runs).is_empty() && Instant::now() < until {
            for node in self.those(|it| it.frozen).iter() {
                let _stays_frozen = machines::thaw(self, node);
            }
            for node in self.those(|it| it.runs && !it.stopping).iter() {
                machines::stop(self, node);
            }
            self.run(self.now() + POLL * self.clock.speed());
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
        self.stop_commands(stations.clone());
        for station in stations {
            self.own_disks.shutting_down.insert(station);
            self.power_own_disk_off(station);
        }
        Record::update(&self.folder, |it| it.warnings = warnings)
    }
}
