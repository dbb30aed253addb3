//! Determines which command printed a listing, and translates enum numbers in it into names.

use admin_api::Value;

use crate::record::{Listing, Record, may_be_same};

/// The kind of objects in a listing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Cluster,
    Quorum,
    Node,
    Network,
    Interface,
    FaultDomain,
    Group,
    Resource,
    Volume,
    VolumeState,
    Dependency,
    Parameter,
    /// The owners of groups or of resources, if the listing does not show which of the two.
    Owners,
    PreferredOwners,
    PossibleOwners,
    VolumeOwners,
    VirtualDisk,
    /// The tiers of virtual disks.
    Tier,
    Replica,
    /// Availability groups without their replicas.
    ReplicaGroup,
    /// The replication groups of Storage Replica.
    ReplicationGroup,
    /// The pairs of those groups.
    Partnership,
    AffinityRule,
    /// The memory or the virtual switches of nodes.
    Host,
    /// The memory or the files of virtual machines.
    Machine,
    /// The timers for which nodes hold I/O.
    Timers,
    /// The errors of the collector, the PowerShell script that lists a whole cluster.
    Error,
    /// The number of rows that the collector wrote in each section.
    Counts,
    /// Output that no verdict depends on.
    Unrelated,
}

/// The kind for each cmdlet noun, .NET type name and section of the collector.
const NOUNS: [(&str, Kind); 34] = [
    ("Cluster", Kind::Cluster),
    ("ClusterQuorum", Kind::Quorum),
    ("ClusterQuorumSettings", Kind::Quorum),
    ("ClusterNode", Kind::Node),
    ("ClusterNetwork", Kind::Network),
    ("ClusterNetworkInterface", Kind::Interface),
    ("ClusterFaultDomain", Kind::FaultDomain),
    ("ClusterGroup", Kind::Group),
    ("ClusterResource", Kind::Resource),
    ("ClusterSharedVolume", Kind::Volume),
    ("ClusterSharedVolumeState", Kind::VolumeState),
    ("ClusterResourceDependency", Kind::Dependency),
    ("ClusterParameter", Kind::Parameter),
    ("TypeParameter", Kind::Parameter),
    ("ClusterOwnerNode", Kind::Owners),
    ("ClusterOwnerNodeList", Kind::Owners),
    ("PreferredOwners", Kind::PreferredOwners),
    ("PossibleOwners", Kind::PossibleOwners),
    ("VirtualDisk", Kind::VirtualDisk),
    ("StorageTier", Kind::Tier),
    ("LabAvailabilityReplica", Kind::Replica),
    ("AvailabilityReplica", Kind::Replica),
    ("ClusterAffinityRule", Kind::AffinityRule),
    ("SRGroup", Kind::ReplicationGroup),
    ("SRPartnership", Kind::Partnership),
    ("VolumeOwners", Kind::VolumeOwners),
    ("VMHost", Kind::Host),
    ("HostSwitches", Kind::Host),
    ("VM", Kind::Machine),
    ("VMHardDiskDrive", Kind::Machine),
    ("MPIOSetting", Kind::Timers),
    ("StorageTimers", Kind::Timers),
    ("Counts", Kind::Counts),
    ("Errors", Kind::Error),
];

/// The nouns of other cmdlets that users often run, whose output no verdict depends on.
const UNRELATED: &str = "ClusterAccess ClusterAccessRule ClusterLog ClusterPerf ClusterS2D \
    ClusterPerformanceHistory ClusterResourceType ClusterStorageSpacesDirect Command ComputerInfo \
    Date Disk EventLog HotFix Location Module NetAdapter NetIPAddress NetIPConfiguration Partition \
    PhysicalDisk Process Service StorageJob StoragePool VMSwitch Volume WindowsFeature WinEvent";

/// The name that Windows has for the path of a shared volume, which the collector calls `Path`.
const VOLUME_PATH: &str = "FriendlyVolumeName";

/// Sets of columns that identify a kind of listing. The first set of which a listing has all
/// columns decides.
const MARKS: [(&[&str], Kind); 46] = [
    (&["SameSubnetDelay"], Kind::Cluster),
    (&["SameSubnetThreshold"], Kind::Cluster),
    (&["ClusterFunctionalLevel"], Kind::Cluster),
    (&["DependencyExpression", "Resource"], Kind::Dependency),
    (&["Object", "Name", "Value"], Kind::Parameter),
    (&["ClusterObject", "Name", "Value"], Kind::Parameter),
    (&["OwnerNodes"], Kind::Owners),
    (&["QuorumResource"], Kind::Quorum),
    (&["AvailabilityMode"], Kind::Replica),
    (&["availability_mode_desc"], Kind::Replica),
    (&["replica_server_name"], Kind::Replica),
    (&["RollupSynchronizationState"], Kind::Replica),
    (&["SqlInstance", "IsFailoverReady"], Kind::Replica),
    (
        &["RequiredSynchronizedSecondariesToCommit"],
        Kind::ReplicaGroup,
    ),
    (
        &["required_synchronized_secondaries_to_commit"],
        Kind::ReplicaGroup,
    ),
    (&["FriendlyName", "TierClass"], Kind::Tier),
    (
        &["FriendlyName", "ResiliencySettingName"],
        Kind::VirtualDisk,
    ),
    (&["PDORemovePeriod"], Kind::Timers),
    (&["MaxRequestHoldTime"], Kind::Timers),
    (&["ReplicationStatus", "IsPrimary"], Kind::ReplicationGroup),
    (&["SourceRGName"], Kind::Partnership),
    (&["RuleType"], Kind::AffinityRule),
    (&["MemoryCapacity"], Kind::Host),
    (&["MemoryCapacity(M)"], Kind::Host),
    (&["TotalPhysicalMemory"], Kind::Host),
    (&["FreePhysicalMemory"], Kind::Host),
    (&["MemoryStartup"], Kind::Machine),
    (&["MemoryAssigned"], Kind::Machine),
    (&["MemoryAssigned(M)"], Kind::Machine),
    (&["VMName", "Path"], Kind::Machine),
    (&["Name", "Type", "ParentName"], Kind::FaultDomain),
    (&["Name", "StateInfo"], Kind::VolumeState),
    (&["Name", "ResourceType"], Kind::Resource),
    (&["Node", "Network"], Kind::Interface),
    (&["Name", "SharedVolumeInfo"], Kind::Volume),
    (&["Name", VOLUME_PATH], Kind::Volume),
    (&["Name", "State", "Node"], Kind::Volume),
    (&["Name", "OwnerGroup"], Kind::Resource),
    (&["Name", "OwnerNode"], Kind::Group),
    (&["Name", "AddressMask"], Kind::Network),
    (&["Name", "Metric"], Kind::Network),
    (&["Name", "State", "Role"], Kind::Network),
    (&["Name", "NodeWeight"], Kind::Node),
    (&["Name", "DynamicWeight"], Kind::Node),
    (&["NodeName", "State"], Kind::Node),
    (&["Name", "DrainStatus"], Kind::Node),
];

type Labels = &'static [(u32, &'static str)];

// The values of the enums of Microsoft.FailoverClusters.PowerShell, which JSON has as numbers.
const NODE_STATES: Labels = &[(0, "Up"), (1, "Down"), (2, "Paused"), (3, "Joining")];
const NODE_STATUS: Labels = &[(0, "Normal"), (1, "Isolated"), (2, "Quarantined")];
const GROUP_STATES: Labels = &[
    (0, "Online"),
    (1, "Offline"),
    (2, "Failed"),
    (3, "Partial Online"),
    (4, "Pending"),
];
const RESOURCE_STATES: Labels = &[
    (2, "Online"),
    (3, "Offline"),
    (4, "Failed"),
    (129, "Online Pending"),
    (130, "Offline Pending"),
];
const NETWORK_STATES: Labels = &[
    (0, "Unavailable"),
    (1, "Down"),
    (2, "Partitioned"),
    (3, "Up"),
];
const INTERFACE_STATES: Labels = &[
    (0, "Unavailable"),
    (1, "Failed"),
    (2, "Unreachable"),
    (3, "Up"),
];
const GROUP_TYPES: Labels = &[(1, "Cluster"), (2, "AvailableStorage")];
const QUORUM_TYPES: Labels = &[(2, "DiskOnly")];
const FAULT_DOMAINS: Labels = &[
    (1_000, "Site"),
    (2_000, "Rack"),
    (3_000, "Chassis"),
    (4_000, "Node"),
];
const HEALTH: Labels = &[(0, "Healthy")];

/// Returns whether a word is a state of any kind of object.
pub(crate) fn is_state(word: &str) -> bool {
    let all = [
        NODE_STATES,
        GROUP_STATES,
        RESOURCE_STATES,
        NETWORK_STATES,
        INTERFACE_STATES,
    ];
    let word = split_remark(word).0;
    all.iter().any(|labels| label_for(labels, word).is_some())
}

/// Returns whether these are the columns of a listing that is read.
pub(crate) fn are_known_columns(names: &[String]) -> bool {
    let has = |wanted: &&str| names.iter().any(|name| name.eq_ignore_ascii_case(wanted));
    ["Name", "State"].iter().all(has) || MARKS.iter().any(|(marks, _)| marks.iter().all(has))
}

/// The property that holds the remark in brackets after a state.
pub(crate) const REMARK: &str = "StateRemark";

/// Splits a text such as `Online (Redirected Access)` into the state and the remark.
fn split_remark(state: &str) -> (&str, Option<&str>) {
    state
        .split_once('(')
        .map_or((state, None), |(state, remark)| {
            (state.trim_end(), Some(remark.trim_end_matches(')')))
        })
}

/// Returns the label that `text` stands for: `text` may be its number, another spelling of it, or
/// an unambiguous truncation.
fn label_for(labels: Labels, text: &str) -> Option<&'static str> {
    let text = text.replace(' ', "");
    let fits = |(number, label): &&(u32, &str)| {
        text.parse() == Ok(*number) || may_be_same(&label.replace(' ', ""), &text)
    };
    match labels.iter().filter(fits).collect::<Vec<_>>()[..] {
        [(_, word)] => Some(word),
        _ => None,
    }
}

/// Removes each `@{…}` from a command line. The semicolons and cmdlets of a calculated column start
/// no statement. One that is not closed stays, since it may hide any.
fn without_hash_tables(line: &str) -> String {
    let mut kept = String::new();
    let mut rest = line;
    while let Some((before, table)) = rest.split_once("@{") {
        let mut depth = 1_usize;
        let is_end = |letter| {
            depth = depth + usize::from(letter == '{') - usize::from(letter == '}');
            depth == 0
        };
        let Some((_, after)) = table.split_once(is_end) else {
            break;
        };
        kept += before;
        rest = after;
    }
    kept + rest
}

impl Kind {
    /// Returns the kind of a listing, or `None` if it is not recognised.
    pub(crate) fn of(listing: &Listing) -> Option<Self> {
        let origin = listing.origin.as_deref().unwrap_or_default();
        let Some(first) = listing.records.first().filter(|_| !listing.is_collected) else {
            return Self::named(origin).map(|it| match it {
                Self::Owners => Self::of_owners(origin),
                other => other,
            });
        };
        let marked = MARKS
            .iter()
            .find(|(names, _)| names.iter().all(|it| first.has(it)));
        match (Self::named(origin), marked.map(|(_, kind)| *kind)) {
            (Some(Self::Unrelated), _) => Some(Self::Unrelated),
            (Some(Self::Owners), Some(Self::Owners)) => Some(Self::of_owners(origin)),
            (named @ Some(Self::Tier), Some(Self::VirtualDisk)) => named,
            // A listing of shared volumes may have the same columns as one of groups.
            (
                named @ Some(Self::PreferredOwners | Self::PossibleOwners | Self::Volume),
                Some(Self::Owners | Self::Group),
            ) => named,
            // Groups have no path.
            (None, Some(Self::Group)) if first.has("Path") => Some(Self::Volume),
            (named, marked) => marked.or(named).or_else(|| Self::by_states(listing)),
        }
    }

    /// Returns the kind that the last `Get-` cmdlet of a command line prints. A line with several
    /// statements gives `None`, because their output cannot be told apart.
    pub(crate) fn named(origin: &str) -> Option<Self> {
        let origin = without_hash_tables(origin).to_ascii_lowercase();
        let noun = match origin.rsplit_once("get-") {
            Some(_) if origin.trim_end_matches(';').contains(';') => return None,
            Some((_, rest)) => rest.split(|c: char| !c.is_ascii_alphanumeric()).next(),
            None => origin.rsplit('.').next(),
        }?;
        let unrelated = UNRELATED.split_whitespace().map(|it| (it, Self::Unrelated));
        let mut nouns = NOUNS.into_iter().chain(unrelated);
        nouns
            .find(|(known, _)| known.eq_ignore_ascii_case(noun))
            .map(|(_, kind)| kind)
    }

    fn of_owners(origin: &str) -> Self {
        let origin = origin.to_ascii_lowercase();
        match () {
            () if origin.contains("get-clustersharedvolume") => Self::VolumeOwners,
            () if origin.contains("-resource") || origin.contains("get-clusterresource") => {
                Self::PossibleOwners
            }
            () if origin.contains("-group") || origin.contains("get-clustergroup") => {
                Self::PreferredOwners
            }
            () => Self::Owners,
        }
    }

    /// Distinguishes nodes from networks in a listing of only names and states: node names have no
    /// spaces. The module `inventory` corrects the remaining mistakes.
    fn by_states(listing: &Listing) -> Option<Self> {
        let all = |labels| {
            listing.records.iter().all(|it| {
                it.get("State")
                    .and_then(|it| label_for(labels, split_remark(it).0))
                    .is_some()
            })
        };
        let has_space = listing.records.iter().any(|it| it.name().contains(' '));
        match () {
            () if all(NODE_STATES) && !has_space => Some(Self::Node),
            () => all(NETWORK_STATES).then_some(Self::Network),
        }
    }

    /// Returns the name of the cmdlet that prints this kind of listing.
    pub(crate) fn command(self) -> String {
        let noun = NOUNS
            .iter()
            .find(|(_, kind)| *kind == self)
            .map_or("", |(noun, _)| *noun);
        format!("Get-{noun}")
    }

    /// Normalises the property names and enum values of an object, which differ between formats.
    pub(crate) fn spell(self, record: &mut Record) {
        record
            .fields
            .iter_mut()
            .for_each(|(name, _)| crate::spelling::correct(name));
        if let Some((state, Some(remark))) = record.get("State").map(split_remark) {
            let [state, remark] = [state, remark].map(|it| Value::Text(it.to_owned()));
            record.set("State", state);
            record.set(REMARK, remark);
        }
        let is_pathless = self == Self::Volume && !record.has("Path");
        if let Some(path) = record.field(VOLUME_PATH).filter(|_| is_pathless) {
            record.set("Path", path.clone());
        }
        if self == Self::Replica {
            crate::snapshot::replicas::name_aliases(record);
        }
        let enums: &[(&str, Labels)] = match self {
            Self::Node => &[("State", NODE_STATES), ("StatusInformation", NODE_STATUS)],
            Self::Group => &[("State", GROUP_STATES), ("GroupType", GROUP_TYPES)],
            Self::Resource | Self::Volume => &[("State", RESOURCE_STATES)],
            Self::Network => &[("State", NETWORK_STATES)],
            Self::Interface => &[("State", INTERFACE_STATES)],
            Self::Quorum => &[("QuorumType", QUORUM_TYPES)],
            Self::FaultDomain => &[("Type", FAULT_DOMAINS)],
            Self::VirtualDisk | Self::Tier => &[("HealthStatus", HEALTH)],
            _ => &[],
        };
        for (name, labels) in enums {
            if let Some(word) = record.get(name).and_then(|it| label_for(labels, it)) {
                record.set(name, Value::Text(word.to_owned()));
            }
        }
    }
}
