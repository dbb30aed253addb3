// Nodes: paused, started, stopped, added and removed; and the cluster as a whole.
using System.Collections.Generic;
using System.Collections.Specialized;
using System.IO;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// A cmdlet about nodes: those that are named, or the one that the shell stands for.
public abstract class NodesCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    internal List<ClusterNode> Chosen(Snapshot seen) => [.. Named(
        seen.Nodes, (Given<ClusterNode>(Name) ?? [Here(seen)]).Select(it => it.Split('.')[0]),
        name => seen.Missing("node", name, 5042))];

    /// The machines that are meant, which need not be members.
    internal string[] Machines =>
        Given<ClusterNode>(Name) ?? [Lab.Setting("COMPUTERNAME") ?? throw Invalid("Name a node.")];
}

/// A cmdlet that changes which nodes are members, and by default waits for it.
public abstract class MembershipCommand : NodesCommand
{
    [Parameter]
    [ValidateRange(0, int.MaxValue)]
    public int Wait { get; set; } = SettlingCommand.DefaultTimeout;
}

[Cmdlet("Suspend", "ClusterNode", SupportsShouldProcess = true)]
[OutputType(typeof(ClusterNode))]
public class SuspendClusterNodeCommand : NodesCommand
{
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
        Each(Chosen(seen), node =>
        {
            if (!ShouldProcess(node.Name)) { return; }
            var drains = Drain || ForceDrain || TargetNode != null;
            var to = TargetNode == null ? null : seen.Node(TargetNode).Name;
            var pause = drains
                ? Operation.DrainNode(node.Name, to) : Operation.PauseNode(node.Name);
            if (ForceDrain)
            {
                WarnNoEffect(nameof(ForceDrain), "it drains, but stops no group that cannot move");
            }
            var now = Settle(seen.Lab, pause, Wait ? SettlingCommand.DefaultTimeout : 0)
                .Node(node.Name);
            WriteObject(now);
        });
    }
}

[Cmdlet("Resume", "ClusterNode", SupportsShouldProcess = true)]
[OutputType(typeof(ClusterNode))]
public class ResumeClusterNodeCommand : NodesCommand
{
    [Parameter(Position = 1)]
    public ResumeClusterNodeFailbackType Failback { get; set; }

    protected override void Run()
    {
        var seen = Look();
        Each(Chosen(seen), node =>
        {
            if (!ShouldProcess(node.Name)) { return; }
            WriteObject(seen.Lab.Change(node.Resume(Failback)).Node(node.Name));
        });
    }
}

[Cmdlet("Start", "ClusterNode")]
[OutputType(typeof(ClusterNode))]
public class StartClusterNodeCommand : MembershipCommand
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
    [NoEffect("groups always return to their persistent state")]
    public SwitchParameter IgnorePersistentState { get; set; }

    protected override void Run()
    {
        var options = new (bool On, StartOption? Option)[]
        {
            (ForceQuorum, StartOption.ForceQuorum), (PreventQuorum, StartOption.PreventQuorum),
            (ClearQuarantine, StartOption.ClearQuarantine),
        }.Where(it => it.On).Select(it => it.Option).ToList();
        if (options.Count > 1)
        {
            throw Invalid("Give only one of -ForceQuorum, -PreventQuorum and -ClearQuarantine.");
        }
        var machines = new List<Computer>();
        Each(Machines, name => machines.Add(Computer.Reach(name)));
        if (machines.Count == 0) { return; }
        var lab = (Input as ClusterObject)?.Seen.Lab
            ?? (Cluster == null ? machines[0].Lab : Lab.OfNodes(Cluster));
        string[] names = [.. machines.Select(it => it.Name)];
        if (Start(lab, names, options.FirstOrDefault(), Wait) is { } now)
        {
            Each(names, name => WriteObject(now.Node(name)));
        }
    }
}

[Cmdlet("Stop", "ClusterNode", SupportsShouldProcess = true)]
[OutputType(typeof(ClusterNode))]
public class StopClusterNodeCommand : MembershipCommand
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
            WriteObject(Settle(seen.Lab, stop, Wait).Node(node.Name));
        });
    }
}

[Cmdlet("Add", "ClusterNode")]
[OutputType(typeof(ClusterNode))]
public class AddClusterNodeCommand : MembershipCommand
{
    [Parameter]
    [NoEffect("adding a node never adds disks")]
    public SwitchParameter NoStorage { get; set; }

    protected override void Run()
    {
        var lab = Look().Lab;
        Each(Machines, name =>
        {
            var known = Lab.Machine(name).Node;
            var server = known?.Name ?? name.Split('.')[0];
            try { WriteObject(Settle(lab, Operation.AddNodes([server]), Wait).Node(server)); }
            // Without a number it is the lab that does not know the name.
            catch (ClusterCmdletException error) when (error.Code == 0 && known == null)
            {
                throw new ClusterCmdletException(
                    $"'{name}' is neither an evicted node nor a spare server of the lab file.",
                    "ClusterObjectNotFound", ErrorCategory.ObjectNotFound, 5042);
            }
        });
    }
}

[Cmdlet("Remove", "ClusterNode", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
public class RemoveClusterNodeCommand : MembershipCommand
{
    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    [NoEffect("there is no Storage Spaces Direct")]
    public SwitchParameter CleanupDisks { get; set; }

    [Parameter]
    [NoEffect("every node sees all disks")]
    public SwitchParameter IgnoreStorageConnectivityLoss { get; set; }

    protected override void Run()
    {
        var seen = Look();
        Each(Chosen(seen), node =>
        {
            if (!Agreed(node.Name, Force)) { return; }
            Settle(seen.Lab, Operation.EvictNodes([node.Name]), Wait);
        });
    }
}

/// Removes what an eviction has left on a node that was down.
[Cmdlet("Clear", "ClusterNode", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
public class ClearClusterNodeCommand : NodesCommand
{
    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    [NoEffect("there is no Storage Spaces Direct")]
    public SwitchParameter CleanupDisks { get; set; }

    [Parameter]
    [NoEffect("there is nothing to wait for")]
    public int Wait { get; set; }

    protected override void Run() => Each(Machines, name =>
    {
        var computer = Computer.Reach(name);
        if (!Agreed(computer.Name, Force) || computer.Node == null) { return; }
        var seen = Cluster == null ? computer.AnyView : Lab.Find(Cluster);
        if (seen == null || seen.NodeOrNone(computer.Name) != null)
        {
            throw Absent.Because(
                $"way to clear '{name}' before its eviction; use Remove-ClusterNode");
        }
        seen.Lab.Run(Operation.ClearNodes([computer.Name]));
    });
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
    [NoEffect("groups always return to their persistent state")]
    public SwitchParameter IgnorePersistentState { get; set; }

    protected override void Run()
    {
        var lab = Lab.OfNodes(Name);
        var stopped = lab.Status().Nodes.Where(it => it.Machine == MachineState.Stopped).ToList();
        // An evicted node has no cluster database. A stopped cluster cannot be asked for its nodes.
        bool HasDatabase(NodeStatus it) => File.Exists(lab.NodeFolder(it.Name) + "/CLUSDB");
        if (lab.Status().Nodes.Any(HasDatabase)) { stopped = stopped.FindAll(HasDatabase); }
        if (Start(lab, [.. stopped.Select(it => it.Name)], null, Wait) is { } now)
        {
            WriteObject(now.Cluster);
        }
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
        var up = seen.Nodes.Where(it => it.Info.Machine == MachineState.Running);
        seen.Lab.Run(Operation.StopNodes([.. up.Select(it => it.Name)]), Wait);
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
