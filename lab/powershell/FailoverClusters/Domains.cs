// Fault domains, as the lab file gives them to nodes, and who may use the cluster.
using System;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

[Cmdlet("Get", "ClusterFaultDomain")]
[OutputType(typeof(ClusterFaultDomain))]
public class GetClusterFaultDomainCommand : PSCmdlet
{
    [Parameter(Position = 0)]
    public string[] Name { get; set; }

    [Parameter]
    public string[] Id { get; set; }

    [Parameter]
    [Alias("FaultDomainType")]
    public FaultDomainType[] Type { get; set; }

    [Parameter]
    [Alias("Session")]
    public object[] CimSession { get; set; }

    [Parameter]
    public int ThrottleLimit { get; set; }

    [Parameter]
    public SwitchParameter AsJob { get; set; }

    internal static ClusterFaultDomain[] All(Snapshot seen)
    {
        string Site(ClusterNode node) => node.T("FaultDomain") ?? "";
        var sites = seen.Nodes.Where(it => Site(it) != "").GroupBy(Site);
        var domains = sites.Select(site => new ClusterFaultDomain
        {
            Name = site.Key,
            Type = FaultDomainType.Site,
            ParentName = "",
            ChildrenNames = site.Select(it => it.Name).ToArray(),
        });
        return domains.Concat(seen.Nodes.Select(node => new ClusterFaultDomain
        {
            Name = node.Name,
            Type = FaultDomainType.Node,
            ParentName = Site(node),
            ChildrenNames = Array.Empty<string>(),
        })).ToArray();
    }

    protected override void ProcessRecord()
    {
        try
        {
            var patterns = Name?.Select(it => new WildcardPattern(it, WildcardOptions.IgnoreCase));
            WriteObject(All(Lab.Find(null))
                .Where(it => patterns?.Any(one => one.IsMatch(it.Name)) ?? true)
                .Where(it => Type?.Contains(it.Type) ?? true), true);
        }
        catch (ClusterCmdletException error)
        {
            var id = error.Id ?? "Get-ClusterFaultDomain";
            WriteError(new ErrorRecord(error, id, error.Category, null));
        }
    }
}

[Cmdlet("Get", "ClusterFaultDomainXML")]
[OutputType(typeof(string))]
public class GetClusterFaultDomainXmlCommand : PSCmdlet
{
    protected override void ProcessRecord()
    {
        var domains = GetClusterFaultDomainCommand.All(Lab.Find(null));
        var sites = domains.Where(it => it.Type == FaultDomainType.Site);
        var free = domains.Where(it => it.Type == FaultDomainType.Node && it.ParentName == "");
        System.Xml.Linq.XElement Node(string name) =>
            new("Node", new System.Xml.Linq.XAttribute("Name", name));
        var topology = new System.Xml.Linq.XElement("Topology",
            sites.Select(it => new System.Xml.Linq.XElement(
                "Site", new System.Xml.Linq.XAttribute("Name", it.Name),
                it.ChildrenNames.Select(Node))),
            free.Select(it => Node(it.Name)));
        WriteObject(topology.ToString());
    }
}

/// Whoever runs a lab may do everything with it, and nobody else gets in.
[Cmdlet("Get", "ClusterAccess")]
[OutputType(typeof(ClusterAccessRule))]
public class GetClusterAccessCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public System.Collections.Specialized.StringCollection User { get; set; }

    protected override void Run()
    {
        Look();
        var wanted = Names(User);
        var own = Environment.UserName;
        if (wanted == null || wanted.Any(it => Lab.Same(it.Split('\\').Last(), own)))
        {
            WriteObject(new ClusterAccessRule
            {
                IdentityReference = own,
                AccessControlType = "Allow",
                ClusterRights = "Full",
            });
        }
    }
}

[Cmdlet("Update", "ClusterNetworkNameResource")]
[OutputType(typeof(ClusterResource))]
public class UpdateClusterNetworkNameResourceCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public System.Collections.Specialized.StringCollection Name { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var names = Input is ManagedResource one ? new[] { one.Id } : Names(Name);
        Each(names ?? throw GetClusterOwnerNodeCommand.Unnamed(), name =>
        {
            var resource = seen.Resource(name);
            seen.Lab.Order("repair", "resource", resource.Path);
            WriteObject(resource.In(seen.Lab.Look()));
        });
    }
}
