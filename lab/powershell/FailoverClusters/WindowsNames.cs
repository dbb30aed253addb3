// Cmdlets that say what a computer is called, and what a name stands for.
using System;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// As on Windows, these are the properties of CIM classes, with a prefix for each class.
[Cmdlet("Get", "ComputerInfo"), Alias("gin")]
public class GetComputerInfoCommand : ReportingCommand
{
    static readonly (string Prefix, string Class)[] Parts =
        [("Bios", "Win32_BIOS"), ("Cs", "Win32_ComputerSystem"), ("Os", "Win32_OperatingSystem")];

    [Parameter(Position = 0, ValueFromPipeline = true)]
    public string[] Property { get; set; }

    protected override void Run()
    {
        var computer = Computer.Reach(".");
        var all = new Row(new
        {
            WindowsProductName = computer.Caption["Microsoft ".Length..],
            WindowsInstallationType = "Server", OsName = computer.Caption,
            OsUptime = DateTime.Now - computer.BootTime, OsProductType = "Server",
            CsDomainRole = computer.Domain == null ? "StandaloneServer" : "MemberServer",
            OsArchitecture = "64-bit", TimeZone = TimeZoneInfo.Local.DisplayName,
        });
        foreach (var (prefix, name) in Parts)
        {
            foreach (var it in Cim.Class(name).Rows(computer)[0])
            {
                all.TryAdd(prefix + it.Key, it.Value);
            }
        }
        Each(Property ?? [], name => _ = all.Keys.Any(it => ComputerCommand.Like(it, name))
            ? name : throw Absent.Because($"property '{name}' of a computer"));
        WriteObject(all.Only(Property).ToObject());
    }
}

/// Answers from the state of the labs, and asks no name server.
[Cmdlet("Resolve", "DnsName")]
public class ResolveDnsNameCommand : ReportingCommand
{
    /// DNS_ERROR_RCODE_NAME_ERROR.
    const int NameError = 9003;
    const string OneSource = "names are looked up in the state of the lab";

    [Parameter(Position = 0, Mandatory = true, ValueFromPipeline = true)]
    public string Name { get; set; }

    [Parameter(Position = 1)]
    public string Type { get; set; }

    [Parameter]
    [NoEffect(OneSource)]
    public string[] Server { get; set; }

    [Parameter]
    [NoEffect(OneSource, Quiet = true)]
    public SwitchParameter DnsOnly { get; set; }

    [Parameter]
    [NoEffect(OneSource, Quiet = true)]
    public SwitchParameter NoHostsFile { get; set; }

    [Parameter]
    [NoEffect(OneSource, Quiet = true)]
    public SwitchParameter QuickTimeout { get; set; }

    protected override void Run()
    {
        var entry = Hosts.Find(Name) ?? throw new ClusterCmdletException(
            $"No running lab has the name or address '{Name}'.",
            "DNS_ERROR_RCODE_NAME_ERROR", ErrorCategory.ResourceUnavailable, NameError);
        var has = entry.Addresses.Contains(Name) ? "PTR" : "A";
        if (Type?.ToUpperInvariant() is not (null or "A_AAAA" or "ANY" or "ALL")
            && !Lab.Same(Type, has))
        {
            throw Absent.Because($"record of type {Type} for '{Name}'");
        }
        var reverse = string.Join(".", Name.Split('.').AsEnumerable().Reverse()) + ".in-addr.arpa";
        var records = has == "PTR"
            ? [new Row(new { Name = reverse, NameHost = entry.FullName })]
            : entry.Addresses.Select(it =>
                new Row(new { Name = entry.FullName, IPAddress = it, IP4Address = it }));
        var kind = new Row(new { Type = has, QueryType = has, Section = "Answer" });
        WriteObject(records.Select(it => kind.ToObject(it.ToObject())), true);
    }
}
