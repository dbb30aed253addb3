//! The clients and commands of a failover test, on the machine that looksalive runs on.

mod command;
mod share;
mod tcp;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::{Duration, Instant};

use base::{NodeId, Timestamp};
use lab_backend::backend::Look;
use lab_backend::shell::{Command, CommandId, End, Finished, Shell};
use lab_environment::net::Station;
use lab_file::RealCluster;
use lab_file::model::{Lab, ResourceKind, Workload, WorkloadCommands, WorkloadKind};
use lab_session::Workstation;

use share::ShareFile;
use tcp::Server;

/// How long after its timeout a command that cannot be killed is given up.
const GRACE: Duration = Duration::from_secs(30);
/// The station on which the first client's commands are started; nodes have lower numbers.
const FIRST_CLIENT: u8 = 128;

/// A workload as this machine runs it.
#[derive(Debug)]
pub(crate) struct Client {
    name: String,
    kind: Kind,
}

#[derive(Debug)]
enum Kind {
    Tcp(Server, Duration),
    Share(Arc<ShareFile>),
    Command(WorkloadCommands),
}

impl Client {
    pub(crate) fn of(workload: &Workload, lab: &Lab) -> Result<Self, String> {
        let name = workload.name.clone();
        let kind = Kind::of(workload, lab)
            .map_err(|why| format!("line {}: workload {name} {why}", workload.position.line))?;
        Ok(Self { name, kind })
    }

    pub(crate) fn check(&self) -> Result<(), String> {
        let checked = match &self.kind {
            Kind::Tcp(server, _) => server.check(),
            Kind::Share(file) => file.check(),
            Kind::Command(_) => Ok(()),
        };
        checked.map_err(|why| {
            format!(
                "workload {} gets no answer: {why}; correct its `via` and `port`, or remove it",
                self.name
            )
        })
    }
}

impl Kind {
    fn of(workload: &Workload, lab: &Lab) -> Result<Self, &'static str> {
        let role = workload
            .target
            .as_ref()
            .and_then(|(group, _)| lab.group(group));
        let target = workload
            .target
            .as_ref()
            .and_then(|(_, resource)| Some(&role?.resource(resource)?.kind));
        let kinds = || {
            role.into_iter()
                .flat_map(|it| &it.resources)
                .map(|it| &it.kind)
        };
        let host = |it: &ResourceKind| match it {
            ResourceKind::NetworkName { name } => Some(name.clone()),
            ResourceKind::IpAddress { address, .. } => Some(address.to_string()),
            _ => None,
        };
        match (workload.kind, &workload.commands, target) {
            (_, Some(commands), _) => Ok(Self::Command(commands.clone())),
            (WorkloadKind::Connect | WorkloadKind::ConnectByName, ..) => {
                let host = workload
                    .via
                    .clone()
                    .or_else(|| host(target?))
                    .ok_or("needs `via`, the host to connect to")?;
                let port = workload
                    .port
                    .or_else(|| import::usual_port(kinds().map(ResourceKind::of_type)))
                    .ok_or("needs the `port` to connect to")?;
                Ok(Self::Tcp(Server { host, port }, workload.every))
            }
            (WorkloadKind::SmbIo, _, Some(ResourceKind::FileShare { share, .. })) => {
                let server = kinds()
                    .filter(|it| matches!(it, ResourceKind::NetworkName { .. }))
                    .find_map(host);
                let unc = server
                    .filter(|_| platform::IS_WINDOWS)
                    .map(|it| format!(r"\\{it}\{share}"));
                let folder = workload
                    .via
                    .clone()
                    .or(unc)
                    .ok_or("needs `via`, the folder where its share is mounted")?;
                Ok(Self::Share(Arc::new(ShareFile::new(
                    folder.as_ref(),
                    &workload.name,
                ))))
            }
            _ => Err("cannot run on a real cluster; use the kind `connect`, `smb-io` or `command`"),
        }
    }
}

/// A command that runs in a thread.
struct Running {
    result: Receiver<(Timestamp, Finished)>,
    is_cancelled: Arc<AtomicBool>,
    began: Instant,
    timeout: Duration,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.is_cancelled.store(true, Ordering::Relaxed);
    }
}

pub(crate) struct ThisMachine {
    clients: Vec<Client>,
    probes: BTreeMap<String, Receiver<Look>>,
    running: BTreeMap<CommandId, Running>,
    started: u64,
    cluster: Arc<RealCluster>,
    aliases: Vec<(NodeId, String)>,
    zero: Instant,
}

impl ThisMachine {
    /// Starts the TCP clients. Times count from `zero`.
    pub(crate) fn start(
        clients: Vec<Client>,
        cluster: &RealCluster,
        aliases: Vec<(NodeId, String)>,
        zero: Instant,
    ) -> Self {
        let probe = |it: &Client| match &it.kind {
            Kind::Tcp(server, every) => Some((it.name.clone(), server.clone().probe(*every, zero))),
            _ => None,
        };
        Self {
            probes: clients.iter().filter_map(probe).collect(),
            clients,
            running: BTreeMap::new(),
            started: 0,
            cluster: Arc::new(cluster.clone()),
            aliases,
            zero,
        }
    }

    fn writers(&self) -> impl Iterator<Item = (Station, &Client)> {
        (FIRST_CLIENT..=u8::MAX).map(Station).zip(
            self.clients
                .iter()
                .filter(|it| !matches!(it.kind, Kind::Tcp(..))),
        )
    }
}

impl Drop for ThisMachine {
    fn drop(&mut self) {
        share::remove_all();
    }
}

impl Workstation for ThisMachine {
    fn commands(&self, workload: &Workload) -> Option<(Station, WorkloadCommands)> {
        let (station, client) = self
            .writers()
            .find(|(_, client)| client.name == workload.name)?;
        Some((
            station,
            match &client.kind {
                Kind::Command(commands) => commands.clone(),
                _ => share::commands(),
            },
        ))
    }

    fn probes(&mut self, workload: &str) -> Vec<Look> {
        self.probes
            .get(workload)
            .into_iter()
            .flat_map(Receiver::try_iter)
            .collect()
    }
}

impl Shell for ThisMachine {
    fn start(&mut self, machine: Station, command: Command) -> CommandId {
        let node = self
            .aliases
            .iter()
            .find(|(node, _)| Station::from(*node) == machine)
            .map(|(_, alias)| alias.clone());
        let file = self.writers().find_map(|(station, it)| match &it.kind {
            Kind::Share(file) if station == machine => Some(Arc::clone(file)),
            _ => None,
        });
        let (sender, result) = sync_channel(1);
        let is_cancelled = Arc::new(AtomicBool::new(false));
        let cluster = Arc::clone(&self.cluster);
        let zero = self.zero;
        self.started += 1;
        self.running.insert(
            CommandId(self.started),
            Running {
                result,
                is_cancelled: Arc::clone(&is_cancelled),
                began: Instant::now(),
                timeout: command.timeout,
            },
        );
        std::thread::spawn(move || {
            let stops = || is_cancelled.load(Ordering::Relaxed);
            let finished = match (node, file) {
                _ if stops() => Finished::silent(End::Interrupted),
                (Some(node), _) => real_cluster::scenario::run_on_node(
                    &cluster,
                    &node,
                    &command.line,
                    command.timeout,
                ),
                (_, Some(file)) => file.run(&command.line),
                _ => command::run(&command, &stops)
                    .unwrap_or_else(|why| Finished::silent(End::NotStarted(why.to_string()))),
            };
            let _cancelled = sender.send((Timestamp::ZERO + zero.elapsed(), finished));
        });
        CommandId(self.started)
    }

    fn result(&mut self, id: CommandId) -> Option<(Timestamp, Finished)> {
        let it = self.running.get(&id)?;
        let hung = (it.began.elapsed() > it.timeout + GRACE).then(|| {
            (
                Timestamp::ZERO + self.zero.elapsed(),
                Finished::silent(End::TimedOut(it.timeout)),
            )
        });
        it.result
            .try_recv()
            .ok()
            .or(hung)
            .inspect(|_| self.cancel(id))
    }

    fn cancel(&mut self, id: CommandId) {
        self.running.remove(&id);
    }
}
