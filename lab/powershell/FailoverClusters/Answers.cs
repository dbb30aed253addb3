// What cmdlets answer with that is no object of the cluster itself.
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// A private property of an object. One that is piped to Set-ClusterParameter is written back.
public class ClusterParameter
{
    /// Scripts make them too, and send them to Set-ClusterParameter.
    public ClusterParameter(ClusterObject clusterObject, string name, object value)
    {
        ClusterObject = clusterObject;
        Name = name;
        Value = value is PSObject wrapped ? wrapped.BaseObject : value;
    }

    public ClusterObject ClusterObject { get; }
    public string Name { get; }
    public bool IsReadOnly { get; init; }
    public object Value { get; set; }
    public ClusterParameterType ParameterType => Value switch
    {
        uint => ClusterParameterType.UInt32,
        ulong => ClusterParameterType.UInt64,
        byte[] => ClusterParameterType.ByteArray,
        StringCollection => ClusterParameterType.StringCollection,
        string or null => ClusterParameterType.String,
        _ => ClusterParameterType.Unknown,
    };
    public override string ToString() => Name;
}

public class ClusterQuorumSettings
{
    internal ClusterQuorumSettings(Snapshot seen)
    {
        Cluster = seen.Cluster;
        QuorumResource = seen.Resources.FirstOrDefault(it => it.IsCoreResource
            && (it.IsStorageClassResource || it.ResourceType.Name.EndsWith("Witness")));
        QuorumType = Model(seen);
    }

    ClusterQuorumType Model(Snapshot seen)
    {
        if (seen.Cluster.T("QuorumType") == "No Majority") { return ClusterQuorumType.DiskOnly; }
        if (!seen.IsBefore2016) { return ClusterQuorumType.Majority; }
        return QuorumResource switch
        {
            null => ClusterQuorumType.NodeMajority,
            { IsStorageClassResource: true } => ClusterQuorumType.NodeAndDiskMajority,
            _ => ClusterQuorumType.NodeAndFileShareMajority,
        };
    }

    public Cluster Cluster { get; }
    public ManagedResource QuorumResource { get; }
    public ClusterQuorumType QuorumType { get; }
}

public class ClusterOwnerNodeList
{
    internal ClusterOwnerNodeList(ClusterObject of, IEnumerable<string> names)
    {
        ClusterObject = of;
        OwnerNodes = names.Select(of.Seen.NodeOrNone).Where(it => it != null).ToList();
    }

    public ClusterObject ClusterObject { get; }
    public ICollection<ClusterNode> OwnerNodes { get; }
}

public class ClusterResourceDependency
{
    internal ClusterResourceDependency(ManagedResource resource, bool byId)
    {
        Resource = resource;
        DependencyExpression = resource.T("DependencyExpression");
        if (!byId) { return; }
        foreach (var one in resource.Seen.ResourcesOf(resource.Info.Group))
        {
            DependencyExpression = DependencyExpression.Replace($"[{one.Name}]", $"[{one.Id}]");
        }
    }

    public ManagedResource Resource { get; }
    public string DependencyExpression { get; }
}

public class ClusterAccessRule
{
    public string IdentityReference { get; init; }
    public string AccessControlType { get; init; }
    public string ClusterRights { get; init; }
}

public class ClusterTestInfo
{
    public string Category { get; init; }
    public string DisplayName { get; init; }
    public string Description { get; init; }
}
