// Roles: a group with an address, a name and what clients reach there, in one step.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// A lab has no DHCP server: without an address a role takes the highest free one of the first
/// network that clients use, and of further ones until every node is on one of them.
public abstract class RoleCommand : SettlingCommand
{
    [Parameter(Position = 0)]
    public string Name { get; set; }

    [Parameter, AsNames]
    public StringCollection StaticAddress { get; set; }

    [Parameter, AsNames]
    public StringCollection IgnoreNetwork { get; set; }

    /// What the group is called where nobody says it.
    private protected abstract string Kind { get; }

    /// Makes what clients reach, with what it is started with; the name is there already.
    private protected abstract void Fill(Role role);

    private protected virtual StringCollection Disks => null;
    private protected virtual bool HasAddress => true;

    protected override void Run()
    {
        var seen = Look();
        var name = Name ?? Unused(seen);
        Role.Build(seen.Lab, name, role =>
        {
            var disks = Names(Disks) ?? Array.Empty<string>();
            foreach (var disk in disks) { role.Take(seen, disk); }
            if (HasAddress)
            {
                var addresses = Names(StaticAddress) ?? Free(seen);
                foreach (var address in addresses) { role.Address(seen, address); }
                role.Make(name, "Network Name");
            }
            else if (StaticAddress != null || IgnoreNetwork != null)
            {
                WarnNoEffect("StaticAddress or -IgnoreNetwork", "this role has no address");
            }
            Fill(role);
        });
        WriteObject(SettleNew(seen.Lab, Operation.OnlineGroup(name), Wait).Group(name));
    }

    string Unused(Snapshot seen)
    {
        var taken = seen.Groups.Select(it => it.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var names = Enumerable.Range(1, 1000).Select(it => it == 1 ? Kind : Kind + it);
        return names.First(it => !taken.Contains(it));
    }

    string[] Free(Snapshot seen)
    {
        var ignored = Names(IgnoreNetwork) ?? Array.Empty<string>();
        var networks = seen.Networks.Where(it => it.Role == ClusterNetworkRole.ClusterAndClient
            && !ignored.Any(name => it.Answers(name) || name.StartsWith(it.Address + "/")));
        var (addresses, covered) = (new List<string>(), new HashSet<string>());
        foreach (var network in networks)
        {
            var nodes = seen.Interfaces.Where(it => network.Equals(it.Network))
                .Select(it => it.Info.Node).ToList();
            if (!covered.IsSupersetOf(nodes)) { addresses.Add(network.FreeAddress()); }
            covered.UnionWith(nodes);
        }
        return addresses.Count > 0 ? [.. addresses] : throw new ClusterCmdletException(
            "No network is left that clients use. Specify -StaticAddress.");
    }
}

/// A group that is being made.
internal sealed class Role
{
    readonly Lab lab;
    readonly string group;

    /// The name and the disks of the group, for what depends on them.
    readonly List<string> providers = new();

    Role(Lab lab, string group) => (this.lab, this.group) = (lab, group);

    internal string Name => group;

    /// Makes a group with all its resources, or nothing: half a role helps nobody.
    internal static void Build(Lab lab, string group, Action<Role> fill)
    {
        lab.Run(Operation.CreateGroup(group));
        try { fill(new Role(lab, group)); }
        catch (ClusterCmdletException)
        {
            Structure.Delete(lab.Look().Group(group), withResources: true);
            throw;
        }
    }

    /// Makes a resource, and sets what it is started with.
    internal void Make(string name, string type, params (string Name, object Value)[] values)
    {
        lab.Run(Operation.CreateResource(group, name, type));
        foreach (var one in values)
        {
            if (one.Value == null) { continue; }
            lab.Run(Operation.SetPrivateProperty(Named(name), one.Name, value: Json.Of(one.Value)));
        }
        if (type.EndsWith("Network Name")) { providers.Add(name); }
    }

    internal void Address(Snapshot seen, string address)
    {
        var network = seen.Networks.FirstOrDefault(it => it.Has(address))
            ?? throw new ClusterCmdletException(
                $"No network of the cluster has the address {address}.", code: 5045);
        var name = "IP Address " + address;
        Make(name, "IP Address", ("Network", network.Name), ("Address", address));
    }

    /// A disk of Available Storage comes into the group, or one that is free.
    internal void Take(Snapshot seen, string name)
    {
        var disk = seen.Disks.FirstOrDefault(it => it.Answers(name))
            ?? throw seen.Missing("disk", name, 5007);
        var user = disk.User;
        providers.Add(user?.Name ?? disk.Name);
        if (user == null) { AddClusterDiskCommand.Add(seen, disk, group); return; }
        if (user.OwnerGroup.Name != AddClusterDiskCommand.Available)
        {
            throw new ClusterCmdletException(
                $"'{name}' is in use by the group '{user.OwnerGroup}'.", code: 5020);
        }
        // Resources only move between groups of one node.
        if (lab.Look().Group(group).Info.Owner != user.Info.Owner)
        {
            lab.Run(Operation.MoveGroup(group, to: user.Info.Owner), Lab.StepTimeout);
        }
        lab.Run(Operation.MoveResource(user.Path, group));
    }

    /// As Make, for a resource that comes online after the group's name and disks.
    internal void MakeLast(string name, string type, params (string, object)[] values)
    {
        Make(name, type, values);
        var expression = string.Join(" and ", providers.Select(it => $"[{it}]"));
        lab.Run(Operation.SetProperty(Named(name), "DependencyExpression", expression));
    }

    Target Named(string resource) => Target.Of(Kind.Resource, group + "/" + resource);
}

[Cmdlet("Add", "ClusterFileServerRole")]
[OutputType(typeof(ClusterGroup))]
public class AddClusterFileServerRoleCommand : RoleCommand
{
    [Parameter(Mandatory = true), AsNames]
    public StringCollection Storage { get; set; }

    private protected override string Kind => "FileServer";
    private protected override StringCollection Disks => Storage;
    private protected override void Fill(Role role) => FileServer.Make(role);
}

static class FileServer
{
    internal static void Make(Role role)
    {
        var server = $"File Server (\\\\{role.Name})";
        role.MakeLast(server, "File Server");
    }
}

[Cmdlet("Add", "ClusterScaleOutFileServerRole")]
[OutputType(typeof(ClusterGroup))]
public class AddClusterScaleOutFileServerRoleCommand : RoleCommand
{
    [Parameter]
    [NoEffect("there is no infrastructure file server")]
    public SwitchParameter Infrastructure { get; set; }

    private protected override string Kind => "SOFS";
    private protected override bool HasAddress => false;
    private protected override void Fill(Role role)
    {
        role.Make(role.Name, "Distributed Network Name");
        FileServer.Make(role);
    }
}

[Cmdlet("Add", "ClusterGenericApplicationRole")]
[OutputType(typeof(ClusterGroup))]
public class AddClusterGenericApplicationRoleCommand : RoleCommand
{
    [Parameter(Mandatory = true)]
    public string CommandLine { get; set; }

    [Parameter]
    public string Parameters { get; set; }

    [Parameter, AsNames]
    [NoEffect("checkpoints are declared in the lab file")]
    public StringCollection CheckpointKey { get; set; }

    [Parameter, AsNames]
    public StringCollection Storage { get; set; }

    private protected override string Kind => "GenericApplication";
    private protected override StringCollection Disks => Storage;
    private protected override void Fill(Role role) => role.MakeLast(
        CommandLine.Split('/', '\\').Last().Split(' ')[0] + " Application",
        "Generic Application", ("CommandLine", $"{CommandLine} {Parameters}".Trim()));
}

[Cmdlet("Add", "ClusterGenericServiceRole")]
[OutputType(typeof(ClusterGroup))]
public class AddClusterGenericServiceRoleCommand : RoleCommand
{
    [Parameter(Mandatory = true)]
    public string ServiceName { get; set; }

    [Parameter, AsNames]
    [NoEffect("checkpoints are declared in the lab file")]
    public StringCollection CheckpointKey { get; set; }

    [Parameter, AsNames]
    public StringCollection Storage { get; set; }

    private protected override string Kind => "GenericService";
    private protected override StringCollection Disks => Storage;
    private protected override void Fill(Role role) =>
        role.MakeLast(ServiceName, "Generic Service", ("ServiceName", ServiceName));
}

[Cmdlet("Add", "ClusterGenericScriptRole")]
[OutputType(typeof(ClusterGroup))]
public class AddClusterGenericScriptRoleCommand : RoleCommand
{
    [Parameter(Mandatory = true)]
    public string ScriptFilePath { get; set; }

    [Parameter, AsNames]
    public StringCollection Storage { get; set; }

    private protected override string Kind => "GenericScript";
    private protected override StringCollection Disks => Storage;
    private protected override void Fill(Role role) => role.MakeLast(
        ScriptFilePath.Split('/', '\\').Last() + " Script", "Generic Script",
        ("ScriptFilepath", ScriptFilePath));
}

/// A lab has no hypervisor: the machine is there as soon as it is named.
[Cmdlet("Add", "ClusterVirtualMachineRole")]
[OutputType(typeof(ClusterGroup))]
public class AddClusterVirtualMachineRoleCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public string VMName { get; set; }

    [Parameter]
    [Alias("VM")]
    public string VirtualMachine { get; set; }

    [Parameter]
    [NoEffect("a virtual machine gets its id from the cluster")]
    public Guid VMId { get; set; }

    [Parameter]
    public string Name { get; set; }

    protected override void Run()
    {
        var machine = VMName ?? VirtualMachine
            ?? throw Absent.Because("machines to look up; name a new one with -VMName");
        var (lab, name) = (Look().Lab, Name ?? machine);
        Role.Build(lab, name, role => role.Make("Virtual Machine " + machine, "Virtual Machine"));
        WriteObject(lab.Look().Group(name));
    }
}
