//! The agent: the first process in a machine's container. On the lab's commands it starts and stops
//! the machine's *part*: the cluster service of a node, or the iSCSI target of a storage array.
//!
//! The machine loses power when the agent ends, and the agent ends when its connection to the lab's
//! daemon does. So no process of a lab outlives the daemon, and a killed daemon leaves only stopped
//! containers.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;

use rhs::family;
use rhs::launch::remote;
use rustix::process::{Pid, Signal, WaitOptions, wait};

use super::protocol::{self, AgentCommand, Hello};
use super::relay;
use crate::local;
use crate::programs::Programs;

/// The options of a machine's agent.
#[derive(Clone, Debug)]
pub struct MachineOptions {
    /// The machine's name in the lab.
    pub name: String,
    /// The socket at which the lab listens for agents.
    pub lab: PathBuf,
    /// Ports of this machine that the agent makes available to other machines as Unix sockets.
    pub offers: Vec<(PathBuf, SocketAddr)>,
    /// Unix sockets of other machines that the agent makes available on this machine as ports.
    pub reaches: Vec<(SocketAddr, PathBuf)>,
    /// The socket at which the agent accepts command lines to run on this machine.
    pub commands: Option<PathBuf>,
    /// The socket at which the agent hands out sockets of the machine's network.
    pub network: Option<PathBuf>,
    /// The machine's log, which the agent copies to its output for `docker logs`.
    pub log: Option<PathBuf>,
    /// The directories that are emptied when the machine's programs are killed. That is the
    /// power-off of a machine outside the cluster, whose container keeps running.
    pub tmpfs: Vec<PathBuf>,
    /// The permissions of directories in memory. From a container's second start on, the engine
    /// gives them those of their mount points, which only root may write to.
    pub modes: Vec<(u32, PathBuf)>,
    /// The user and group that the agent becomes, keeping its capabilities.
    pub user: Option<(u32, u32)>,
    /// The arguments with which this executable is started as a helper process that provides the
    /// machine's network adapters. The helper runs beside the part from the start and prints a line
    /// when it is ready. The machine ends when the helper does. Empty for no helper.
    pub beside: Vec<String>,
}

/// Runs the agent until the lab is gone or tells the agent to exit.
///
/// # Errors
/// The lab cannot be reached, or a socket or the helper process cannot be set up.
pub fn run_machine(options: MachineOptions) -> io::Result<()> {
    for (mode, directory) in &options.modes {
        // The options of a mount may have given it to another user, or made it read-only.
        let _not_ours = std::fs::set_permissions(directory, PermissionsExt::from_mode(*mode));
    }
    options.user.map_or(Ok(()), super::users::switch_to)?;
    family::adopt();
    if let Some(log) = options.log.clone() {
        let from = log.metadata()?.len();
        thread::spawn(move || crate::follow_log(&log, from, &mut io::stdout()));
    }
    options
        .network
        .as_deref()
        .map_or(Ok(()), crate::ports::serve_sockets)?;
    for (socket, port) in &options.offers {
        relay::offer(socket, *port)?;
    }
    for (port, socket) in &options.reaches {
        // Only the lab's programs reach a container's loopback, and they may have any user.
        relay::reach(*port, socket.clone(), loopback::Users::All)?;
    }
    let beside = run_beside(&options.beside)?;
    options
        .commands
        .as_deref()
        .map_or(Ok(()), accept_commands)?;
    let lab = UnixStream::connect(&options.lab)?;
    let hello = Hello {
        machine: options.name.clone(),
        incarnation: None,
    };
    protocol::say(&lab, &hello)?;
    let mut agent = Agent {
        options,
        beside,
        programs: Programs {
            mark: std::env::var(family::NODE).map_err(io::Error::other)?,
            cgroup: None,
            part: None,
            has_boot: true,
        },
    };
    let mut answers = lab.try_clone()?;
    for line in BufReader::new(lab).lines() {
        let Ok(agent_command) = line.and_then(|line| Ok(serde_json::from_str(&line)?)) else {
            break;
        };
        if agent_command == AgentCommand::Die {
            break;
        }
        agent.execute(agent_command);
        answers.write_all(b"\n")?;
    }
    agent.die();
    Ok(())
}

fn accept_commands(socket: &Path) -> io::Result<()> {
    let listener = relay::listen(socket)?;
    let program = std::env::current_exe()?;
    thread::spawn(move || {
        for stream in listener.incoming().filter_map(control::accepted) {
            let program = program.clone();
            thread::spawn(move || remote::serve(stream, &program));
        }
    });
    Ok(())
}

/// Starts the helper process that runs beside the part, and waits until it is ready.
fn run_beside(arguments: &[String]) -> io::Result<Option<Pid>> {
    if arguments.is_empty() {
        return Ok(None);
    }
    let program = std::env::current_exe()?;
    let mut command = local::bound_to_this(&program);
    command
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::piped());
    // Clear the environment variable that marks the node's processes, so that the helper is not
    // killed together with the part.
    let mut child = command.env(family::NODE, "").spawn()?;
    let part_output = child.stdout.take();
    let mut part_output =
        BufReader::new(part_output.ok_or_else(|| io::Error::other("it has no output"))?);
    let mut ready = String::new();
    if part_output.read_line(&mut ready)? == 0 {
        return Err(io::Error::other("the machine's adapters cannot be made"));
    }
    thread::spawn(move || {
        let _ended = io::copy(&mut part_output, &mut io::sink());
        // Ending the container's first process ends all others.
        std::process::exit(1);
    });
    Ok(Some(Pid::from_child(&child)))
}

struct Agent {
    options: MachineOptions,
    /// The helper process that runs beside the part.
    beside: Option<Pid>,
    programs: Programs,
}

impl Agent {
    fn execute(&mut self, agent_command: AgentCommand) {
        match agent_command {
            AgentCommand::Start {
                incarnation,
                arguments,
                environment,
                log,
            } => {
                if let Err(error) = self.start(incarnation, &arguments, environment, &log) {
                    // The lab sees a process that has ended at once.
                    let why = format!("{} cannot be started: {error}", self.options.name);
                    tracing::error!("{why}");
                    crate::part_logs::append(&log, &why);
                }
            }
            AgentCommand::Stop => self.programs.signal_part(Signal::TERM),
            AgentCommand::Pause => {
                self.programs.pause();
                family::signal(&self.beside, Signal::STOP);
            }
            AgentCommand::Resume => {
                family::signal(&self.beside, Signal::CONT);
                self.programs.resume();
            }
            AgentCommand::Kill => self.kill(),
            // `run_machine` handles `Die` before it calls this function.
            AgentCommand::Die => {}
        }
    }

    fn start(
        &mut self,
        incarnation: u64,
        arguments: &[String],
        environment: Vec<(String, String)>,
        log: &PathBuf,
    ) -> io::Result<()> {
        let output = UnixStream::connect(&self.options.lab)?;
        let hello = Hello {
            machine: self.options.name.clone(),
            incarnation: Some(incarnation),
        };
        protocol::say(&output, &hello)?;
        let errors = File::options().create(true).append(true).open(log)?;
        let program = std::env::current_exe()?;
        let mut command: Command = local::bound_to_this(&program);
        command
            .args(arguments)
            .envs(environment)
            .env(loopback::ALL_USERS, "1")
            .stdin(Stdio::null())
            .stdout(OwnedFd::from(output))
            .stderr(errors);
        self.programs.part = Some(command.spawn()?);
        Ok(())
    }

    fn kill(&mut self) {
        self.programs.kill();
        // Reap the orphans that this process has adopted.
        while let Ok(Some(_)) = wait(WaitOptions::NOHANG) {}
        self.options
            .tmpfs
            .iter()
            .for_each(|it| crate::folder::empty(it));
    }

    fn die(mut self) {
        self.programs.of_boot().iter_mut().for_each(Programs::kill);
        self.kill();
        if let Ok(lab) = std::env::var(family::LAB) {
            family::kill(family::LAB, &lab);
        }
    }
}
