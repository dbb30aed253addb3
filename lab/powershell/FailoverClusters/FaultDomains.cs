// The cmdlets of fault domains. Those of Windows are generated from CIM, hence their parameters.
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// A cmdlet that Windows generates from a CIM class.
public abstract class GeneratedCommand : ReportingCommand
{
    /// The name of a cluster or of one of its nodes.
    [Parameter]
    [Alias("Session")]
    public PSObject[] CimSession { get; set; }

    [Parameter]
    [NoEffect("one cluster is asked at a time")]
    public int ThrottleLimit { get; set; }

    [Parameter]
    [NoEffect("the cmdlet runs in the foreground")]
    public SwitchParameter AsJob { get; set; }

    /// The computers of CimSession; null stands for this one.
    private protected IEnumerable<string> Computers =>
        CimSession?.Select(it => (it?.Properties["ComputerName"]?.Value ?? it)?.ToString()) ?? [null];
}

public abstract class TopologyCommand : GeneratedCommand
{
    [Parameter]
    [NoEffect("no flags are documented")]
    public uint Flags { get; set; }

    private protected abstract void Run(Topology tree);

    protected override void Run()
    {
        var seen = Lab.Find(Computers.FirstOrDefault());
        if (seen.IsBefore2016) { throw Absent.Because("fault domains before generation 2016"); }
        Run(new Topology(seen));
    }
}

/// A cmdlet for fault domains that are named, or come through the pipeline.
public abstract class FaultDomainCommand : TopologyCommand
{
    [Parameter(Position = 0)]
    public string[] Name { get; set; }

    [Parameter]
    public string[] Id { get; set; }

    [Parameter(ValueFromPipeline = true)]
    public ClusterFaultDomain[] InputObject { get; set; }

    private protected List<ClusterFaultDomain> Chosen(Topology tree)
    {
        var named = InputObject?.Select(it => tree.Named(it.Name))
            ?? Name?.SelectMany(name => Fitting(tree, name)) ?? tree.All;
        return named.Where(it => Id?.Contains(it.Id) ?? true).DistinctBy(it => it.Name).ToList();
    }

    static IEnumerable<ClusterFaultDomain> Fitting(Topology tree, string name) =>
        WildcardPattern.ContainsWildcardCharacters(name)
            ? tree.All.Where(it => WildcardPattern.Get(name, WildcardOptions.IgnoreCase)
                .IsMatch(it.Name))
            : new[] { tree.Named(name) };
}

[Cmdlet("Get", "ClusterFaultDomain")]
[OutputType(typeof(ClusterFaultDomain))]
public class GetClusterFaultDomainCommand : FaultDomainCommand
{
    [Parameter]
    [Alias("FaultDomainType")]
    public FaultDomainType[] Type { get; set; }

    private protected override void Run(Topology tree) =>
        WriteObject(Chosen(tree).Where(it => Type?.Contains(it.Type) ?? true), true);
}

[Cmdlet("New", "ClusterFaultDomain")]
[OutputType(typeof(ClusterFaultDomain))]
public class NewClusterFaultDomainCommand : TopologyCommand
{
    [Parameter(Mandatory = true)]
    public string Name { get; set; }

    [Parameter(Mandatory = true)]
    [Alias("Type")]
    public FaultDomainType FaultDomainType { get; set; }

    [Parameter]
    [Alias("Parent")]
    public string FaultDomain { get; set; }

    [Parameter]
    public string Description { get; set; }

    [Parameter]
    public string Location { get; set; }

    private protected override void Run(Topology tree)
    {
        var domain = Api.FaultDomain.Of(
            name: Name, kind: Topology.Kind(FaultDomainType.ToString()), parent: FaultDomain,
            description: Description, location: Location);
        WriteObject(tree.Change(Operation.CreateFaultDomain(domain)).Named(Name));
    }
}

[Cmdlet("Set", "ClusterFaultDomain")]
public class SetClusterFaultDomainCommand : FaultDomainCommand
{
    [Parameter]
    public string NewName { get; set; }

    [Parameter]
    [Alias("Parent")]
    public string FaultDomain { get; set; }

    [Parameter]
    public string Description { get; set; }

    [Parameter]
    public string Location { get; set; }

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    private protected override void Run(Topology tree) => Each(Chosen(tree), domain =>
    {
        var moves = MyInvocation.BoundParameters.ContainsKey(nameof(FaultDomain));
        var now = tree.Change(Operation.SetFaultDomain(
            domain.Name, newName: NewName, parent: moves ? FaultDomain ?? "" : null,
            description: Description, location: Location));
        if (PassThru) { WriteObject(now.Named(NewName ?? domain.Name)); }
    });
}

[Cmdlet("Remove", "ClusterFaultDomain", SupportsShouldProcess = true)]
public class RemoveClusterFaultDomainCommand : FaultDomainCommand
{
    [Parameter]
    public SwitchParameter PassThru { get; set; }

    private protected override void Run(Topology tree) => Each(Chosen(tree), domain =>
    {
        if (!ShouldProcess(domain.Name)) { return; }
        tree.Change(Operation.DeleteFaultDomain(domain.Name));
        if (PassThru) { WriteObject(domain); }
    });
}

[Cmdlet("Get", "ClusterFaultDomainXML")]
[OutputType(typeof(string))]
public class GetClusterFaultDomainXmlCommand : TopologyCommand
{
    private protected override void Run(Topology tree) => WriteObject(tree.ToXml());
}

[Cmdlet("Set", "ClusterFaultDomainXML")]
public class SetClusterFaultDomainXmlCommand : TopologyCommand
{
    [Parameter(Position = 0, Mandatory = true, ValueFromPipeline = true)]
    public string XML { get; set; }

    private protected override void Run(Topology tree) =>
        tree.Change(Operation.ReplaceFaultDomains(tree.FromXml(XML)));
}
