//! What runs first in a machine's container: it starts and ends the part as the lab says.
//!
//! A machine loses its power when this process ends, and it ends when the lab does. So nothing of a
//! lab runs longer than its keeper, and what a killed one leaves are containers that have ended.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread;

use rhs::family;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};

use super::relay;
use super::words::{self, Hello, Order};
use crate::local;

/// What a machine is started with.
#[derive(Clone, Debug)]
pub struct MachineOptions {
    /// Its name in the lab.
    pub name: String,
    /// The lab's socket for machines.
    pub lab: PathBuf,
    /// Ports of this machine that others reach through sockets.
    pub offers: Vec<(PathBuf, SocketAddr)>,
    /// Sockets of others that are ports of this machine.
    pub reaches: Vec<(SocketAddr, PathBuf)>,
    /// Arguments of our own program for what runs beside the part from the beginning and says a
    /// line when it is ready; the machine ends with it. Empty: nothing does.
    pub beside: Vec<String>,
}

/// Is a machine until the lab is gone or ends it.
///
/// # Errors
/// When the lab is not there.
pub fn run_machine(options: MachineOptions) -> io::Result<()> {
    family::adopt();
    for (socket, port) in &options.offers {
        relay::offer(socket, *port)?;
    }
    for (port, socket) in &options.reaches {
        relay::reach(*port, socket.clone())?;
    }
    run_beside(&options.beside)?;
    let lab = UnixStream::connect(&options.lab)?;
    let hello = Hello {
        machine: options.name.clone(),
        life: None,
    };
    words::say(&lab, &hello)?;
    let mut agent = Agent {
        options,
        part: None,
        mark: std::env::var(family::NODE).ok(),
    };
    let mut answers = lab.try_clone()?;
    for line in BufReader::new(lab).lines() {
        let Ok(order) = line.and_then(|line| Ok(serde_json::from_str(&line)?)) else {
            break;
        };
        if order == Order::Die {
            break;
        }
        agent.obey(order);
        answers.write_all(b"\n")?;
    }
    agent.die();
    Ok(())
}

/// Starts what runs beside the part, and waits until it is ready.
fn run_beside(arguments: &[String]) -> io::Result<()> {
    if arguments.is_empty() {
        return Ok(());
    }
    let program = std::env::current_exe()?;
    let mut command = local::bound_to_this(&program);
    command
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::piped());
    // Without the mark of the node's processes, because it outlives the service.
    let mut child = command.env_remove(family::NODE).spawn()?;
    let said = child.stdout.take();
    let mut said = BufReader::new(said.ok_or_else(|| io::Error::other("it has no output"))?);
    let mut ready = String::new();
    if said.read_line(&mut ready)? == 0 {
        return Err(io::Error::other("the machine's adapters cannot be made"));
    }
    thread::spawn(move || {
        let _ended = io::copy(&mut said, &mut io::sink());
        // Nothing is left on a machine whose first process ends.
        std::process::exit(1);
    });
    Ok(())
}

struct Agent {
    options: MachineOptions,
    part: Option<Child>,
    /// Mark of all processes of the machine.
    mark: Option<String>,
}

impl Agent {
    fn obey(&mut self, order: Order) {
        match order {
            Order::Start {
                life,
                arguments,
                environment,
                log,
            } => {
                if let Err(error) = self.start(life, &arguments, environment, &log) {
                    tracing::error!("{} cannot be started: {error}", self.options.name);
                }
            }
            Order::Stop => self.stop(),
            Order::Kill => self.kill(),
            // Whoever takes orders has seen to it.
            Order::Die => {}
        }
    }

    fn start(
        &mut self,
        life: u64,
        arguments: &[String],
        environment: Vec<(String, String)>,
        log: &PathBuf,
    ) -> io::Result<()> {
        let voice = UnixStream::connect(&self.options.lab)?;
        let hello = Hello {
            machine: self.options.name.clone(),
            life: Some(life),
        };
        words::say(&voice, &hello)?;
        let errors = File::options().create(true).append(true).open(log)?;
        let program = std::env::current_exe()?;
        let mut command: Command = local::bound_to_this(&program);
        command
            .args(arguments)
            .envs(environment)
            .stdin(Stdio::null())
            .stdout(OwnedFd::from(voice))
            .stderr(errors);
        self.part = Some(command.spawn()?);
        Ok(())
    }

    fn stop(&self) {
        let pid = self.part.as_ref().map(Child::id);
        let pid = pid.and_then(|it| Pid::from_raw(i32::try_from(it).ok()?));
        if let Some(pid) = pid {
            // One that has just ended has stopped.
            let _ended = kill_process(pid, Signal::TERM);
        }
    }

    fn kill(&mut self) {
        if let Some(mut part) = self.part.take() {
            let _ended = part.kill();
            let _reaped = part.wait();
        }
        if let Some(mark) = &self.mark {
            family::kill(family::NODE, mark);
        }
        // What had lost its parent has become a child of this process.
        while let Ok(Some(_)) = waitpid(None, WaitOptions::NOHANG) {}
    }

    fn die(mut self) {
        self.kill();
        if let Ok(lab) = std::env::var(family::LAB) {
            family::kill(family::LAB, &lab);
        }
    }
}
