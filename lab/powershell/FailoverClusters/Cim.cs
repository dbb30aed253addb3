// CIM classes and instances. The classes are in the other files Cim*.cs.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;
using System.Text.RegularExpressions;

namespace Microsoft.FailoverClusters.PowerShell;

/// A class, the property that is its key, and how its instances are listed.
sealed record CimClass(string Name, string Key, Func<Computer, IEnumerable<Row>> List)
{
    internal string Namespace { get; init; } = Name.StartsWith("MSCluster") ? "root/MSCluster"
        : Name.StartsWith("MSFT_Net") ? "root/StandardCimv2"
        : Name.StartsWith("MSFT") ? "root/Microsoft/Windows/Storage" : "root/cimv2";

    /// Whether New-CimInstance may return its only instance.
    internal bool CanCreate { get; init; }

    /// The instances that fit what follows WHERE. A property that none of them has is an error:
    /// to find nothing would look like an answer.
    internal IEnumerable<Row> Where(Computer computer, string condition)
    {
        var (fits, properties) = Condition.Parse(condition);
        var rows = Rows(computer);
        var unknown = properties.FirstOrDefault(name =>
            rows.Count > 0 && !rows.Any(it => it.ContainsKey(name.Split('.')[0])));
        return unknown == null ? rows.Where(fits)
            : throw Cim.InvalidQuery($"{Name} has no property '{unknown}' in a lab.");
    }

    internal List<Row> Rows(Computer computer)
    {
        try
        {
            List<Row> rows = [.. List(computer)];
            rows.ForEach(it => it.Class = this);
            return rows;
        }
        // Monitoring recognises a stopped cluster service by this id.
        catch (ClusterCmdletException error) when (error.Code == Lab.NotRegistered)
        {
            throw new ClusterCmdletException(error.Message, "HRESULT 0x800706d9", code: error.Code);
        }
    }
}

/// An association class: which instances of two classes belong together.
sealed record Association(
    string Name, string From, string To, Func<object, object, bool> Links,
    string FromRole = "GroupComponent", string ToRole = "PartComponent")
{
    internal IEnumerable<(Row From, Row To)> Pairs(Computer computer)
    {
        var others = Cim.Class(To).Rows(computer);
        return Cim.Class(From).Rows(computer).SelectMany(one =>
            others.Where(it => Links(one.Source, it.Source)).Select(it => (one, it)));
    }

    internal CimClass Class => new(Name, FromRole, computer => Pairs(computer).Select(it =>
        new Row(null) { [FromRole] = it.From.Reference(), [ToRole] = it.To.Reference() }));
}

static class Cim
{
    static readonly CimClass[] Classes = WithNamespaces(
    [
        .. CimMachine.Classes, .. CimNetwork.Classes, .. CimStorage.Classes, .. CimUpdates.Classes,
        .. CimCluster.Classes, .. RegistryMethods.Classes,
        .. CimCluster.Associations.Select(it => it.Class),
    ]);

    /// Adds the class __NAMESPACE, which lists the namespaces below, to those that have any.
    /// Scripts recognise a cluster node by the namespace of translations below root/MSCluster.
    static CimClass[] WithNamespaces(CimClass[] classes) =>
    [
        .. classes, .. classes.Select(it => it.Namespace).Append("root/MSCluster/ms_409")
            .Select(it => it.Split('/'))
            .SelectMany(path => path.Skip(1).Select(
                (name, at) => (Parent: string.Join("/", path[..(at + 1)]), Name: name)))
            .Distinct().GroupBy(it => it.Parent).Select(below => new CimClass("__NAMESPACE", "Name",
                _ => below.Select(it => new Row(new { it.Name }))) { Namespace = below.Key }),
    ];

    /// Without a namespace, a class is found in any.
    internal static CimClass Class(string name, string space = null)
    {
        var found = In(space).FirstOrDefault(it => Lab.Same(it.Name, name));
        return found ?? throw new ClusterCmdletException(
            $"Invalid class: a lab has no class '{name}' in {space ?? "any namespace"}.",
            "HRESULT 0x80041010", ErrorCategory.MetadataError);
    }

    internal static IEnumerable<CimClass> In(string space)
    {
        var all = Classes.Where(it =>
            space == null || Lab.Same(it.Namespace, space.Replace('\\', '/').Trim('/')));
        return all.Any() ? all : throw new ClusterCmdletException(
            $"Invalid namespace: a lab has no namespace '{space}'.",
            "HRESULT 0x8004100e", ErrorCategory.MetadataError);
    }

    /// The instances at the other end of the associations of an instance.
    internal static IEnumerable<Row> Associated(
        Computer computer, Row row, string association, string resultClass)
    {
        foreach (var name in new[] { association, resultClass }.Where(it => it != null))
        {
            Class(name);
        }
        bool Leads(string from, string to) =>
            from == row.Class.Name && Lab.Same(resultClass ?? to, to);
        var all = CimCluster.Associations.Where(it => Lab.Same(association ?? it.Name, it.Name));
        var forward = all.Where(it => Leads(it.From, it.To)).SelectMany(it => it.Pairs(computer));
        var back = all.Where(it => Leads(it.To, it.From)).SelectMany(it => it.Pairs(computer));
        return forward.Where(it => row.Is(it.From)).Select(it => it.To)
            .Concat(back.Where(it => row.Is(it.To)).Select(it => it.From))
            .DistinctBy(it => (it.Class, it.Source));
    }

    /// The instance at a path such as `MSCluster_Node.Name="n1"`.
    internal static Row At(Computer computer, string path, string space)
    {
        var parts = Regex.Match(path, @"^(?:[^=]*:)?(\w+)\.(\w+\s*=.+)$").Groups;
        if (!parts[0].Success) { throw InvalidQuery(path); }
        return Class(parts[1].Value, space).Where(computer, parts[2].Value)
            .FirstOrDefault() ?? throw NotFound(path);
    }

    /// Runs SELECT or ASSOCIATORS OF.
    internal static IEnumerable<Row> Query(Computer computer, string query, string space)
    {
        GroupCollection Match(string pattern) =>
            Regex.Match(query, pattern, RegexOptions.IgnoreCase | RegexOptions.Singleline).Groups;
        if (Match(@"^\s*select\s+(.+?)\s+from\s+(\w+)(?:\s+where\b(.+))?\s*$") is var select
            && select[0].Success)
        {
            var names = select[1].Value.Split(',', StringSplitOptions.TrimEntries);
            return Class(select[2].Value, space).Where(computer, select[3].Value)
                .Select(it => it.Only(names));
        }
        var of = Match(@"^\s*associators\s+of\s*\{(.+)\}\s*"
            + @"(?:where(?:\s+(?:assocclass\s*=\s*(\w+)|resultclass\s*=\s*(\w+)))+)?\s*$");
        string Part(int at) => of[at].Success ? of[at].Value.Trim() : null;
        var row = At(computer, Part(1) ?? throw InvalidQuery(query), space);
        return Associated(computer, row, Part(2), Part(3));
    }

    internal static ClusterCmdletException NotFound(string path) =>
        new($"Not found: {path}", "HRESULT 0x80041002", ErrorCategory.ObjectNotFound);

    internal static ClusterCmdletException InvalidQuery(string why) =>
        new($"Invalid query: {why}", "HRESULT 0x80041017", ErrorCategory.InvalidArgument);
}

/// The properties of an instance, in order.
sealed class Row : Dictionary<string, object>
{
    /// What it describes; methods and associations go by this.
    internal object Source { get; }
    internal CimClass Class { get; set; }

    /// Takes the properties of an anonymous object, after those of a cluster object.
    internal Row(object values, object source = null, bool withCommon = false)
        : base(StringComparer.OrdinalIgnoreCase)
    {
        Source = source;
        if (withCommon && source is ClusterObject of)
        {
            (this["Name"], this["Id"], this["Caption"]) = (of.Label, of.Key, of.Label);
            Add(of.Common);
            this["PrivateProperties"] = new Row(null).Add(of.Private);
        }
        foreach (var it in values?.GetType().GetProperties() ?? [])
        {
            this[it.Name] = it.GetValue(values);
        }
    }

    internal Row Add(Dictionary<string, System.Text.Json.Nodes.JsonNode> properties)
    {
        foreach (var (name, value) in properties)
        {
            var plain = Json.Plain(value);
            this[name] = plain is StringCollection list ? list.Cast<string>().ToArray() : plain;
        }
        return this;
    }

    /// A property, or one of an embedded object as in `PrivateProperties.Address`.
    internal object Get(string name) => name.Split('.', 2) is [var outer, var inner]
        ? (Get(outer) as Row)?.Get(inner) : this.GetValueOrDefault(name);

    internal string Path => Class == null ? ""
        : $"{Class.Name}.{Class.Key}=\"{Regex.Replace($"{Get(Class.Key)}", @"[\\""]", @"\$0")}\"";

    /// Resources of different groups can have the same name in a lab.
    internal bool Is(Row other) => Class.Name == other.Class.Name
        && (Source is ClusterObject it ? it.Equals(other.Source) : Path == other.Path);

    /// A path, as WMI has it, that also has the key property, as CIM has it.
    internal PSObject Reference()
    {
        var path = new PSObject(Path);
        path.Properties.Add(new PSNoteProperty(Class.Key, Get(Class.Key)));
        return path;
    }

    /// Drops all properties but these and the key.
    internal Row Only(string[] names)
    {
        var others = Keys.Where(it => it != Class?.Key && !ComputerCommand.Like(it, names));
        others.ToList().ForEach(it => Remove(it));
        return this;
    }

    internal PSObject ToObject(PSObject made = null)
    {
        made ??= new PSObject();
        foreach (var (name, value) in this)
        {
            made.Properties.Add(
                new PSNoteProperty(name, value is Row row ? row.ToObject() : value));
        }
        return made;
    }
}

/// Stands in for CimInstance and ManagementObject. Its properties are notes of its PSObject.
public sealed class CimObject
{
    readonly bool isWmi;
    readonly string asked;
    PSObject self;

    internal Row Row { get; private set; }
    internal string Computer { get; }

    [Hidden]
    public PSObject CimClass => new Row(new { CimClassName = Row.Class.Name }).ToObject();

    [Hidden]
    public PSObject CimSystemProperties => new Row(new
    {
        Row.Class.Namespace, ServerName = Computer, ClassName = Row.Class.Name,
    }).ToObject();

    CimObject(Row row, string computer, string asked, bool isWmi) =>
        (Row, Computer, this.asked, this.isWmi) = (row, computer, asked, isWmi);

    internal static PSObject Create(Row row, string computer, string asked, bool isWmi)
    {
        var instance = new CimObject(row, computer, asked, isWmi);
        var made = instance.self = row.ToObject(new PSObject(instance));
        var (name, space) = (row.Class.Name, row.Class.Namespace);
        new Row(isWmi ? new
        {
            PSComputerName = computer, __CLASS = name, __SERVER = computer, __RELPATH = row.Path,
            __PATH = $@"\\{computer}\{space.Replace('/', '\\')}:{row.Path}",
        } : (object)new { PSComputerName = asked == "." ? null : asked }).ToObject(made);
        made.TypeNames.Insert(0, "CimInstance#" + name);
        made.TypeNames.Insert(0, $"Microsoft.Management.Infrastructure.CimInstance#{name}");
        foreach (var method in isWmi ? CimMethods.Of(name) : [])
        {
            made.Methods.Add(new PSScriptMethod(
                method.Name, ScriptBlock.Create($"$this.InvokeMethod('{method.Name}', $args)")));
        }
        return made;
    }

    internal static CimObject Of(PSObject input) => input.BaseObject as CimObject
        ?? throw ClusterCommand.Invalid($"'{input}' is not a CIM instance of a lab.");

    Computer Reach() => PowerShell.Computer.Reach(Computer);

    /// The same instance as it is now.
    internal Row Current(Computer computer) =>
        Row.Class.Rows(computer).Find(Row.Is) ?? throw Cim.NotFound(Row.Path);

    public PSObject InvokeMethod(string name, object[] arguments)
    {
        var (method, computer) = (CimMethods.Find(Row.Class, name), Reach());
        return method.Invoke(computer, Current(computer), method.ByPosition(arguments));
    }

    public PSObject[] GetRelated() => GetRelated(null);

    public PSObject[] GetRelated(string resultClass) => [.. Cim
        .Associated(Reach(), Row, null, resultClass)
            .Select(it => Create(it, Computer, asked, isWmi))];

    /// Reads the properties again.
    public void Get()
    {
        Row = Current(Reach());
        foreach (var it in Row.ToObject().Properties) { self.Properties[it.Name].Value = it.Value; }
    }

    /// Stores the properties that a script has changed.
    public void Put()
    {
        var target = Current(Reach()).Source as ClusterObject;
        ClusterObject Target() => target?.Target != null
            ? target : throw Absent.Because($"writable properties of {Row.Class.Name}");
        if (Row.Get("PrivateProperties") is Row stored)
        {
            var edited = PSObject.AsPSObject(self.Properties["PrivateProperties"].Value);
            foreach (var (name, value) in Changes(stored, edited))
            {
                Target().SetPrivate(name, value);
            }
        }
        foreach (var (name, value) in Changes(Row, self))
        {
            Target().Set(name == "DynamicQuorumEnabled" ? "DynamicQuorum" : name, value);
        }
        // A rename changes the path, but not the object.
        if (target != null) { Row = new Row(null, target) { Class = Row.Class }; }
        Get();
    }

    static List<(string, object)> Changes(Row before, PSObject now) => [.. before
        .Where(it => it.Value is not PowerShell.Row
            && !Equals(it.Value, now.Properties[it.Key].Value))
        .Select(it => (it.Key, now.Properties[it.Key].Value))];

    internal void Assign(string name, object value) => (self.Properties[name]
        ?? throw Cim.NotFound($"property '{name}' of {Row.Class.Name}")).Value = value;

    /// Converts a time of WMI. In a lab times are DateTime already.
    public DateTime ConvertToDateTime(DateTime time) => time;

    public override string ToString() => Row.Path;
}
