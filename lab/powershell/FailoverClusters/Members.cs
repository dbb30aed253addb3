// Nodes: paused, started, stopped, added and removed; and the cluster as a whole.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;
using System.Text.Json.Nodes;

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
    /// As long as a drain is waited for.
    const int Patience = 3600;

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
            var words = new List<object> { "node", node.Name };
            if (drains && TargetNode != null)
            {
                words.AddRange(new object[] { "to", seen.Node(TargetNode).Name });
            }
            if (drains && Wait) { words.AddRange(new object[] { "wait", Patience }); }
            seen.Lab.Order(drains ? "drain" : "pause", words.ToArray());
            var now = seen.Lab.Look().Node(node.Name);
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
            seen.Lab.Order("resume", "node", node.Name, "failback", back);
            WriteObject(seen.Lab.Look().Node(node.Name));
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
        var step = new JsonObject { ["do"] = "start", ["node"] = Json.Of(names) };
        if (ForceQuorum) { step["force-quorum"] = true; }
        if (PreventQuorum) { step["prevent-quorum"] = true; }
        if (ClearQuarantine) { step["clear-quarantine"] = true; }
        var now = Members.Change(lab, "start", names, Wait, step);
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
            // The last one takes the cluster with it, and then nobody can be asked.
            if (!seen.Lab.Look().Nodes.Any(it => it.IsUp && !it.Equals(node)))
            {
                Members.Do(seen.Lab, "stop", node.Name);
                return;
            }
            var now = Members.Change(seen.Lab, "stop", new[] { node.Name }, Wait);
            WriteObject(now.Node(node.Name));
        });
    }
}

static class Members
{
    internal static void Do(Lab lab, string verb, params string[] nodes) =>
        lab.Step(new JsonObject { ["do"] = verb, ["node"] = Json.Of(nodes) });

    /// Starts or stops nodes, and shows how things are once all members know.
    internal static Snapshot Change(
        Lab lab, string verb, string[] nodes, int wait, JsonObject step = null)
    {
        step ??= new JsonObject { ["do"] = verb, ["node"] = Json.Of(nodes) };
        var until = new JsonObject { ["action"] = verb, ["nodes"] = Json.Of(nodes) };
        var answer = wait == 0 ? lab.Step(step) : lab.Step(step, "wait", wait, "until", until);
        return answer["snapshot"] is { } now ? new Snapshot(lab, now) : lab.Look();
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
        {
            var add = new JsonObject { ["do"] = "add", ["node"] = name };
            WriteObject(Members.Change(lab, "start", new[] { name }, Wait, add).Node(name));
        });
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
            if (Agreed(node.Name, Force)) { Members.Do(seen.Lab, "evict", node.Name); }
        });
    }
}

[Cmdlet("Start", "Cluster")]
[OutputType(typeof(Cluster))]
public class StartClusterCommand : PSCmdlet
{
    [Parameter(Position = 0)]
    [Alias("Cluster")]
    public string Name { get; set; }

    [Parameter]
    public int Wait { get; set; } = 300;

    [Parameter]
    [Alias("ips")]
    public SwitchParameter IgnorePersistentState { get; set; }

    protected override void ProcessRecord()
    {
        var lab = Lab.OfNodes(Name);
        var down = lab.Machines("stopped").ToArray();
        var now = down.Length == 0
            ? lab.Look() : Members.Change(lab, "start", down, Math.Max(Wait, 1));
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
        Members.Do(seen.Lab, "stop", up.ToArray());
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
        seen.Lab.Step(new JsonObject { ["do"] = "update-functional-level" });
        WriteObject(seen.Lab.Look().Cluster);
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
