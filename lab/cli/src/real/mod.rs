//! The commands that need a Linux kernel: labs of processes and containers, and servers for real
//! clients.
//!
//! `missing::real` replaces this module on other systems, and if the feature `real` is off.

mod bench;
mod capture;
pub(crate) mod cluster_exe;
pub(crate) mod conformance;
pub(crate) mod control;
pub(crate) mod daemon;
mod descriptors;
mod directory;
mod dlls;
mod doctor;
mod exec;
mod gc;
mod image;
mod job;
pub(crate) mod kept;
mod local;
mod machine;
mod nic;
mod node;
mod parity;
mod rhs;
mod shares;
pub(crate) mod shell;
mod snapshot;
mod supervise;
mod target;
mod trial;

use anyhow::Context;
use clap::Subcommand;
use lab_file::model::Lab;
use lab_report::report::RunReport;
use lab_session::Session;
use page::Recording;

use crate::arguments::backend::{Backend, LiveRun};
use crate::run;
use crate::terminal::exit::Exit;

pub(crate) use descriptors::allow_many as allow_many_files;
pub(crate) use dlls::unloadable;
pub(crate) use doctor::{doctor, enters_containers, missing};
pub(crate) use gc::gc;
pub(crate) use lab_live::docker::processors;
pub(crate) use lab_live::take_all_down;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    Job(job::Job),
    Image(image::Image),
    Parity(parity::Parity),
    Bench(bench::Bench),
    Stop(kept::Stop),
    Start(kept::Start),
    Snapshot(snapshot::Snapshots),
    Restore(snapshot::Restore),
    Logs(exec::Logs),
    Exec(exec::Exec),
    Capture(capture::Capture),
    Target(target::TargetArgs),
    Directory(directory::Directory),
    Shares(shares::Shares),
    Node(node::Node),
    Nic(nic::Nic),
    Rhs(rhs::Rhs),
    Machine(machine::Machine),
    Supervise(supervise::Supervise),
}

impl Command {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        descriptors::allow_many();
        match self {
            Self::Job(command) => command.run(),
            Self::Image(command) => command.run(),
            Self::Parity(command) => command.run(),
            Self::Bench(command) => command.run(),
            Self::Stop(command) => command.run(),
            Self::Start(command) => command.run(),
            Self::Snapshot(command) => command.run(),
            Self::Restore(command) => command.run(),
            Self::Logs(command) => command.run(),
            Self::Exec(command) => command.run(),
            Self::Capture(command) => command.run(),
            Self::Target(command) => command.run(),
            Self::Directory(command) => command.run(),
            Self::Shares(command) => command.run(),
            Self::Node(command) => command.run(),
            Self::Nic(command) => command.run(),
            Self::Rhs(command) => command.run(),
            Self::Machine(command) => command.run(),
            Self::Supervise(command) => Ok(command.run()),
        }
    }

    /// Returns whether the command needs the Ctrl-C handler that takes its labs down and exits. The
    /// other commands handle Ctrl-C themselves or have nothing to clean up.
    pub(crate) fn ends_on_interrupt(&self) -> bool {
        matches!(self, Self::Parity(_) | Self::Bench(_))
    }
}

/// Plays the scenario of a lab on processes or containers. If `pcap` is given and the lab has
/// virtual NICs, their frames are stored in it as a pcapng file.
pub(crate) fn play(
    lab: Lab,
    seed: u64,
    backend: Backend,
    options: LiveRun,
    pcap: Option<&mut Option<Vec<u8>>>,
) -> anyhow::Result<(RunReport, Option<Recording>)> {
    let machines = backend
        .machines()
        .context("the simulator has no machines")?;
    // Raise the limit on open files, because `looksalive swarm` builds many labs in one process.
    descriptors::allow_many();
    let capture = pcap.is_some().then(lab_live::Capture::default);
    let machines = (machines, options.expose);
    let lifetime = local::Lifetime::Process;
    let live = local::build(
        &lab,
        seed,
        machines,
        options.speed,
        capture.clone(),
        lifetime,
    )?;
    let played = run::play_session(&mut Session::on(lab, live, seed), seed, options.is_recorded);
    if let Some((pcap, capture)) = pcap.zip(capture) {
        *pcap = capture.file();
        if let dropped @ 1.. = capture.dropped() {
            let text = format!("the capture lacks {dropped} frames from the middle of the run");
            crate::terminal::output::error(&text);
        }
    }
    Ok(played)
}

/// Returns the user and the secret of a lab's arrays.
pub(crate) fn chap(folder: &admin_server::access::Folder) -> anyhow::Result<(String, String)> {
    let account = lab_live::chap::read(&lab_live::LabFolder(folder.clone()).chap_file())?;
    Ok((account.name, account.secret))
}
