//! `looksalive capture`: streams the frames of a running lab's virtual NICs.

use std::fs::File;
use std::io::{self, IsTerminal};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::Context;
use clap::Args;

use crate::running::requests;
use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::output::files::{self, Kind, Origin};

/// Stream a running lab's frames to Wireshark, or as pcapng to a pipe or file
#[derive(Debug, Args)]
pub(crate) struct Capture {
    /// The lab; optional if only one lab is running
    lab: Option<String>,
    /// Write to this file until Ctrl-C
    #[arg(long, short, short_alias = 'w', value_name = "FILE")]
    output: Option<PathBuf>,
}

impl Capture {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let folder = match requests::find(self.lab.as_deref()).map(lab_live::LabFolder) {
            Ok(folder) => folder,
            Err(exit) => return Ok(exit),
        };
        let Ok(mut frames) = UnixStream::connect(folder.capture_socket()?) else {
            output::error("this lab has no virtual NICs; start it with `--expose tun`");
            return Ok(Exit::Usage);
        };
        let mut sink = self.sink()?;
        output::error("capturing all networks; Ctrl-C ends it");
        match io::copy(&mut frames, &mut sink) {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
                Err(error).context("cannot write the capture")
            }
            _ => Ok(Exit::Good),
        }
    }

    fn sink(&self) -> anyhow::Result<File> {
        if let Some(path) = self.output.as_ref().filter(|it| it.as_os_str() != "-") {
            return files::stream(path, Kind::Capture(Origin::Evidence));
        }
        if !io::stdout().is_terminal() {
            return Ok(io::stdout().as_fd().try_clone_to_owned()?.into());
        }
        let wireshark = Command::new("wireshark")
            .args(["-k", "-i", "-"])
            .stdin(Stdio::piped())
            .spawn();
        let input = wireshark.ok().and_then(|mut it| it.stdin.take());
        Ok(OwnedFd::from(input.context(
            "cannot start wireshark; install it, add --output FILE, or pipe into `tshark -r -`",
        )?)
        .into())
    }
}
