// What all objects of a cluster have in common: they compare with text, and what is assigned to one
// of their properties is set in the cluster.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Management.Automation;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

public abstract class ClusterObject : IComparable
{
    internal Snapshot Seen { get; private set; }
    internal JsonObject Told { get; private set; }

    internal ClusterObject(Snapshot seen, JsonObject told)
    {
        Seen = seen;
        Told = told;
    }

    /// The word for objects of this kind.
    internal abstract string Kind { get; }
    /// What the lab knows it by.
    internal virtual string Path => Label;
    /// What orders call it.
    internal virtual string InOrders => Path;
    internal virtual string Label => (string)Told["name"];
    /// Whether it is shown to those who ask for all of its kind.
    internal virtual bool IsListed => true;
    /// The same object as another snapshot has it.
    internal abstract ClusterObject In(Snapshot seen);

    internal JsonObject Common => Told["properties"].AsObject();
    internal JsonObject Private => Told["private"]?.AsObject() ?? new JsonObject();

    /// Names compare without case, as in the product.
    static JsonNode Named(JsonObject values, string name)
    {
        if (values.TryGetPropertyValue(name, out var exact)) { return exact; }
        foreach (var (known, value) in values)
        {
            if (Lab.Same(known, name)) { return value; }
        }
        return null;
    }

    /// A number; nothing where this release has no such property.
    internal uint? U(string name) =>
        Named(Common, name) is JsonNode value ? (uint?)(ulong)value : null;

    internal string T(string name) => (string)Named(Common, name);

    internal StringCollection L(string name) =>
        Json.Plain(Named(Common, name)) as StringCollection ?? new StringCollection();

    internal T E<T>(string text) where T : struct, Enum =>
        Enum.TryParse<T>((text ?? "").Replace(" ", ""), out var word)
            ? word : Enum.Parse<T>("Unknown");

    internal void Set(string name, object value)
    {
        Seen.Lab.Order(
            "set", "kind", Kind, "name", InOrders, "property", name, "value", value);
        Refresh();
    }

    /// Reads everything anew.
    public void Update() => Refresh();

    internal void Refresh()
    {
        var now = In(Seen.Lab.Look());
        Seen = now.Seen;
        Told = now.Told;
    }

    /// Whether somebody who says this means this object: its name or its id.
    internal virtual bool Answers(string name) =>
        Lab.Same(name, Label) || Lab.Same(name, Told["id"]?.ToString());

    public override string ToString() => Label;

    public override bool Equals(object other) => other switch
    {
        PSObject wrapped => Equals(wrapped.BaseObject),
        string text => Lab.Same(text, Label),
        ClusterObject it => it.Kind == Kind && Lab.Same(it.Path, Path),
        _ => false,
    };

    public override int GetHashCode() =>
        StringComparer.OrdinalIgnoreCase.GetHashCode(Label ?? "");

    public int CompareTo(object other) => string.Compare(
        Label, (other as PSObject)?.BaseObject.ToString() ?? other?.ToString(),
        StringComparison.OrdinalIgnoreCase);
}
