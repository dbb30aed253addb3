//! Keeps the state of a lab's machines, and gives it back to a resumed lab.

use std::fs;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::sync::mpsc::Sender;

use base::NodeId;
use bottom::txlog::FileName;
use durable::seal::Seal;

use super::Live;
use super::input::Input;
use crate::LabError;
use crate::kept::{self, Record, State, UpdateStep};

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

    /// Records that this step of an update has succeeded.
    pub(crate) fn end_trial(&mut self) -> Result<(), LabError> {
        let next = (self.trial == Some(UpdateStep::Configure)).then_some(UpdateStep::Start);
        Record::update(&self.folder, |it| it.trial = next)?;
        self.is_asked_to_stop |= next.is_some();
        self.trial = next;
        self.update_ports();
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
}
