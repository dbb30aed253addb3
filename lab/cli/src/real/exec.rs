//! `looksalive logs` and `exec`: the logs of a lab's machines, and commands on them.

use std::io::{self, IsTerminal, Write};
use std::os::unix::process::CommandExt;
use std::path::Path;

use admin_server::access::{Folder, client};
use anyhow::Context;
use clap::Args;
use lab_live::{LabFolder, cluster_exe};

use crate::running::requests;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// The longest line of a log that is printed in one piece among those of other logs.
const LINE_BYTES_MAX: usize = 64 << 10;

/// Print the log of a machine with the output of its programs, or those of all machines
#[derive(Debug, Args)]
pub(crate) struct Logs {
    /// The lab, and the node or `owner-of(ROLE)`; the lab is optional if only one is running
    #[arg(value_name = "[LAB] [NODE]", num_args = 0..=2)]
    argv: Vec<String>,
    /// Keep printing new lines
    #[arg(long, short)]
    follow: bool,
}

/// Run a command on a node, in its directory
#[derive(Debug, Args)]
pub(crate) struct Exec {
    /// The lab, and the node or `owner-of(ROLE)`; the lab is optional if only one is running
    #[arg(value_name = "[LAB] NODE", num_args = 1..=2, required = true)]
    argv: Vec<String>,
    /// The command
    #[arg(last = true, required = true)]
    command: Vec<String>,
}

impl Logs {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let printed = match self.argv.as_slice() {
            [] => with_programs(None, running_or_stopped).map(|it| self.print_all(&it)),
            [word] if means_lab(word) => {
                with_programs(Some(word), running_or_stopped).map(|it| self.print_all(&it))
            }
            argv => of_node(argv, running_or_stopped)
                .map(|(folder, node)| self.print(&folder.log(&node), &mut io::stdout().lock())),
        };
        printed.map_or_else(Ok, |it| it.map(|()| Exit::Good))
    }

    fn print_all(&self, folder: &LabFolder) -> anyhow::Result<()> {
        let names = folder.log_names();
        let width = names.iter().map(String::len).max().unwrap_or(0);
        let print = |name: &String| {
            let mut to = Labelled {
                label: format!("{name:width$} | "),
                line: Vec::new(),
            };
            self.print(&folder.log(name), &mut to)
        };
        if !self.follow {
            return names.iter().try_for_each(print);
        }
        std::thread::scope(|scope| {
            for name in &names {
                scope.spawn(|| print(name).inspect_err(|why| output::error(&format!("{why:#}"))));
            }
        });
        Ok(())
    }

    fn print(&self, log: &Path, to: &mut impl Write) -> anyhow::Result<()> {
        let copied = if self.follow {
            lab_live::follow_log(log, 0, to)
        } else {
            lab_live::copy_log(log, to)
        };
        match copied {
            // A machine that has run nothing has no log yet.
            Err(_) if !log.exists() => Ok(()),
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
                Err(error).with_context(|| format!("cannot show {}", log.display()))
            }
            _ => Ok(()),
        }
    }
}

/// Prints whole lines, each after a label.
struct Labelled {
    label: String,
    line: Vec<u8>,
}

impl Labelled {
    fn end_line(&mut self) -> io::Result<()> {
        let line = std::mem::take(&mut self.line);
        let text = line.strip_suffix(b"\n").unwrap_or(&line);
        io::stdout().write_all(&[self.label.as_bytes(), text, b"\n"].concat())
    }
}

impl Write for Labelled {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        for piece in bytes.split_inclusive(|it| *it == b'\n') {
            self.line.extend(piece);
            if piece.ends_with(b"\n") || self.line.len() >= LINE_BYTES_MAX {
                self.end_line()?;
            }
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Labelled {
    fn drop(&mut self) {
        if !self.line.is_empty() {
            let _reader_is_gone = self.end_line();
        }
    }
}

/// Returns whether the only argument of `logs` names a lab. A machine of that name comes first.
fn means_lab(word: &str) -> bool {
    let has_machine = |lab: &Folder| LabFolder(lab.clone()).log_names().contains(word);
    let labs = client::labs();
    let is_machine = match labs.as_slice() {
        [only] => has_machine(&only.folder),
        _ => client::find(None).is_ok_and(|it| has_machine(&it)),
    };
    !is_machine && labs.iter().any(|it| it.is_named(word))
}

impl Exec {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let (folder, node) = match of_node(&self.argv, requests::find) {
            Ok(found) => found,
            Err(exit) => return Ok(exit),
        };
        let ours = std::env::current_exe().context("cannot find the looksalive executable")?;
        // Run cluster.exe here, not on the node. A container must not reach the lab's API, which
        // could start programs outside the container.
        if let [name, arguments @ ..] = self.command.as_slice()
            && name == cluster_exe::NAMES[0]
        {
            let mut client = std::process::Command::new(ours);
            client
                .arg0(name)
                .args(arguments)
                .envs(folder.environment(&node))
                .current_dir(folder.node(&node));
            return Err(client.exec()).context("cannot run cluster.exe");
        }
        // The container of a machine outside the cluster outlives its power.
        let is_off = requests::status(&folder)?
            .machines
            .iter()
            .any(|it| it.name == node && it.state == admin_api::MachineState::Off);
        let mut launch = folder.launch(&node, self.command)?;
        anyhow::ensure!(!is_off || launch.container.is_none(), "{node} has no power");
        if launch.container.is_none() {
            cluster_exe::provide(&mut launch, &ours, &folder, &node)?;
            launch.check(&ours)?;
        } else if std::io::stdin().is_terminal()
            && std::io::stdout().is_terminal()
            && is_foreground()
        {
            launch.has_terminal = true;
            // Images seldom describe the caller's terminal; container engines set the same.
            launch
                .environment
                .entry("TERM".to_owned())
                .or_insert("xterm".to_owned());
        }
        // Replace this process, so that a signal to it reaches the command.
        Err(launch.command(&ours).exec()).context("cannot run the command")
    }
}

/// Returns whether this process may read its terminal, which would stop a background job.
fn is_foreground() -> bool {
    rustix::termios::tcgetpgrp(std::io::stdin()) == Ok(rustix::process::getpgrp())
}

fn owner_of(role: &str, folder: &LabFolder) -> anyhow::Result<String> {
    let found = requests::status(folder)?
        .groups
        .into_iter()
        .find(|it| it.name.eq_ignore_ascii_case(role));
    let found = found.with_context(|| {
        format!("the lab has no role `{role}`; `looksalive inspect` shows its roles")
    })?;
    found
        .owner
        .with_context(|| format!("{role} has no owner now"))
}

/// Finds the lab and the node that the arguments name.
fn of_node(
    argv: &[String],
    find: fn(Option<&str>) -> Result<Folder, Exit>,
) -> Result<(LabFolder, String), Exit> {
    let (name, node) = match argv {
        [name, node] => (Some(name.as_str()), node),
        [node] => (None, node),
        _ => return Err(Exit::Usage),
    };
    let folder = with_programs(name, find)?;
    if let Some(role) = node
        .strip_prefix("owner-of(")
        .and_then(|it| it.strip_suffix(')'))
    {
        let owner =
            owner_of(role.trim(), &folder).inspect_err(|why| output::error(&why.to_string()));
        return owner.map(|it| (folder, it)).map_err(|_| Exit::Usage);
    }
    // Accept only a plain name, not a path that leads elsewhere.
    let named = folder.node(node);
    if named.file_name() == Some(node.as_ref()) && named.is_dir() {
        return Ok((folder, node.clone()));
    }
    output::error(&format!(
        "the lab has no node `{node}`; `looksalive inspect` shows its nodes"
    ));
    Err(Exit::Usage)
}

/// Finds a lab that is not simulated.
fn with_programs(
    name: Option<&str>,
    find: fn(Option<&str>) -> Result<Folder, Exit>,
) -> Result<LabFolder, Exit> {
    let folder = find(name).map(LabFolder)?;
    if !folder.ledger().exists() {
        output::error(
            "a simulated lab runs no programs; use `cluster log`, or `up --backend local`",
        );
        return Err(Exit::Usage);
    }
    Ok(folder)
}

/// Finds a running lab, or else a stopped one if no other lab can be meant.
fn running_or_stopped(name: Option<&str>) -> Result<Folder, Exit> {
    let mut labs = client::labs();
    labs.retain(|it| name.is_none_or(|name| it.is_named(name)));
    match labs.as_slice() {
        [only] if super::kept::is_stopped(only) => Ok(only.folder.clone()),
        _ => requests::find(name),
    }
}
