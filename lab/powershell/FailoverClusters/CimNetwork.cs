// The CIM classes of a node's network adapters. An adapter is named after its network.
using System;
using System.Linq;

namespace Microsoft.FailoverClusters.PowerShell;

static class CimNetwork
{
    /// Bits per second. A lab has no speed, so this is ours.
    const ulong Speed = 10_000_000_000;

    internal static readonly CimClass[] Classes =
    [
        Adapters("MSFT_NetAdapter", "Name", (on, it, index) => new
        {
            Name = it.Network, InterfaceAlias = it.Network, InterfaceDescription = it.Network,
            InterfaceIndex = index, ifIndex = index, Status = it.Linked ? "Up" : "Disconnected",
            MediaConnectionState = it.Linked ? "Connected" : "Disconnected", AdminStatus = "Up",
            LinkSpeed = it.Linked ? "10 Gbps" : "0 bps", Speed = it.Linked ? Speed : 0,
            MtuSize = 1500u, FullDuplex = true, Virtual = false, DriverProvider = CimMachine.Maker,
            SystemName = on.Name,
        }),
        Adapters("MSFT_NetIPAddress", "IPAddress", (on, it, index) => new
        {
            IPAddress = it.Address, InterfaceAlias = it.Network, InterfaceIndex = index,
            AddressFamily = "IPv4", PrefixLength = Network(on, it)?.Info.PrefixLength,
            PrefixOrigin = "Manual",
        }),
        Adapters("MSFT_NetIPInterface", "InterfaceIndex", (on, it, index) => new
        {
            InterfaceIndex = index, ifIndex = index, InterfaceAlias = it.Network,
            AddressFamily = "IPv4", NlMtu = 1500u, Dhcp = "Disabled",
            ConnectionState = it.Linked ? "Connected" : "Disconnected",
        }),
        // Only the routes to its own subnets.
        Adapters("MSFT_NetRoute", "InterfaceIndex", (on, it, index) => new
        {
            InterfaceIndex = index, ifIndex = index, InterfaceAlias = it.Network,
            AddressFamily = "IPv4", NextHop = "0.0.0.0", RouteMetric = (ushort)256,
            DestinationPrefix = Network(on, it) is { } net
                ? $"{net.Info.Address}/{net.Info.PrefixLength}" : null,
        }),
        Adapters("MSFT_NetConnectionProfile", "InterfaceIndex", (on, it, index) => new
        {
            Name = on.Domain ?? "Network", InterfaceAlias = it.Network, InterfaceIndex = index,
            NetworkCategory = on.Domain == null ? "Private" : "DomainAuthenticated",
            IPv4Connectivity = it.Linked ? "LocalNetwork" : "Disconnected",
        }),
        Adapters("MSFT_NetAdapterRdmaSettingData", "Name", (on, it, index) => new
        {
            Name = it.Network, InterfaceAlias = it.Network, InterfaceDescription = it.Network,
            Enabled = false,
        }),
        // An adapter of a lab is in no team, and has neither queues nor settings of a driver.
        new("MSFT_NetLbfoTeam", "Name", _ => []),
        new("MSFT_NetAdapterVmqSettingData", "Name", _ => []),
        new("MSFT_NetAdapterAdvancedPropertySettingData", "Name", _ => []),
        Adapters("Win32_NetworkAdapter", "Index", (on, it, index) => new
        {
            Index = index, InterfaceIndex = index, Name = it.Network, NetConnectionID = it.Network,
            NetEnabled = it.Linked, NetConnectionStatus = (ushort)(it.Linked ? 2 : 7),
            PhysicalAdapter = true,
        }),
        Adapters("Win32_NetworkAdapterConfiguration", "Index", (on, it, index) => new
        {
            Index = index, InterfaceIndex = index, Description = it.Network, IPEnabled = true,
            DHCPEnabled = false, IPAddress = new[] { it.Address }, DNSHostName = on.Name,
            IPSubnet = new[] { Network(on, it)?.AddressMask },
        }),
    ];

    static CimClass Adapters(
        string name, string key, Func<Computer, AdapterStatus, uint, object> values) =>
        new(name, key, on => (on.Node?.Adapters ?? [])
            .Select((it, at) => new Row(values(on, it, (uint)at + 1), it.Address)));

    static ClusterNetwork Network(Computer on, AdapterStatus adapter) =>
        on.AnyView?.Networks.Find(it => it.Has(adapter.Address));
}
