// The commands of Hyper-V, SQL Server and Storage Spaces Direct that maintenance scripts use.
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

public sealed record NodeVM(string Name, string State, string ComputerName, string Path)
{
    public string VMName => Name;
    public string ConfigurationLocation => Path;
    /// The guest is a model, and takes no memory.
    public long MemoryAssigned => 0;
    public long MemoryStartup => 0;
    public bool IsClustered => true;
}

public sealed record NodeStorageObject(
    string FriendlyName, string HealthStatus, string OperationalStatus, uint? NumberOfDataCopies)
{
    public bool IsPrimordial => false;
}

public sealed record NodeStorageJob(string Name, string JobState, bool IsBackgroundTask);

public sealed record NodeReplica(
    string Name, string AvailabilityGroup, string Role, string AvailabilityMode,
    string FailoverMode, string RollupSynchronizationState);

[Cmdlet("Get", "VM")]
public class GetVMCommand : ComputerCommand
{
    [Parameter(Position = 0)]
    [Alias("VMName")]
    public string[] Name { get; set; }

    private protected override void Run(Computer computer, string name) => WriteObject(
        computer.Cluster.Info.Resources
            .Where(it => it.Guest != null && Lab.Same(it.Owner, computer.Name))
            .Where(it => Like(it.Group, Name))
            .Select(it => new NodeVM(
                it.Group, it.Guest.State.ToString(), computer.Name, PathOf(it, computer.Cluster))),
        true);

    /// A machine without a volume is on storage outside the lab, which never fails.
    static string PathOf(ResourceInfo machine, Snapshot seen)
    {
        var volume = seen.Disks.Find(it => it.Unit == machine.Guest.Volume);
        return $@"{volume?.MountPoints.FirstOrDefault() ?? @"\\outside\machines"}\{machine.Group}";
    }
}

/// Lists something of each pool. A cluster without Storage Spaces Direct has none.
public abstract class PoolCommand : CimCommand
{
    [Parameter(Position = 0)]
    [Alias("Name")]
    public string[] FriendlyName { get; set; }

    private protected abstract IEnumerable<object> Of(PoolInfo pool);

    private protected static string NameOf(VirtualDiskInfo disk) => disk.Disk.Split('/')[^1];

    private protected override void Run(Computer computer, string name) =>
        WriteObject(computer.AnyView?.Info.Pools.SelectMany(Of) ?? [], true);
}

[Cmdlet("Get", "StoragePool")]
public class GetStoragePoolCommand : PoolCommand
{
    [Parameter]
    public bool IsPrimordial { get; set; }

    private protected override IEnumerable<object> Of(PoolInfo pool)
    {
        var (health, status) = pool.State switch
        {
            PoolState.Healthy => ("Healthy", "OK"),
            PoolState.Degraded => ("Warning", "Degraded"),
            _ => ("Unhealthy", "Read-only"),
        };
        return !IsPrimordial && Like(pool.Name, FriendlyName)
            ? [new NodeStorageObject(pool.Name, health, status, null)] : [];
    }
}

[Cmdlet("Get", "VirtualDisk")]
public class GetVirtualDiskCommand : PoolCommand
{
    private protected override IEnumerable<object> Of(PoolInfo pool) =>
        pool.VirtualDisks.Where(it => Like(NameOf(it), FriendlyName)).Select(Describe);

    static NodeStorageObject Describe(VirtualDiskInfo disk)
    {
        var (health, status) = disk.State switch
        {
            VirtualDiskState.Healthy => ("Healthy", "OK"),
            VirtualDiskState.Degraded => ("Warning", "Degraded"),
            VirtualDiskState.InService => ("Warning", "InService"),
            _ => ("Unknown", "Detached"),
        };
        return new(NameOf(disk), health, status, disk.Copies);
    }
}

[Cmdlet("Get", "StorageJob")]
public class GetStorageJobCommand : PoolCommand
{
    private protected override IEnumerable<object> Of(PoolInfo pool) => pool.VirtualDisks
        .Where(it => it.State is VirtualDiskState.InService or VirtualDiskState.Degraded)
        .Select(it => new NodeStorageJob(
            NameOf(it) + "-Repair",
            it.State == VirtualDiskState.InService ? "Running" : "Suspended", true))
        .Where(it => Like(it.Name, FriendlyName));
}

/// A command on SQLSERVER:\SQL\NODE\INSTANCE\AvailabilityGroups\GROUP, or on something below it.
public abstract class AvailabilityGroupCommand : ReportingCommand
{
    [Parameter(Position = 0, Mandatory = true)]
    public string Path { get; set; }

    private protected abstract void Run(Snapshot seen, ResourceInfo group, string node);

    protected override void Run()
    {
        var parts = Path.Split('\\', '/');
        if (parts.Length < 6 || !Lab.Same(parts[4], "AvailabilityGroups"))
        {
            throw ClusterCommand.Invalid(
                $@"'{Path}' is not SQLSERVER:\SQL\NODE\DEFAULT\AvailabilityGroups\GROUP.");
        }
        var computer = Computer.Reach(parts[2]);
        var seen = computer.Cluster;
        var group = seen.Info.Resources.FirstOrDefault(it => it.Replicas != null
            && (Lab.Same(it.Group, parts[5]) || Lab.Same(it.Name, parts[5])));
        Run(seen, group ?? throw seen.Missing("availability group", parts[5], 5013), computer.Name);
    }
}

[Cmdlet("Switch", "SqlAvailabilityGroup", SupportsShouldProcess = true)]
public class SwitchSqlAvailabilityGroupCommand : AvailabilityGroupCommand
{
    [Parameter]
    public SwitchParameter AllowDataLoss { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    private protected override void Run(Snapshot seen, ResourceInfo group, string node)
    {
        if (ShouldProcess(Path)
            && (!AllowDataLoss || Force || ShouldContinue("Data may be lost. Go on?", Path)))
        {
            var failover = Operation.FailOverAvailabilityGroup(group.Group, node, AllowDataLoss);
            Settle(seen.Lab, failover, SettlingCommand.DefaultTimeout);
        }
    }
}

/// The databases of a replica are suspended and resumed together.
[Cmdlet("Resume", "SqlAvailabilityDatabase")]
public class ResumeSqlAvailabilityDatabaseCommand : AvailabilityGroupCommand
{
    private protected override void Run(Snapshot seen, ResourceInfo group, string node) =>
        seen.Lab.Run(Operation.ResumeReplica(group.Group, node));
}

/// On Windows this list is Get-ChildItem on the group's AvailabilityReplicas.
[Cmdlet("Get", "LabAvailabilityReplica")]
public class GetLabAvailabilityReplicaCommand : AvailabilityGroupCommand
{
    private protected override void Run(Snapshot seen, ResourceInfo group, string node) =>
        WriteObject(group.Replicas.Select(it => new NodeReplica(
            it.Node, group.Group, it.Role.ToString(),
            it.Synchronous ? "SynchronousCommit" : "AsynchronousCommit",
            it.Automatic ? "Automatic" : "Manual", it.State.ToString())), true);
}
