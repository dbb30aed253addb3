// Nodes: paused, started, stopped, added and removed; and the cluster as a whole.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// A cmdlet about nodes: those that are named, or the one that the shell stands for.
public abstract class NodesCommand : SettlingCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    internal List<ClusterNode> Chosen(Snapshot seen)
    {
        var names = Input is ClusterNode one ? new[] { one.Name } : Names(Name);
        return Named(
            seen.Nodes, names ?? new[] { Here(seen) },
            name => seen.Missing("node", name, 5042)).ToList();
    }
}

[Cmdlet("Suspend", "ClusterNode", SupportsShouldProcess = true)]
[OutputType(typeof(ClusterNode))]
public class SuspendClusterNodeCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    [Parameter(Position = 1)]
    public string TargetNode { get; set; }

    [Parameter]
    public SwitchParameter Drain { get; set; }

    [Parameter]
    public SwitchParameter ForceDrain { get; set; }

    [Parameter]
    public SwitchParameter Wait { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var names = Input is ClusterNode one ? new[] { one.Name } : Names(Name);
        var nodes = Named(
            seen.Nodes, names ?? new[] { Here(seen) },
            name => seen.Missing("node", name, 5042));
        Each(nodes, node =>
        {
            if (!ShouldProcess(node.Name)) { return; }
            var drains = Drain || ForceDrain || TargetNode != null;
            var to = TargetNode == null ? null : seen.Node(TargetNode).Name;
            var pause = drains
                ? Operation.DrainNode(node.Name, to) : Operation.PauseNode(node.Name);
            var now = seen.Lab.Change(pause, Wait ? SettlingCommand.DefaultTimeout : 0)
                .Node(node.Name);
            // Whoever waits is about to restart the node, with whatever is still on it.
            if (drains && Wait && now.DrainStatus == ClusterNodeDrainStatus.Failed)
            {
                throw new ClusterCmdletException(
                    $"'{node}' is paused, but not every group could leave it.");
            }
            WriteObject(now);
        });
    }
}

[Cmdlet("Resume", "ClusterNode", SupportsShouldProcess = true)]
[OutputType(typeof(ClusterNode))]
public class ResumeClusterNodeCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    /// Policy: groups come back as their AutoFailbackType says.
    [Parameter(Position = 1)]
    public ResumeClusterNodeFailbackType Failback { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var names = Input is ClusterNode one ? new[] { one.Name } : Names(Name);
        var nodes = Named(
            seen.Nodes, names ?? new[] { Here(seen) },
            name => seen.Missing("node", name, 5042));
        Each(nodes, node =>
        {
            if (!ShouldProcess(node.Name)) { return; }
            var back = Failback == ResumeClusterNodeFailbackType.Immediate;
            WriteObject(seen.Lab.Change(Operation.ResumeNode(node.Name, back)).Node(node.Name));
        });
    }
}

[Cmdlet("Start", "ClusterNode")]
[OutputType(typeof(ClusterNode))]
public class StartClusterNodeCommand : NodesCommand
{
    [Parameter]
    [Alias("fq", "FixQuorum")]
    public SwitchParameter ForceQuorum { get; set; }

    [Parameter]
    [Alias("pq")]
    public SwitchParameter PreventQuorum { get; set; }

    [Parameter]
    [Alias("cq")]
    public SwitchParameter ClearQuarantine { get; set; }

    [Parameter]
    [Alias("ips")]
    public SwitchParameter IgnorePersistentState { get; set; }

    protected override void Run()
    {
        var lab = Lab.OfNodes(Cluster ?? (Input as ClusterNode)?.Cluster.Name);
        var names = Input is ClusterNode one ? new[] { one.Name } : Names(Name);
        names ??= new[] { Environment.GetEnvironmentVariable("COMPUTERNAME") };
        var options = new (bool On, StartOption? Option)[]
        {
            (ForceQuorum, StartOption.ForceQuorum), (PreventQuorum, StartOption.PreventQuorum),
            (ClearQuarantine, StartOption.ClearQuarantine),
        }.Where(it => it.On).Select(it => it.Option).ToList();
        if (options.Count > 1)
        {
            throw new ClusterCmdletException(
                "Give only one of -ForceQuorum, -PreventQuorum and -ClearQuarantine.",
                category: ErrorCategory.InvalidArgument, code: 87);
        }
        var now = Settle(lab, Operation.StartNodes(names, options.FirstOrDefault()));
        Each(names, name => WriteObject(now.Node(name)));
    }
}

[Cmdlet("Stop", "ClusterNode", SupportsShouldProcess = true)]
[OutputType(typeof(ClusterNode))]
public class StopClusterNodeCommand : NodesCommand
{
    protected override void Run()
    {
        var seen = Look();
        Each(Chosen(seen), node =>
        {
            if (!ShouldProcess(node.Name)) { return; }
            var stop = Operation.StopNodes([node.Name]);
            // The last one takes the cluster with it, and then nobody can be asked.
            if (!seen.Lab.Look().Nodes.Any(it => it.IsUp && !it.Equals(node)))
            {
                seen.Lab.Run(stop);
                return;
            }
            WriteObject(Settle(seen.Lab, stop).Node(node.Name));
        });
    }
}

[Cmdlet("Add", "ClusterNode")]
[OutputType(typeof(ClusterNode))]
public class AddClusterNodeCommand : NodesCommand
{
    [Parameter]
    public SwitchParameter NoStorage { get; set; }

    protected override void Run()
    {
        var lab = Look().Lab;
        Each(Names(Name) ?? throw GetClusterOwnerNodeCommand.Unnamed(), name =>
            WriteObject(Settle(lab, Operation.AddNodes([name])).Node(name)));
    }
}

[Cmdlet("Remove", "ClusterNode", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
public class RemoveClusterNodeCommand : NodesCommand
{
    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    public SwitchParameter CleanupDisks { get; set; }

    [Parameter]
    public SwitchParameter IgnoreStorageConnectivityLoss { get; set; }

    protected override void Run()
    {
        var seen = Look();
        Each(Chosen(seen), node =>
        {
            if (Agreed(node.Name, Force)) { seen.Lab.Run(Operation.EvictNodes([node.Name])); }
        });
    }
}

[Cmdlet("Start", "Cluster")]
[OutputType(typeof(Cluster))]
public class StartClusterCommand : ReportingCommand
{
    [Parameter(Position = 0)]
    [Alias("Cluster")]
    public string Name { get; set; }

    [Parameter]
    public int Wait { get; set; } = 300;

    [Parameter]
    [Alias("ips")]
    public SwitchParameter IgnorePersistentState { get; set; }

    protected override void Run()
    {
        var lab = Lab.OfNodes(Name);
        var down = lab.Status().Nodes.Where(it => it.Machine == MachineState.Stopped)
            .Select(it => it.Name).ToArray();
        var now = down.Length == 0
            ? lab.Look() : lab.Change(Operation.StartNodes(down), Math.Max(Wait, 1));
        WriteObject(now.Cluster);
    }
}

[Cmdlet("Stop", "Cluster", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
public class StopClusterCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    [Alias("Name")]
    public override string Cluster { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    public int Wait { get; set; }

    protected override void Run()
    {
        var seen = Look();
        if (!Agreed(seen.Cluster.Name, Force)) { return; }
        var up = seen.Nodes.Where(it => it.IsUp).Select(it => it.Name);
        seen.Lab.Run(Operation.StopNodes([.. up]));
    }
}

[Cmdlet("Update", "ClusterFunctionalLevel", SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(Cluster))]
public class UpdateClusterFunctionalLevelCommand : ClusterCommand
{
    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override void Run()
    {
        var seen = Look();
        if (!Agreed(seen.Cluster.Name, Force)) { return; }
        WriteObject(seen.Lab.Change(Operation.UpdateFunctionalLevel()).Cluster);
    }
}

[Cmdlet("Set", "ClusterLog")]
[OutputType(typeof(Cluster))]
public class SetClusterLogCommand : ClusterCommand
{
    [Parameter]
    public int? Level { get; set; }

    [Parameter]
    public int? Size { get; set; }

    protected override void Run()
    {
        var cluster = Look().Cluster;
        if (Level is int level) { cluster.ClusterLogLevel = (uint)level; }
        if (Size is int size) { cluster.ClusterLogSize = (uint)size; }
        WriteObject(cluster);
    }
}
