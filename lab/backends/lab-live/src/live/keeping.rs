//! What a kept lab, whose data outlasts its daemon, stores about its machines, and how a resumed
//! lab gets that back. A lab that is not kept stores nothing here.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::Sender;
use std::time::Duration;

use base::NodeId;
use bottom::txlog::FileName;
use durable::seal::Seal;
use lab_backend::LabState;
use lab_plan::Plan;

use super::input::Input;
use super::site::Site;
use crate::LabError;
use crate::kept::{self, Record, State, UpdateStep};

/// The file in a node's folder with its release, if that is not the one of the lab file.
pub(crate) const RELEASE: &str = "release";
/// The file in the folder of a kept lab's node that tells a lost database from an eviction.
pub(super) const MEMBER: &str = "member";

/// How long a lab without data to keep gets to end by itself.
const END_MAX: Duration = Duration::from_secs(3);

/// The inbox of the lab that this process serves, once that is built.
static INBOX: OnceLock<Sender<Input>> = OnceLock::new();
static HAS_DATA: AtomicBool = AtomicBool::new(false);

/// Asks the lab of this process to end, and with it the process. Returns true for a lab that stops
/// in order. Returns false if the caller must take the lab down, because it is not built yet or has
/// not ended in time.
#[must_use]
pub fn ask_to_stop() -> bool {
    let Some(inbox) = INBOX.get() else {
        return false;
    };
    // A lab that no longer reads its inbox is stopping already.
    let _ = inbox.send(Input::Stop);
    if !stops_in_order() {
        std::thread::sleep(END_MAX);
    }
    stops_in_order()
}

/// Returns whether the lab of this process has data to keep.
pub(crate) fn stops_in_order() -> bool {
    HAS_DATA.load(Ordering::Relaxed)
}

/// The state of a lab's keeping during one run of its daemon.
#[derive(Debug)]
pub(crate) struct Keeping {
    site: Rc<Site>,
    /// Whether the lab continues with the data of an earlier daemon.
    pub(crate) is_resumed: bool,
    /// Set if this start tries out an update: a changed lab file that `up` applies to a kept lab.
    /// If the lab does not start, it goes back to its state before the update.
    pub(crate) trial: Option<UpdateStep>,
    /// The members that were resumed without a cluster database.
    blank_members: BTreeSet<NodeId>,
    pub(crate) is_asked_to_stop: bool,
}

impl Keeping {
    pub(super) fn new(site: Rc<Site>, is_resumed: bool, trial: Option<UpdateStep>) -> Self {
        Self {
            site,
            is_resumed,
            trial,
            blank_members: BTreeSet::new(),
            is_asked_to_stop: false,
        }
    }

    /// Returns whether a member was resumed with a cluster database that it cannot read.
    pub(crate) fn is_damaged(&self, node: NodeId, state: &LabState) -> bool {
        self.blank_members.contains(&node)
            || (self.is_resumed && state.machine(node).is_some_and(|it| it.unreadable))
    }

    /// Protects the lab's data from `gc`, and makes it outlast this process if the lab is kept.
    /// `ports` are the published ports of this computer, which a resumed lab takes again.
    pub(super) fn begin(&self, state: &LabState, ports: Vec<u16>) -> Result<(), LabError> {
        let folder = &self.site.folder;
        let path = folder.path();
        let mark = folder.built();
        if self.site.options.is_temporary {
            return Ok(());
        }
        if !self.site.options.keeps_data {
            return fs::write(&mark, "").map_err(LabError::path("write to", &mark));
        }
        for node in state.those(|it| !it.evicted).iter() {
            self.keep_membership(node, &state.plan)?;
        }
        durable::sync_all(path)
            .and_then(|()| kept::seal_description(folder))
            .and_then(|()| durable::write(&mark, b"kept"))
            .map_err(LabError::path("write to", path))?;
        Record::update(folder, |record| {
            record.state = State::Started;
            record.ports = ports;
        })?;
        HAS_DATA.store(true, Ordering::Relaxed);
        self.accept_stop();
        Ok(())
    }

    /// Lets [`ask_to_stop`] reach this lab.
    pub(super) fn accept_stop(&self) {
        INBOX.get_or_init(|| self.site.inbox.clone());
    }

    /// Records that this step of an update has succeeded.
    pub(super) fn end_trial(&mut self) -> Result<(), LabError> {
        // An update that has set its properties stops the lab, to start it again with its programs.
        let next = (self.trial == Some(UpdateStep::Configure)).then_some(UpdateStep::Start);
        Record::update(&self.site.folder, |it| it.trial = next)?;
        self.is_asked_to_stop |= next.is_some();
        self.trial = next;
        Ok(())
    }

    fn node_file(&self, node: NodeId, name: &str, plan: &Plan) -> PathBuf {
        self.site.folder.node(&plan.names.of_node(node)).join(name)
    }

    /// Records that a node of a kept lab has a cluster database.
    pub(super) fn keep_membership(&self, node: NodeId, plan: &Plan) -> Result<(), LabError> {
        let path = self.node_file(node, MEMBER, plan);
        if !self.site.options.keeps_data || path.exists() {
            return Ok(());
        }
        durable::write(&path, b"").map_err(LabError::path("write to", &path))
    }

    /// Records the release of a kept lab's node, which an upgrade may have changed.
    pub(super) fn keep_release(&self, node: NodeId, state: &LabState) -> Result<(), LabError> {
        let path = self.node_file(node, RELEASE, &state.plan);
        let release = state.machines[node.index()].version;
        let planned = state.plan.members[node.index()].version;
        if !self.site.options.keeps_data || (release == planned && !path.exists()) {
            return Ok(());
        }
        let written = Seal::write(Seal::Whole, &path, release.label().as_bytes());
        written.map_err(LabError::path("write to", &path))
    }

    /// Reads which machines of a resumed lab are in the cluster, and their releases. The roles come
    /// with the first report of a member.
    pub(super) fn resume_machines(&mut self, state: &mut LabState) {
        state.plan.expect_any_change();
        for (member, machine) in state.plan.members.iter().zip(&mut state.machines) {
            let file = |name| self.node_file(member.id, name, &state.plan);
            // `Kept::verify` has refused a file that holds no release.
            let release = fs::read_to_string(file(RELEASE)).ok();
            let release = release.and_then(|it| it.trim().parse().ok());
            // An eviction removes the database, and a spare server starts with an empty one.
            let is_spare = member.spare.is_some();
            let database = file(FileName::Hive.label()).metadata();
            let length = database.ok().map(|it| it.len());
            let is_member = file(MEMBER).exists() || length.is_some_and(|it| it > 0 || !is_spare);
            if is_member && length.is_none_or(|it| it == 0) {
                self.blank_members.insert(member.id);
            }
            machine.version = release.unwrap_or(machine.version);
            machine.evicted = !is_member;
        }
    }
}
