// Networks, and the adapters of nodes on them.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Net;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

public class ClusterNetwork : ClusterObject
{
    internal ClusterNetwork(Snapshot seen, NetworkInfo info) : base(seen, info) { }
    internal NetworkInfo Info => (NetworkInfo)Source;
    internal override Target Target => Target.Of(Kind.Network, NameInLab);
    internal override string Label => Info.Name;
    internal override string Key => Info.Id;
    private protected override Dictionary<string, JsonNode> ReadCommon() => Info.Properties;
    internal override Dictionary<string, JsonNode> Private => Info.Private;
    internal override ClusterObject In(Snapshot seen) => seen.Networks.First(it => it.Id == Id);
    /// Operations use the name in the lab file, also after a rename.
    internal string NameInLab => Seen.Lab.Status().Nodes.SelectMany(it => it.Adapters)
        .FirstOrDefault(it => Has(it.Address))?.Network ?? Label;

    public Cluster Cluster => Seen.Cluster;
    public string Name { get => Label; set => Set("Name", value); }
    public string Id => Info.Id;
    public string Description { get => T("Description"); set => Set("Description", value); }
    public ClusterNetworkState State =>
        As<ClusterNetworkState>(Present<ClusterNetwork>().Info.State);
    public ClusterNetworkRole Role
    {
        get => (ClusterNetworkRole)(U("Role") ?? 0);
        set => Set("Role", (uint)value);
    }
    public uint? Metric { get => U("Metric"); set => Set("Metric", value); }
    public bool AutoMetric { get => U("AutoMetric") == 1; set => Set("AutoMetric", value); }
    public string Address => Info.Address;
    public string AddressMask => Mask((int)(Info.PrefixLength ?? 0)).ToString();
    public StringCollection Ipv4Addresses => new() { Address };
    public StringCollection Ipv4PrefixLengths => new() { Info.PrefixLength?.ToString() };
    public StringCollection Ipv6Addresses => new();
    public StringCollection Ipv6PrefixLengths => new();

    static IPAddress Mask(int ones) =>
        From(ones == 0 ? 0 : uint.MaxValue << (32 - ones));

    static IPAddress From(uint bits) =>
        new(BitConverter.GetBytes(IPAddress.HostToNetworkOrder(unchecked((int)bits))));

    static uint Bits(string address) => unchecked((uint)IPAddress.NetworkToHostOrder(
        BitConverter.ToInt32(IPAddress.Parse(address).GetAddressBytes())));

    internal bool Has(string address)
    {
        if (!IPAddress.TryParse(address, out _)) { return false; }
        var mask = Bits(AddressMask);
        return (Bits(address) & mask) == (Bits(Address) & mask);
    }

    /// The highest address of the network that nobody in the cluster uses.
    internal string FreeAddress()
    {
        var used = Seen.Interfaces.Select(it => it.Address)
            .Concat(Seen.Resources.Select(it => it.PrivateValue("Address") as string)).ToHashSet();
        var first = Bits(Address);
        for (var next = (first | ~Bits(AddressMask)) - 1; next > first; next--)
        {
            var address = From(next).ToString();
            if (!used.Contains(address)) { return address; }
        }
        throw new ClusterCmdletException($"The network '{Name}' has no free address.");
    }
}

public class ClusterNetworkInterface : ClusterObject
{
    internal ClusterNetworkInterface(Snapshot seen, InterfaceInfo info) : base(seen, info) { }
    internal InterfaceInfo Info => (InterfaceInfo)Source;
    internal override Target Target => Target.Of(Kind.Interface, $"{Node}/{Network.NameInLab}");
    internal override string Label => Info.Name;
    internal override string Key => Info.Id;
    private protected override Dictionary<string, JsonNode> ReadCommon() => Info.Properties;
    internal override ClusterObject In(Snapshot seen) =>
        seen.Interfaces.First(it => it.Id == Id);

    public Cluster Cluster => Seen.Cluster;
    public string Name => Label;
    public string Id => Info.Id;
    public string Description => "";
    public string Adapter => Info.Network;
    public Guid AdapterId => Guid.Parse(Info.AdapterId);
    public string Address => Info.Address;
    public ClusterNetwork Network => Seen.Network(Info.Network);
    public ClusterNode Node => Seen.Node(Info.Node);
    public ClusterNetworkInterfaceState State =>
        As<ClusterNetworkInterfaceState>(Present<ClusterNetworkInterface>().Info.State);
    public bool DhcpEnabled => false;
    public StringCollection Ipv4Addresses => new() { Address };
    public StringCollection Ipv6Addresses => new();
}
