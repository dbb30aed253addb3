// The methods of CIM classes, as operations of the administration API.
using System;
using System.Collections;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// One call of a method. `Source` is what the instance describes; nothing for a static method.
sealed record Call(Computer Computer, object Source, Row Arguments)
{
    internal ClusterNode Node => (ClusterNode)Source;
    internal ClusterGroup Group => (ClusterGroup)Source;
    internal ManagedResource Resource => (ManagedResource)Source;
    internal Snapshot Seen => Computer.Cluster;

    internal T Optional<T>(string name) =>
        Arguments.Get(name) is { } value ? LanguagePrimitives.ConvertTo<T>(value) : default;

    internal string Text(string name) =>
        Optional<string>(name) ?? throw ClusterCommand.Invalid($"The argument {name} is missing.");

    internal string NodeName(string name = "NodeName") => Seen.Node(Text(name)).Name;

    /// Waits for as many seconds as the argument TimeOut says.
    internal object Run(Operation operation) => Do(() => Seen.Lab.Run(
        operation, (int)Math.Min(Optional<uint>("TimeOut"), int.MaxValue)));

    internal object Set(string name, object value) =>
        Do(() => ((ClusterObject)Source).Set(name, value));

    internal object Do(Action act) { act(); return null; }
}

/// `Inputs` are the names of its arguments in order. `Body` returns the outputs, if any.
sealed record CimMethod(string Class, string Name, string Inputs, Func<Call, object> Body)
{
    internal bool IsStatic { get; init; }
    string[] Names => Inputs.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    internal Hashtable ByPosition(object[] values) => (values ??= []).Length <= Names.Length
        ? new(Names.Zip(values).ToDictionary(it => it.First, it => it.Second))
        : throw Unknown($"argument {Names.Length + 1}");

    ClusterCmdletException Unknown(string what) =>
        Absent.Because($"{what} of {Class}.{Name}({string.Join(", ", Names)})");

    internal PSObject Invoke(Computer computer, Row instance, IDictionary given)
    {
        if (instance == null && !IsStatic)
        {
            throw ClusterCommand.Invalid($"{Class}.{Name} needs an instance.");
        }
        var arguments = new Row(null);
        foreach (DictionaryEntry it in given ?? new Hashtable())
        {
            var name = Names.FirstOrDefault(one => Lab.Same(one, $"{it.Key}"));
            arguments[name ?? throw Unknown($"argument {it.Key}")] = it.Value;
        }
        var outputs = new Row(Body(new(computer, instance?.Source, arguments)));
        outputs.TryAdd("ReturnValue", 0u);
        return outputs.ToObject(new PSObject(new MethodResult(outputs)));
    }
}

/// The outputs of a method, which are notes of its PSObject. Scripts compare two by their values.
sealed class MethodResult(Row outputs)
{
    public override string ToString() => string.Join("; ", outputs.Select(it =>
        $"{it.Key}={LanguagePrimitives.ConvertTo<string>(it.Value)}"));

    public override bool Equals(object other) => other is MethodResult && $"{other}" == $"{this}";
    public override int GetHashCode() => ToString().GetHashCode();
}

static class CimMethods
{
    const string Cluster = "MSCluster_Cluster", Node = "MSCluster_Node",
        Group = "MSCluster_ResourceGroup", Resource = "MSCluster_Resource",
        Volume = "MSCluster_ClusterSharedVolume", System = "Win32_OperatingSystem";

    static readonly CimMethod[] All =
    [
        new(Cluster, "AddNode", "NodeName", it =>
            it.Run(Operation.AddNodes([it.Text("NodeName")]))),
        new(Cluster, "EvictNode", "NodeName", it => it.Run(Operation.EvictNodes([it.NodeName()]))),
        // Not configured, not running, or running.
        new(Cluster, "GetNodeClusterState", "", it => new
        {
            ClusterState = it.Computer.Node == null ? 1 : it.Computer.RunsService ? 19 : 3,
        }) { IsStatic = true },
        new(Node, "Pause", "DrainType TargetNode", it => it.Run(it.Optional<uint>("DrainType") == 0
            ? Operation.PauseNode(it.Node.Name)
            : Operation.DrainNode(it.Node.Name, it.Optional<string>("TargetNode") is { Length: > 0 }
                ? it.NodeName("TargetNode") : null))),
        new(Node, "Resume", "FailbackType", it =>
            it.Run(it.Node.Resume(it.Optional<ResumeClusterNodeFailbackType>("FailbackType")))),
        new(Group, "BringOnline", "TimeOut", it => it.Run(Operation.OnlineGroup(it.Group.Name))),
        new(Group, "TakeOffline", "TimeOut", it => it.Run(Operation.OfflineGroup(it.Group.Name))),
        new(Group, "MoveToNewNode", "NodeName TimeOut", it =>
            it.Run(Operation.MoveGroup(it.Group.Name, to: it.NodeName()))),
        new(Group, "CreateGroup", "GroupName", it =>
            it.Run(Operation.CreateGroup(it.Text("GroupName")))) { IsStatic = true },
        new(Group, "DeleteGroup", "", it => it.Run(Operation.DeleteGroup(it.Group.Name))),
        new(Group, "DestroyGroup", "", it => it.Do(() => Structure.Delete(it.Group, true))),
        new(Group, "Rename", "NewName", it => it.Set("Name", it.Text("NewName"))),
        new(Group, "GetGroupType", "", it => new { GroupType = (uint)it.Group.GroupType }),
        new(Group, "GetPreferredOwners", "", it =>
            new { NodeNames = it.Group.Info.PreferredOwners.ToArray() }),
        new(Group, "SetPreferredOwners", "NodeNames", it => it.Set("PreferredOwners",
            (it.Optional<string[]>("NodeNames") ?? []).Select(name => it.Seen.Node(name).Id))),
        new(Resource, "BringOnline", "TimeOut", it =>
            it.Run(Operation.OnlineResource(it.Resource.Path))),
        new(Resource, "TakeOffline", "TimeOut", it =>
            it.Run(Operation.OfflineResource(it.Resource.Path))),
        new(Resource, "FailResource", "", it => it.Run(Operation.FailResource(it.Resource.Path))),
        new(Resource, "CreateResource", "Group ResourceName ResourceType", it =>
            it.Run(Operation.CreateResource(it.Seen.Group(it.Text("Group")).Name,
                it.Text("ResourceName"), it.Seen.Type(it.Text("ResourceType")).Name)))
            { IsStatic = true },
        new(Resource, "DeleteResource", "", it =>
            it.Run(Operation.DeleteResource(it.Resource.Path))),
        new(Resource, "Rename", "NewName", it => it.Set("Name", it.Text("NewName"))),
        new(Resource, "MoveToNewGroup", "Group", it =>
            it.Run(Operation.MoveResource(it.Resource.Path, it.Seen.Group(it.Text("Group")).Name))),
        new(Resource, "AddDependency", "Resource", it => Depend(it, remove: false)),
        new(Resource, "RemoveDependency", "Resource", it => Depend(it, remove: true)),
        new(Resource, "SetDependencies", "Expression", it =>
            it.Set("DependencyExpression", it.Text("Expression"))),
        new(Resource, "GetDependencies", "AsResourceIds", it => new
        {
            Expression = new ClusterResourceDependency(
                it.Resource, it.Optional<bool>("AsResourceIds")).DependencyExpression,
        }),
        new(Resource, "AddPossibleOwner", "NodeName", it => Own(it, remove: false)),
        new(Resource, "RemovePossibleOwner", "NodeName", it => Own(it, remove: true)),
        new(Resource, "GetPossibleOwners", "", it =>
            new { NodeNames = it.Resource.Info.PossibleOwners.ToArray() }),
        new(Volume, "MoveToNewHost", "HostName", it =>
            it.Run(Operation.MoveGroup(it.Resource.Info.Group, to: it.NodeName("HostName")))),
        new(Volume, "TurnOnMaintenance", "", it =>
            it.Run(Operation.SetMaintenance(it.Resource.Path, true))),
        new(Volume, "TurnOffMaintenance", "", it =>
            it.Run(Operation.SetMaintenance(it.Resource.Path, false))),
        new(Volume, "TurnOnRedirectedAccess", "", it => it.Set("RedirectedAccess", true)),
        new(Volume, "TurnOffRedirectedAccess", "", it => it.Set("RedirectedAccess", false)),
        new("Win32_Service", "StartService", "", it => it.Do(((NodeService)it.Source).Start)),
        new("Win32_Service", "StopService", "", it => it.Do(((NodeService)it.Source).Stop)),
        new(System, "Reboot", "", it => it.Do(() => it.Computer.ShutDown(restart: true))),
        new(System, "Shutdown", "", it => it.Do(() => it.Computer.ShutDown(restart: false))),
        // 1 shuts down, 2 restarts, 8 powers off; 4 forces one of them.
        new(System, "Win32Shutdown", "Flags Reserved", it => it.Do(() => it.Computer.ShutDown(
            (it.Optional<int>("Flags") & ~4) switch
            {
                2 => true, 1 or 8 => false, _ => throw Absent.Because("users to log off"),
            }))),
        .. CimUpdates.Methods, .. RegistryMethods.All,
    ];

    static object Depend(Call it, bool remove) =>
        it.Run(Operation.SetDependency(it.Resource.Path, it.Text("Resource"), remove));

    static object Own(Call it, bool remove) =>
        it.Run(Operation.SetPossibleOwners(it.Resource.Path, [it.NodeName()], remove));

    internal static IEnumerable<CimMethod> Of(string name) => All.Where(it => it.Class == name);

    internal static CimMethod Find(CimClass of, string name) =>
        Of(of.Name).FirstOrDefault(it => Lab.Same(it.Name, name))
        ?? throw Absent.Because($"method {of.Name}.{name}");
}
