//! Changes that may keep a cluster or a role running, each as PowerShell and as part of a lab.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use admin::snapshot::{NodeInfo, ResourceInfo};
use admin::{NodeState, Properties, ResourceState, Snapshot, Value};
use file::model::{Lab, NetworkRole};
use import::{quoted, some_of};

use crate::subject::Subject;
use crate::trial::list;

/// The name of the endpoint of a new witness.
const NEW_WITNESS: &str = "new-witness";

/// The cause that the model Disk Only is.
pub(crate) const DISK_ONLY: &str = "quorum rests on the disk alone";

/// A change, and the weakness that it removes.
#[derive(Clone, Debug)]
pub(crate) struct Remedy {
    /// The weakness, for people.
    pub(crate) cause: String,
    pub(crate) powershell: String,
    /// A lab file that makes the change when it is laid over the cluster's.
    pub(crate) overlay: String,
    /// The roles that it is for; `None` if it is for the whole cluster.
    pub(crate) roles: Option<BTreeSet<String>>,
}

/// Looks for remedies in a cluster.
pub(crate) struct Search<'a> {
    pub(crate) subject: &'a Subject,
    pub(crate) snapshot: &'a Snapshot,
    pub(crate) lab: &'a Lab,
    /// The roles that any failure harms.
    pub(crate) harmed: BTreeSet<&'a str>,
}

impl Search<'_> {
    /// Those that apply to the cluster, repairs before changes of its design.
    pub(crate) fn all(&self) -> Vec<Remedy> {
        let all = [
            self.start_nodes(),
            self.resume_nodes(),
            self.start_witness(),
            self.add_replicas(),
            self.add_owners(),
            self.start_automatically(),
            self.new_witness(),
            self.give_votes(),
            self.use_networks(),
            self.relax_anti_affinity(),
        ];
        all.into_iter().flatten().collect()
    }

    fn nodes(&self, wanted: impl Fn(&NodeInfo) -> bool) -> Option<Vec<String>> {
        let nodes = self
            .snapshot
            .nodes
            .iter()
            .filter(|it| wanted(it))
            .map(|it| it.name.clone());
        Some(nodes.collect::<Vec<_>>()).filter(|it| !it.is_empty())
    }

    fn for_people(&self, names: &[String]) -> String {
        some_of(
            &names
                .iter()
                .map(|it| self.subject.name(it).to_owned())
                .collect::<Vec<_>>(),
        )
    }

    /// Names as a list of PowerShell strings. It takes typographic quotes for plain ones.
    fn strings<'n>(&self, names: impl IntoIterator<Item = &'n String>) -> String {
        let doubled = |c: char| {
            std::iter::repeat_n(
                c,
                if "'\u{2018}\u{2019}\u{201a}\u{201b}".contains(c) {
                    2
                } else {
                    1
                },
            )
        };
        let string = |it: &String| {
            format!(
                "'{}'",
                self.subject
                    .name(it)
                    .chars()
                    .flat_map(doubled)
                    .collect::<String>()
            )
        };
        names.into_iter().map(string).collect::<Vec<_>>().join(", ")
    }

    fn start_nodes(&self) -> Option<Remedy> {
        let nodes = self.nodes(|it| !it.state.is_member())?;
        let listed = self.subject.real.iter().flat_map(|it| &it.0.nodes);
        let option = listed
            .into_iter()
            .find(|it| it.state == NodeState::Quarantined)
            .map_or("", |_| " -ClearQuarantine");
        let line = format!("Start-ClusterNode -Name {}{option}", self.strings(&nodes));
        let step = format!("{{ do: start, node: {} }}", list(nodes.iter()));
        Some(remedy(
            format!("nodes are down already: {}", self.for_people(&nodes)),
            line,
            [step],
        ))
    }

    fn resume_nodes(&self) -> Option<Remedy> {
        let nodes = self.nodes(|it| it.state == NodeState::Paused)?;
        let step = format!("{{ do: resume, node: {} }}", list(nodes.iter()));
        let line = format!("Resume-ClusterNode -Name {}", self.strings(&nodes));
        Some(remedy(
            format!("paused nodes take no roles: {}", self.for_people(&nodes)),
            line,
            [step],
        ))
    }

    fn give_votes(&self) -> Option<Remedy> {
        let nodes = self.nodes(|it| is(&it.properties, "NodeWeight", 0))?;
        let steps = nodes
            .iter()
            .map(|it| format!("{{ do: set, node: {it}, property: NodeWeight, value: 1 }}"));
        let line = format!(
            "Get-ClusterNode {} | ForEach-Object {{ $_.NodeWeight = 1 }}",
            self.strings(&nodes)
        );
        Some(remedy(
            format!("nodes have no vote: {}", self.for_people(&nodes)),
            line,
            steps,
        ))
    }

    fn start_witness(&self) -> Option<Remedy> {
        let witness = self
            .snapshot
            .witness()
            .filter(|it| it.state == ResourceState::Offline)?;
        let line = format!("Start-ClusterResource {}", self.strings([&witness.name]));
        Some(remedy(
            "the witness is offline".to_owned(),
            line,
            [format!("{{ do: online, resource: {} }}", path(witness))],
        ))
    }

    fn new_witness(&self) -> Option<Remedy> {
        let is_inside = self
            .subject
            .model()
            .is_some_and(|it| it.witness_node.is_some());
        let cause = match self.snapshot.witness() {
            None => "there is no witness",
            Some(it) if it.state == ResourceState::Failed => "the witness has failed",
            Some(_) if self.snapshot.is_disk_only() => DISK_ONLY,
            Some(_) if is_inside => "the witness share is on a node of the cluster",
            Some(it) if it.disk.is_some() => {
                "the witness is a disk, which fails with its array and stays with a node that \
                 has lost its network"
            }
            Some(_) if !self.lab.sites.is_empty() => "the witness is at one of the sites",
            Some(_) => return None,
        };
        let line = concat!(
            r"Set-ClusterQuorum -FileShareWitness \\SERVER\SHARE",
            "  # on a machine outside the cluster and its sites"
        );
        let mut remedy = remedy(
            cause.to_owned(),
            line.to_owned(),
            [format!(
                "{{ do: quorum, witness: {{ share: {NEW_WITNESS} }} }}"
            )],
        );
        remedy.overlay += &format!("endpoints: {{ {NEW_WITNESS}: {} }}\n", self.new_endpoint()?);
        Some(remedy)
    }

    fn new_endpoint(&self) -> Option<String> {
        let network = self
            .lab
            .networks
            .iter()
            .find(|it| it.role == NetworkRole::ClusterAndClient)?;
        let used: BTreeSet<Ipv4Addr> = self
            .lab
            .text
            .split(|c: char| c != '.' && !c.is_ascii_digit())
            .filter_map(|it| it.parse().ok())
            .collect();
        let mut hosts = (u32::from(network.subnet.base) + 1..u32::from(network.subnet.broadcast()))
            .map(Ipv4Addr::from);
        let address = hosts.rfind(|it| !used.contains(it))?;
        let router = self
            .lab
            .routers
            .iter()
            .find(|it| it.joins.contains(&network.name));
        let via = router
            .map(|it| format!(", via: {}", it.name))
            .unwrap_or_default();
        Some(format!(
            "{{ kind: smb-share, network: {}, address: {address}{via} }}",
            network.name
        ))
    }

    fn use_networks(&self) -> Option<Remedy> {
        let unused = self
            .snapshot
            .networks
            .iter()
            .filter(|it| is(&it.properties, "Role", 0));
        let names = Some(unused.map(|it| it.name.clone()).collect::<Vec<_>>())
            .filter(|it| !it.is_empty())?;
        let steps = names
            .iter()
            .map(|it| format!("{{ do: set, network: {it}, property: Role, value: 1 }}"));
        let line = format!(
            "Get-ClusterNetwork {} | ForEach-Object {{ $_.Role = 1 }}  # not a network of iSCSI",
            self.strings(&names)
        );
        Some(remedy(
            format!("networks carry no heartbeats: {}", self.for_people(&names)),
            line,
            steps,
        ))
    }

    fn relax_anti_affinity(&self) -> Option<Remedy> {
        const NAME: &str = "ClusterEnforcedAntiaffinity";
        let step = format!("{{ do: set, property: {NAME}, value: 0 }}");
        is(&self.snapshot.cluster.properties, NAME, 1).then(|| {
            remedy(
                "anti-affinity is enforced".to_owned(),
                format!("(Get-Cluster).{NAME} = 0"),
                [step],
            )
        })
    }

    fn start_automatically(&self) -> Option<Remedy> {
        let groups = self.snapshot.groups.iter().filter(|it| {
            self.harmed.contains(it.name.as_str()) && is(&it.properties, "Priority", 0)
        });
        let roles: BTreeSet<String> = groups.map(|it| it.name.clone()).collect();
        let steps = roles.iter().map(|it| {
            format!(
                "{{ do: set, group: {}, property: Priority, value: 2000 }}",
                quoted(it)
            )
        });
        let line = format!(
            "Get-ClusterGroup {} | ForEach-Object {{ $_.Priority = 2000 }}",
            self.strings(&roles)
        );
        for_roles(
            remedy("the priority is No Auto Start".to_owned(), line, steps),
            roles.clone(),
        )
    }

    /// SQL Server sets the owners of availability groups, and overwrites what others do.
    fn add_owners(&self) -> Option<Remedy> {
        let replicated: BTreeSet<&String> = self.replicated().map(|it| &it.group).collect();
        let is_restricted = |it: &&ResourceInfo| {
            it.possible_owners.len() < self.snapshot.nodes.len() && !replicated.contains(&it.group)
        };
        let resources = self
            .snapshot
            .resources
            .iter()
            .filter(|it| self.harmed.contains(it.group.as_str()))
            .filter(is_restricted);
        let (roles, nodes): (BTreeSet<String>, _) = (
            resources.clone().map(|it| it.group.clone()).collect(),
            self.nodes(|_| true)?,
        );
        let missing = |it: &ResourceInfo| {
            list(
                nodes
                    .iter()
                    .filter(|node| !it.possible_owners.contains(node)),
            )
        };
        let steps = resources.map(|it| {
            format!(
                "{{ do: own, resource: {}, node: {} }}",
                path(it),
                missing(it)
            )
        });
        let line = format!(
            "Get-ClusterGroup {} | Get-ClusterResource | Set-ClusterOwnerNode -Owners {}",
            self.strings(&roles),
            self.strings(&nodes)
        );
        for_roles(
            remedy("no other node is a possible owner".to_owned(), line, steps),
            roles,
        )
    }

    fn replicated(&self) -> impl Iterator<Item = &ResourceInfo> + Clone {
        self.snapshot
            .resources
            .iter()
            .filter(|it| it.replicas.is_some() && self.harmed.contains(it.group.as_str()))
    }

    fn add_replicas(&self) -> Option<Remedy> {
        let partners: Vec<(&ResourceInfo, &String)> = self
            .replicated()
            .filter_map(|it| Some((it, self.new_partner(it)?)))
            .collect();
        let line = |(resource, node): &(&ResourceInfo, &String)| {
            let [primary, group, node] = [
                resource.owner.as_deref().unwrap_or_default(),
                &resource.name,
                node,
            ]
            .map(|it| self.subject.name(it));
            let groups = format!(r"SQLSERVER:\SQL\{primary}\DEFAULT\AvailabilityGroups");
            let path = format!(r"{groups}\{group}\AvailabilityReplicas\{node}");
            format!(
                "Set-SqlAvailabilityReplica -Path {} -AvailabilityMode SynchronousCommit \
                 -FailoverMode Automatic",
                self.strings([&path])
            )
        };
        let keys = |(it, node): &(&ResourceInfo, &String)| {
            let replicas = format!(
                "{{ replicas: {{ {node}: {{ commit: synchronous, failover: automatic }} }} }}"
            );
            format!(
                "    {}: {{ resources: {{ {}: {replicas} }} }}\n",
                quoted(&it.group),
                quoted(&it.name)
            )
        };
        let mut remedy = remedy(
            "no other replica fails over automatically".to_owned(),
            partners.iter().map(line).collect::<Vec<_>>().join("; "),
            [],
        );
        remedy.overlay += &format!(
            "cluster:\n  groups:\n{}",
            partners.iter().map(keys).collect::<String>()
        );
        for_roles(
            remedy,
            partners.iter().map(|it| it.0.group.clone()).collect(),
        )
    }

    /// A member without an automatic replica; one that has any replica before others.
    fn new_partner(&self, resource: &ResourceInfo) -> Option<&String> {
        let replica = |node: &NodeInfo| {
            resource
                .replicas
                .iter()
                .flatten()
                .find(|it| it.node == node.name)
        };
        let others = self
            .snapshot
            .nodes
            .iter()
            .filter(|it| it.state.is_member() && Some(&it.name) != resource.owner.as_ref());
        let manual = others.filter(|it| replica(it).is_none_or(|it| !it.automatic));
        manual
            .min_by_key(|it| replica(it).is_none())
            .map(|it| &it.name)
    }
}

/// The steps follow the cluster's own, and the cluster gets time to act on them.
fn remedy(cause: String, powershell: String, steps: impl IntoIterator<Item = String>) -> Remedy {
    let steps: String = steps.into_iter().map(|it| format!("  - {it}\n")).collect();
    let overlay = format!("+scenario:\n{steps}  - run: 3m\n");
    Remedy {
        cause,
        powershell,
        overlay,
        roles: None,
    }
}

fn for_roles(remedy: Remedy, roles: BTreeSet<String>) -> Option<Remedy> {
    (!roles.is_empty()).then_some(Remedy {
        roles: Some(roles),
        ..remedy
    })
}

fn is(properties: &Properties, name: &str, number: u64) -> bool {
    properties.get(name) == Some(&Value::Number(number))
}

fn path(resource: &ResourceInfo) -> String {
    quoted(&format!("{}/{}", resource.group, resource.name))
}
