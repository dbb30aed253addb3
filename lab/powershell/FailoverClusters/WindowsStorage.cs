// The cmdlets of Storage Spaces Direct: each lists a class of CimStorage.cs, or changes the
// maintenance mode of drives.
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// A cmdlet for storage objects that have a name and a health.
public abstract class HealthCommand : ListClassCommand
{
    [Parameter(Position = 0)]
    [Alias("Name")]
    public string[] FriendlyName { get; set; }

    [Parameter]
    public string[] UniqueId { get; set; }

    [Parameter]
    public string[] HealthStatus { get; set; }

    [Parameter]
    public string[] OperationalStatus { get; set; }

    private protected override (string, string[])[] Filters =>
    [
        ("FriendlyName Name", FriendlyName), ("UniqueId", UniqueId),
        ("HealthStatus", HealthStatus), ("OperationalStatus", OperationalStatus),
    ];
}

[Cmdlet("Get", "StorageSubSystem")]
public class GetStorageSubSystemCommand : HealthCommand
{
    [Parameter]
    public string[] Model { get; set; }

    private protected override string Class => "MSFT_StorageSubSystem";
    private protected override (string, string[])[] Filters => [.. base.Filters, ("Model", Model)];
}

[Cmdlet("Get", "StorageNode")]
public class GetStorageNodeCommand : HealthCommand
{
    [Parameter]
    public SwitchParameter PhysicallyConnected { get; set; }

    private protected override string Class => "MSFT_StorageNode";
    private protected override bool IsPhysical => PhysicallyConnected;
}

[Cmdlet("Get", "StoragePool")]
public class GetStoragePoolCommand : HealthCommand
{
    [Parameter]
    public bool? IsPrimordial { get; set; }

    private protected override string Class => "MSFT_StoragePool";
    private protected override (string, string[])[] Filters =>
        [.. base.Filters, ("IsPrimordial", IsPrimordial == true ? ["True"] : null)];
}

[Cmdlet("Get", "VirtualDisk")]
public class GetVirtualDiskCommand : HealthCommand
{
    private protected override string Class => "MSFT_VirtualDisk";
}

[Cmdlet("Get", "StorageJob")]
public class GetStorageJobCommand : ListClassCommand
{
    [Parameter(Position = 0)]
    [Alias("FriendlyName")]
    public string[] Name { get; set; }

    [Parameter]
    public string[] JobState { get; set; }

    private protected override string Class => "MSFT_StorageJob";

    /// Jobs come and go, so to find none is no error.
    private protected override IEnumerable<Row> Rows(Computer computer) => base.Rows(computer)
        .Where(it => Like($"{it["Name"]}", Name) && Like($"{it["JobState"]}", JobState));
}

[Cmdlet("Get", "StorageFaultDomain")]
public class GetStorageFaultDomainCommand : ListClassCommand
{
    [Parameter(Position = 0)]
    [ValidateSet("PhysicalDisk", "StorageEnclosure", CimStorage.ScaleUnit, "StorageChassis",
        "StorageRack", "StorageSite", "Enclosure", "Chassis", "Rack", "Site")]
    public string Type { get; set; }

    [Parameter]
    public string[] PhysicalLocation { get; set; }

    private protected override string Class => "MSFT_StorageFaultDomain";
    private protected override (string, string[])[] Filters =>
        [("PhysicalLocation", PhysicalLocation)];

    private protected override IEnumerable<Row> Rows(Computer computer)
    {
        if (computer.Storage.Info.Pools.Count == 0)
        {
            throw Absent.Because("storage fault domains without an array of kind spaces-direct");
        }
        if (Like(Type, "*Enclosure")) { throw Absent.Because("storage enclosures"); }
        return base.Rows(computer).Concat(Cim.Class("MSFT_PhysicalDisk").Rows(computer))
            .Where(it => Like((it.Source as StorageDomain)?.Type ?? "PhysicalDisk", "*" + Type));
    }
}

/// Reports the drives and virtual disks that are not healthy. The wording is ours.
[Cmdlet("Debug", "StorageSubSystem"), Alias("Get-HealthFault")]
public class DebugStorageSubSystemCommand : HealthCommand
{
    static readonly string[] Parts = ["MSFT_PhysicalDisk", "MSFT_VirtualDisk"];

    private protected override string Class => "MSFT_StorageSubSystem";

    private protected override void Write(IEnumerable<Row> rows, Computer computer, string asked) =>
        WriteObject(Parts.SelectMany(it => Cim.Class(it).Rows(computer))
            .Where(it => $"{it["HealthStatus"]}" != "Healthy"
                && rows.Any(one => CimStorage.AreRelated(one.Source, it.Source, false)))
            .Select(it => new Row(new
            {
                PerceivedSeverity = $"{it["HealthStatus"]}" == "Warning" ? "Minor" : "Critical",
                Reason = LanguagePrimitives.ConvertTo<string>(it["OperationalStatus"]),
                FaultingObjectDescription = it["FriendlyName"],
                FaultingObjectUniqueId = it["UniqueId"],
            }).ToObject()), true);
}

/// A cmdlet for the drives of a fault domain, or for one drive.
public abstract class StorageMaintenanceCommand : CimCommand
{
    [Parameter(Position = 0, Mandatory = true, ValueFromPipeline = true)]
    public PSObject InputObject { get; set; }

    [Parameter]
    public string Model { get; set; }

    [Parameter]
    public string Manufacturer { get; set; }

    private protected override IEnumerable<string> Targets =>
        CimSession ?? ComputerName ?? [CimObject.Of(InputObject).Computer];

    private protected void Set(Computer computer, bool on, bool ignoreDetached = false)
    {
        var source = CimObject.Of(InputObject).Row.Source;
        var drives = CimStorage.Drives(computer.Storage)
            .Where(it => source is Drive or StorageDomain
                && CimStorage.AreRelated(source, it.Source, physically: true)
                && Like($"{it["Model"]}", Model ?? "*")
                && Like($"{it["Manufacturer"]}", Manufacturer ?? "*"))
            .Select(it => (Drive)it.Source).ToList();
        if (drives.Count == 0)
        {
            throw ClusterCommand.Invalid(
                $"'{InputObject}' is not a drive of a pool, nor a fault domain with such a drive.");
        }
        foreach (var pool in drives.GroupBy(it => it.Pool, it => it.Number))
        {
            computer.Lab.Send(Request.StorageMaintenance(
                pool: pool.Key, drives: [.. pool], on: on, ignoreDetached: ignoreDetached));
        }
        // The pool shows the change once the cluster knows of it.
        bool IsShown() => computer.Lab.Look().Info.Pools.All(pool => pool.Drives.All(it =>
            it.Maintenance == on || !drives.Contains(new(pool.Name, it.Number, it.Node))));
        if (!Computer.Until(IsShown, Lab.StepTimeout)) { WarnUnfinished(Lab.StepTimeout); }
    }
}

[Cmdlet("Enable", "StorageMaintenanceMode")]
public class EnableStorageMaintenanceModeCommand : StorageMaintenanceCommand
{
    [Parameter]
    public SwitchParameter IgnoreDetachedVirtualDisks { get; set; }

    [Parameter]
    public bool ValidateVirtualDisksHealthy { get; set; }

    private protected override void Run(Computer computer, string name)
    {
        var unhealthy = computer.Storage.Info.Pools.SelectMany(it => it.VirtualDisks)
            .FirstOrDefault(it => it.State != VirtualDiskState.Healthy
                && !(IgnoreDetachedVirtualDisks && it.State == VirtualDiskState.Detached));
        if (ValidateVirtualDisksHealthy && unhealthy != null)
        {
            throw new ClusterCmdletException(
                $"The virtual disk '{unhealthy.Disk}' is not healthy.",
                category: ErrorCategory.InvalidOperation);
        }
        Set(computer, on: true, IgnoreDetachedVirtualDisks);
    }
}

[Cmdlet("Disable", "StorageMaintenanceMode")]
public class DisableStorageMaintenanceModeCommand : StorageMaintenanceCommand
{
    private protected override void Run(Computer computer, string name) => Set(computer, on: false);
}

[Cmdlet("Get", "ClusterStorageSpacesDirect"), Alias("Get-ClusterS2D")]
public class GetClusterStorageSpacesDirectCommand : GeneratedCommand
{
    [Parameter]
    [NoEffect("the state is that of the whole cluster")]
    public string Node { get; set; }

    protected override void Run() => Each(Computers, name =>
    {
        var cluster = Lab.Find(name).Cluster;
        var state = cluster.S2DEnabled == 1 ? "Enabled" : "Disabled";
        var row = new Row(new { cluster.Name, State = state, CacheState = "Disabled" });
        WriteObject(row.ToObject());
    });
}
