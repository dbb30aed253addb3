//! `looksalive machine`: the first process in a container of a lab.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use lab_live::docker::{MachineOptions, restore_volume, run_machine, save_volume};

use crate::terminal::exit::Exit;

/// Internal: a machine of a lab, started by the container engine
#[derive(Debug, Args)]
#[command(hide = true)]
pub(crate) struct Machine {
    /// Its name
    name: String,
    /// The lab's socket for machines
    #[arg(long, value_name = "PATH", required_unless_present_any = ["saved", "restored"])]
    lab: Option<PathBuf>,
    /// Only write a volume of the machine to the archive PATH.tar
    #[arg(long = "save-volume", value_name = "PATH", conflicts_with = "lab")]
    saved: Vec<PathBuf>,
    /// Only replace the files of a volume by those of the archive PATH.tar
    #[arg(long = "restore-volume", value_name = "PATH", conflicts_with = "lab")]
    restored: Vec<PathBuf>,
    /// A port of this machine to offer to others as a Unix socket
    #[arg(long = "offer", value_name = "PATH=ADDRESS:PORT", value_parser = offer)]
    offers: Vec<(PathBuf, SocketAddr)>,
    /// A Unix socket of another machine to offer here as a port
    #[arg(long = "reach", value_name = "ADDRESS:PORT=PATH", value_parser = reach)]
    reaches: Vec<(SocketAddr, PathBuf)>,
    /// The socket at which it accepts commands
    #[arg(long, value_name = "PATH")]
    commands: Option<PathBuf>,
    /// The socket at which it hands out sockets of its network
    #[arg(long, value_name = "PATH")]
    network: Option<PathBuf>,
    /// The log to copy to standard output
    #[arg(long, value_name = "PATH")]
    log: Option<PathBuf>,
    /// A directory to empty at a power-off
    #[arg(long, value_name = "PATH")]
    tmpfs: Vec<PathBuf>,
    /// The permissions of a directory in memory
    #[arg(long = "mode", value_name = "OCTAL=PATH", value_parser = mode)]
    modes: Vec<(u32, PathBuf)>,
    /// The user to become
    #[arg(long, value_name = "UID:GID", value_parser = user)]
    user: Option<(u32, u32)>,
    /// Arguments of looksalive for a helper process that runs beside the node or target
    #[arg(last = true)]
    beside: Vec<String>,
}

fn user(text: &str) -> Result<(u32, u32), String> {
    text.split_once(':')
        .and_then(|(user, group)| user.parse().ok().zip(group.parse().ok()))
        .ok_or_else(|| "write UID:GID".to_owned())
}

fn mode(text: &str) -> Result<(u32, PathBuf), String> {
    text.split_once('=')
        .and_then(|(mode, path)| Some((u32::from_str_radix(mode, 8).ok()?, path.into())))
        .ok_or_else(|| "write OCTAL=PATH".to_owned())
}

fn offer(text: &str) -> Result<(PathBuf, SocketAddr), String> {
    let parts = text.rsplit_once('=');
    let offer = parts.and_then(|(path, port)| Some((path.into(), port.parse().ok()?)));
    offer.ok_or_else(|| "write PATH=ADDRESS:PORT".to_owned())
}

fn reach(text: &str) -> Result<(SocketAddr, PathBuf), String> {
    let parts = text.split_once('=');
    let reach = parts.and_then(|(port, path)| Some((port.parse().ok()?, path.into())));
    reach.ok_or_else(|| "write ADDRESS:PORT=PATH".to_owned())
}

impl Machine {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let Some(lab) = self.lab else {
            self.saved.iter().try_for_each(|it| save_volume(it))?;
            self.restored.iter().try_for_each(|it| restore_volume(it))?;
            return Ok(Exit::Good);
        };
        let options = MachineOptions {
            name: self.name,
            lab,
            offers: self.offers,
            reaches: self.reaches,
            commands: self.commands,
            network: self.network,
            log: self.log,
            tmpfs: self.tmpfs,
            modes: self.modes,
            user: self.user,
            beside: self.beside,
        };
        run_machine(options).context("the machine cannot run")?;
        Ok(Exit::Good)
    }
}
