//! One cluster member's machine: its power, the process of its cluster service, and the files of
//! its cluster database. An *incarnation* is one run of the service.

use std::ffi::OsString;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::{fs, thread};

use base::{DiskId, HaltReason, NodeId, NodeSet, StartMode};
use bottom::txlog::FileName;
use lab_backend::{Due, MachineState};
use lab_environment::damage::damaged;
use lab_file::model::DatabaseDamage;
use lab_plan::{Member, Plan};
use rhs::{family, frames, launch};
use runtime::control::{DiskCondition, Request};

use super::catch_up::ReportCounter;
use super::input::Input;
use super::request_queue::RequestQueue;
use super::site::Site;
use crate::machine::{Machine, Part};
use crate::{LabError, LabFolder};

/// One member's machine.
#[derive(Debug)]
pub(crate) struct Server {
    pub(super) name: String,
    pub(super) id: NodeId,
    pub(crate) machine: Box<dyn Machine>,
    /// The actions that became due while the machine was frozen.
    pub(super) deferred: Vec<Due>,
    /// The reason that the current incarnation gave for halting.
    pub(super) halted: Option<HaltReason>,
    /// The disk conditions last sent to the current incarnation. Link states come from the lab's
    /// software switch instead.
    pub(super) conditions: Vec<(DiskId, DiskCondition)>,
    /// The counter of reports received from the latest incarnation.
    pub(super) reports: Option<ReportCounter>,
    /// The control socket of its service.
    pub(super) control: PathBuf,
    /// The requests to the current incarnation. The next incarnation does not inherit them.
    requests: Option<RequestQueue>,
    /// The incarnations, each with a token that lives until its output is closed.
    outputs: Vec<(u32, Weak<()>)>,
}

/// The settings that a cluster service is started with.
#[derive(Debug)]
pub(super) struct Start<'a> {
    pub(super) site: &'a Site,
    /// The arguments that connect it to the agent of its machine's virtual NICs, if there are any.
    pub(super) nic: Option<Vec<OsString>>,
    /// The addresses of the iSCSI targets, one for each array.
    pub(super) portals: Vec<String>,
    /// The names of the members, in the order of their node ids.
    pub(super) names: &'a [String],
}

impl Server {
    pub(super) fn new(
        member: &Member,
        machine: Box<dyn Machine>,
        folder: &LabFolder,
    ) -> Result<Self, LabError> {
        Ok(Self {
            name: member.machine.name.clone(),
            id: member.id,
            machine,
            deferred: Vec::new(),
            halted: None,
            conditions: Vec::new(),
            reports: None,
            control: folder.part_socket(&format!("node-{}", member.id))?,
            requests: None,
            outputs: Vec::new(),
        })
    }

    /// Iterates over the incarnations of its service whose processes have not ended.
    pub(super) fn services(&self) -> impl Iterator<Item = u64> {
        let open = self.outputs.iter().filter(|(_, it)| it.strong_count() > 0);
        open.map(|(incarnation, _)| u64::from(*incarnation))
    }

    /// Returns whether its service was sent a fault and has not confirmed it yet.
    pub(super) fn has_unconfirmed_faults(&self) -> bool {
        self.requests.as_ref().is_some_and(|it| !it.is_confirmed())
    }

    /// Starts an incarnation of the cluster service.
    pub(super) fn start(
        &mut self,
        state: &mut MachineState,
        with: &Start<'_>,
    ) -> Result<(), LabError> {
        let Site {
            folder, options, ..
        } = with.site;
        let launch_file = folder.launch_file(&self.name).display().to_string();
        let mut part = Part {
            arguments: self.arguments(state, with)?,
            environment: vec![
                (family::LAB, folder.uid().to_string()),
                (family::NODE, folder.mark(&self.name)),
                (launch::MACHINE, launch_file),
            ],
            log: folder.log(&self.name),
        };
        part.environment.extend_from_slice(&options.environment);
        let stdout = self.machine.start(&part)?;
        let reports = self
            .reports
            .insert(ReportCounter::new(self.control.clone()));
        let is_open = spawn_reader(
            self.id,
            state.incarnation,
            stdout,
            with.site,
            reports.clone(),
        );
        self.outputs.retain(|(_, it)| it.strong_count() > 0);
        self.outputs.push((state.incarnation, is_open));
        state.runs = true;
        state.needs = NodeSet::EMPTY;
        // A start option applies to one start only.
        state.start = StartMode::Normal;
        self.halted = None;
        self.conditions.clear();
        self.requests = Some(RequestQueue::start(self.control.clone()));
        Ok(())
    }

    fn arguments(&self, state: &MachineState, with: &Start<'_>) -> Result<Vec<OsString>, LabError> {
        let Site {
            folder,
            options,
            clock,
            ..
        } = with.site;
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
            clock.epoch_nanos().to_string().into(),
            "--speed".into(),
            clock.speed().to_string().into(),
            "--mark".into(),
            folder.mark(&self.name).into(),
            "--release".into(),
            state.version.label().into(),
        ];
        match &with.nic {
            Some(nic) => arguments.extend_from_slice(nic),
            None => arguments.extend(["--fabric".into(), folder.part_socket("fabric")?.into()]),
        }
        for portal in &with.portals {
            arguments.extend(["--portal".into(), portal.into()]);
        }
        if folder.chap_file().exists() {
            arguments.extend(["--chap-file".into(), folder.chap_file().into()]);
        }
        if options.trace_polls {
            arguments.push("--trace-polls".into());
        }
        if options.record_frames {
            arguments.push("--trace-frames".into());
        }
        arguments.extend(option(state.start, with.names));
        Ok(arguments)
    }

    /// Kills the remaining processes of an incarnation that has ended.
    pub(super) fn kill_leftovers(&mut self) {
        self.machine.kill();
        self.requests = None;
    }

    /// Cuts the machine's power, which ends the incarnation.
    pub(super) fn power_off(&mut self) {
        self.machine.power_off();
        self.requests = None;
    }

    /// Sends a request to the current incarnation, if there is one, after all earlier requests.
    pub(super) fn tell(&self, request: Request) {
        if let Some(requests) = &self.requests {
            requests.tell(request);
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

/// Starts a thread that forwards an incarnation's reports from `stdout` to the lab's inbox, until
/// the incarnation ends. Returns a token that lives as long as `stdout` is open.
fn spawn_reader(
    node: NodeId,
    incarnation: u32,
    mut stdout: Box<dyn Read + Send>,
    site: &Site,
    reports: ReportCounter,
) -> Weak<()> {
    let clock = site.clock;
    let inbox = site.inbox.clone();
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
            reports.one_more();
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

/// Damages the files of a node's cluster database.
pub(super) fn damage(
    folder: &Path,
    damage: DatabaseDamage,
    plan: &Plan,
    node: NodeId,
) -> Result<(), LabError> {
    for file in [FileName::Hive, FileName::Log] {
        let path = folder.join(file.label());
        // A file that does not exist yet reads as empty.
        let content = fs::read(&path).unwrap_or_default();
        let content = damaged(damage, file, content, plan, node);
        fs::write(&path, content).map_err(LabError::path("write to", &path))?;
    }
    Ok(())
}
