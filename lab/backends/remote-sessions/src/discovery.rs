//! Finds the nodes of a Windows cluster by asking the cluster, for users who have not listed the
//! nodes in a subject file (the description of a real cluster).

use std::time::Instant;

use lab_file::{ClusterKind, RealCluster, Transport};
use serde::Deserialize;

use crate::agent::Agent;
use crate::diagnosis::{Requirement, advice, connect_timeout};
use crate::link::Link;
use crate::powershell::remoting;
use crate::secrets::Secrets;
use crate::transport::Launch;

/// The name that stands for the cluster of this machine, as in `Get-Cluster -Name .`.
pub const THIS_NODE: &str = ".";

/// The output of `Find-Cluster` in `discover.ps1`.
#[derive(Deserialize)]
struct Found {
    name: Option<String>,
    domain: String,
    nodes: Vec<String>,
}

/// Asks a cluster or one of its nodes for all nodes, with the user's own log-on.
///
/// The returned cluster uses PowerShell remoting, and allows no changes.
///
/// # Errors
/// The cluster has not answered within 25 seconds; the finding has the cause and the remedy.
pub fn discover(name: &str) -> Result<RealCluster, Requirement> {
    ask("Find-Cluster", name).map_err(|why| {
        let needs = match name {
            THIS_NODE => "a cluster on this machine".to_owned(),
            name => format!("an answer from {name}"),
        };
        let remedy = advice(ClusterKind::Windows, Transport::Remoting, &why);
        Requirement::new(needs, Some(why), remedy)
    })
}

/// Asks a node whose cluster service is down for the nodes in its copy of the cluster database.
/// Without access to that, it returns this node alone; `None` if it does not answer or is no node.
#[must_use]
pub fn discover_stopped(name: &str) -> Option<RealCluster> {
    ask("Find-StoppedCluster", name).ok()
}

fn ask(function: &str, name: &str) -> Result<RealCluster, String> {
    let (agent, request) = remoting::discovery(function, name);
    let launch = Launch::in_powershell(agent);
    let mut link = Link::open(name, launch, Agent::PowerShell(""), &Secrets::default())?;
    link.send(&request);
    let answer = link.receive(Instant::now() + connect_timeout())?;
    let printed = answer.ok_or_else(|| link.silence())?.done()?;
    let found: Found = serde_json::from_str(&printed)
        .map_err(|why| format!("its answer cannot be read: {why}"))?;
    if found.nodes.is_empty() {
        return Err("it lists no nodes".to_owned());
    }
    let node = |name: &String| match found.domain.as_str() {
        "" => (name.clone(), name.clone()),
        domain => (name.clone(), format!("{name}.{domain}")),
    };
    let nodes = found.nodes.iter().map(node).collect();
    Ok(RealCluster::by_remoting(found.name, nodes))
}
