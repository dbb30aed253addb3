// The network cmdlets of a node. Most of them list a class of CimNetwork.cs.
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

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

[Cmdlet("Get", "NetAdapterRdma")]
public class GetNetAdapterRdmaCommand : GetNetAdapterCommand
{
    private protected override string Class => "MSFT_NetAdapterRdmaSettingData";
}

[Cmdlet("Get", "NetAdapterVmq")]
public class GetNetAdapterVmqCommand : GetNetAdapterCommand
{
    private protected override string Class => "MSFT_NetAdapterVmqSettingData";
}

[Cmdlet("Get", "NetAdapterAdvancedProperty")]
public class GetNetAdapterAdvancedPropertyCommand : GetNetAdapterCommand
{
    private protected override string Class => "MSFT_NetAdapterAdvancedPropertySettingData";
}

[Cmdlet("Get", "NetLbfoTeam")]
public class GetNetLbfoTeamCommand : GetNetAdapterCommand
{
    private protected override string Class => "MSFT_NetLbfoTeam";
}

[Cmdlet("Get", "NetConnectionProfile")]
public class GetNetConnectionProfileCommand : GetNetAdapterCommand
{
    private protected override string Class => "MSFT_NetConnectionProfile";
}

/// A cmdlet for what belongs to the IP interface of an adapter.
public abstract class InterfaceCommand : ListClassCommand
{
    [Parameter]
    public virtual string[] InterfaceAlias { get; set; }

    [Parameter]
    [Alias("ifIndex")]
    public string[] InterfaceIndex { get; set; }

    [Parameter]
    public string[] AddressFamily { get; set; }

    private protected override (string, string[])[] Filters =>
    [
        ("InterfaceAlias", InterfaceAlias), ("InterfaceIndex", InterfaceIndex),
        ("AddressFamily", AddressFamily),
    ];
}

[Cmdlet("Get", "NetIPAddress")]
public class GetNetIPAddressCommand : InterfaceCommand
{
    [Parameter(Position = 0)]
    public string[] IPAddress { get; set; }

    private protected override string Class => "MSFT_NetIPAddress";
    private protected override (string, string[])[] Filters =>
        [("IPAddress", IPAddress), .. base.Filters];
}

[Cmdlet("Get", "NetRoute")]
public class GetNetRouteCommand : InterfaceCommand
{
    [Parameter(Position = 0)]
    public string[] DestinationPrefix { get; set; }

    private protected override string Class => "MSFT_NetRoute";
    private protected override (string, string[])[] Filters =>
        [("DestinationPrefix", DestinationPrefix), .. base.Filters];
}

[Cmdlet("Get", "NetIPInterface")]
public class GetNetIPInterfaceCommand : InterfaceCommand
{
    [Parameter(Position = 0)]
    public override string[] InterfaceAlias { get; set; }

    private protected override string Class => "MSFT_NetIPInterface";
}

/// An interface with its adapter and its address. It has no gateway and no DNS server.
[Cmdlet("Get", "NetIPConfiguration"), Alias("gip")]
public class GetNetIPConfigurationCommand : GetNetIPInterfaceCommand
{
    [Parameter]
    [Alias("All")]
    [NoEffect("all adapters are listed with all properties", Quiet = true)]
    public SwitchParameter Detailed { get; set; }

    private protected override void Write(IEnumerable<Row> rows, Computer computer, string asked)
    {
        Row Of(string name, Row row) =>
            Cim.Class(name).Rows(computer).Find(it => Equals(it.Source, row.Source));
        WriteObject(rows.Select(it => new Row(new
        {
            ComputerName = computer.Name, InterfaceAlias = it["InterfaceAlias"],
            InterfaceIndex = it["InterfaceIndex"], InterfaceDescription = it["InterfaceAlias"],
            NetAdapter = Of("MSFT_NetAdapter", it), NetIPv4Interface = it,
            NetProfile = Of("MSFT_NetConnectionProfile", it),
            IPv4Address = Of("MSFT_NetIPAddress", it),
            IPv4DefaultGateway = (object)null, DNSServer = (object)null,
        }).ToObject()), true);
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
        var ping = WindowsPrograms.Ping(ComputerName);
        var answers = ping?.Item2 == true;
        var listens = answers && port is { } it
            && (it == ClusterPort ? computer?.RunsService == true : Ports.Contains(it));
        var succeeded = port == null ? answers : listens;
        if (!succeeded) { WriteWarning($"No machine of a lab answers at {ComputerName} {port}"); }
        WriteObject(Lab.Same(InformationLevel, "Quiet") ? succeeded : new Row(new
        {
            ComputerName, RemoteAddress = ping?.Item1,
            RemotePort = port ?? 0, PingSucceeded = answers, TcpTestSucceeded = listens,
        }).ToObject());
    }
}
