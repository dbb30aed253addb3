//! Runs resource hosts: child processes that exchange frames on standard input and output.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::process::Stdio;

use base::{HostId, NodeId};
use node::Event;
use rhs::family;
use tokio::process::{Child, ChildStdin, Command};
use tokio::sync::{mpsc, oneshot};
use top::rcm::{HostCommand, HostReport};

use crate::driver::Input;
use crate::stream;

/// The settings for starting resource hosts.
#[derive(Clone, Debug)]
pub(crate) struct Starter {
    pub(crate) node: NodeId,
    /// The program with its first arguments.
    pub(crate) command: Vec<OsString>,
    pub(crate) working_directory: Option<std::path::PathBuf>,
    pub(crate) outside: Option<std::path::PathBuf>,
    pub(crate) server_service: Option<std::path::PathBuf>,
    /// The environment marker that identifies the node's processes.
    pub(crate) mark: String,
}

/// The running resource hosts.
#[derive(Debug)]
pub(crate) struct Hosts {
    starter: Starter,
    inbox: mpsc::Sender<Input>,
    hosts: BTreeMap<HostId, Host>,
}

#[derive(Debug)]
struct Host {
    commands: mpsc::UnboundedSender<HostCommand>,
    /// Kills the process when it is signalled or dropped.
    kill: Option<oneshot::Sender<()>>,
}

impl Hosts {
    pub(crate) fn new(starter: Starter, inbox: mpsc::Sender<Input>) -> Self {
        Self {
            starter,
            inbox,
            hosts: BTreeMap::new(),
        }
    }

    /// Carries out a command of the node.
    pub(crate) fn command(&mut self, host: HostId, command: HostCommand) {
        match command {
            HostCommand::Start => self.start(host),
            HostCommand::Kill => {
                if let Some(kill) = self.hosts.get_mut(&host).and_then(|it| it.kill.take()) {
                    let _ended = kill.send(());
                }
            }
            HostCommand::Call { .. }
            | HostCommand::Restore { .. }
            | HostCommand::DllReply { .. }
            | HostCommand::VirtualServer(_) => {
                if let Some(known) = self.hosts.get(&host) {
                    let _ended = known.commands.send(command);
                }
            }
        }
    }

    /// Kills all resource hosts, as if they had crashed.
    pub(crate) fn end_all(&mut self) {
        for kill in self.hosts.values_mut().filter_map(|it| it.kill.take()) {
            let _ended = kill.send(());
        }
    }

    fn start(&mut self, host: HostId) {
        let (commands, queue) = mpsc::unbounded_channel();
        let (kill, killed) = oneshot::channel();
        let kill = Some(kill);
        self.hosts.insert(host, Host { commands, kill });
        let starter = self.starter.clone();
        let inbox = self.inbox.clone();
        tokio::spawn(async move {
            if let Err(error) = run_host(&starter, host, queue, killed, &inbox).await {
                tracing::error!("resource host {host} cannot be started: {error}");
            }
            let mark = starter.mark_of(host);
            // A killed host's programs are reparented, so find them by their marker.
            let swept = tokio::task::spawn_blocking(move || family::kill(family::HOST, &mark));
            let _swept = swept.await;
            report(&inbox, host, HostReport::Exited).await;
        });
    }
}

impl Starter {
    fn mark_of(&self, host: HostId) -> String {
        format!("{}/{host}", self.mark)
    }

    fn spawn(&self, host: HostId) -> io::Result<Child> {
        let (program, arguments) = self
            .command
            .split_first()
            .ok_or_else(|| io::Error::other("no command for resource hosts was given"))?;
        let mut command = Command::new(program);
        command
            .args(arguments)
            .arg("--node")
            .arg(self.node.to_string())
            .arg("--host")
            .arg(host.to_string())
            .env(family::NODE, &self.mark)
            .env(family::HOST, self.mark_of(host))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true);
        if let Some(directory) = &self.working_directory {
            // Otherwise programs that trust PWD would use the directory where the lab was started.
            command.current_dir(directory).env("PWD", directory);
        }
        if let Some(outside) = &self.outside {
            command.arg("--outside").arg(outside);
        }
        if let Some(service) = &self.server_service {
            command.arg("--server-service").arg(service);
        }
        command.spawn()
    }
}

/// Runs one resource host until it exits or is killed.
async fn run_host(
    starter: &Starter,
    host: HostId,
    commands: mpsc::UnboundedReceiver<HostCommand>,
    killed: oneshot::Receiver<()>,
    inbox: &mpsc::Sender<Input>,
) -> io::Result<()> {
    let mut child = starter.spawn(host)?;
    let stdin = child
        .stdin
        .take()
        .ok_or_else(|| io::Error::other("no standard input"))?;
    let mut stdout = child
        .stdout
        .take()
        .ok_or_else(|| io::Error::other("no standard output"))?;
    let writer = tokio::spawn(write(stdin, commands));
    let reports = async {
        while let Ok(Some(message)) = stream::read(&mut stdout).await {
            report(inbox, host, message).await;
        }
    };
    tokio::select! {
        () = reports => {}
        _ = killed => {}
    }
    writer.abort();
    // A host that has closed its output is useless, so kill it if it still runs.
    let _gone = child.start_kill();
    child.wait().await.map(|_| ())
}

async fn write(mut stdin: ChildStdin, mut commands: mpsc::UnboundedReceiver<HostCommand>) {
    while let Some(command) = commands.recv().await {
        if stream::write(&mut stdin, &command).await.is_err() {
            return;
        }
    }
}

async fn report(inbox: &mpsc::Sender<Input>, host: HostId, report: HostReport) {
    let event = Event::Host { host, report };
    let _ended = inbox.send(Input::Event(event)).await;
}
