//! The subject file, which identifies a real cluster to be tested and says how to reach its nodes.

use std::io;
use std::path::Path;
use std::time::Duration;

use crate::rule::Rule;
use crate::syntax::{At, Decoder, SubjectFile, Text};
use crate::{Checked, read};

/// The cluster software of a real cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClusterKind {
    /// Failover clustering of Windows Server.
    Windows,
    /// Pacemaker on corosync.
    Pacemaker,
}

impl ClusterKind {
    /// Returns the word after `subject:`.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Windows => "windows",
            Self::Pacemaker => "pacemaker",
        }
    }
}

/// The transport to the nodes of a real cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Transport {
    /// The OpenSSH client of this machine.
    Ssh,
    /// PowerShell remoting, through the Windows PowerShell of this machine.
    Remoting,
}

/// A permission for a class of operations on a real cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum May {
    /// Read the cluster's state; always allowed.
    Read,
    /// Create test groups, and do anything to them.
    OwnGroups,
    /// Set properties of the cluster, its nodes and its types.
    Settings,
    /// Pause and drain nodes, and stop their service.
    StopService,
    /// Kill the process of the cluster service.
    KillService,
    /// Partition the network between nodes.
    Partition,
    /// Restart nodes and power them off.
    Reboot,
    /// Use the other permissions even if the cluster has roles that the tests did not create.
    DisturbRoles,
}

impl May {
    /// Returns its keyword in the file.
    #[must_use]
    pub fn label(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::OwnGroups => "own-groups",
            Self::Settings => "settings",
            Self::StopService => "stop-service",
            Self::KillService => "kill-service",
            Self::Partition => "partition",
            Self::Reboot => "reboot",
            Self::DisturbRoles => "disturb-roles",
        }
    }
}

/// Local commands that switch a node's power, with `{node}` for the node's name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hooks {
    /// Powers the node off.
    pub power_off: String,
    /// Powers the node on.
    pub power_on: String,
}

/// What the cases on built-in resource types may use of a cluster's surroundings.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Spare {
    /// A free address.
    pub address: Option<std::net::Ipv4Addr>,
    /// A free NetBIOS name.
    pub name: Option<String>,
    /// The name of an empty disk in Available Storage.
    pub disk: Option<String>,
}

/// A real cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RealCluster {
    /// Its cluster software.
    pub kind: ClusterKind,
    /// Its name, if the file has one. A cluster that answers with another name is not touched.
    pub name: Option<String>,
    /// The transport to its nodes.
    pub transport: Transport,
    /// Its nodes with their destinations for the transport, in file order; never empty.
    pub nodes: Vec<(String, String)>,
    /// The permissions besides reading; empty unless the file names the cluster.
    pub may: Vec<May>,
    /// The commands that switch the power of nodes.
    pub hooks: Option<Hooks>,
    /// The address, name and disk that cases may use.
    pub spare: Spare,
    /// The command line of the program that test cases run as a cluster resource, with `{resource}`
    /// for the resource's name.
    pub program: Option<String>,
    /// The factor by which its clocks run faster than real time: 1 to 100.
    pub speed: u32,
    /// The maximum time that a node may take from power-on until it answers, in real time.
    pub boot_timeout: Duration,
    /// After how much real time a node removes the firewall rules of a partition by itself.
    pub partition_timeout: Duration,
}

impl RealCluster {
    /// The default of `boot-timeout` and of `partition-timeout`.
    pub const TIMEOUT: Duration = Duration::from_secs(900);

    /// Returns a Windows cluster that is only read, by remoting, with all defaults.
    #[must_use]
    pub fn by_remoting(name: Option<String>, nodes: Vec<(String, String)>) -> Self {
        Self {
            kind: ClusterKind::Windows,
            name,
            transport: Transport::Remoting,
            nodes,
            may: Vec::new(),
            hooks: None,
            spare: Spare::default(),
            program: None,
            speed: 1,
            boot_timeout: Self::TIMEOUT,
            partition_timeout: Self::TIMEOUT,
        }
    }
}

/// Reads and checks a subject file. The cluster is `None` if the file has errors.
///
/// # Errors
/// The file cannot be read. Problems in its content are diagnostics, not errors.
pub fn real_cluster(path: &Path) -> io::Result<(Checked, Option<RealCluster>)> {
    let bytes = read::bytes(path)?;
    Ok(check(&path.display().to_string(), &bytes))
}

fn check(name: &str, bytes: &[u8]) -> (Checked, Option<RealCluster>) {
    crate::side_file::check(name, bytes, resolve)
}

fn resolve(file: &SubjectFile, decoder: &mut Decoder<'_>) -> Option<RealCluster> {
    let nodes = &file.nodes.as_ref()?.entries;
    if nodes.is_empty() && !file.broken {
        let message = "a cluster needs at least one node";
        decoder.sink.error(Rule::BadValue, file.span, message);
    }
    let speed = file.speed.as_ref();
    if let Some(speed) = speed.filter(|it| !(1..=100).contains(&it.value.0)) {
        let message = "the speed must be 1 to 100";
        decoder.sink.error(Rule::BadValue, speed.span, message);
    }
    let may = may(file, decoder);
    let mut with = |text: &Option<At<Text>>, blank| template(text.as_ref()?, blank, decoder);
    let hooks = file.hooks.as_ref().and_then(|it| {
        let both = with(&it.power_off, "{node}").zip(with(&it.power_on, "{node}"));
        both.map(|(power_off, power_on)| Hooks {
            power_off,
            power_on,
        })
    });
    Some(RealCluster {
        may,
        hooks,
        program: with(&file.program, "{resource}"),
        speed: speed.map_or(1, |it| it.value.0),
        boot_timeout: timeout(file.boot_timeout.as_ref(), decoder),
        partition_timeout: timeout(file.partition_timeout.as_ref(), decoder),
        transport: transport(file, decoder),
        spare: spare(file, decoder).unwrap_or_default(),
        kind: file.subject.as_ref()?.value,
        name: file.cluster.as_ref().map(|it| it.value.0.clone()),
        nodes: nodes
            .iter()
            .map(|it| (it.name.clone(), it.value.value.0.clone()))
            .collect(),
    })
}

fn spare(file: &SubjectFile, decoder: &mut Decoder<'_>) -> Option<Spare> {
    let given = file.spare.as_ref()?;
    let is_name = |it: &str| {
        (1..=15).contains(&it.len()) && it.chars().all(|it| it.is_ascii_alphanumeric() || it == '-')
    };
    if let Some(wrong) = given.name.as_ref().filter(|it| !is_name(&it.value.0)) {
        let message = "write the name without its domain: up to 15 letters, digits and hyphens";
        decoder.sink.error(Rule::BadValue, wrong.span, message);
    }
    let [name, disk] = [&given.name, &given.disk].map(|it| Some(it.as_ref()?.value.0.clone()));
    Some(Spare {
        address: given.address.as_ref().map(|it| it.value),
        name,
        disk,
    })
}

fn transport(file: &SubjectFile, decoder: &mut Decoder<'_>) -> Transport {
    let given = file.transport.as_ref();
    let Some(remoting) = given.filter(|it| it.value == Transport::Remoting) else {
        return Transport::Ssh;
    };
    if file.subject.as_ref().map(|it| it.value) == Some(ClusterKind::Pacemaker) {
        let message = "`remoting` is for `subject: windows`; Pacemaker is reached by `ssh`";
        decoder.sink.error(Rule::BadValue, remoting.span, message);
    }
    for node in file.nodes.iter().flat_map(|it| &it.entries) {
        if node.value.value.0.contains(['@', '/']) {
            let message = "remoting uses your own log-on; write only the node's computer name";
            decoder.sink.error(Rule::BadValue, node.value.span, message);
        }
    }
    Transport::Remoting
}

/// Resolves `may`. Permissions to change a cluster require its name, because an address may later
/// lead to a different cluster.
fn may(file: &SubjectFile, decoder: &mut Decoder<'_>) -> Vec<May> {
    let changes = file.may.iter().flatten().filter(|it| it.value != May::Read);
    if let (Some(first), None) = (changes.clone().next(), &file.cluster) {
        let message = "a cluster that may be changed has to be named: add `cluster: NAME`";
        decoder.sink.error(Rule::BadValue, first.span, message);
    }
    changes.map(|it| it.value).collect()
}

/// Resolves a timeout of 5 s to 24 h. Zero is excluded because nftables reads it as no timeout.
fn timeout(given: Option<&At<Duration>>, decoder: &mut Decoder<'_>) -> Duration {
    let is_wrong = |it: &&At<Duration>| !(5..=86_400).contains(&it.value.as_secs());
    if let Some(wrong) = given.filter(is_wrong) {
        let message = "the timeout must be 5s to 24h";
        decoder.sink.error(Rule::BadValue, wrong.span, message);
    }
    given.map_or(RealCluster::TIMEOUT, |it| it.value)
}

fn template(text: &At<Text>, blank: &str, decoder: &mut Decoder<'_>) -> Option<String> {
    if text.value.0.contains(blank) {
        return Some(text.value.0.clone());
    }
    let message = format!("the command needs `{blank}`, where the name is filled in");
    decoder.sink.error(Rule::BadValue, text.span, message);
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> (Option<RealCluster>, Vec<String>) {
        let (checked, cluster) = check("cluster.yaml", text.as_bytes());
        let found = checked.diagnostics.iter().map(|it| {
            let at = checked.source.position(it.span.start);
            format!("{}:{} {}", at.line, at.column, it.rule.name())
        });
        (cluster, found.collect())
    }

    #[test]
    fn a_cluster_has_nodes_that_ssh_reaches() {
        let good = "subject: windows\ncluster: CLU1\nnodes:\n  n1: admin@10.0.0.1\n  \
                    SRV-02: ssh://admin@srv2:2222\n";
        let (cluster, found) = found(good);
        assert_eq!(found, [""; 0]);
        let cluster = cluster.unwrap();
        assert_eq!(cluster.name.as_deref(), Some("CLU1"));
        assert_eq!(
            cluster.nodes[1],
            ("SRV-02".into(), "ssh://admin@srv2:2222".into())
        );
    }

    #[test]
    fn power_is_only_taken_from_a_named_node_and_where_it_can_be_given_back() {
        let hooks = |it| found(&format!("subject: windows\nnodes: {{ a: a }}\nhooks: {it}")).0;
        assert!(hooks("{ power-off: 'off {node}', power-on: 'on {node}' }").is_some());
        assert!(hooks("{ power-off: 'off {node}' }").is_none());
        assert!(hooks("{ power-off: 'off all', power-on: 'on {node}' }").is_none());
    }

    #[test]
    fn remoting_takes_computer_names_of_a_windows_cluster() {
        let file = |kind, node| {
            found(&format!(
                "subject: {kind}\ntransport: remoting\nnodes: {{ a: {node} }}"
            ))
        };
        let good = file("windows", "a.example.com").0;
        assert_eq!(good.map(|it| it.transport), Some(Transport::Remoting));
        assert_eq!(file("windows", "admin@a").1, ["3:13 bad-value"]);
        assert_eq!(file("pacemaker", "a").1, ["2:12 bad-value"]);
    }

    #[test]
    fn a_partition_always_expires() {
        let file = |it| found(&format!("subject: windows\nnodes: {{ a: a }}\n{it}")).0;
        let timeout = |it| file(it).map(|it| it.partition_timeout.as_secs());
        assert_eq!(timeout(""), Some(900));
        assert_eq!(timeout("partition-timeout: 2m"), Some(120));
        assert_eq!(timeout("partition-timeout: 0s"), None);
    }

    #[test]
    fn every_mistake_is_shown_at_its_place() {
        let bad = "subject: veritas\nclustre: A\nnodes: { n1: -oProxyCommand=x }\nmay: [reboot]\n";
        let (cluster, found) = found(bad);
        assert_eq!(cluster, None);
        let wanted = [
            "1:10 unknown-word",
            "2:1 unknown-key",
            "3:14 bad-value",
            "4:7 bad-value",
        ];
        assert_eq!(found, wanted);
        assert_eq!(
            self::found("subject: windows\nnodes: {}").1,
            ["1:1 bad-value"]
        );
    }
}
