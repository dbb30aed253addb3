// What groups are made of: resources, what they depend on, and who may own them.
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

static class Structure
{
    /// The resource that a cmdlet is about.
    internal static ManagedResource Resource(Snapshot seen, object input, string name) =>
        input is ManagedResource one ? seen.Resource(one.Id)
        : (name ?? input as string) is { } given ? seen.Resource(given)
        : throw GetClusterOwnerNodeCommand.Unnamed();

    internal static void Delete(ClusterGroup group, bool withResources)
    {
        var lab = group.Seen.Lab;
        if (withResources && group.State != ClusterGroupState.Offline)
        {
            lab.Run(Operation.OfflineGroup(group.Name), Lab.StepTimeout);
        }
        lab.Run(Operation.DeleteGroup(group.Name, withResources));
    }

    /// Those that can do with another provider instead no longer depend on this one.
    internal static void Dispense(ManagedResource provider)
    {
        var all = provider.Seen.Lab.Look().Resources;
        foreach (var one in all.Where(it => it.OwnerGroup.Equals(provider.OwnerGroup)))
        {
            var items = one.Info.Depends
                .Select(any => any.Select(it => $"[{it}]").ToList()).ToList();
            if (items.Count(any => any.Count > 1 && any.Remove($"[{provider.Name}]")) > 0)
            {
                var left = items.Select(any => "(" + string.Join(" or ", any) + ")");
                one.Set("DependencyExpression", string.Join(" and ", left));
            }
        }
    }

    /// Brings the possible owners of a resource to what is wanted.
    internal static void Own(ManagedResource resource, ICollection<string> wanted)
    {
        var now = resource.Info.PossibleOwners;
        void Change(IEnumerable<string> nodes, bool remove)
        {
            if (!nodes.Any()) { return; }
            resource.Seen.Lab.Run(Operation.SetPossibleOwners(resource.Path, [.. nodes], remove));
        }
        // One more comes before one less, so that there is always somebody.
        Change(wanted.Except(now), remove: false);
        Change(now.Except(wanted), remove: true);
    }
}

[Cmdlet("Add", "ClusterResource")]
[OutputType(typeof(ClusterResource))]
public class AddClusterResourceCommand : ClusterCommand
{
    [Parameter(Position = 0, Mandatory = true)]
    public string Name { get; set; }

    [Parameter(Position = 1)]
    public string Group { get; set; }

    [Parameter(Position = 2, Mandatory = true)]
    [Alias("ResType", "Type")]
    public string ResourceType { get; set; }

    [Parameter]
    public SwitchParameter SeparateMonitor { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var name = (Input as ClusterGroup)?.Id ?? Group;
        var group = seen.Group(name ?? throw GetClusterOwnerNodeCommand.Unnamed());
        var type = seen.Type(ResourceType);
        var made = seen.Lab.Change(Operation.CreateResource(group.Name, Name, type.Name))
            .Resource(group.Name + "/" + Name);
        if (SeparateMonitor) { made.SeparateMonitor = true; }
        WriteObject(made);
    }
}

[Cmdlet("Remove", "ClusterResource", SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.High)]
public class RemoveClusterResourceCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var names = Given<ManagedResource>(Name);
        var resources = Named(
            seen.Resources, names ?? throw GetClusterOwnerNodeCommand.Unnamed(),
            name => seen.Missing("resource", name, 5007));
        Each(resources, resource =>
        {
            if (!Agreed(resource.Name, Force)) { return; }
            Structure.Dispense(resource);
            if (resource.State != ClusterResourceState.Offline)
            {
                seen.Lab.Run(Operation.OfflineResource(resource.Path), Lab.StepTimeout);
            }
            seen.Lab.Run(Operation.DeleteResource(resource.Path));
        });
    }
}

[Cmdlet("Move", "ClusterResource")]
[OutputType(typeof(ClusterResource))]
public class MoveClusterResourceCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public string Name { get; set; }

    [Parameter(Position = 1)]
    public string Group { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var resource = Structure.Resource(seen, Input, Name);
        var group = seen.Group(Group);
        var move = Operation.MoveResource(resource.Path, group.Name);
        WriteObject(resource.In(seen.Lab.Change(move)));
    }
}

/// Has one resource depend on another, or no longer.
public abstract class DependencyCommand : ClusterCommand
{
    /// ERROR_DEPENDENCY_ALREADY_EXISTS.
    const int AlreadyExists = 5003;

    [Parameter(Position = 0)]
    public string Resource { get; set; }

    [Parameter(Position = 1)]
    public string Provider { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var resource = Structure.Resource(seen, Input, Resource);
        var remove = this is RemoveClusterResourceDependencyCommand;
        if (remove && !ShouldProcess(resource.Name)) { return; }
        var provider = (seen.Resources.Find(it =>
            it.Info.Group == resource.Info.Group && it.Answers(Provider))
            ?? seen.Resource(Provider)).Name;
        try { seen.Lab.Run(Operation.SetDependency(resource.Path, provider, remove)); }
        // In a lab a network name depends on its addresses before a script says so.
        catch (ClusterCmdletException error)
            when (error.Code == AlreadyExists && resource.ResourceType.Equals("Network Name")) { }
        WriteObject(resource.In(seen.Lab.Look()));
    }
}

[Cmdlet("Add", "ClusterResourceDependency")]
[OutputType(typeof(ClusterResource))]
public class AddClusterResourceDependencyCommand : DependencyCommand { }

[Cmdlet("Remove", "ClusterResourceDependency", SupportsShouldProcess = true)]
[OutputType(typeof(ClusterResource))]
public class RemoveClusterResourceDependencyCommand : DependencyCommand { }

[Cmdlet("Set", "ClusterResourceDependency")]
public class SetClusterResourceDependencyCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public string Resource { get; set; }

    [Parameter(Position = 1)]
    public string Dependency { get; set; }

    protected override void Run() => Structure.Resource(Look(), Input, Resource)
        .Set("DependencyExpression", Dependency ?? "");
}

[Cmdlet("Set", "ClusterOwnerNode")]
public class SetClusterOwnerNodeCommand : ClusterCommand
{
    [Parameter(Position = 0, Mandatory = true), AsNames]
    public StringCollection Owners { get; set; }

    [Parameter]
    public string Group { get; set; }

    [Parameter]
    public string Resource { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var nodes = (Names(Owners) ?? new string[0]).Select(seen.Node).ToList();
        if (Input is ClusterGroup || Group != null)
        {
            // Nodes by their numbers, as the cluster keeps them.
            seen.Group((Input as ClusterGroup)?.Id ?? Group)
                .Set("PreferredOwners", nodes.Select(it => it.Id).ToArray());
            return;
        }
        var resource = Structure.Resource(seen, Input, Resource);
        Structure.Own(resource, nodes.Select(it => it.Name).ToList());
    }
}

[Cmdlet("Add", "ClusterResourceType")]
[OutputType(typeof(ClusterResourceType))]
public class AddClusterResourceTypeCommand : ClusterCommand
{
    [Parameter(Position = 0, Mandatory = true)]
    public string Name { get; set; }

    [Parameter(Position = 1, Mandatory = true)]
    public string Dll { get; set; }

    [Parameter(Position = 2)]
    public string DisplayName { get; set; }

    protected override void Run() => WriteObject(
        Look().Lab.Change(Operation.CreateResourceType(Name, Dll, DisplayName)).Type(Name));
}

[Cmdlet("Remove", "ClusterResourceType", SupportsShouldProcess = true)]
public class RemoveClusterResourceTypeCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    protected override void Run()
    {
        var seen = Look();
        Each(Given<ClusterResourceType>(Name) ?? throw GetClusterOwnerNodeCommand.Unnamed(), name =>
        {
            var type = seen.Type(name).Name;
            if (ShouldProcess(type)) { seen.Lab.Run(Operation.DeleteResourceType(type)); }
        });
    }
}
