// The cmdlets of disks: taken in, shared, and held for maintenance.
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

[Cmdlet("Add", "ClusterDisk")]
[OutputType(typeof(ClusterResource))]
public class AddClusterDiskCommand : ReportingCommand
{
    internal const string Available = "Available Storage";

    [Parameter(Position = 0, Mandatory = true, ValueFromPipeline = true)]
    public PSObject[] InputObject { get; set; }

    [Parameter]
    public string Cluster { get; set; }

    protected override void Run() => Each(InputObject, input =>
    {
        var named = input.BaseObject as ClusterDiskInfo;
        var seen = named?.Seen.Lab.Look() ?? Lab.Find(Cluster);
        var wanted = named?.Id ?? input.ToString();
        var disk = seen.Disks.FirstOrDefault(it => it.Answers(wanted))
            ?? throw seen.Missing("disk", wanted, 5007);
        var now = SettleNew(seen.Lab, Operation.AddDisk(disk.Unit), Lab.StepTimeout);
        WriteObject(now.Resources.Find(it => it.Info.Disk == disk.Unit));
    });

    /// Makes a free disk a resource of a group, and brings it online.
    internal static ManagedResource Add(Snapshot seen, ClusterDiskInfo disk, string group)
    {
        var name = disk.Name;
        seen.Lab.Run(Operation.CreateResource(group, name, "Physical Disk", disk.Unit));
        var resource = group + "/" + name;
        seen.Lab.Attempt(Operation.OnlineResource(resource), Lab.StepTimeout);
        return seen.Lab.Look().Resource(resource);
    }
}

/// Makes disks volumes that all nodes use at the same time, or plain disks again.
public abstract class ShareVolumeCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    private protected abstract bool Shares { get; }

    protected override void Run()
    {
        var seen = Look();
        var names = Input is ManagedResource one ? new[] { one.Id } : Names(Name);
        Each(names ?? throw GetClusterOwnerNodeCommand.Unnamed(), name =>
        {
            var disk = seen.Resource(name);
            if (!ShouldChange(disk.Name)) { return; }
            var operation = Shares
                ? Operation.AddSharedVolume(disk.Path) : Operation.RemoveSharedVolume(disk.Path);
            var now = Settle(seen.Lab, operation, Lab.StepTimeout);
            WriteObject(Shares ? now.Volumes.First(it => it.Id == disk.Id) : now.Resource(disk.Id));
        });
    }

    private protected virtual bool ShouldChange(string name) => true;
}

[Cmdlet("Add", "ClusterSharedVolume")]
[OutputType(typeof(ClusterSharedVolume))]
public class AddClusterSharedVolumeCommand : ShareVolumeCommand
{
    private protected override bool Shares => true;
}

[Cmdlet("Remove", "ClusterSharedVolume", SupportsShouldProcess = true)]
[OutputType(typeof(ClusterResource))]
public class RemoveClusterSharedVolumeCommand : ShareVolumeCommand
{
    private protected override bool Shares => false;
    private protected override bool ShouldChange(string name) => ShouldProcess(name);
}

/// Maintenance mode of a disk, and redirected access of a volume.
public abstract class MaintenanceCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public string Name { get; set; }

    [Parameter]
    [NoEffect("a disk has only one volume")]
    public string VolumeName { get; set; }

    internal void Switch(bool on, bool redirects)
    {
        var seen = Look();
        var disk = Structure.Resource(seen, Input, Name);
        if (redirects) { disk.Set("RedirectedAccess", on); }
        else { seen.Lab.Run(Operation.SetMaintenance(disk.Path, on)); }
        WriteObject(disk.In(seen.Lab.Look()));
    }
}

[Cmdlet("Suspend", "ClusterResource", SupportsShouldProcess = true)]
[OutputType(typeof(ClusterResource))]
public class SuspendClusterResourceCommand : MaintenanceCommand
{
    [Parameter]
    [Alias("FileSystemRedirectedAccess")]
    public SwitchParameter RedirectedAccess { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override void Run()
    {
        if (Agreed(Name ?? Input?.ToString(), Force)) { Switch(true, RedirectedAccess); }
    }
}

[Cmdlet("Resume", "ClusterResource")]
[OutputType(typeof(ClusterResource))]
public class ResumeClusterResourceCommand : MaintenanceCommand
{
    protected override void Run()
    {
        var disk = Structure.Resource(Look(), Input, Name);
        Switch(false, disk.U("RedirectedAccess") == 1);
    }
}
