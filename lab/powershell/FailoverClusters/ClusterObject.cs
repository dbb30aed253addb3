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
    /// Its part of the snapshot; each kind has it typed as `Info`.
    private protected object Source { get; private set; }
    Dictionary<string, JsonNode> common;

    internal ClusterObject(Snapshot seen, object source) => (Seen, Source) = (seen, source);

    /// How operations name it; nothing for a disk, which has no properties.
    internal abstract Target Target { get; }
    /// Its name, with its group if it is a resource.
    internal virtual string Path => Label;
    internal abstract string Label { get; }
    /// Its id, if it has one.
    internal abstract string Key { get; }
    /// Whether it is shown to those who ask for all of its kind.
    internal virtual bool IsListed => true;
    /// The same object as another snapshot has it.
    internal abstract ClusterObject In(Snapshot seen);

    private protected virtual Dictionary<string, JsonNode> ReadCommon() => [];
    internal Dictionary<string, JsonNode> Common => common ??= ReadCommon();
    internal virtual Dictionary<string, JsonNode> Private => [];

    /// A private property as scripts see it.
    internal object PrivateValue(string name) => Json.Plain(Private.GetValueOrDefault(name));

    /// A number; nothing where this release has no such property.
    internal uint? U(string name) => (uint?)(ulong?)Common.GetValueOrDefault(name);

    internal string T(string name) => (string)Common.GetValueOrDefault(name);

    internal StringCollection L(string name) =>
        Json.Plain(Common.GetValueOrDefault(name)) as StringCollection ?? new StringCollection();

    /// The value of a public enum that has the same name as a state of the API.
    internal static T As<T>(Enum state) where T : struct, Enum =>
        Enum.TryParse<T>(state.ToString(), out var same) ? same : Enum.Parse<T>("Unknown");

    internal void Set(string name, object value) =>
        Become(Seen.Lab.Change(Operation.SetProperty(Target, name, Json.Of(value))));

    internal void SetPrivate(string name, object value, bool create = false) =>
        Seen.Lab.Run(Operation.SetPrivateProperty(Target, name, create, Json.Of(value)));

    /// Scripts add members to what they get, and one snapshot may answer several times.
    internal ClusterObject Copy() => (ClusterObject)MemberwiseClone();

    /// Reads all properties again.
    public void Update() => Become(Seen.Lab.Look());

    /// This object as the cluster has it now, for the properties that Windows reads anew each time.
    /// It stays as it was if the cluster cannot be asked or has lost it.
    internal T Present<T>() where T : ClusterObject
    {
        try { return (T)(Seen.Lab.Recent() is var now && now != Seen ? In(now) : this); }
        catch (Exception gone) when (gone is ClusterCmdletException or InvalidOperationException)
        {
            return (T)this;
        }
    }

    void Become(Snapshot seen) => (Source, Seen, common) = (In(seen).Source, seen, null);

    /// Whether a script that gives this name or id means this object.
    internal virtual bool Answers(string name) =>
        name != null && (Lab.Same(name, Label) || Lab.Same(name, Key));

    Type Family => this is ManagedResource ? typeof(ManagedResource) : GetType();

    public override string ToString() => Label;

    public override bool Equals(object other) => other switch
    {
        PSObject wrapped => Equals(wrapped.BaseObject),
        string text => Lab.Same(text, Label),
        ClusterObject it => it.Family == Family && Lab.Same(it.Path, Path),
        _ => false,
    };

    public override int GetHashCode() =>
        StringComparer.OrdinalIgnoreCase.GetHashCode(Label ?? "");

    public int CompareTo(object other) => string.Compare(
        Label, (other as PSObject)?.BaseObject.ToString() ?? other?.ToString(),
        StringComparison.OrdinalIgnoreCase);
}
