// The drive HKLM:, read-only, with the keys that say what a computer is and what its cluster has.
using System;
using System.Collections.Generic;
using System.Collections.ObjectModel;
using System.Linq;
using System.Management.Automation;
using System.Management.Automation.Provider;
using System.Text.RegularExpressions;

namespace Microsoft.FailoverClusters.PowerShell;

/// Stands in for RegistryKey.
public sealed class NodeRegistryKey
{
    readonly Row values;
    readonly string[] children;

    internal NodeRegistryKey(string path, Row values, string[] children) =>
        (Name, this.values, this.children) = (@"HKEY_LOCAL_MACHINE\" + path, values, children);

    public string Name { get; }
    public string[] Property => GetValueNames();
    public int SubKeyCount => children.Length;
    public int ValueCount => values.Count;

    public object GetValue(string name) => values.GetValueOrDefault(name);
    public string[] GetValueNames() => [.. values.Keys];
    public string[] GetSubKeyNames() => children;
    public override string ToString() => Name;
}

[CmdletProvider(Provider, ProviderCapabilities.None)]
public sealed class RegistryDrive : NavigationCmdletProvider, IPropertyCmdletProvider
{
    const string Provider = "Registry", Control = @"SYSTEM\CurrentControlSet\";

    Dictionary<string, Row> ofMachine, ofCluster;

    public static void Mount(SessionState state)
    {
        if (state.Drive.GetAll().Any(it => it.Name == "HKLM")) { return; }
        state.Drive.New(new("HKLM", state.Provider.GetOne(Provider), "", "", null), "global");
    }

    static IEnumerable<(string, Row)> Machine(Computer it)
    {
        var (name, version) = (new { ComputerName = it.Name }, it.Version);
        yield return (Control + @"Control\ComputerName\ComputerName", new(name));
        yield return (Control + @"Control\ComputerName\ActiveComputerName", new(name));
        yield return (Control + @"Services\Tcpip\Parameters",
            new(new { Hostname = it.Name, Domain = it.Domain ?? "" }));
        yield return (Control + @"Services\ClusSvc",
            new(new { DisplayName = "Cluster Service", Start = it.Node == null ? 4 : 2 }));
        if (it.AnyView is { } seen && seen.NodeOrNone(it.Name) != null)
        {
            yield return (Control + @"Services\ClusSvc\Parameters",
                new(new { ClusterName = seen.Cluster.Name }));
        }
        yield return (@"SOFTWARE\Microsoft\Windows NT\CurrentVersion", new(new
        {
            ProductName = it.Caption["Microsoft ".Length..], InstallationType = "Server",
            CurrentBuild = $"{version.Build}", CurrentBuildNumber = $"{version.Build}",
        }));
        foreach (var key in CimUpdates.RegistryKeys(it)) { yield return key; }
    }

    /// The hive is loaded while the cluster service runs.
    static IEnumerable<(string, Row)> Cluster(Computer computer)
    {
        if (!computer.RunsService || !computer.Node.Quorate) { yield break; }
        var seen = computer.Cluster;
        Row Common(ClusterObject it, object more) => new Row(more).Add(it.Common);
        yield return ("Cluster", Common(seen.Cluster,
            new { ClusterName = seen.Cluster.Name, ClusterInstanceID = seen.Cluster.Id }));
        foreach (var it in seen.Nodes)
        {
            yield return ($@"Cluster\Nodes\{it.Id}", Common(it, new { NodeName = it.Name }));
        }
        foreach (var (key, all) in new (string, IEnumerable<ClusterObject>)[]
            { ("Groups", seen.Groups), ("Networks", seen.Networks), ("Resources", seen.Resources) })
        {
            foreach (var it in all)
            {
                var path = $@"Cluster\{key}\{it.Key}";
                yield return (path, Common(it, new { Name = it.Label }));
                yield return (path + @"\Parameters", new Row(null).Add(it.Private));
            }
        }
    }

    /// A path after `Registry::` begins with the name of its hive.
    static string Plain(string path) => Regex.Replace(path.Replace('/', '\\'),
        @"^\\*(HKEY_LOCAL_MACHINE|HKLM)(\\|$)", "", RegexOptions.IgnoreCase).Trim('\\');

    /// The keys that have values, of the part of the registry that a path is in.
    Dictionary<string, Row> Keys(string path) => Lab.Same(path.Split('\\')[0], "Cluster")
        ? ofCluster ??= Read(Computer.Reach("."), path)
        : ofMachine ??= Read(Computer.Reach("."), path);

    /// As Keys, on any computer.
    internal static Dictionary<string, Row> Read(Computer computer, string path) =>
        (Lab.Same(path.Split('\\')[0], "Cluster") ? Cluster(computer) : Machine(computer))
            .ToDictionary(StringComparer.OrdinalIgnoreCase);

    string[] Children(string path) =>
        Below(path, path == "" ? Keys("Cluster").Keys.Concat(Keys("").Keys) : Keys(path).Keys);

    /// The names of the keys directly below a path.
    internal static string[] Below(string path, IEnumerable<string> keys)
    {
        var prefix = path == "" ? "" : path + @"\";
        return [.. keys.Where(it => it.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
            .Select(it => it[prefix.Length..].Split('\\')[0]).Distinct()];
    }

    Row Values(string path) => Keys(path).GetValueOrDefault(path) ?? new(null);

    protected override bool IsValidPath(string path) => true;
    protected override bool IsItemContainer(string path) => ItemExists(path);
    protected override bool HasChildItems(string path) => Children(Plain(path)).Length > 0;

    protected override bool ItemExists(string path) =>
        Plain(path) == "" || Keys(Plain(path)).ContainsKey(Plain(path)) || HasChildItems(path);

    protected override void GetItem(string path) => WriteItemObject(
        new NodeRegistryKey(Plain(path), Values(Plain(path)), Children(Plain(path))), path, true);

    protected override void GetChildItems(string path, bool recurse)
    {
        foreach (var child in Children(Plain(path)).Select(it => MakePath(path, it)))
        {
            GetItem(child);
            if (recurse) { GetChildItems(child, true); }
        }
    }

    protected override void GetChildNames(string path, ReturnContainers containers)
    {
        foreach (var it in Children(Plain(path))) { WriteItemObject(it, MakePath(path, it), true); }
    }

    public void GetProperty(string path, Collection<string> names)
    {
        var (values, wanted) = (Values(Plain(path)), names?.Count > 0 ? names.ToArray() : null);
        foreach (var name in wanted ?? [])
        {
            if (values.Keys.Any(it => ComputerCommand.Like(it, name))) { continue; }
            var why = Absent.Because($@"value '{name}' in HKLM:\{Plain(path)}");
            WriteError(new(why, why.Id, ErrorCategory.InvalidArgument, name));
        }
        var found = new Row(null);
        foreach (var it in values.Where(it => ComputerCommand.Like(it.Key, wanted)))
        {
            found[it.Key] = it.Value;
        }
        if (found.Count > 0) { WritePropertyObject(found.ToObject(), path); }
    }

    public void SetProperty(string path, PSObject value) =>
        throw Absent.Because("registry that can be changed");

    public void ClearProperty(string path, Collection<string> names) => SetProperty(path, null);
    public object GetPropertyDynamicParameters(string path, Collection<string> names) => null;
    public object SetPropertyDynamicParameters(string path, PSObject value) => null;
    public object ClearPropertyDynamicParameters(string path, Collection<string> names) => null;
}

/// The methods of the class StdRegProv that read HKLM.
static class RegistryMethods
{
    const string Class = "StdRegProv", OfKey = "hDefKey sSubKeyName";
    const uint LocalMachine = 0x80000002, NotFound = 2;

    internal static readonly CimClass[] Classes =
    [
        new(Class, "Name", _ => []) { Namespace = "root/default" }, new(Class, "Name", _ => []),
    ];

    internal static readonly CimMethod[] All =
    [
        Method("EnumKey", OfKey, (_, _, below) => new { sNames = below }),
        Method("EnumValues", OfKey, (_, values, _) => new { sNames = values.Keys.ToArray() }),
        Value("GetStringValue", it => it is string ? new { sValue = it } : null),
        Value("GetMultiStringValue", it => it is string[] ? new { sValue = it } : null),
        Value("GetDWORDValue", it => it is int or uint ? new { uValue = it } : null),
    ];

    static CimMethod Value(string name, Func<object, object> result) =>
        Method(name, OfKey + " sValueName", (call, values, _) =>
            result(values.GetValueOrDefault(call.Text("sValueName"))));

    static CimMethod Method(string name, string inputs, Func<Call, Row, string[], object> read) =>
        new(Class, name, inputs, call =>
        {
            if (call.Optional<uint>("hDefKey") is not (0 or LocalMachine))
            {
                throw Absent.Because("other hive than HKLM");
            }
            var path = call.Text("sSubKeyName").Trim('\\');
            var keys = RegistryDrive.Read(call.Computer, path);
            var below = RegistryDrive.Below(path, keys.Keys);
            var values = keys.GetValueOrDefault(path) ?? (below.Length > 0 ? new(null) : null);
            return (values == null ? null : read(call, values, below))
                ?? new { ReturnValue = NotFound };
        }) { IsStatic = true };
}
