// The commands of SQL Server that maintenance scripts use.
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

public sealed record NodeReplica(
    string Name, string AvailabilityGroup, string Role, string AvailabilityMode,
    string FailoverMode, string RollupSynchronizationState,
    uint RequiredSynchronizedSecondariesToCommit);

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
    /// A replica in a failover cluster instance has the network name of the instance.
    static string NameOf(Snapshot seen, string role) => seen.Resources
        .Where(it => it.Info.Group == role).Select(it => it.PrivateValue("Name") as string)
        .FirstOrDefault(it => it != null) ?? role;

    private protected override void Run(Snapshot seen, ResourceInfo group, string node) =>
        WriteObject(group.Replicas.Select(it => new NodeReplica(
            it.Instance == null ? it.Node : NameOf(seen, it.Instance), group.Group,
            it.Role.ToString(),
            it.Synchronous ? "SynchronousCommit" : "AsynchronousCommit",
            it.Automatic ? "Automatic" : "Manual", it.State.ToString(),
            group.RequiredSecondaries ?? 0)), true);
}
