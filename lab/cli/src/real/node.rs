//! `looksalive node`: one cluster node alone, on real sockets and files.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::Context;
use base::{Generation, HaltReason, NodeSet, StartMode};
use clap::{Args, ValueEnum};
use lab_live::NodeStart;
use lab_plan::Plan;
use scsi::iscsi::chap::Credentials;

use crate::check;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Internal: the cluster service of one node, until SIGTERM
#[derive(Debug, Args)]
#[command(hide = true)]
pub(crate) struct Node {
    /// The lab file
    file: PathBuf,
    /// The name of the member
    name: String,
    /// Folder of its cluster database
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
    /// Socket of the fabric that carries its datagrams
    #[arg(long, value_name = "PATH")]
    fabric: PathBuf,
    /// Socket to listen on for administrators and for faults
    #[arg(long, value_name = "PATH")]
    control: PathBuf,
    /// Where the target of an array listens
    #[arg(long = "portal", value_name = "ARRAY=ADDRESS:PORT", value_parser = portal)]
    portals: Vec<(String, SocketAddr)>,
    /// File with the line `chap: USER:SECRET`, for arrays that require CHAP
    #[arg(long, value_name = "PATH")]
    chap_file: Option<PathBuf>,
    /// Socket of the lab, which tracks the addresses and names that each node serves
    #[arg(long, value_name = "PATH")]
    outside: Option<PathBuf>,
    /// Socket for addresses of the agent that provides the machine's NICs; `--fabric` is then the
    /// agent's other socket
    #[arg(long, value_name = "PATH")]
    adapters: Option<PathBuf>,
    /// The machine's network namespace, in which the node and its programs run
    #[arg(long, value_name = "PATH")]
    namespace: Option<PathBuf>,
    /// Socket for the machine's server service, which offers shares to clients
    #[arg(long, value_name = "PATH")]
    server_service: Option<PathBuf>,
    /// Socket of the lab's service that mounts disks
    #[arg(long, value_name = "PATH")]
    mount_service: Option<PathBuf>,
    /// Value of the environment variable that marks its processes
    #[arg(long, hide = true, default_value = "")]
    mark: String,
    /// Epoch of its clock
    #[arg(long, hide = true)]
    epoch: Option<u64>,
    /// Speed of its clock, as a multiple of real time
    #[arg(long, hide = true, default_value_t = 1)]
    speed: u32,
    /// Log every health check
    #[arg(long)]
    trace_polls: bool,
    /// Report every frame that it sends, except heartbeats
    #[arg(long)]
    trace_frames: bool,
    /// The release that it runs; the lab file's when left out
    #[arg(long, value_name = "RELEASE")]
    release: Option<Generation>,
    /// Form a cluster without enough votes if there is none to join; this node's database becomes
    /// authoritative. In 2003 the majority is counted among the listed nodes
    #[arg(long, value_name = "NODE,...", num_args = 0.., value_delimiter = ',')]
    #[arg(conflicts_with = "prevent_quorum")]
    force_quorum: Option<Vec<String>>,
    /// Only join a cluster, never form one
    #[arg(long)]
    prevent_quorum: bool,
    /// Clear this node's quarantine, and join
    #[arg(long, conflicts_with_all = ["force_quorum", "prevent_quorum"])]
    clear_quarantine: bool,
    /// A switch of the cluster service of 2003
    #[arg(long, value_enum)]
    #[arg(conflicts_with_all = ["force_quorum", "prevent_quorum", "clear_quarantine"])]
    switch: Option<Switch>,
}

/// Switches of the cluster service of 2003 that later ones do not have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Switch {
    /// Form a cluster without its quorum disk
    FixQuorum,
    /// Do not write the quorum log
    NoQuorumLogging,
    /// Create a new quorum log when the cluster forms
    ResetQuorumLog,
    /// Keep events to this node's own log
    NoRepEvtLogging,
}

impl Switch {
    fn mode(self) -> StartMode {
        match self {
            Self::FixQuorum => StartMode::FixQuorum,
            Self::NoQuorumLogging => StartMode::NoQuorumLogging,
            Self::ResetQuorumLog => StartMode::ResetQuorumLog,
            Self::NoRepEvtLogging => StartMode::NoEventReplication,
        }
    }
}

fn portal(text: &str) -> Result<(String, SocketAddr), String> {
    let parts = text.split_once('=');
    let portal = parts.and_then(|(array, at)| Some((array.to_owned(), at.parse().ok()?)));
    portal.ok_or_else(|| "write ARRAY=ADDRESS:PORT".to_owned())
}

/// Returns the start mode that the flags select, with the nodes of `--force-quorum` as IDs.
fn mode(node: &Node, plan: &Plan) -> anyhow::Result<StartMode> {
    let Some(names) = &node.force_quorum else {
        return Ok(match (node.prevent_quorum, node.clear_quarantine) {
            (true, _) => StartMode::PreventQuorum,
            (_, true) => StartMode::ClearQuarantine,
            _ => node.switch.map_or(StartMode::Normal, Switch::mode),
        });
    };
    let node = |name: &String| {
        let node = plan.names.node(name);
        node.with_context(|| format!("the lab has no member `{name}`"))
    };
    let nodes: NodeSet = names.iter().map(node).collect::<anyhow::Result<_>>()?;
    Ok(StartMode::ForceQuorum { nodes })
}

/// Returns the CHAP account for each array that needs one. The accounts of external arrays are read
/// from the folder of the lab file; the other arrays use `--chap-file`.
fn accounts(node: &Node, plan: &Plan) -> anyhow::Result<BTreeMap<String, Credentials>> {
    let own = node
        .chap_file
        .as_deref()
        .map(lab_live::chap::read)
        .transpose()?;
    let folder = node.file.parent().unwrap_or(Path::new("."));
    let mut accounts = BTreeMap::new();
    for array in &plan.arrays {
        let account = match array.external {
            Some(_) => lab_live::chap::read_external(folder, &array.name)?,
            None => own.clone().filter(|_| array.chap),
        };
        accounts.extend(account.map(|it| (array.name.clone(), it)));
    }
    Ok(accounts)
}

impl Node {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let Some(lab) = check::load(&self.file) else {
            return Ok(Exit::Usage);
        };
        let _lab = tracing::info_span!("lab", name = lab.name).entered();
        let _node = tracing::info_span!("node", name = self.name).entered();
        let plan = Plan::new(&lab)?;
        let mode = mode(&self, &plan)?;
        if let Some(namespace) = &self.namespace {
            // Enter the machine's network namespace, so that iSCSI connections use its adapters.
            rhs::enter(namespace)?;
        }
        // Make paths absolute, because resource hosts may start in another directory.
        let absolute = |path: Option<PathBuf>| path.map(std::path::absolute).transpose();
        let chap = accounts(&self, &plan)?;
        let start = NodeStart {
            name: self.name,
            folder: std::path::absolute(self.state)?,
            fabric: self.fabric,
            control: self.control,
            portals: self.portals.into_iter().collect::<BTreeMap<_, _>>(),
            chap,
            outside: absolute(self.outside)?,
            adapters: absolute(self.adapters)?,
            namespace: absolute(self.namespace)?,
            server_service: absolute(self.server_service)?,
            mount_service: self.mount_service,
            program: std::env::current_exe().context("cannot find the looksalive executable")?,
            mark: self.mark,
            epoch_nanos: self.epoch,
            speed: self.speed,
            trace_polls: self.trace_polls,
            trace_frames: self.trace_frames,
            start: mode,
            release: self.release,
        };
        let options = match start.options(&plan) {
            Ok(options) => options,
            Err(unknown) => {
                output::error(&unknown.to_string());
                return Ok(Exit::Usage);
            }
        };
        let driver = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let reason = driver
            .block_on(runtime::run(options))
            .context("the node cannot run")?;
        Ok(match reason {
            HaltReason::Stopped => Exit::Good,
            _ => Exit::Failed,
        })
    }
}
