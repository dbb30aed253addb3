// CIM classes: objects of the cluster under the names and numbers that WMI has for them.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.IO;
using System.Linq;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

static class Cim
{
    internal static readonly Dictionary<string, Func<Lab, string, IEnumerable<Row>>> Classes = new()
    {
        ["MSCluster_Cluster"] = Of(seen => new[] { seen.Cluster }, it => new Row(it)
        {
            ("Fqdn", it.Domain == null ? it.Name : it.Name + "." + it.Domain),
            ("MaxNumberOfNodes", 64u),
        }),
        ["MSCluster_Node"] = Of(seen => seen.Nodes, it => new Row(it)
        {
            ("State", Number(it.State)), ("Id", it.Id),
            ("NodeInstanceID", it.NodeInstanceID.ToString()),
        }),
        ["MSCluster_ResourceGroup"] = Of(seen => seen.Groups, it => new Row(it)
        {
            ("State", Number(it.State)), ("IsCore", it.IsCoreGroup),
            ("OwnerNode", it.Info.Owner),
        }),
        ["MSCluster_Resource"] = Of(seen => seen.Resources, it => new Row(it)
        {
            ("State", Number(it.State)), ("OwnerGroup", it.Info.Group),
            ("OwnerNode", it.Info.Owner), ("CoreResource", it.Info.Core),
            ("IsClusterSharedVolume", it.Info.SharedVolume),
        }),
        ["MSCluster_ResourceType"] = Of(seen => seen.Types, it => new Row(it)
        {
            ("DisplayName", it.DisplayName),
        }),
        ["MSCluster_Network"] = Of(seen => seen.Networks, it => new Row(it)
        {
            ("State", Number(it.State)), ("Address", it.Address),
            ("AddressMask", it.AddressMask),
        }),
        ["MSCluster_NetworkInterface"] = Of(seen => seen.Interfaces, it => new Row(it)
        {
            ("State", Number(it.State)),
            ("Adapter", it.Adapter),
        }),
        // Sizes of partitions are in megabytes.
        ["MSCluster_Disk"] = Of(seen => seen.Disks.Where(it => !it.IsFree), it => new Row
        {
            ("Name", it.Label), ("Id", it.Id), ("Size", it.Size),
            ("Number", it.Number),
        }),
        ["MSCluster_AvailableDisk"] = Of(seen => seen.Disks.Where(it => it.IsFree), it => new Row
        {
            ("Name", it.Label), ("Id", it.Id), ("Size", it.Size),
            ("Number", it.Number),
        }),
        ["MSCluster_DiskPartition"] = Of(seen => seen.Disks.Where(it => !it.IsFree), it => new Row
        {
            ("Path", it.Partitions[0].Name), ("VolumeLabel", it.Label),
            ("FileSystem", it.Partitions[0].FileSystem),
            ("TotalSize", (uint)(it.Size >> 20)),
            ("FreeSpace", (uint)(it.Size >> 20)),
        }),
        ["MSCluster_ClusterSharedVolume"] = Of(seen => seen.Volumes, it => new Row
        {
            ("Name", it.SharedVolumeInfo[0].FriendlyVolumeName),
            ("VolumeName", it.SharedVolumeInfo[0].VolumeName),
        }),
        ["MSCluster_NodeToActiveGroup"] = Of(seen => seen.Groups, it =>
            Link("Node", it.OwnerNode, "ResourceGroup", it)),
        ["MSCluster_NodeToActiveResource"] = Of(seen => seen.Resources, it =>
            Link("Node", it.OwnerNode, "Resource", it)),
        ["MSCluster_ResourceGroupToResource"] = Of(seen => seen.Resources, it =>
            Link("ResourceGroup", it.OwnerGroup, "Resource", it)),
        ["Win32_ComputerSystem"] = (lab, node) => new[]
        {
            new Row
            {
                ("Name", node), ("Domain", Domain(lab) ?? "WORKGROUP"),
                ("PartOfDomain", Domain(lab) != null),
            },
        },
        ["Win32_OperatingSystem"] = Of(seen => seen.Nodes, it => new Row
        {
            ("CSName", it.Label),
            ("Version", string.Join(".", new[] { "MajorVersion", "MinorVersion", "BuildNumber" }
                .Select(it.U))),
        }, "CSName"),
        ["Win32_Process"] = (lab, node) => Directory.GetDirectories("/proc")
            .Select(it => Process(it, $"LOOKSALIVE_NODE={lab.Uid}/{node}\0"))
            .Where(it => it != null),
        ["Win32_Service"] = (lab, node) => new[]
        {
            new Row
            {
                ("Name", "ClusSvc"), ("DisplayName", "Cluster Service"), ("StartMode", "Auto"),
                ("State", Lab.Machine(node).Node.Machine == MachineState.Running
                    ? "Running" : "Stopped"),
            },
        },
    };

    /// A process of this computer belongs to the node whose mark is in its environment.
    static Row Process(string folder, string mark)
    {
        if (!uint.TryParse(Path.GetFileName(folder), out var id)) { return null; }
        try
        {
            // Threads of the kernel have no command line, and refuse to be asked for more.
            var words = File.ReadAllText(folder + "/cmdline").TrimEnd('\0').Split('\0');
            var belongs = words[0] != "" && File.ReadAllText(folder + "/environ").Contains(mark);
            return !belongs ? null : new Row
            {
                ("ProcessId", id), ("Name", Path.GetFileName(words[0])),
                ("CommandLine", string.Join(" ", words)),
            };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// An association, with its ends as paths of WMI.
    static Row Link(string wholeKind, object whole, string partKind, object part) => new()
    {
        ("GroupComponent", $"MSCluster_{wholeKind}.Name=\"{whole}\""),
        ("PartComponent", $"MSCluster_{partKind}.Name=\"{part}\""),
    };

    static uint Number(Enum state) => unchecked((uint)Convert.ToInt32(state));

    static string Domain(Lab lab)
    {
        // A computer knows its domain though the cluster has stopped.
        try { return lab.Look().Cluster.Domain; } catch (ClusterCmdletException) { return null; }
    }

    static Func<Lab, string, IEnumerable<Row>> Of<T>(
        Func<Snapshot, IEnumerable<T>> list, Func<T, Row> make, string own = null) =>
        (lab, node) => list(lab.Look()).Select(make)
            .Where(it => own == null || it.Any(one => one.Name == own && node.Equals(one.Value)));
}

/// The properties of an instance; of one that is said twice, the last counts.
sealed class Row : List<(string Name, object Value)>
{
    internal Row() { }

    /// All that the cluster tells of an object, under the names of its properties.
    internal Row(ClusterObject of)
    {
        Add(("Name", of.Label));
        Add(("Id", of.Key));
        foreach (var (name, value) in of.Common)
        {
            if (name == "Name") { continue; }
            var plain = Json.Plain(value);
            Add((name, plain is StringCollection list ? list.Cast<string>().ToArray() : plain));
        }
    }

    internal new void Add((string Name, object Value) one)
    {
        RemoveAll(it => it.Name == one.Name);
        base.Add(one);
    }
}
