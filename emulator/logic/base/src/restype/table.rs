//! The resource types: one entry for each. An entry lists what differs from [`PLAIN`].
//!
//! Facts: reference sections 2 (health checks), 2.1 (private properties) and 3.2 (required
//! dependencies). Where no page names a default, it is 0 or empty. The health checks of DHCP, WINS
//! and the spooler are unsourced: they are checked as the services that they are.

use super::{Check, Descriptor, Hosted, Runner};
use crate::Generation::{V2003, V2008, V2008R2, V2012, V2016};
use crate::property::{NONE, Property as P};
use ResourceKind::{IpAddress, Ipv6Address, NetworkName, PhysicalDisk};

/// The default of HostRecordTTL.
pub const HOST_RECORD_TTL_SECONDS: u32 = 1200;
/// The private property with the port on which an address answers a load balancer.
pub const PROBE_PORT: &str = "ProbePort";

const PLAIN: Descriptor = Descriptor {
    name: "",
    display_name: None,
    help: "",
    noun: "this resource type",
    since: V2003,
    listed_since: Some(V2003),
    runner: Runner::Model,
    properties: &[],
    type_properties: &[],
    keys: &[],
    requires: &[],
    looks_alive: &[],
    is_alive: &[],
    one_per_group: false,
    group_type: None,
    online_ms: (80, 200),
};

const REGISTERED: Descriptor = Descriptor {
    name: "registered type",
    runner: Runner::PlugIn {
        command: Hosted::PROGRAM,
    },
    properties: &[P::text(Hosted::PROGRAM).unlisted().starts()],
    keys: &["memory"],
    looks_alive: &[Check::OwnAnswer],
    ..PLAIN
};

const ADDRESS: &[ResourceKind] = &[IpAddress, Ipv6Address];
const WITH_DATABASE: &[P] = &[
    P::text("DatabasePath").starts().key("path"),
    P::text("BackupPath").starts().applied(),
];

const HEALTH_CHECK_TIMEOUT: P = P::dword(Hosted::HEALTH_CHECK_TIMEOUT, 15_000, NONE, 30_000)
    .starts()
    .applied();
const GENERIC_KEYS: &[&str] = &["memory", "user", "env", "check-timeout"];

/// Lists the properties of a generic type, followed by our own for running and checking its
/// program.
macro_rules! generic {
    ($($property:expr),+ $(,)?) => {
        &[
            $($property,)+
            P::text(Hosted::USER).unlisted().starts(),
            P::text(Hosted::ENVIRONMENT).unlisted().starts(),
            P::text(Hosted::LOOKS_ALIVE).unlisted().starts().optional_key("looks-alive"),
            P::text(Hosted::IS_ALIVE).unlisted().starts().optional_key("is-alive"),
            P::text(Hosted::CHECK_TIMEOUT).unlisted().starts(),
        ]
    };
}

macro_rules! types {
    ($($kind:ident $name:literal { $($field:ident: $value:expr,)* })+) => {
        /// A resource type.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum ResourceKind {
            $(#[doc = $name] $kind,)+
            /// Any type that an administrator has registered.
            Registered,
        }

        impl ResourceKind {
            /// The built-in types.
            pub const ALL: &'static [Self] = &[$(Self::$kind),+];

            /// Returns the type's descriptor.
            #[must_use]
            pub fn descriptor(self) -> &'static Descriptor {
                match self {
                    $(Self::$kind => {
                        const IT: Descriptor =
                            Descriptor { name: $name, $($field: $value,)* ..PLAIN };
                        &IT
                    })+
                    Self::Registered => &REGISTERED,
                }
            }
        }
    };
}

types! {
    PhysicalDisk "Physical Disk" {
        help: "needs `lun`",
        runner: Runner::Disk,
        keys: &["lun", "mount"],
        properties: &[
            P::unmodelled("Signature").until(V2003),
            P::dword("SkipChkdsk", 0, 1, 0).until(V2003).ignored_at_start(),
            P::dword("ConditionalMount", 0, 1, 1).until(V2003).ignored_at_start(),
            // The emulator keeps the disk's signature among the common properties instead.
            P::unmodelled("DiskSignature"),
            // 0 means an MBR partition table, which all disks of a lab have.
            P::dword("DiskIdType", 0, 5_000, 0).since(V2008).read_only().ignored(),
            P::unmodelled("DiskIdGuid"),
            P::dword("DiskRunChkDsk", 0, 5, 0).since(V2008).ignored_at_start(),
            P::dword("MaintenanceMode", 0, 1, 0).since(V2008).read_only(),
            // This name is our own: no source says where Windows Server stores the flag.
            P::dword("IsClusterSharedVolume", 0, 1, 0).since(V2008R2).starts(),
            P::dword("DiskArbInterval", 1, NONE, 3).since(V2008).ignored(),
            P::unmodelled("DiskArbType"),
            P::text("DiskPath").since(V2008).only_stored(),
            P::dword("DiskReload", 0, 1, 0).since(V2008).ignored(),
            P::dword("MaxIoLatency", 0, NONE, 1_000).since(V2008).ignored(),
            P::unmodelled("FastOnlineArbitrate"),
            P::dword("DiskRecoveryAction", 0, 1, 0).since(V2012).ignored(),
            P::dword("CsvEnforceWriteThrough", 0, 1, 0).since(V2012).only_stored(),
            P::dword("EnableBlockCache", 0, 1, 0).since(V2012).only_stored(),
        ],
    }
    FileShareWitness "File Share Witness" {
        // Source: the cmdlet reference on Get-ClusterResourceType.
        display_name: Some("File Share Quorum Witness"),
        listed_since: Some(V2008),
        runner: Runner::Witness,
        properties: &[
            P::dword("ArbitrationDelay", 0, 60, 6).only_stored(),
            P::dword("ImpersonateCNO", 0, 1, 1).since(V2012).only_stored(),
        ],
    }
    CloudWitness "Cloud Witness" {
        listed_since: Some(V2016),
        runner: Runner::Witness,
    }
    IpAddress "IP Address" {
        help: "needs `address`",
        runner: Runner::Network,
        looks_alive: &[Check::AddressEntry],
        online_ms: (400, 600),
        properties: &[
            P::text("Address").starts().key("address"),
            // Network is derived from the cluster's networks, and so is SubnetMask until it is set.
            P::text("SubnetMask").ignored(),
            P::text("Network").starts().optional_key("network"),
            P::dword("EnableNetBIOS", 0, 2, 1).applied(),
            P::dword("EnableDhcp", 0, 1, 0).ignored(),
            P::text("DhcpAddress").since(V2008).read_only(),
            P::text("DhcpServer").since(V2008).read_only(),
            P::text("DhcpSubnetMask").since(V2008).read_only(),
            P::dword("OverrideAddressMatch", 0, 1, 0).since(V2008).ignored(),
            P::dword(PROBE_PORT, 0, 65_535, 0).since(V2012).applied(),
            P::dword("ProbeFailureThreshold", 0, NONE, 0).since(V2012).ignored(),
        ],
    }
    Ipv6Address "IPv6 Address" {
        help: "needs `address` and `network`",
        noun: "an IPv6 address",
        since: V2008,
        runner: Runner::Network,
        looks_alive: &[Check::AddressEntry],
        online_ms: (400, 600),
        properties: &[
            P::text("Address").read_only().key("address"),
            P::text("Network").read_only().key("network"),
        ],
    }
    NetworkName "Network Name" {
        help: "needs `name` and an ip-address",
        runner: Runner::Network,
        keys: &["publish", "ttl", "register-all-ips"],
        requires: &[ADDRESS],
        looks_alive: &[Check::RedirectorName],
        online_ms: (300, 500),
        // ResourceData, the password, is not shown.
        properties: &[
            // The NetBIOS name; the resource itself may be called differently.
            P::text("Name").read_only().key("name"),
            P::text("DnsName").since(V2008).ignored_at_start(),
            P::text("DnsSuffix").since(V2012).ignored(),
            P::dword("HostRecordTTL", 0, NONE, HOST_RECORD_TTL_SECONDS).applied(),
            P::dword("RegisterAllProvidersIP", 0, 1, 0).since(V2008).applied(),
            P::dword("PublishPTRRecords", 0, 1, 0).since(V2008).applied(),
            P::texts("Aliases").since(V2012).ignored(),
            P::dword("RemapPipeNames", 0, 1, 0).ignored(),
            P::unmodelled("ADAware"),
            P::unmodelled("TimerCallbackAdditionalThreshold"),
            // The release that introduced this property is not documented.
            P::dword("DeleteVcoOnResCleanup", 0, 1, 0).since(V2008).applied(),
            P::unmodelled("VcoContainer"),
            P::dword("RequireDNS", 0, 1, 0).until(V2003).applied(),
            P::dword("RequireKerberos", 0, 1, 0).until(V2003).applied(),
            // The status properties are NONE until the first attempt to register the name.
            P::dword("StatusDNS", 0, NONE, NONE).read_only(),
            P::dword("StatusNetBIOS", 0, NONE, NONE).read_only(),
            P::dword("StatusKerberos", 0, NONE, NONE).read_only(),
            P::shown("LastDNSUpdateTime"),
            P::text("ObjectGUID").read_only(),
            P::text("CreatingDC").read_only(),
            P::texts("ExcludeNetworks").since(V2012).only_stored(),
        ],
    }
    FileServer "File Server" {
        help: "depends on a network-name",
        listed_since: Some(V2008),
        runner: Runner::Server,
        looks_alive: &[Check::ServerService, Check::ScopedName],
        group_type: Some((100, 30)),
        online_ms: (60, 120),
    }
    FileShare "File Share" {
        help: "needs `path`",
        runner: Runner::Server,
        keys: &["continuously-available"],
        looks_alive: &[Check::ScopedShare],
        group_type: Some((100, 30)),
        online_ms: (20, 50),
        properties: &[
            P::text("ShareName").starts().optional_key("share"),
            P::text("Path").starts().key("path"),
            P::dword("MaxUsers", 0, NONE, NONE).until(V2008R2).applied(),
            P::text("Remark").ignored(),
            P::unmodelled("Security"),
            P::unmodelled("Security Descriptor"),
            P::dword("ShareSubDirs", 0, 1, 0).ignored(),
            P::dword("HideSubDirShares", 0, 1, 0).ignored(),
            P::dword("IsDfsRoot", 0, 1, 0).ignored(),
            P::unmodelled("CSCCache"),
            P::dword("CATimeout", 0, NONE, 0).since(V2012).only_stored(),
        ],
    }
    GenericApplication "Generic Application" {
        help: "needs `command`",
        runner: Runner::Program { command: "CommandLine", directory: "CurrentDirectory" },
        keys: GENERIC_KEYS,
        looks_alive: &[Check::Process],
        group_type: Some((107, 70)),
        properties: generic![
            P::text("CommandLine").starts().key("command"),
            P::text("CurrentDirectory").starts().optional_key("directory"),
            P::dword("InteractWithDesktop", 0, 1, 0).ignored(),
            P::dword("UseNetworkName", 0, 1, 0).ignored(),
        ],
    }
    DistributedNetworkName "Distributed Network Name" {
        help: "needs `name`",
        listed_since: Some(V2012),
        runner: Runner::Network,
        looks_alive: &[Check::RedirectorName],
        group_type: Some((114, 20)),
        online_ms: (300, 500),
        properties: &[
            P::text("Name").read_only().key("name"),
            P::text("DnsName").ignored_at_start(),
            P::unmodelled("DnsSuffix"),
            P::unmodelled("HostRecordTTL"),
        ],
    }
    GenericService "Generic Service" {
        help: "needs `service`",
        runner: Runner::Service { name: "ServiceName", arguments: "StartupParameters" },
        keys: GENERIC_KEYS,
        looks_alive: &[Check::ServiceRunning],
        group_type: Some((108, 80)),
        online_ms: (150, 400),
        properties: generic![
            P::text("ServiceName").starts().key("service"),
            P::text("StartupParameters").starts().applied(),
            P::dword("UseNetworkName", 0, 1, 0).ignored(),
        ],
    }
    GenericScript "Generic Script" {
        help: "needs `script`",
        runner: Runner::Script { command: "ScriptFilepath" },
        keys: GENERIC_KEYS,
        looks_alive: &[Check::OwnAnswer],
        group_type: Some((109, 90)),
        properties: generic![P::text("ScriptFilepath").starts().key("script")],
    }
    DhcpService "DHCP Service" {
        help: "needs `path` and a disk",
        runner: Runner::SystemService("DHCPServer"),
        requires: &[&[PhysicalDisk]],
        looks_alive: &[Check::ServiceRunning],
        group_type: Some((102, 50)),
        online_ms: (150, 400),
        properties: WITH_DATABASE,
    }
    WinsService "WINS Service" {
        help: "needs `path`, a disk and an ip-address",
        runner: Runner::SystemService("WINS"),
        requires: &[&[PhysicalDisk], ADDRESS],
        looks_alive: &[Check::ServiceRunning],
        group_type: Some((105, 60)),
        online_ms: (150, 400),
        properties: WITH_DATABASE,
    }
    PrintSpooler "Print Spooler" {
        help: "needs `path`, a network-name and a disk",
        runner: Runner::SystemService("Spooler"),
        requires: &[&[NetworkName], &[PhysicalDisk]],
        looks_alive: &[Check::ServiceRunning],
        one_per_group: true,
        group_type: Some((101, 40)),
        online_ms: (150, 400),
        properties: &[
            P::text("DefaultSpoolDirectory").starts().key("path"),
            P::dword("JobCompletionTimeout", 0, NONE, 0).starts().ignored(),
        ],
    }
    VirtualMachine "Virtual Machine" {
        help: "goes on without the cluster service",
        noun: "a virtual machine",
        since: V2008,
        runner: Runner::Machine { id: "VmID" },
        keys: &["memory", "volume", "network", "migration-time", "pause-timeout"],
        looks_alive: &[Check::Process],
        group_type: Some((111, 10)),
        type_properties: &[P::dword("MoveTypeThreshold", 0, NONE, 2_000).since(V2012)],
        properties: &[
            P::text("VmID").read_only().starts(),
            P::unmodelled("CheckHeartbeat"),
            P::dword(Hosted::DEFAULT_MOVE_TYPE, 0, NONE, NONE).since(V2012).starts().applied(),
            P::text(Hosted::VOLUME).unlisted().starts(),
            P::text(Hosted::NETWORK).unlisted().starts(),
            P::text(Hosted::MIGRATION_TIME).unlisted().starts(),
            P::text(Hosted::PAUSE_TIMEOUT).unlisted().starts(),
        ],
    }
    SqlServer "SQL Server" {
        help: "a model of a failover cluster instance",
        listed_since: None,
        runner: Runner::SqlServer { replicated: false },
        looks_alive: &[Check::OwnAnswer],
        properties: &[
            HEALTH_CHECK_TIMEOUT,
            P::dword(Hosted::FAILURE_CONDITION_LEVEL, 0, 5, 3).starts().applied(),
        ],
    }
    AvailabilityGroup "SQL Server Availability Group" {
        help: "a model with `replicas`",
        noun: "an availability group",
        since: V2008,
        listed_since: None,
        runner: Runner::SqlServer { replicated: true },
        keys: &[
            "replicas", "session-timeout", "catch-up", "lag", "required-secondaries", "db-failover",
        ],
        looks_alive: &[Check::OwnAnswer],
        one_per_group: true,
        properties: &[
            HEALTH_CHECK_TIMEOUT,
            P::dword(Hosted::FAILURE_CONDITION_LEVEL, 1, 5, 3).starts().applied(),
            // The lower bound is our own choice.
            P::dword(Hosted::LEASE_TIMEOUT, 1_000, NONE, 20_000).starts().applied(),
            P::text(Hosted::REPLICAS).unlisted().starts(),
            P::text(Hosted::SESSION_TIMEOUT).unlisted().starts(),
            P::text(Hosted::CATCH_UP).unlisted().starts(),
            P::text(Hosted::LAG).unlisted().starts(),
            P::text(Hosted::DB_FAILOVER).unlisted().starts(),
            P::text(Hosted::REQUIRED_SECONDARIES).unlisted().starts(),
        ],
    }
    // Our name, not one of Windows Server.
    PlugIn "Plug-in" {
        help: "a program that speaks the plug-in protocol; needs `program`",
        runner: Runner::PlugIn { command: Hosted::PROGRAM },
        keys: &["memory"],
        looks_alive: &[Check::OwnAnswer],
        properties: &[P::text(Hosted::PROGRAM).unlisted().starts().key("program")],
    }
}
