//! Common properties that are stored and replicated but have no effect.
//!
//! Names come from Windows Server's metadata, and bounds and defaults from Microsoft's page on each
//! property, or from the output shown on its page on `Get-Cluster`. Where no page names a default,
//! it is 0 or empty.

use super::{Form, NONE, Owner, Property, Unset};
use crate::Generation::{V2008, V2008R2, V2012, V2012R2, V2016, V2019, V2022};

/// The folder that has a folder for each Cluster Shared Volume.
pub const SHARED_VOLUMES_ROOT: &str = r"C:\ClusterStorage";
const DAY_SECONDS: u32 = 24 * 60 * 60;

/// Declares a read-only string.
const fn fixed(name: &'static str, text: &'static str) -> Property {
    Property::of(name, Form::Text, Unset::Text(text)).read_only()
}

const CLUSTER: &[Property] = &[
    Property::text("Description"),
    Property::texts("AdminExtensions"),
    Property::dword("DefaultNetworkRole", 0, 3, 3),
    Property::dword("ClusSvcRegroupPruningTimeout", 1, 30, 5)
        .since(V2008)
        .read_only(),
    Property::dword("ClusterLogLevel", 0, 5, 3).since(V2008),
    Property::table("ClusterLogSize", 8, 1_024, |d| d.cluster_log_size)
        .since(V2008)
        .until(V2019),
    // The default captured on a real cluster exceeds the documented maximum, and no other maximum
    // is known.
    Property::table("ClusterLogSize", 8, NONE, |d| d.cluster_log_size).since(V2022),
    Property::dword("LogResourceControls", 0, 1, 0).since(V2008),
    Property::dword("RequestReplyTimeout", 0, NONE, 60).since(V2008),
    Property::dword("BackupInProgress", 0, 1, 0)
        .since(V2008)
        .read_only(),
    Property::dword("WitnessRestartInterval", 0, NONE, 15).since(V2008),
    Property::dword("WitnessDatabaseWriteTimeout", 1, DAY_SECONDS, 300).since(V2008),
    Property::dword("PreventQuorum", 0, 1, 0)
        .since(V2008R2)
        .read_only(),
    Property::dword("IgnorePersistentStateOnStartup", 0, 1, 0)
        .since(V2008R2)
        .until(V2012R2)
        .read_only(),
    Property::dword("IgnorePersistentStateOnStartup", 0, 1, 0).since(V2016),
    Property::dword("RootMemoryReserved", 64, NONE, NONE).since(V2008R2),
    Property::dword("EnableSharedVolumes", 0, 1, 1)
        .since(V2008R2)
        .read_only(),
    fixed("SharedVolumesRoot", SHARED_VOLUMES_ROOT).since(V2008R2),
    Property::dword("SharedVolumeBlockCacheSizeInMB", 0, NONE, 0)
        .since(V2008R2)
        .until(V2012),
    Property::table("BlockCacheSize", 0, NONE, |d| d.block_cache_size).since(V2012R2),
    Property::texts("SharedVolumeCompatibleFilters").since(V2012),
    Property::texts("SharedVolumeIncompatibleFilters").since(V2012),
    Property::dword("SharedVolumeVssWriterOperationTimeout", 0, NONE, 0).since(V2012),
    Property::dword("UseClientAccessNetworksForSharedVolumes", 0, 1, 0)
        .since(V2012)
        .until(V2012R2),
    Property::dword("UseClientAccessNetworksForSharedVolumes", 0, 2, 0).since(V2016),
    Property::dword("UseNetftForSharedVolumes", 0, 1, 1).since(V2012),
    Property::table("RouteHistoryLength", 0, 40, |d| d.route_history_length).since(V2012),
    Property::text("RecentEventsResetTime").since(V2012),
    Property::dword("NetftIPSecEnabled", 0, 1, 1).since(V2012R2),
    Property::dword("CsvBalancer", 0, 1, 1).since(V2012R2),
    Property::table("AutoAssignNodeSite", 0, 1, |d| {
        d.auto_assign_node_site.into()
    })
    .since(V2016),
    Property::dword("AutoBalancerLevel", 1, 3, 1).since(V2016),
    Property::dword("AutoBalancerMode", 0, 2, 2).since(V2016),
    Property::dword("PlacementOptions", 0, 3, 0).since(V2016),
    Property::dword("DumpPolicy", 0, NONE, 0).since(V2016),
    Property::dword("GracePeriodEnabled", 0, 1, 0).since(V2016),
    Property::dword("GracePeriodTimeout", 0, NONE, 0).since(V2016),
    // This value is from example 7 in the help of Get-Cluster; no source names a default.
    Property::dword("MaximumParallelMigrations", 0, NONE, 1).since(V2022),
    Property::dword("SecurityLevelForStorage", 0, 2, 0).since(V2022),
    // The Storage Spaces Direct properties have no effect in the emulator.
    Property::dword("S2DEnabled", 0, 1, 0)
        .since(V2016)
        .read_only(),
    Property::dword("S2DBusTypes", 0, NONE, 0).since(V2016),
    Property::dword("S2DOptimizations", 0, NONE, 0).since(V2016),
    Property::dword("S2DIOLatencyThreshold", 0, NONE, 0).since(V2016),
    Property::dword("S2DCacheDesiredState", 0, NONE, 0).since(V2016),
    Property::dword("S2DCacheFlashReservePercent", 0, 100, 0).since(V2016),
    Property::dword("S2DCacheBehavior", 0, NONE, 0).since(V2016),
    Property::dword("S2DCachePageSizeKBytes", 0, NONE, 0).since(V2016),
    Property::dword("S2DCacheMetadataReserveBytes", 0, NONE, 0).since(V2016),
    Property::texts("S2DCacheDeviceModel").since(V2016),
];

const GROUP: &[Property] = &[
    Property::text("Description"),
    Property::texts("AdminExtensions"),
    Property::dword("CCFEpoch", 0, NONE, 0)
        .since(V2016)
        .read_only(),
    Property::dword("PlacementOptions", 0, 3, 0).since(V2016),
    Property::dword("GroupStartDelay", 0, NONE, 0).since(V2016),
];

const RESOURCE: &[Property] = &[
    Property::text("Description"),
    Property::texts("AdminExtensions"),
    Property::text("ResourceSpecificStatus").since(V2008),
    Property::dword("EmbeddedFailureAction", 0, 2, 2).since(V2012),
    Property::dword("LastOperationStatusCode", 0, NONE, 0)
        .since(V2012)
        .read_only(),
    Property::dword("ResourceSpecificData1", 0, NONE, 0)
        .since(V2012)
        .read_only(),
    Property::dword("ResourceSpecificData2", 0, NONE, 0)
        .since(V2012)
        .read_only(),
];

const TYPE: &[Property] = &[
    Property::text("Description"),
    Property::texts("AdminExtensions"),
    fixed("DllName", "clusres.dll"),
    Property::dword("DumpPolicy", 0, NONE, 0).since(V2016),
    Property::texts("DumpLogQuery").since(V2016),
    Property::texts("DumpServices").since(V2016),
    Property::texts("EnabledEventLogs").since(V2016),
];

const NODE: &[Property] = &[
    Property::text("Description"),
    Property::texts("AdminExtensions"),
    fixed("CSDVersion", "").since(V2008),
    Property::dword("NodeDrainTarget", 0, NONE, NONE)
        .since(V2012)
        .read_only(),
    Property::text("FaultDomainId").since(V2016),
    fixed("Manufacturer", "looksalive").since(V2016),
    fixed("Model", "lab").since(V2016),
    fixed("SerialNumber", "").since(V2016),
];

const NETWORK: &[Property] = &[
    Property::text("Description"),
    Property::texts("AdminExtensions"),
];

/// Returns the common properties of an object that have no effect.
pub(super) fn common(owner: Owner) -> &'static [Property] {
    match owner {
        Owner::Cluster => CLUSTER,
        Owner::Group => GROUP,
        Owner::Resource => RESOURCE,
        Owner::Type => TYPE,
        Owner::Node => NODE,
        Owner::Network => NETWORK,
        Owner::Interface => &[],
    }
}
