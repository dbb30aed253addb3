// Networks, and the adapters of nodes on them.
using System;
using System.Collections.Specialized;
using System.Linq;
using System.Net;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

public class ClusterNetwork : ClusterObject
{
    internal ClusterNetwork(Snapshot seen, JsonObject told) : base(seen, told) { }
    internal override string Kind => "network";
    internal override ClusterObject In(Snapshot seen) => seen.Networks.First(it => it.Id == Id);
    /// A lab goes on calling it as its file does when it has got another name.
    internal override string InOrders => Seen.Lab.Ask(new JsonObject { ["do"] = "show" })["nodes"]
        .AsArray().SelectMany(it => it["adapters"].AsArray())
        .Where(it => Has((string)it["address"]))
        .Select(it => (string)it["network"]).FirstOrDefault() ?? Label;

    public Cluster Cluster => Seen.Cluster;
    public string Name { get => Label; set => Set("Name", value); }
    public string Id => (string)Told["id"];
    public string Description { get => T("Description"); set => Set("Description", value); }
    public ClusterNetworkState State => E<ClusterNetworkState>((string)Told["state"]);
    public ClusterNetworkRole Role
    {
        get => (ClusterNetworkRole)(U("Role") ?? 0);
        set => Set("Role", (uint)value);
    }
    public uint? Metric { get => U("Metric"); set => Set("Metric", value); }
    public bool AutoMetric { get => U("AutoMetric") == 1; set => Set("AutoMetric", value); }
    public string Address => (string)Told["address"];
    public string AddressMask => Mask((int?)Told["prefix-length"] ?? 0).ToString();
    public StringCollection Ipv4Addresses => new() { Address };
    public StringCollection Ipv4PrefixLengths => new() { Told["prefix-length"]?.ToString() };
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
            .Concat(Seen.Resources.Select(it => (string)it.Private["Address"])).ToHashSet();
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
    internal ClusterNetworkInterface(Snapshot seen, JsonObject told) : base(seen, told) { }
    internal override string Kind => "interface";
    internal override ClusterObject In(Snapshot seen) =>
        seen.Interfaces.First(it => it.Id == Id);

    public Cluster Cluster => Seen.Cluster;
    public string Name => Label;
    public string Id => (string)Told["id"];
    public string Description => "";
    public string Adapter => (string)Told["network"];
    public Guid AdapterId => Guid.Parse((string)Told["adapter-id"]);
    public string Address => (string)Told["address"];
    public ClusterNetwork Network => Seen.Network((string)Told["network"]);
    public ClusterNode Node => Seen.Node((string)Told["node"]);
    public ClusterNetworkInterfaceState State =>
        E<ClusterNetworkInterfaceState>((string)Told["state"]);
    public bool DhcpEnabled => false;
    public StringCollection Ipv4Addresses => new() { Address };
    public StringCollection Ipv6Addresses => new();
}
