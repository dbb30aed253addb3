//! Builds the smallest cluster that fits the rows (log entries) of an incident, so that the
//! incident can be replayed in the simulator although the user has supplied no listings of the
//! cluster's configuration.

use std::collections::BTreeSet;

use audit::{Fault, ResourceFault, SimulatedCluster, Subject};
use base::Generation;
use lab_file::model::core::CORE_GROUP;
use logs::{Fact, Kind, Logs, Source};

use crate::finding::Facts;
use crate::nodes::{heartbeat_threshold, members_left};
use crate::resources::is_witness;

/// The maximum number of nodes of an assumed cluster.
const NODES_MAX: usize = 16;
/// The one role of an assumed cluster, and its resources.
const ROLE: &str = "app";
const DISK: &str = "disk";
const WITNESS: &str = "File Share Witness";

/// Reserved words that cannot be node names: selectors, YAML keywords and other names of the lab.
const TAKEN: [&str; 14] = [
    "all",
    "any",
    "minority",
    "majority",
    "coordinator",
    "null",
    "true",
    "false",
    "none",
    "cluster",
    "fsw",
    "san",
    "lan",
    ROLE,
];

/// An assumed cluster, and the incident translated to that cluster's names.
pub(super) struct Assumed {
    pub(super) cluster: SimulatedCluster,
    pub(super) incident: audit::Incident,
    /// A description of the assumptions for the report.
    pub(super) words: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Witness {
    None,
    Share,
    Disk,
}

/// The properties of the cluster that follow from the rows.
struct Shape {
    /// The nodes, those affected by the fault first.
    nodes: Vec<String>,
    /// The number of affected nodes.
    affected: usize,
    witness: Witness,
    release: Generation,
    threshold: Option<u64>,
    has_sql: bool,
    /// The name of the role's main resource.
    main: String,
    /// Whether the role starts on a node that the fault does not affect.
    is_role_elsewhere: bool,
}

impl Assumed {
    pub(super) fn of(
        logs: &Logs,
        real: &[Fact],
        incident: &audit::Incident,
    ) -> Result<Self, String> {
        let mut shape = Shape::of(logs, real, incident)?;
        if incident.lacks_witness && shape.witness == Witness::None {
            shape.witness = Witness::Share;
        }
        let checked = lab_file::check("assumed.lab.yaml", shape.lab_file().as_bytes());
        let error = checked
            .diagnostics
            .iter()
            .find(|it| it.severity == lab_file::Severity::Error);
        let error = error.map(|it| it.message.clone()).unwrap_or_default();
        let subject = Subject::of_lab(&checked.lab.ok_or(error)?).map_err(|why| why.to_string())?;
        let nodes = shape.nodes[..shape.affected].to_vec();
        let fault = match &incident.fault {
            Fault::PowerOff(_) => Fault::PowerOff(nodes),
            Fault::Freeze(_) => Fault::Freeze(nodes),
            Fault::Partition(_) => Fault::Partition(nodes),
            Fault::AdapterDown(_) => Fault::AdapterDown(nodes),
            Fault::StopService(_) => Fault::StopService(nodes),
            Fault::KillService(_) => Fault::KillService(nodes),
            Fault::Witness => Fault::Witness,
            Fault::Move(_) => Fault::Move(None),
            Fault::Resource(real, fault) => {
                let name = match real.as_deref() {
                    _ if is_of_disk(*fault) => DISK,
                    Some(real) if real.ends_with(" Witness") && shape.witness == Witness::Share => {
                        WITNESS
                    }
                    _ => &shape.main,
                };
                Fault::Resource(Some(name.to_owned()), *fault)
            }
        };
        Ok(Self {
            cluster: subject.into(),
            words: shape.words(),
            incident: audit::Incident {
                fault,
                lasts: incident.lasts,
                roles: Vec::new(),
                lacks_witness: incident.lacks_witness,
                lost_before: Vec::new(),
                drained: incident.drained.clone(),
                lost_after: Vec::new(),
            },
        })
    }
}

fn is_of_disk(fault: ResourceFault) -> bool {
    matches!(
        fault,
        ResourceFault::DiskOffline | ResourceFault::ReservationTaken
    )
}

/// Returns the Windows Server release, by the build number in the logs or else by the wording of
/// the rows.
fn release(logs: &Logs, real: &[Fact]) -> Generation {
    let by_build = logs
        .build
        .and_then(|build| Generation::ALL.into_iter().rfind(|it| it.build() <= build));
    let warning = real
        .of(&[Kind::HeartbeatsMissed])
        .find_map(|fact| fact.detail.as_deref());
    let is_old = real
        .of(&[Kind::RouteLost])
        .any(|fact| fact.source == Source::OldRelease);
    by_build.unwrap_or(match warning {
        _ if is_old => Generation::V2003,
        Some("two") => Generation::V2012R2,
        Some("two-fifth") => Generation::V2016,
        _ => Generation::V2022,
    })
}

/// Returns the real name of the fault's resource, so that the suggested PowerShell commands can use
/// it; a placeholder if that name is unknown or not valid in a lab file.
fn main_resource(fault: &Fault) -> String {
    let is_plain = |name: &&String| {
        let is_free = !name.eq_ignore_ascii_case(DISK)
            && !name.ends_with(" Witness")
            && !name.starts_with("Cluster ");
        is_free
            && name.len() < 64
            && name.starts_with(|it: char| it.is_ascii_alphabetic())
            && name
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || " _-()".contains(it))
    };
    match fault {
        Fault::Resource(name, _) => name.as_ref().filter(is_plain).cloned(),
        _ => None,
    }
    .unwrap_or_else(|| "YOUR_RESOURCE".to_owned())
}

/// Returns whether the rows show that the roles ran on the nodes that a fault did not hit, which
/// wrote the rows that are `is_other`.
fn is_role_elsewhere(logs: &Logs, real: &[Fact], is_other: impl Fn(&&Fact) -> bool) -> bool {
    let others = || real.iter().filter(&is_other);
    let mut stops = others().of(&[Kind::ResourceTerminated, Kind::ReplicaState]);
    let is_of_role = |it: &Fact| it.role.as_deref().is_some_and(|it| it != CORE_GROUP);
    // A whole log would show that a role was taken over.
    let is_quiet = others().any(|it| logs.files[it.file].is_whole) && !real.iter().any(is_of_role);
    is_quiet || stops.any(|it| it.object.as_deref().is_none_or(|it| it == "PRIMARY_NORMAL"))
}

impl Shape {
    fn of(logs: &Logs, real: &[Fact], incident: &audit::Incident) -> Result<Self, String> {
        let fault = &incident.fault;
        let mut members = Vec::from_iter(logs.nodes.iter().map(|it| &**it));
        members.retain(|node| incident.lost_before.iter().all(|it| it != node));
        let has = |kinds: &[Kind]| real.of(kinds).next().is_some();
        let is_of_nodes = fault.is_of_nodes();
        let left = members_left(real);
        let named = fault.nodes().len().max(1);
        let is_other = |fact: &&Fact| {
            !fault
                .nodes()
                .iter()
                .any(|it| fact.node.as_deref() == Some(it))
        };
        // The side that lost quorum had at most half of the nodes.
        let has_lost = real.of(&[Kind::QuorumLost]).any(|fact| is_other(&fact));
        let (affected, others) = match left.filter(|_| has_lost && is_of_nodes) {
            Some(left) => (named.max(left), left),
            None => (named, members.len().saturating_sub(named).max(1)),
        };
        if affected + others > NODES_MAX {
            return Err(format!(
                "a cluster of more than {NODES_MAX} nodes needs its listings"
            ));
        }
        let is_share = |kind: &logs::Name| kind.ends_with(" Witness");
        let witness = match () {
            () if logs.types.values().any(is_share)
                || real.iter().any(|it| is_witness(logs, it)) =>
            {
                Witness::Share
            }
            () if has(&[Kind::WitnessWon]) => Witness::Disk,
            () if has(&[Kind::WitnessNewer, Kind::OneVoteShort]) => Witness::Share,
            () if has_lost => Witness::None,
            () => Witness::Share,
        };
        let is_generic = |fault| {
            use ResourceFault::{Fails, Hangs, StaysBroken};
            is_of_disk(fault) || matches!(fault, Fails | StaysBroken | Hangs)
        };
        let is_sql = matches!(fault, Fault::Resource(_, fault) if !is_generic(*fault));
        Ok(Self {
            nodes: node_names(&members, fault, (affected, others)),
            affected,
            witness,
            release: release(logs, real),
            threshold: heartbeat_threshold(real).filter(|it| (3..=120).contains(it)),
            has_sql: is_sql || is_of_nodes && has(&[Kind::ReplicaState, Kind::LeaseExpired]),
            main: main_resource(fault),
            is_role_elsewhere: is_of_nodes && is_role_elsewhere(logs, real, is_other),
        })
    }

    fn lab_file(&self) -> String {
        let nodes = self
            .nodes
            .iter()
            .map(|node| format!("  {node}: {{ networks: [lan] }}\n"));
        let (endpoints, witness) = match self.witness {
            Witness::None => ("", "none"),
            Witness::Share => (
                "endpoints:\n  fsw: { kind: smb-share, network: lan, address: 10.0.0.250 }\n",
                "{ share: fsw }",
            ),
            Witness::Disk => ("", "{ disk: san/quorum }"),
        };
        let threshold = self
            .threshold
            .map(|it| format!("  SameSubnetThreshold: {it}\n"));
        let hit = &self.nodes[0];
        let other = &self.nodes[self.affected];
        let (first, second) = if self.is_role_elsewhere {
            (other, hit)
        } else {
            (hit, other)
        };
        let main = lab_file::edit::quote(&self.main);
        let resources = match self.has_sql {
            true => {
                let mode = "{ commit: synchronous, failover: automatic }";
                format!(
                    "        {main}:\n          type: SQL Server Availability Group\n          \
                     replicas:\n            {first}: {mode}\n            {second}: {mode}\n"
                )
            }
            false => format!(
                "        {DISK}: {{ type: Physical Disk, lun: san/data }}\n        \
                 {main}: {{ type: Generic Application, command: sleep 86400, depends: {DISK} }}\n"
            ),
        };
        format!(
            "lab: 6\nname: incident\nnetworks:\n  lan: {{ subnet: 10.0.0.0/24 }}\nnodes:\n{}\
             storage:\n  san: {{ kind: iscsi, luns: {{ quorum: 1GiB, data: 10GiB }} }}\n{endpoints}\
             cluster:\n  name: CLUSTER\n  address: 10.0.0.100\n  release: {}\n  witness: \
             {witness}\n\
             {}  roles:\n    {ROLE}:\n      PreferredOwners: [{first}]\n      resources:\n\
             {resources}",
            nodes.collect::<String>(),
            self.release.label(),
            threshold.unwrap_or_default(),
        )
    }

    fn words(&self) -> String {
        let witness = match self.witness {
            Witness::None => "no witness",
            Witness::Share => "a witness share",
            Witness::Disk => "a witness disk",
        };
        let role = if self.has_sql {
            "one availability group"
        } else {
            "one role with a disk"
        };
        let timers = match self.threshold {
            Some(threshold) => {
                format!("SameSubnetThreshold {threshold} as the rows imply, and default settings")
            }
            None => "default settings".to_owned(),
        };
        let hit = (self.affected > 1).then(|| format!(", of which {} are hit", self.affected));
        let hit = hit.unwrap_or_default();
        format!(
            "Without listings the lab assumes Server {}, {} nodes on one network{hit}, {witness}, \
             {role}, {timers}. Differences and remedies depend on that; add the collector's \
             cluster.json.",
            self.release.label(),
            self.nodes.len(),
        )
    }
}

/// Returns names for the `affected` nodes and then the `others`. Real names are used if they are
/// valid in a lab file, and made-up names otherwise.
fn node_names(members: &[&str], fault: &Fault, (affected, others): (usize, usize)) -> Vec<String> {
    let is_valid = |name: &&str| {
        let is_plain = name
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || it == '-');
        let is_word = TAKEN.iter().any(|word| word.eq_ignore_ascii_case(name));
        is_plain
            && !is_word
            && name.len() <= 15
            && name.starts_with(|it: char| it.is_ascii_alphabetic())
    };
    let own = fault.nodes().iter().map(String::as_str);
    let rest = members
        .iter()
        .copied()
        .filter(|name| !own.clone().any(|it| it == *name));
    let mut used = BTreeSet::new();
    let mut pick = |real: Vec<&str>, count: usize, stem: &str| {
        let made_up = (1..).map(|number| format!("{stem}{number}"));
        let all = real
            .into_iter()
            .filter(is_valid)
            .map(str::to_owned)
            .chain(made_up);
        Vec::from_iter(
            all.filter(|name| used.insert(name.to_lowercase()))
                .take(count),
        )
    };
    [
        pick(own.clone().collect(), affected, "hit"),
        pick(rest.collect(), others, "other"),
    ]
    .concat()
}
