// Disks and hotfixes of a node: each cmdlet lists a class of CimMachine.cs.
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

public abstract class ListClassCommand : CimCommand
{
    /// What came through the pipeline: a storage object or an adapter.
    [Parameter(ValueFromPipeline = true)]
    [Alias("Disk", "Partition", "Volume", "PhysicalDisk", "VirtualDisk", "StoragePool",
        "StorageNode", "StorageSubSystem", "StorageFaultDomain")]
    public PSObject InputObject { get; set; }

    private protected abstract string Class { get; }

    /// Properties with the values that were asked for; nothing means any. Of several properties
    /// with spaces between them, one has to fit.
    private protected virtual (string Property, string[] Patterns)[] Filters => [];

    /// See CimStorage.AreRelated.
    private protected virtual bool IsPhysical => false;

    private protected override IEnumerable<string> Targets => InputObject == null
        ? base.Targets : CimSession ?? [CimObject.Of(InputObject).Computer];

    private protected virtual IEnumerable<Row> Rows(Computer computer) =>
        Cim.Class(Class).Rows(computer);

    private protected override void Run(Computer computer, string name)
    {
        var related = InputObject == null ? null : CimObject.Of(InputObject).Row.Source;
        var rows = Rows(computer).Where(row => related == null
            || CimStorage.AreRelated(related, row.Source, IsPhysical)).ToList();
        foreach (var (properties, patterns) in Filters.Where(it => it.Patterns != null))
        {
            var names = properties.Split(' ');
            rows.RemoveAll(row => !names.Select(row.Get)
                .SelectMany(it => it as string[] ?? [$"{it}"]).Any(it => Like(it, patterns)));
            var hasWildcard = patterns.Any(WildcardPattern.ContainsWildcardCharacters);
            if (rows.Count > 0 || hasWildcard) { continue; }
            throw new ClusterCmdletException(
                $"No {Class} object has {names[0]} '{string.Join("', '", patterns)}'.",
                "CmdletizationQuery_NotFound_" + names[0], ErrorCategory.ObjectNotFound);
        }
        Write(rows, computer, name);
    }
}

[Cmdlet("Get", "Disk")]
public class GetDiskCommand : ListClassCommand
{
    [Parameter(Position = 0)]
    [Alias("DeviceNumber")]
    public string[] Number { get; set; }

    [Parameter]
    public string[] FriendlyName { get; set; }

    [Parameter]
    public string[] UniqueId { get; set; }

    [Parameter]
    public string[] SerialNumber { get; set; }

    private protected override string Class => "MSFT_Disk";
    private protected override (string, string[])[] Filters =>
    [
        ("Number", Number), ("FriendlyName", FriendlyName), ("UniqueId", UniqueId),
        ("SerialNumber", SerialNumber),
    ];
}

[Cmdlet("Get", "PhysicalDisk")]
public class GetPhysicalDiskCommand : GetDiskCommand
{
    [Parameter]
    public bool? CanPool { get; set; }

    [Parameter]
    public string[] HealthStatus { get; set; }

    [Parameter]
    public string[] Usage { get; set; }

    [Parameter]
    public SwitchParameter PhysicallyConnected { get; set; }

    private protected override string Class => "MSFT_PhysicalDisk";
    private protected override bool IsPhysical => PhysicallyConnected;
    private protected override (string, string[])[] Filters =>
    [
        .. base.Filters, ("CanPool", CanPool == null ? null : [$"{CanPool}"]),
        ("HealthStatus", HealthStatus), ("Usage", Usage),
    ];
}

[Cmdlet("Get", "Partition")]
public class GetPartitionCommand : ListClassCommand
{
    [Parameter(Position = 0)]
    public string[] DiskNumber { get; set; }

    [Parameter(Position = 1)]
    public string[] PartitionNumber { get; set; }

    [Parameter]
    public string[] DriveLetter { get; set; }

    private protected override string Class => "MSFT_Partition";
    private protected override (string, string[])[] Filters =>
    [
        ("DiskNumber", DiskNumber), ("PartitionNumber", PartitionNumber),
        ("DriveLetter", DriveLetter),
    ];
}

[Cmdlet("Get", "Volume")]
public class GetVolumeCommand : ListClassCommand
{
    [Parameter(Position = 0)]
    public string[] DriveLetter { get; set; }

    [Parameter]
    [Alias("FriendlyName")]
    public string[] FileSystemLabel { get; set; }

    [Parameter]
    [Alias("UniqueId")]
    public string[] Path { get; set; }

    private protected override string Class => "MSFT_Volume";
    private protected override (string, string[])[] Filters =>
    [
        ("DriveLetter", DriveLetter), ("FileSystemLabel", FileSystemLabel),
        ("Path", Path?.Select(WildcardPattern.Escape).ToArray()),
    ];
}

[Cmdlet("Get", "HotFix")]
public class GetHotFixCommand : CimCommand
{
    [Parameter(Position = 0)]
    [Alias("HFID")]
    public string[] Id { get; set; }

    [Parameter]
    public string[] Description { get; set; }

    private protected override void Run(Computer computer, string name)
    {
        var found = Cim.Class("Win32_QuickFixEngineering").Rows(computer).FindAll(it =>
            Like($"{it["HotFixID"]}", Id) && Like($"{it["Description"]}", Description));
        Write(found.Count > 0 || Id == null ? found : throw new ClusterCmdletException(
            $"'{computer.Name}' has no hotfix {string.Join(", ", Id)}.",
            "GetHotFixNoEntriesFound", ErrorCategory.ObjectNotFound), computer, name);
    }
}
