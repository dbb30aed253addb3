// Disks and network adapters of a node: each cmdlet lists a class of CimMachine.cs.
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

[Cmdlet("Get", "NetAdapter")]
public class GetNetAdapterCommand : ListClassCommand
{
    [Parameter(Position = 0)]
    [Alias("InterfaceAlias")]
    public string[] Name { get; set; }

    [Parameter]
    [Alias("ifIndex")]
    public string[] InterfaceIndex { get; set; }

    [Parameter]
    [NoEffect("all adapters count as physical", Quiet = true)]
    public SwitchParameter Physical { get; set; }

    private protected override string Class => "MSFT_NetAdapter";
    private protected override (string, string[])[] Filters =>
        [("InterfaceAlias", Name), ("InterfaceIndex", InterfaceIndex)];
}

[Cmdlet("Get", "NetIPAddress")]
public class GetNetIPAddressCommand : ListClassCommand
{
    [Parameter(Position = 0)]
    public string[] IPAddress { get; set; }

    [Parameter]
    public string[] InterfaceAlias { get; set; }

    [Parameter]
    [Alias("ifIndex")]
    public string[] InterfaceIndex { get; set; }

    [Parameter]
    public string[] AddressFamily { get; set; }

    private protected override string Class => "MSFT_NetIPAddress";
    private protected override (string, string[])[] Filters =>
    [
        ("IPAddress", IPAddress), ("InterfaceAlias", InterfaceAlias),
        ("InterfaceIndex", InterfaceIndex), ("AddressFamily", AddressFamily),
    ];
}

/// Maintenance scripts list these before they restart a node. A lab has none of them.
[Cmdlet("Get", "HotFix")]
public class GetHotFixCommand : CimCommand
{
    [Parameter(Position = 0)]
    [Alias("HFID")]
    public string[] Id { get; set; }

    private protected override void Run(Computer computer, string name)
    {
        if (Id == null) { return; }
        throw new ClusterCmdletException(
            $"'{computer.Name}' has no hotfix {string.Join(", ", Id)}.",
            "GetHotFixNoEntriesFound", ErrorCategory.ObjectNotFound);
    }
}

/// Answers from the state of the lab, and sends nothing.
[Cmdlet("Test", "NetConnection"), Alias("tnc")]
public class TestNetConnectionCommand : ReportingCommand
{
    /// RPC, SMB and WinRM; the cluster service has its own.
    static readonly int[] Ports = [135, 445, 5985];
    const int ClusterPort = 3343;

    [Parameter(Position = 0, Mandatory = true, ValueFromPipeline = true)]
    [Alias("RemoteAddress", "Cn")]
    public string ComputerName { get; set; }

    [Parameter(Position = 1), ValidateSet("SMB", "WINRM", "RDP", "HTTP")]
    public string CommonTCPPort { get; set; }

    [Parameter]
    [Alias("RemotePort")]
    public int? Port { get; set; }

    [Parameter, ValidateSet("Quiet", "Detailed")]
    public string InformationLevel { get; set; }

    protected override void Run()
    {
        var computer = Computer.Find(ComputerName);
        var port = Port ?? CommonTCPPort?.ToUpperInvariant() switch
        {
            "SMB" => 445, "WINRM" => 5985, "RDP" => 3389, "HTTP" => 80, _ => (int?)null,
        };
        var answers = computer?.Answers == true;
        var listens = answers && port is { } it
            && (it == ClusterPort ? computer.RunsService : Ports.Contains(it));
        var succeeded = port == null ? answers : listens;
        if (!succeeded) { WriteWarning($"No machine of a lab answers at {ComputerName} {port}"); }
        WriteObject(Lab.Same(InformationLevel, "Quiet") ? succeeded : new Row(new
        {
            ComputerName, RemoteAddress = WindowsPrograms.Address(ComputerName),
            RemotePort = port ?? 0, PingSucceeded = answers, TcpTestSucceeded = listens,
        }).ToObject());
    }
}
