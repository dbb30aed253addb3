//! `looksalive nic`: the agent that provides one machine's virtual NICs, and a client that probes
//! an address.

use std::io::Write;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context;
use clap::{Args, Subcommand, ValueEnum};
use lab_live::NicStart;
use lab_plan::Plan;
use nic::egress::EngineNetwork;
use nic::watch::{self, ProbeKind};
use runtime::Clock;
use serde_json::json;

use crate::check;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Probe an address over virtual NICs; labs also run their NICs with it
#[derive(Debug, Args)]
pub(crate) struct Nic {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    Serve(Serve),
    Watch(Watch),
    /// Internal: write the subnet and the name servers of this container to a JSON file
    #[command(hide = true)]
    Describe {
        file: PathBuf,
    },
}

/// Open a TAP device for each network of a machine and a TUN device for the virtual adapter, and
/// forward their traffic to the fabric; prints `ready`, and ends with the fabric
#[derive(Debug, Args)]
struct Serve {
    /// The lab file
    file: PathBuf,
    /// The name of the machine, a member of the cluster or not
    machine: String,
    /// Socket of the fabric that carries its frames
    #[arg(long, value_name = "PATH")]
    fabric: PathBuf,
    /// Socket to listen on for the machine's cluster service: its `--fabric`
    #[arg(long, value_name = "PATH", required_unless_present = "target")]
    node: Option<PathBuf>,
    /// Socket to listen on for the machine's resource hosts: its `--adapters`
    #[arg(long, value_name = "PATH", required_unless_present = "target")]
    addresses: Option<PathBuf>,
    /// MACHINE is `array-NAME`: relay the iSCSI connections to its portals to this target
    #[arg(long, value_name = "ADDRESS:PORT")]
    target: Option<SocketAddr>,
    /// Create a network namespace for the machine, instead of using that of this process
    #[arg(long)]
    own_namespace: bool,
    /// Milliseconds between two of the three probes for an address
    #[arg(long, value_name = "MS", default_value_t = 50)]
    probe_every: u64,
    /// Keep the lab's traffic off the default route; the file has the name servers
    #[arg(long, value_name = "PATH", hide = true)]
    egress: Option<PathBuf>,
}

/// Probe an address at intervals, and print a JSON object for each probe
#[derive(Debug, Args)]
struct Watch {
    /// The address
    address: Ipv4Addr,
    /// How to probe
    #[arg(long, value_enum, default_value_t = By::Ping)]
    by: By,
    /// Milliseconds between two probes, and the timeout of each
    #[arg(long, value_name = "MS", default_value_t = 100)]
    every: u64,
    /// Number of probes; default: until interrupted
    #[arg(long, value_name = "N")]
    count: Option<u64>,
    /// Epoch of the clock that times are given in
    #[arg(long, hide = true)]
    epoch: Option<u64>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum By {
    /// An ICMP echo request
    Ping,
    /// A new connection to the TCP echo service, with one byte sent and received
    Connect,
}

impl Nic {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        match self.what {
            What::Serve(serve) => serve.run(),
            What::Watch(watch) => watch.run(),
            What::Describe { file } => {
                let network = EngineNetwork::of_this_container()?;
                std::fs::write(file, serde_json::to_vec(&network)?)?;
                Ok(Exit::Good)
            }
        }
    }
}

impl Serve {
    fn run(self) -> anyhow::Result<Exit> {
        let Some(lab) = check::load(&self.file) else {
            return Ok(Exit::Usage);
        };
        let start = NicStart {
            machine: self.machine,
            target: self.target,
            own_namespace: self.own_namespace,
            fabric: self.fabric,
            node: self.node,
            addresses: self.addresses,
            probe_every: Duration::from_millis(self.probe_every),
            egress: self.egress,
        };
        let options = match start.options(&Plan::new(&lab)?) {
            Ok(options) => options,
            Err(unknown) => {
                output::error(&unknown.to_string());
                return Ok(Exit::Usage);
            }
        };
        let ready = || {
            // The parent may have closed the pipe.
            let _unheard = output::print("ready\n");
        };
        nic::run(options, ready).context("the machine has no adapters")?;
        Ok(Exit::Good)
    }
}

impl Watch {
    fn run(self) -> anyhow::Result<Exit> {
        let clock = self.epoch.map_or_else(Clock::start, Clock::since);
        let every = Duration::from_millis(self.every);
        let look = match self.by {
            By::Ping => ProbeKind::Ping,
            By::Connect => ProbeKind::Connect,
        };
        let mut looks = 0;
        let mut answered = 0;
        let mut out = std::io::stdout();
        watch::watch(look, self.address, every, |began, answers| {
            looks += 1;
            answered += u64::from(answers);
            let at = clock.mono().as_millis();
            let ago = u64::try_from(began.elapsed().as_millis()).unwrap_or_default();
            let at = at.saturating_sub(ago);
            let line = json!({ "at_ms": at, "answers": answers });
            writeln!(out, "{line}").is_ok() && self.count.is_none_or(|count| looks < count)
        })
        .with_context(|| format!("cannot probe {}", self.address))?;
        Ok(if answered == looks {
            Exit::Good
        } else {
            Exit::Failed
        })
    }
}
