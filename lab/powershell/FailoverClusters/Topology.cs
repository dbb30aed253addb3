// The tree of fault domains: sites, racks, chassis and nodes. The cluster goes by the site of each
// node; the rest is kept for scripts, as XML in a private property of the cluster.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;

namespace Microsoft.FailoverClusters.PowerShell;

public class ClusterFaultDomain
{
    internal XElement Element { get; }
    internal ClusterFaultDomain(XElement element) => Element = element;

    static string Text(XElement of, string name) => (string)of?.Attribute(name) ?? "";

    public string Name => Text(Element, "Name");
    /// Made of the name, so that it is the same in every shell.
    public string Id => new Guid(MD5.HashData(Encoding.UTF8.GetBytes(Name))).ToString();
    public string Description => Text(Element, "Description");
    public string Location => Text(Element, "Location");
    public string ParentName => Text(Element.Parent, "Name");
    public string[] ChildrenNames => Element.Elements().Select(it => Text(it, "Name")).ToArray();
    public FaultDomainType Type =>
        Enum.TryParse<FaultDomainType>(Element.Name.LocalName, true, out var type) ? type : default;

    /// What it lies in, the nearest first.
    internal IEnumerable<ClusterFaultDomain> Parents =>
        Element.Ancestors().SkipLast(1).Select(it => new ClusterFaultDomain(it));

    internal string Site =>
        Parents.FirstOrDefault(it => it.Type == FaultDomainType.Site)?.Name ?? "";
}

internal sealed class Topology
{
    const string Property = "FaultDomainXML";
    readonly Snapshot seen;
    XElement root;

    /// The tree as it was stored, with the nodes and sites that the cluster has now.
    internal Topology(Snapshot seen)
    {
        this.seen = seen;
        root = Parse(seen.Cluster.PrivateValue(Property) as string ?? "<Topology/>");
        All.Where(IsStranger).Select(it => it.Element).Remove();
        foreach (var node in seen.Nodes)
        {
            var site = node.T("FaultDomain") ?? "";
            var domain = Find(node.Name) ?? Add(FaultDomainType.Node, node.Name);
            if (domain.Site == site) { continue; }
            if (site != "" && Find(site) == null) { Add(FaultDomainType.Site, site); }
            Move(domain, site);
        }
    }

    internal IEnumerable<ClusterFaultDomain> All =>
        root.Descendants().Select(it => new ClusterFaultDomain(it));

    ClusterFaultDomain Find(string name) => All.FirstOrDefault(it => Lab.Same(it.Name, name));

    bool IsStranger(ClusterFaultDomain domain) =>
        domain.Type == FaultDomainType.Node && seen.NodeOrNone(domain.Name) == null;

    /// Nodes are also known with their domain.
    internal ClusterFaultDomain Named(string name) =>
        Find(name) ?? Find(seen.NodeOrNone(name.Split('.')[0])?.Name)
        ?? throw seen.Missing("fault domain", name, 1168);

    /// What a node lies in, as `Site:east`, `Rack:r1`.
    internal string[] Around(string node) =>
        Named(node).Parents.Reverse().Select(it => $"{it.Type}:{it.Name}").ToArray();

    internal ClusterFaultDomain Add(FaultDomainType type, string name)
    {
        var element = new XElement(type.ToString(), new XAttribute("Name", name));
        root.Add(element);
        return new ClusterFaultDomain(element);
    }

    /// An empty name takes it out of all others.
    internal void Move(ClusterFaultDomain domain, string into)
    {
        var parent = into == "" ? null : Named(into);
        DemandFit(domain, parent);
        domain.Element.Remove();
        (parent?.Element ?? root).Add(domain.Element);
    }

    internal void Replace(string xml)
    {
        root = Parse(xml);
        foreach (var node in All.Where(it => it.Type == FaultDomainType.Node))
        {
            node.Element.SetAttributeValue("Name", seen.Node(node.Name).Name);
        }
    }

    internal void Save()
    {
        foreach (var domain in All) { Check(domain); }
        seen.Cluster.SetPrivate(Property, root.ToString(SaveOptions.DisableFormatting), true);
        foreach (var node in seen.Nodes)
        {
            var site = Find(node.Name)?.Site ?? "";
            if (site != (node.T("FaultDomain") ?? "")) { node.Set("FaultDomain", site); }
        }
    }

    void Check(ClusterFaultDomain domain)
    {
        var why = domain switch
        {
            { Type: FaultDomainType.Unknown } => "is no Site, Rack, Chassis or Node",
            { Name: "" } => "has no name",
            _ when IsStranger(domain) => "is no node of the cluster",
            _ when Find(domain.Name).Element != domain.Element => "has a name that is taken",
            { Type: not FaultDomainType.Node } when seen.NodeOrNone(domain.Name) != null =>
                "has the name of a node",
            _ => null,
        };
        if (why != null) { throw Invalid($"{domain.Element.Name} '{domain.Name}' {why}."); }
        DemandFit(domain, domain.Parents.FirstOrDefault());
    }

    static void DemandFit(ClusterFaultDomain domain, ClusterFaultDomain parent)
    {
        if (parent == null || parent.Type < domain.Type) { return; }
        throw Invalid($"{domain.Type} '{domain.Name}' cannot lie in {parent.Type} '{parent.Name}': "
            + "the order is Site, Rack, Chassis, Node.");
    }

    static XElement Parse(string xml)
    {
        try
        {
            var top = XElement.Parse(xml.Trim());
            return top.Name == "Topology" ? top : throw Invalid("The XML begins with <Topology>.");
        }
        catch (System.Xml.XmlException error) { throw Invalid($"This is no XML: {error.Message}"); }
    }

    internal static ClusterCmdletException Invalid(string why) =>
        new(why, category: ErrorCategory.InvalidArgument, code: 87);

    public override string ToString() => root.ToString();
}
