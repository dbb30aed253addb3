// The fault domains of a snapshot as objects for scripts, and as XML.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Xml.Linq;

namespace Microsoft.FailoverClusters.PowerShell;

public class ClusterFaultDomain
{
    readonly Topology tree;
    readonly FaultDomainInfo info;
    internal ClusterFaultDomain(Topology tree, FaultDomainInfo info) =>
        (this.tree, this.info) = (tree, info);

    public string Name => info.Name;
    public string Id => info.Id;
    public string Description => info.Description;
    public string Location => info.Location;
    public string ParentName => info.Parent ?? "";
    public string[] ChildrenNames => [.. tree.In(Name).Select(it => it.Name)];
    public FaultDomainType Type => Enum.Parse<FaultDomainType>(info.Kind.ToString());
}

internal sealed class Topology(Snapshot seen)
{
    internal Lab Lab => seen.Lab;

    internal IEnumerable<ClusterFaultDomain> All =>
        seen.Info.FaultDomains.Select(it => new ClusterFaultDomain(this, it));

    internal IEnumerable<ClusterFaultDomain> In(string parent) =>
        All.Where(it => it.ParentName == parent);

    ClusterFaultDomain Find(string name) => All.FirstOrDefault(it => Lab.Same(it.Name, name));

    /// Nodes are also known with their DNS domain.
    internal ClusterFaultDomain Named(string name) =>
        Find(name) ?? Find(NodeName(name)) ?? throw seen.Missing("fault domain", name, 1168);

    string NodeName(string name) => seen.NodeOrNone(name.Split('.')[0])?.Name ?? name;

    /// What contains a node, the outermost first: `Site:east`, `Rack:r1`.
    internal string[] Around(string name) => Find(Find(name)?.ParentName) is { } parent
        ? [.. Around(parent.Name), $"{parent.Type}:{parent.Name}"] : [];

    /// Carries out an operation, and returns the tree after it.
    internal Topology Change(Operation operation)
    {
        try { return new(Lab.Change(operation)); }
        catch (ClusterCmdletException error) when (error.Code == 87)
        {
            throw ClusterCommand.Invalid(error.Message);
        }
    }

    internal static FaultDomainKind Kind(string type) =>
        Enum.TryParse<FaultDomainKind>(type, true, out var kind) ? kind
        : throw ClusterCommand.Invalid($"'{type}' is not Site, Rack, Chassis or Node.");

    internal string ToXml() => new XElement("Topology", In("").Select(Element)).ToString();

    XElement Element(ClusterFaultDomain domain) => new(
        domain.Type.ToString(),
        new XAttribute("Name", domain.Name),
        domain.Description == "" ? null : new XAttribute("Description", domain.Description),
        domain.Location == "" ? null : new XAttribute("Location", domain.Location),
        In(domain.Name).Select(Element));

    internal FaultDomain[] FromXml(string xml) => [.. Parse(xml).Descendants().Select(element =>
    {
        string Text(string attribute) => (string)element.Attribute(attribute) ?? "";
        var kind = Kind(element.Name.LocalName);
        return FaultDomain.Of(
            name: kind == FaultDomainKind.Node ? NodeName(Text("Name")) : Text("Name"), kind: kind,
            parent: element.Parent.Parent == null ? null : (string)element.Parent.Attribute("Name"),
            description: Text("Description"), location: Text("Location"));
    })];

    static XElement Parse(string xml)
    {
        try
        {
            var top = XElement.Parse(xml.Trim());
            return top.Name == "Topology" ? top
                : throw ClusterCommand.Invalid("The XML has to begin with <Topology>.");
        }
        catch (System.Xml.XmlException error)
        {
            throw ClusterCommand.Invalid($"This is not valid XML: {error.Message}");
        }
    }
}
