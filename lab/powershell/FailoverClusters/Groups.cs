// Groups and resources: moved, started, stopped, made and deleted.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

[Cmdlet("Move", "ClusterGroup")]
[OutputType(typeof(ClusterGroup))]
public class MoveClusterGroupCommand : SettlingCommand
{
    [Parameter(Position = 0)]
    public string Name { get; set; }

    [Parameter(Position = 1)]
    public string Node { get; set; }

    [Parameter]
    public SwitchParameter IgnoreLocked { get; set; }

    internal virtual ClusterGroup Chosen(Snapshot seen) => Input switch
    {
        ClusterGroup group => seen.Group(group.Id),
        ManagedResource one => seen.Resource(one.Id).OwnerGroup,
        string name => seen.Group(name),
        _ when Name != null => seen.Group(Name),
        _ => throw GetClusterOwnerNodeCommand.Unnamed(),
    };

    protected override void Run()
    {
        var seen = Look();
        var group = Chosen(seen);
        // What is moved has come through the pipeline, so a first word says where to.
        var node = Node ?? (Input is ClusterGroup or ManagedResource or string ? Name : null);
        var to = node == null ? null : seen.Node(node).Name;
        WriteObject(Result(Settle(seen.Lab, Move(seen, group, to)), group));
    }

    private protected virtual Operation Move(Snapshot seen, ClusterGroup group, string to) =>
        Operation.MoveGroup(group.Name, ignoreLock: IgnoreLocked, to: to);

    internal virtual ClusterObject Result(Snapshot now, ClusterGroup group) =>
        now.Group(group.Id);
}

[Cmdlet("Move", "ClusterVirtualMachineRole")]
[OutputType(typeof(ClusterGroup))]
public class MoveClusterVirtualMachineRoleCommand : MoveClusterGroupCommand
{
    [Parameter]
    public Guid VMId { get; set; }

    [Parameter]
    public VmMigrationType MigrationType { get; set; } = VmMigrationType.Live;

    [Parameter]
    public SwitchParameter Cancel { get; set; }

    private protected override Operation Move(Snapshot seen, ClusterGroup group, string to) =>
        (IgnoreLocked ? null : Migration(seen, group, MigrationType, to))
        ?? base.Move(seen, group, to);

    /// Nothing for a role that moves like any group: a guest that does not run, or one of 2008,
    /// cannot migrate live.
    internal static Operation Migration(
        Snapshot seen, ClusterGroup group, VmMigrationType type, string to)
    {
        var runs = seen.Info.Resources.Any(
            it => it.Group == group.Name && it.Guest?.State == GuestState.Running);
        Api.MigrationType? kind = type switch
        {
            VmMigrationType.Quick => null,
            VmMigrationType.Live when seen.Info.Generation == "2008" => null,
            VmMigrationType.Live => Api.MigrationType.Live,
            VmMigrationType.TurnOff => Api.MigrationType.TurnOff,
            _ => Api.MigrationType.Shutdown,
        };
        return runs && kind is { } known
            ? Operation.MigrateVirtualMachine(group.Name, known, to) : null;
    }

    internal override ClusterGroup Chosen(Snapshot seen)
    {
        if (Cancel) { throw new ClusterCmdletException("No migration is under way."); }
        return VMId == Guid.Empty
            ? base.Chosen(seen)
            : Machines.Of(seen, VMId).FirstOrDefault()?.OwnerGroup
                ?? throw seen.Missing("virtual machine", VMId.ToString(), 5013);
    }
}

[Cmdlet("Move", "ClusterSharedVolume")]
[OutputType(typeof(ClusterSharedVolume))]
public class MoveClusterSharedVolumeCommand : MoveClusterGroupCommand
{
    internal override ClusterGroup Chosen(Snapshot seen) => Name == null || Input is ManagedResource
        ? base.Chosen(seen)
        : seen.Volumes.FirstOrDefault(it => it.Answers(Name))?.OwnerGroup
            ?? throw seen.Missing("cluster shared volume", Name, 5007);

    internal override ClusterObject Result(Snapshot now, ClusterGroup group) =>
        now.Volumes.First(it => it.OwnerGroup.Id == group.Id);
}

/// Brings groups online or takes them offline.
public abstract class SwitchGroupCommand : SettlingCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    [Parameter]
    [NoEffect("a lock only prevents moves")]
    public SwitchParameter IgnoreLocked { get; set; }

    private protected abstract Operation Switch(string name);

    protected override void Run()
    {
        var seen = Look();
        var names = Given<ClusterGroup>(Name);
        Each(names ?? throw GetClusterOwnerNodeCommand.Unnamed(), name =>
        {
            var group = seen.Group(name);
            WriteObject(Settle(seen.Lab, Switch(group.Name)).Group(group.Id));
        });
    }
}

[Cmdlet("Start", "ClusterGroup")]
[OutputType(typeof(ClusterGroup))]
public class StartClusterGroupCommand : SwitchGroupCommand
{
    [Parameter]
    [NoEffect("the group comes online on its owner")]
    public SwitchParameter ChooseBestNode { get; set; }

    private protected override Operation Switch(string name) => Operation.OnlineGroup(name);
}

[Cmdlet("Stop", "ClusterGroup")]
[OutputType(typeof(ClusterGroup))]
public class StopClusterGroupCommand : SwitchGroupCommand
{
    private protected override Operation Switch(string name) => Operation.OfflineGroup(name);
}

/// Brings resources online or takes them offline.
public abstract class SwitchResourceCommand : SettlingCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    [Parameter]
    [NoEffect("a lock only prevents moves")]
    public SwitchParameter IgnoreLocked { get; set; }

    private protected abstract Operation Switch(string name);

    protected override void Run()
    {
        var seen = Look();
        var names = Given<ManagedResource>(Name);
        Each(names ?? throw GetClusterOwnerNodeCommand.Unnamed(), name =>
        {
            var resource = seen.Resource(name);
            var now = Settle(seen.Lab, Switch(resource.Path));
            WriteObject(resource.In(now));
        });
    }
}

[Cmdlet("Start", "ClusterResource")]
[OutputType(typeof(ClusterResource))]
public class StartClusterResourceCommand : SwitchResourceCommand
{
    [Parameter]
    [NoEffect("the group comes online on its owner")]
    public SwitchParameter ChooseBestNode { get; set; }

    private protected override Operation Switch(string name) => Operation.OnlineResource(name);
}

[Cmdlet("Stop", "ClusterResource")]
[OutputType(typeof(ClusterResource))]
public class StopClusterResourceCommand : SwitchResourceCommand
{
    private protected override Operation Switch(string name) => Operation.OfflineResource(name);
}

[Cmdlet("Test", "ClusterResourceFailure")]
[OutputType(typeof(ClusterResource))]
public class TestClusterResourceFailureCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public string Name { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var resource = Structure.Resource(seen, Input, Name);
        WriteObject(resource.In(seen.Lab.Change(Operation.FailResource(resource.Path))));
    }
}

[Cmdlet("Add", "ClusterGroup")]
[OutputType(typeof(ClusterGroup))]
public class AddClusterGroupCommand : ClusterCommand
{
    [Parameter(Position = 0, Mandatory = true), AsNames]
    public StringCollection Name { get; set; }

    [Parameter(Position = 1)]
    [NoEffect("the type of a group follows from its resources")]
    public GroupType GroupType { get; set; } = GroupType.Unknown;

    protected override void Run()
    {
        var seen = Look();
        Each(Names(Name), name =>
            WriteObject(seen.Lab.Change(Operation.CreateGroup(name)).Group(name)));
    }
}

[Cmdlet("Remove", "ClusterGroup", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
public class RemoveClusterGroupCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    [Parameter]
    public Guid VMId { get; set; }

    [Parameter]
    public SwitchParameter RemoveResources { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var names = Given<ClusterGroup>(Name);
        var groups = VMId == Guid.Empty
            ? Named(
                seen.Groups, names ?? throw GetClusterOwnerNodeCommand.Unnamed(),
                name => seen.Missing("group", name, 5013))
            : Machines.Of(seen, VMId).Select(it => it.OwnerGroup);
        Each(groups, group =>
        {
            if (Agreed(group.Name, Force)) { Structure.Delete(group, RemoveResources); }
        });
    }
}
