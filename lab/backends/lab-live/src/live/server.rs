//! One cluster member's machine: its power, and the process of its cluster service.

use std::ffi::OsString;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::mpsc::Sender;
use std::sync::{Arc, Weak};
use std::{fs, thread};

use base::{DiskId, EntryScripts, HaltReason, NodeId, NodeSet, StartMode};
use bottom::txlog::FileName;
use lab_backend::{Due, MachineState};
use lab_plan::Member;
use rhs::{family, frames, launch};
use runtime::Clock;
use runtime::control::{DiskCondition, Request};

use super::catch_up::ReportCounter;
use super::input::Input;
use super::nics::Sockets;
use super::request_queue::RequestQueue;
use crate::machine::{Activity, Machine, Part};
use crate::{LabError, LabFolder};

/// One member's machine.
#[derive(Debug)]
pub(super) struct Server {
    pub(super) name: String,
    pub(super) id: NodeId,
    machine: Box<dyn Machine>,
    /// The actions that became due while the machine was frozen.
    pub(super) kept: Vec<Due>,
    /// The reason that the current incarnation (one run of the cluster service) gave for halting.
    pub(super) halted: Option<HaltReason>,
    /// The disk conditions last sent to the machine's cluster service. Link states come from the
    /// lab's software switch instead.
    pub(super) conditions: Vec<(DiskId, DiskCondition)>,
    /// The counter of reports received from the latest process of its cluster service.
    pub(super) heard: Option<ReportCounter>,
    control: PathBuf,
    /// The value of [`family::NODE`] in the environment of its processes.
    pub(super) mark: String,
    faults: Option<RequestQueue>,
    /// The incarnations of its service, each with a token that lives until its output is closed.
    outputs: Vec<(u32, Weak<()>)>,
}

/// The settings that all nodes of a lab are started with.
#[derive(Debug)]
pub(super) struct Start<'a> {
    pub(super) folder: &'a LabFolder,
    /// The sockets of the process that provides the machine's virtual NICs, if it has any.
    pub(super) nic: Option<Sockets>,
    /// The addresses of the iSCSI targets, one for each array.
    pub(super) portals: Vec<String>,
    pub(super) clock: Clock,
    /// The names of the members, in the order of their node ids.
    pub(super) names: &'a [String],
    pub(super) environment: &'a [(&'static str, String)],
    pub(super) trace_polls: bool,
    pub(super) trace_frames: bool,
    pub(super) inbox: &'a Sender<Input>,
}

impl Server {
    pub(super) fn private_files(&self) -> Vec<(PathBuf, PathBuf)> {
        self.machine.private_files()
    }

    pub(super) fn new(
        member: &Member,
        machine: Box<dyn Machine>,
        folder: &LabFolder,
    ) -> Result<Self, LabError> {
        let name = member.machine.name.clone();
        Ok(Self {
            id: member.id,
            machine,
            kept: Vec::new(),
            halted: None,
            conditions: Vec::new(),
            control: folder.part_socket(&format!("node-{}", member.id))?,
            mark: folder.mark(&name),
            faults: None,
            outputs: Vec::new(),
            heard: None,
            name,
        })
    }

    /// Returns the id of the latest process of its cluster service.
    pub(super) fn pid(&self) -> Option<u32> {
        self.machine.process()
    }

    /// Iterates over the incarnations of its service whose processes have not ended.
    pub(super) fn services(&self) -> impl Iterator<Item = u64> {
        let open = self.outputs.iter().filter(|(_, it)| it.strong_count() > 0);
        open.map(|(incarnation, _)| u64::from(*incarnation))
    }

    /// Returns whether the processes of the machine run, are paused or are gone.
    pub(super) fn activity(&self) -> Activity {
        self.machine.activity()
    }

    /// Returns whether its service was sent a fault and has not confirmed it yet.
    pub(super) fn has_unconfirmed_faults(&self) -> bool {
        self.faults.as_ref().is_some_and(|it| !it.is_confirmed())
    }

    /// Returns the name of the machine's container.
    pub(super) fn container(&self) -> Option<&str> {
        self.machine.container()
    }

    /// Returns the network namespace of its container.
    pub(super) fn network(&self) -> Option<PathBuf> {
        self.machine.network()
    }

    /// Returns the control socket of its service.
    pub(super) fn control(&self) -> &Path {
        &self.control
    }

    /// Starts an incarnation of the cluster service.
    pub(super) fn start(
        &mut self,
        state: &mut MachineState,
        with: &Start<'_>,
    ) -> Result<(), LabError> {
        let mut part = Part {
            arguments: self.arguments(state, with)?,
            environment: vec![
                (family::LAB, with.folder.uid().to_string()),
                (family::NODE, self.mark.clone()),
            ],
            log: with.folder.log(&self.name),
        };
        let file = with.folder.launch_file(&self.name).display().to_string();
        part.environment.push((launch::MACHINE, file));
        part.environment.extend_from_slice(with.environment);
        let record = self.machine.start(&part)?;
        let heard = self
            .heard
            .insert(ReportCounter::new(self.control.clone()))
            .clone();
        let is_open = spawn_reader(
            self.id,
            state.incarnation,
            record,
            with.clock,
            with.inbox.clone(),
            heard,
        );
        self.outputs.retain(|(_, it)| it.strong_count() > 0);
        self.outputs.push((state.incarnation, is_open));
        state.runs = true;
        state.needs = NodeSet::EMPTY;
        // A start option applies to one start only.
        state.start = StartMode::Normal;
        self.halted = None;
        self.conditions.clear();
        self.faults = Some(RequestQueue::start(self.control.clone()));
        Ok(())
    }

    fn arguments(&self, state: &MachineState, with: &Start<'_>) -> Result<Vec<OsString>, LabError> {
        let folder = with.folder;
        let mut arguments: Vec<OsString> = vec![
            "node".into(),
            folder.lab_file().into(),
            (&self.name).into(),
            "--state".into(),
            folder.node(&self.name).into(),
            "--outside".into(),
            folder.part_socket("outside")?.into(),
            "--control".into(),
            (&self.control).into(),
            "--server-service".into(),
            folder.server_service(self.id)?.into(),
            "--mount-service".into(),
            folder.part_socket(crate::mounts::SOCKET)?.into(),
            "--epoch".into(),
            with.clock.epoch_nanos().to_string().into(),
            "--speed".into(),
            with.clock.speed().to_string().into(),
            "--mark".into(),
            (&self.mark).into(),
            "--release".into(),
            state.version.label().into(),
        ];
        match &with.nic {
            Some(nic) => arguments.extend(nic.arguments()),
            None => arguments.extend(["--fabric".into(), folder.part_socket("fabric")?.into()]),
        }
        for portal in &with.portals {
            arguments.extend(["--portal".into(), portal.into()]);
        }
        if folder.chap_file().exists() {
            arguments.extend(["--chap-file".into(), folder.chap_file().into()]);
        }
        if with.trace_polls {
            arguments.push("--trace-polls".into());
        }
        if with.trace_frames {
            arguments.push("--trace-frames".into());
        }
        arguments.extend(option(state.start, with.names));
        Ok(arguments)
    }

    /// Kills the remaining processes of an incarnation that has ended.
    pub(super) fn kill_leftovers(&mut self) {
        self.machine.kill();
        self.faults = None;
    }

    /// Cuts the machine's power, which ends the incarnation.
    pub(super) fn power_off(&mut self) {
        self.machine.power_off();
        self.faults = None;
    }

    /// Kills the machine at the end of the lab. Unlike [`Self::power_off`], this keeps the queue of
    /// faults for its service.
    pub(super) fn kill(&mut self) {
        self.machine.power_off();
    }

    /// Powers the machine on.
    pub(super) fn power_on(&mut self) {
        self.machine.power_on();
    }

    /// Asks the service to stop.
    pub(super) fn ask_to_stop(&mut self) {
        self.machine.stop();
    }

    /// Freezes or resumes all processes of the machine.
    pub(super) fn set_frozen(&mut self, frozen: bool) -> Result<(), LabError> {
        self.machine.set_frozen(frozen)
    }

    /// Makes the service hang, so that it only answers heartbeats, or resume.
    pub(super) fn set_hung(&self, hung: bool) {
        self.tell(Request::Hang(hung));
    }

    /// Sends its service the current fault conditions of the disks.
    pub(super) fn tell_disks(&self, disks: Vec<(DiskId, DiskCondition)>) {
        self.tell(Request::Disks(disks));
    }

    pub(super) fn tell_faults(&self, scripts: EntryScripts) {
        self.tell(Request::Faults(scripts));
    }

    pub(super) fn tell_own_disk(&self, fails: bool) {
        self.tell(Request::OwnDiskFails(fails));
    }

    pub(super) fn ask_to_vacate(&self) {
        self.tell(Request::Vacate);
    }

    pub(super) fn end_hosts(&self) {
        self.tell(Request::EndHosts);
    }

    fn tell(&self, request: Request) {
        if let Some(faults) = &self.faults {
            faults.tell(request);
        }
    }
}

/// Returns the command line arguments that start a cluster service in this mode.
fn option(mode: StartMode, names: &[String]) -> Vec<OsString> {
    match mode {
        StartMode::Normal => Vec::new(),
        StartMode::ForceQuorum { nodes } => {
            let name = |node: NodeId| names.get(node.index()).cloned();
            let listed: Vec<String> = nodes.iter().filter_map(name).collect();
            vec!["--force-quorum".into(), listed.join(",").into()]
        }
        StartMode::PreventQuorum => vec!["--prevent-quorum".into()],
        StartMode::ClearQuarantine => vec!["--clear-quarantine".into()],
        StartMode::FixQuorum => vec!["--switch".into(), "fix-quorum".into()],
        StartMode::NoQuorumLogging => vec!["--switch".into(), "no-quorum-logging".into()],
        StartMode::ResetQuorumLog => vec!["--switch".into(), "reset-quorum-log".into()],
        StartMode::NoEventReplication => vec!["--switch".into(), "no-rep-evt-logging".into()],
    }
}

/// Starts a thread that forwards an incarnation's reports from `stdout` to `inbox`, the lab's queue
/// of inputs, until the incarnation ends. Returns a token that lives as long as `stdout` is open.
fn spawn_reader(
    node: NodeId,
    incarnation: u32,
    mut stdout: Box<dyn Read + Send>,
    clock: Clock,
    inbox: Sender<Input>,
    heard: ReportCounter,
) -> Weak<()> {
    let open = Arc::new(());
    let is_open = Arc::downgrade(&open);
    thread::spawn(move || {
        while let Ok(Some(record)) = frames::read(&mut stdout) {
            let record = Box::new(record);
            if inbox
                .send(Input::Record {
                    node,
                    incarnation,
                    record,
                })
                .is_err()
            {
                return;
            }
            heard.one_more();
        }
        drop(open);
        let at = clock.mono();
        let _closing = inbox.send(Input::Ended {
            node,
            incarnation,
            at,
        });
    });
    is_open
}

/// Removes the cluster database from a node's disk, as the clean-up after an eviction does. The
/// registry keys and files of the node's resources stay, and so does its incarnation counter.
pub(super) fn wipe(folder: &Path) -> Result<(), LabError> {
    for file in [
        super::keeping::MEMBER,
        FileName::Hive.label(),
        FileName::Log.label(),
    ] {
        let path = folder.join(file);
        if path.exists() {
            fs::remove_file(&path).map_err(LabError::path("remove", &path))?;
        }
    }
    Ok(())
}

/// Puts the cluster database on a member's disk, as the setup of a cluster node does.
pub(super) fn install(folder: &Path, image: &[u8]) -> Result<(), LabError> {
    fs::create_dir_all(folder).map_err(LabError::path("make", folder))?;
    let file = folder.join(FileName::Hive.label());
    fs::write(&file, image).map_err(LabError::path("write to", &file))
}
