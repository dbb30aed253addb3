//! `looksalive pwsh`: PowerShell with the cmdlets of the module FailoverClusters, for a lab.

mod arguments;
mod downtime;
pub(crate) mod module;

use std::env;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use admin_api::{MachineState, Status};
use admin_server::access::client::{self, NotFound};
use admin_server::access::{Folder, root};
use anyhow::Context;
use clap::Args;

use super::requests;
use crate::real::shell as system;
use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::output::files::{self, Kind, Origin};

/// Start PowerShell with the FailoverClusters module for a running lab
#[derive(Debug, Args)]
pub(crate) struct Pwsh {
    /// The lab; optional if only one lab is running
    lab: Option<String>,
    /// The node that the shell runs on; default: the first running one
    #[arg(long)]
    node: Option<String>,
    /// Print the folder of the module, for `Import-Module` in a shell of your own
    #[arg(long, conflicts_with_all = ["lab", "node", "arguments"])]
    path: bool,
    /// Start even where a script could restart this computer: on Windows, and on a Linux that
    /// allows no namespaces
    #[arg(long)]
    unprotected: bool,
    /// Keep the host name and the name resolution of this computer, for a script that needs sudo;
    /// the shell is then --unprotected
    #[arg(long)]
    no_namespaces: bool,
    /// When the shell has ended, print how long each role was down; exit with 1 if one still is
    #[arg(long, conflicts_with = "path")]
    downtime: bool,
    /// Also write the downtime as JSON to this file
    #[arg(long, value_name = "FILE", requires = "downtime")]
    report: Option<PathBuf>,
    /// Internal: only find out whether namespaces are allowed
    #[arg(long, hide = true)]
    try_namespaces: bool,
    /// Internal: only write the standard input to this file, as an output of a cmdlet
    #[arg(long, hide = true, value_name = "FILE")]
    save: Option<PathBuf>,
    /// Arguments for PowerShell, such as `-NoProfile -File report.ps1`
    #[arg(last = true)]
    arguments: Vec<String>,
}

impl Pwsh {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        if let Some(path) = &self.save {
            return save(path);
        }
        let modules = module::unpack()?;
        if self.path {
            let path = modules.join(module::NAME);
            output::print(&format!("{}\n", path.display()))?;
            return Ok(Exit::Good);
        }
        if self.try_namespaces {
            let tried = system::attempt(&modules, None).inspect_err(|why| eprintln!("{why}"));
            return Ok(tried.map_or(Exit::NotBuilt, |()| Exit::Good));
        }
        let folder = match client::find(self.lab.as_deref()) {
            Ok(folder) => Some(folder),
            // Start without a lab, since New-Cluster can create one.
            Err(NotFound::None) if self.lab.is_none() && !self.downtime => None,
            Err(why) => {
                output::error(&why.to_string());
                return Ok(Exit::Usage);
            }
        };
        let mut shell = shell_with(&modules)?;
        let mut host_name = None;
        if let Some(folder) = &folder {
            let shown = requests::status(folder)?;
            if platform::IS_WINDOWS && is_imported(&std::fs::read_to_string(folder.lab_file())?) {
                output::error(
                    "this lab was imported, so its names are real machines, which other commands \
                     of the shell would reach; use WSL, `cluster` or `open`",
                );
                return Ok(Exit::Usage);
            }
            let Some(node) = self.stands_for(&shown) else {
                let name = self.node.unwrap_or_default();
                output::error(&format!("the lab has no node `{name}`"));
                return Ok(Exit::Usage);
            };
            shell.envs(folder.environment(&node));
            shell.envs(windows(&shown).map(|it| ("LOOKSALIVE_WINDOWS", it)));
            host_name = Some(node);
        }
        system::prepare(&mut shell, &modules)?;
        if !self.protect(&mut shell, &modules, host_name.as_deref())? {
            return Ok(Exit::NotBuilt);
        }
        let first = modules.join("LabWindows/shell.ps1");
        let started = arguments::with(&first.to_string_lossy(), &self.arguments);
        if let Some(script) = &started.script {
            shell.env("LOOKSALIVE_SCRIPT", script);
        }
        if let Some(line) = &started.first_input {
            anyhow::ensure!(
                !platform::IS_WINDOWS,
                "on Windows, pass a script with -File or -Command, not on standard input"
            );
            shell.stdin(input_after(line)?);
        }
        shell.args(started.arguments);
        self.start(shell, folder.as_ref())
    }

    /// Keeps the shell from this computer's power, if possible. Returns whether it may start.
    fn protect(
        &self,
        shell: &mut Command,
        modules: &Path,
        node: Option<&str>,
    ) -> anyhow::Result<bool> {
        if self.no_namespaces {
            return Ok(true);
        }
        let Err(why) = system::protect(shell, modules, node)? else {
            return Ok(true);
        };
        let danger = format!("a script can restart or shut down this computer: {why}");
        output::error(&match self.unprotected {
            true => format!("warning: {danger}"),
            false => format!("{danger}. Add --unprotected to start the shell anyway"),
        });
        Ok(self.unprotected)
    }

    fn start(&self, mut shell: Command, lab: Option<&Folder>) -> anyhow::Result<Exit> {
        let error = match lab.filter(|_| self.downtime) {
            Some(lab) => match downtime::measure(&mut shell, lab, self.report.as_deref())? {
                Ok(exit) => return Ok(exit),
                Err(error) => error,
            },
            // This process becomes the shell, which thus gets the signals and sets the exit code.
            None => system::exec(&mut shell),
        };
        output::error(&format!(
            "cannot start `pwsh`: {error}; PowerShell 7 has to be installed and on the PATH"
        ));
        Ok(Exit::NotBuilt)
    }

    /// Returns the name of the node that was asked for, or of the first one that runs.
    fn stands_for(&self, shown: &Status) -> Option<String> {
        let nodes = &shown.nodes;
        let runs = || nodes.iter().find(|it| it.machine == MachineState::Running);
        let node = match &self.node {
            Some(name) => nodes.iter().find(|it| it.name == *name)?,
            None => runs().or(nodes.first())?,
        };
        Some(node.name.clone())
    }
}

/// Returns the command for a shell that finds the module and this program.
fn shell_with(modules: &Path) -> anyhow::Result<Command> {
    let mut shell = Command::new("pwsh");
    shell.env("LOOKSALIVE", env::current_exe()?);
    shell.env("LOOKSALIVE_STATE", root());
    // Turn off .NET's start-up profile: shells that exit together can corrupt that shared file,
    // and then no shell starts.
    shell.env("DOTNET_MultiCoreJitNoProfileGather", "1");
    shell.env("PSModulePath", first_in("PSModulePath", modules)?);
    Ok(shell)
}

/// Writes a page or a cluster log for the module, by the rules of all outputs.
fn save(path: &Path) -> anyhow::Result<Exit> {
    let mut bytes = Vec::new();
    io::stdin().read_to_end(&mut bytes)?;
    let kind = match path.extension().is_some_and(|it| it == "log") {
        true => Kind::ClusterLog(Origin::Evidence),
        false => Kind::Page(Origin::Lab),
    };
    files::write(path, kind, bytes)?;
    Ok(Exit::Good)
}

/// Returns the version of the Windows that a lab behaves like.
fn windows(shown: &Status) -> Option<String> {
    let generation: base::Generation = shown.generation.parse().ok()?;
    let (major, minor, build) = generation.system_version();
    Some(format!("{major}.{minor}.{build}"))
}

/// Returns the search path in `variable` with `folder` prepended.
pub(crate) fn first_in(variable: &str, folder: &Path) -> anyhow::Result<std::ffi::OsString> {
    let others = env::var_os(variable).unwrap_or_default();
    let others: Vec<_> = env::split_paths(&others).collect();
    Ok(env::join_paths(
        [folder.to_owned()].into_iter().chain(others),
    )?)
}

/// Returns a pipe with `line` and then our standard input. A `cat` process copies the input,
/// because this process is about to become the shell.
fn input_after(line: &str) -> anyhow::Result<io::PipeReader> {
    let (reader, mut writer) = io::pipe()?;
    writeln!(writer, "{line}")?;
    let mut copy = Command::new("cat");
    copy.stdout(writer).stderr(Stdio::null());
    copy.spawn().context("cannot start `cat`")?;
    Ok(reader)
}

/// Returns whether `import` wrote a lab file: as the listed cluster, or as a test plan.
fn is_imported(lab: &str) -> bool {
    lab.contains(import::SETUP_STEP) || lab.contains("--cluster NAME")
}
