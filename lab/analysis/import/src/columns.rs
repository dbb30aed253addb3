//! Checks the columns of PowerShell listings against a reviewed list. Every release adds
//! properties, so an unknown one is only named. An unknown value, a value that reports a fault and
//! an unknown column of SQL Server's state keep the audit from passing.

use admin_api::Value;
use base::Generation;
use top::api::Object;

use crate::kind::Kind;
use crate::model::properties::{GROUP, NETWORK, NODE, READ, RESOURCE};
use crate::notes::Notes;
use crate::record::{Record, may_be_same};
use crate::snapshot::replicas;

/// The text of the note that names unknown properties.
pub const UNKNOWN_PROPERTIES: &str = "properties that this version does not know";

/// The columns that any listing may have: those that PowerShell adds to every object, and those
/// that only describe the object.
const OF_ALL: &str = "Caption CimClass CimInstanceProperties CimSystemProperties Cluster \
    Description HasErrors Id ItemArray Length PSComputerName PSShowComputerName RowError RowState \
    RunspaceId Table";

/// The known columns of one kind of listing, in addition to [`OF_ALL`] and the cluster properties
/// that labs support.
struct Columns {
    /// The columns that the import reads, separated by spaces.
    read: &'static str,
    /// The columns that cannot change a verdict. `*` stands for all other columns, unless their
    /// value reports a fault.
    ignored: &'static str,
    /// Columns with the values that are understood in them; `#` stands for any number.
    limited: &'static [(&'static str, &'static str)],
}

const NONE: Columns = Columns {
    read: "",
    ignored: "",
    limited: &[],
};

const CLUSTER: Columns = Columns {
    read: "Domain",
    ignored: "AcceleratedNetworkingEnabled AcceleratedNetworkingNodeReserve AddEvictDelay \
        AdminAccessPoint AdministrativeAccessPoint AutoAssignNodeSite ClusSvcDataPartitionMounted \
        ClusterGroupWaitDelay ClusterUpgradeVersion CloudWitnessTimeout DetectManagedEvents \
        DetectManagedEventsThreshold DetectedCloudPlatform DisableGroupPreferredOwnerRandomization \
        EnableAutomaticMetric EnabledEventLogs GroupDependencyTimeout MaxNumberOfNodes \
        MaximumParallelMigrations MessageBufferLength MinimumNeverPreemptPriority \
        MinimumPreemptorPriority PerformanceHistory PlumbAllCrossSubnetRoutes PreferredSite \
        QuorumArbitrationTimeMin QuorumLogFileSize ResourceDllDeadlockPeriod SecurityLevel \
        SetSMBBandwidthLimit SharedVolumeSecurityDescriptor SMBBandwidthLimitFactor \
        StorageBusTypes UseRdmaForStorage RdmaConnectionsPerInterfaceForStorage WprSessionCount \
        WprSessionCoolOffTime DrainExcludeMoveTypes RootMemoryReserved DASModeEnabled \
        DASModeBusTypes DASModeOptimizations DASModeIOLatencyThreshold CsvTimeToWait \
        RolloutAudience GlobalWprSessionConfig DpcWatchdogProfileSingleDpcThreshold \
        DpcWatchdogProfileCumulativeDpcThreshold",
    limited: &[
        ("ClusterFunctionalLevel", "#"),
        ("FixQuorum", "0"),
        ("LowerQuorumPriorityNodeId", "#"),
        ("PreventQuorum", "0"),
        ("S2DEnabled", "#"),
    ],
};

const NODES: Columns = Columns {
    read: "",
    ignored: "DetectedCloudPlatform DrainTarget FailbackStatus DrainErrorCode FailbackErrorCode \
        HypervCPUCompatibility NodeHighestVersion NodeInstanceID NodeLowestVersion UniqueID \
        HyperthreadingEnabled",
    limited: &[
        ("BuildNumber", "#"),
        ("DrainStatus", "NotInitiated Completed Failed 0 2 3"),
        ("NeedsPreventQuorum", "0 2 False"),
        (
            "StatusInformation",
            "Normal Isolated Quarantined DrainCompleted DrainFailed 8 16",
        ),
        ("Type", "Node 4000"),
    ],
};

const GROUPS: Columns = Columns {
    read: "Node",
    ignored: "CCFEpochHigh FaultDomain PreferredSite StatusInformation UpdateDomain",
    limited: &[("LockedFromMoving", "#")],
};

/// The columns of resources. A resource's class is ignored because it follows from the type, which
/// is read.
const RESOURCES: Columns = Columns {
    read: "Node",
    ignored: "Characteristics IsNetworkClassResource IsStorageClassResource MonitorProcessId \
        StatusInformation",
    limited: &[("MaintenanceMode", "False 0")],
};

/// The columns of shared volumes. A listing of shared volumes may be mistaken for a listing of
/// groups if its command is not known.
const VOLUMES: Columns = Columns {
    read: "Name Node OwnerGroup OwnerNode Path PercentFree State StateRemark",
    ignored: "FreeSpace FriendlyVolumeName RedirectedAccess SharedVolumeInfo Size UsedSpace",
    limited: &[("FaultState", "NoFaults 0"), ("MaintenanceMode", "False 0")],
};

/// Returns the known columns of a kind of listing, and the lab object whose properties it may have.
fn of(kind: Kind) -> (Columns, Option<Object>) {
    let reading = |read, ignored| {
        (
            Columns {
                read,
                ignored,
                ..NONE
            },
            None,
        )
    };
    let limited = |read, ignored, limited| {
        (
            Columns {
                read,
                ignored,
                limited,
            },
            None,
        )
    };
    match kind {
        Kind::Cluster => (CLUSTER, Some(Object::Cluster)),
        Kind::Node => (NODES, Some(NODE)),
        Kind::Network => {
            let ignored =
                "AutoMetric Ipv4Addresses Ipv4PrefixLengths Ipv6Addresses Ipv6PrefixLengths";
            (Columns { ignored, ..NONE }, Some(NETWORK))
        }
        Kind::Group => (GROUPS, Some(GROUP)),
        Kind::Resource => (RESOURCES, Some(RESOURCE)),
        Kind::Volume => (VOLUMES, None),
        Kind::Quorum => reading("QuorumResource QuorumType", ""),
        Kind::Interface => reading(
            "Address Ipv4Addresses Name Network Node State",
            "Adapter AdapterId DhcpEnabled Ipv6Addresses",
        ),
        Kind::FaultDomain => limited(
            "Name ParentName",
            "*",
            &[("Type", "Site Rack Chassis Node")],
        ),
        Kind::VolumeState => limited(
            "BlockRedirectedIOReason FileSystemRedirectedIOReason Name",
            "Node VolumeFriendlyName VolumeName",
            &[(
                "StateInfo",
                "Direct FileSystemRedirected BlockRedirected 2 3 4",
            )],
        ),
        Kind::Dependency => reading("DependencyExpression OwnerGroup Resource", ""),
        Kind::Parameter => reading(
            "ClusterObject Name Object OwnerGroup Value",
            "IsReadOnly ParameterType Type",
        ),
        Kind::Owners | Kind::PreferredOwners | Kind::PossibleOwners | Kind::VolumeOwners => {
            reading("ClusterObject OwnerGroup OwnerNodes", "")
        }
        Kind::VirtualDisk | Kind::Tier => limited(
            "FriendlyName HealthStatus OperationalStatus VirtualDisk",
            "*",
            &[("ResiliencySettingName", "Mirror Parity Simple")],
        ),
        Kind::Replica | Kind::ReplicaGroup => reading("", replicas::IGNORED),
        Kind::AffinityRule => reading("Enabled Groups Name RuleType SoftAntiAffinity", ""),
        // The collector script's lists of errors and of row counts are read in full.
        Kind::Error | Kind::Counts => reading("*", ""),
        Kind::Machine => limited(
            "Name VMName",
            "*",
            &[("State", "Running Off Saved Paused 2 3 6 9")],
        ),
        Kind::Partnership => reading("DestinationRGName SourceRGName", "*"),
        Kind::ReplicationGroup => reading("Name ReplicationStatus", "*"),
        Kind::Host | Kind::Timers => reading("Name", "*"),
        Kind::Unrelated => limited("*", "", &[("HealthStatus", "Healthy 0")]),
    }
}

fn lists(names: &str, name: &str) -> bool {
    names
        .split_whitespace()
        .any(|it| it.eq_ignore_ascii_case(name))
}

/// How a column is treated, according to the reviewed list.
enum Rule {
    Accepted,
    Only(&'static str),
    UnlessFault,
    Unknown,
}

fn rule(kind: Kind, name: &str) -> Rule {
    let (columns, object) = of(kind);
    let is_property = |object: Object| {
        READ.iter().any(|it| it.eq_ignore_ascii_case(name))
            || Generation::ALL
                .into_iter()
                .any(|it| object.property(name, it).is_some())
    };
    let is_of_replicas =
        matches!(kind, Kind::Replica | Kind::ReplicaGroup) && replicas::reads(name);
    match columns
        .limited
        .iter()
        .find(|(column, _)| column.eq_ignore_ascii_case(name))
    {
        Some((_, values)) => Rule::Only(values),
        None if [columns.read, columns.ignored, OF_ALL]
            .iter()
            .any(|it| lists(it, name))
            || columns.read == "*"
            || is_of_replicas
            || object.is_some_and(is_property) =>
        {
            Rule::Accepted
        }
        None if columns.ignored == "*" => Rule::UnlessFault,
        None => Rule::Unknown,
    }
}

/// Adds a note for each column that is not understood. Empty cells are ignored.
pub(crate) fn check(kind: Kind, records: &[Record], notes: &mut Notes) {
    let mut rules = std::collections::BTreeMap::new();
    for record in records {
        for (name, value) in &record.fields {
            let text = value.to_string();
            let (rule, is_noted) = rules
                .entry(name)
                .or_insert_with(|| (rule(kind, name), false));
            let problem = match *rule {
                _ if text.is_empty() || *is_noted => continue,
                _ if is_repeated(record, name, value) => {
                    "a listing has two columns of this name; rename one"
                }
                Rule::Unknown
                    if !matches!(kind, Kind::Replica | Kind::ReplicaGroup)
                        && !reports_fault(&text) =>
                {
                    notes.omit(UNKNOWN_PROPERTIES, name);
                    continue;
                }
                Rule::Unknown => "these columns are not known; remove those that cannot matter",
                Rule::Only(values) if !is_among(values, &text) => "these values are not understood",
                Rule::UnlessFault if reports_fault(&text) => "these values are not understood",
                _ => continue,
            };
            *is_noted = true;
            notes.doubt(problem, &format!("{name} = {text:.40} at {}", record.place));
        }
    }
}

fn is_repeated(record: &Record, name: &str, value: &Value) -> bool {
    record.field(name).is_some_and(|first| first != value)
}

fn is_among(values: &str, text: &str) -> bool {
    let is_number = text.parse::<u64>().is_ok();
    values
        .split(' ')
        .any(|it| may_be_same(it, text) || (it == "#" && is_number))
}

/// Returns whether a word is a failure state, such as `Offline`.
pub(crate) fn reports_fault(word: &str) -> bool {
    const FAULTS: &str = "Degraded Detached Disconnected Down Failed Incomplete Isolated \
        NOT_HEALTHY NotSynchronizing Offline Partitioned Paused PausedCritical Quarantined \
        Resolving Suspended Unhealthy Unreachable";
    word.starts_with(char::is_uppercase) && lists(FAULTS, word)
}
