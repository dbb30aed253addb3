// What votes beside the nodes, and disks on their way into the cluster and out of it.
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

[Cmdlet("Set", "ClusterQuorum")]
[OutputType(typeof(ClusterQuorumSettings))]
public class SetClusterQuorumCommand : ClusterCommand
{
    [Parameter]
    [Alias("NodeMajority")]
    public SwitchParameter NoWitness { get; set; }

    [Parameter]
    [Alias("NodeAndDiskMajority")]
    public string DiskWitness { get; set; }

    [Parameter]
    public string DiskOnly { get; set; }

    [Parameter]
    [Alias("NodeAndFileShareMajority")]
    public string FileShareWitness { get; set; }

    [Parameter]
    public PSCredential Credential { get; set; }

    [Parameter]
    public SwitchParameter CloudWitness { get; set; }

    [Parameter]
    public string AccountName { get; set; }

    [Parameter]
    public string AccessKey { get; set; }

    [Parameter]
    public string Endpoint { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var step = new JsonObject { ["do"] = "quorum" };
        if (DiskWitness != null || DiskOnly != null)
        {
            step["witness"] = new JsonObject { ["disk"] = Free(seen, DiskWitness ?? DiskOnly) };
            if (DiskOnly != null) { step["model"] = "disk-only"; }
        }
        else if (FileShareWitness != null)
        {
            step["witness"] = new JsonObject { ["share"] = Known(seen, FileShareWitness) };
        }
        else if (CloudWitness)
        {
            step["witness"] = new JsonObject { ["cloud"] = Known(seen, AccountName) };
        }
        else if (NoWitness) { step["witness"] = "none"; }
        else
        {
            throw new ClusterCmdletException(
                "Which witness? Say -NoWitness, -DiskWitness, -FileShareWitness or "
                + "-CloudWitness.", "PSArgument", ErrorCategory.InvalidArgument, 87);
        }
        seen.Lab.Step(step);
        KeepName(seen);
        WriteObject(new ClusterQuorumSettings(seen.Lab.Look()));
    }

    /// A disk that has become the witness is called what it was called before.
    static void KeepName(Snapshot before)
    {
        var witness = new ClusterQuorumSettings(before.Lab.Look()).QuorumResource;
        var disk = before.Disks.FirstOrDefault(it => it.Unit == (string)witness?.Told["disk"]);
        if (disk?.Resource != null && disk.Resource != witness.Name) { witness.Name = disk.Name; }
    }

    /// A disk that waits in Available Storage leaves it: a witness is made by the cluster.
    string Free(Snapshot seen, string name)
    {
        var disk = seen.Disks.FirstOrDefault(it => it.Answers(name) || it.Unit == name)
            ?? throw seen.Missing("disk", name, 5007);
        var user = seen.Resources.FirstOrDefault(it => (string)it.Told["disk"] == disk.Unit);
        if (user is { IsCoreResource: false })
        {
            seen.Lab.Order("offline", "resource", user.Path, "wait", 180);
            seen.Lab.Order("delete-resource", "resource", user.Path);
        }
        return disk.Unit;
    }

    /// A lab knows its shares and clouds by their endpoints; scripts say \\HOST\SHARE.
    static string Known(Snapshot seen, string name)
    {
        var endpoints = seen.Root["endpoints"]?.AsArray().Select(it => it.AsObject());
        var fitting = endpoints?.FirstOrDefault(it => it.Any(
            word => Lab.Same((string)word.Value, name)));
        return (string)fitting?["name"] ?? throw new ClusterCmdletException(
            $"The lab has no endpoint for '{name}'. Its file declares what can be a witness; "
            + "there are: " + string.Join(", ", endpoints?.Select(it => (string)it["path"])
                ?? new string[0]) + ".",
            "ClusterObjectNotFound", ErrorCategory.ObjectNotFound, 53);
    }
}

[Cmdlet("Add", "ClusterDisk")]
[OutputType(typeof(ClusterResource))]
public class AddClusterDiskCommand : PSCmdlet
{
    internal const string Available = "Available Storage";

    [Parameter(Position = 0, Mandatory = true, ValueFromPipeline = true)]
    public PSObject[] InputObject { get; set; }

    [Parameter]
    public string Cluster { get; set; }

    protected override void ProcessRecord()
    {
        foreach (var input in InputObject)
        {
            try
            {
                var named = input.BaseObject as ClusterDiskInfo;
                var seen = named?.Seen.Lab.Look() ?? Lab.Find(Cluster);
                var wanted = named?.Id ?? input.ToString();
                var disk = seen.Disks.FirstOrDefault(it => it.Answers(wanted))
                    ?? throw seen.Missing("disk", wanted, 5007);
                WriteObject(Add(seen, disk, Available));
            }
            catch (ClusterCmdletException error)
            {
                WriteError(new ErrorRecord(
                    error, error.Id ?? "Add-ClusterDisk", error.Category, input));
            }
        }
    }

    /// Makes a free disk a resource of a group, and brings it online.
    internal static ManagedResource Add(Snapshot seen, ClusterDiskInfo disk, string group)
    {
        if (group == Available) { Storage.HaveRoom(seen); }
        var name = disk.Name;
        seen.Lab.Order(
            "create-resource", "group", group, "name", name, "type", "Physical Disk",
            "disk", disk.Unit);
        var resource = group + "/" + name;
        seen.Lab.Order("online", "resource", resource, "wait", 60);
        return seen.Lab.Look().Resource(resource);
    }
}

static class Storage
{
    /// The group for disks without a use is made with the first of them.
    internal static void HaveRoom(Snapshot seen)
    {
        var group = seen.Group(AddClusterDiskCommand.Available);
        if (group.Told["made"] is { } made && !(bool)made)
        {
            seen.Lab.Order("create-group", "group", AddClusterDiskCommand.Available);
        }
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
            seen.Lab.Order("offline", "resource", disk.Path, "wait", 180);
            seen.Lab.Order(
                "set", "private", true, "kind", "resource", "name", disk.Path,
                "property", "IsClusterSharedVolume", "value", Shares ? 1 : 0);
            var answer = seen.Lab.Order("online", "resource", disk.Path, "wait", 180);
            var now = new Snapshot(seen.Lab, answer["snapshot"]);
            WriteObject(Shares ? now.Volumes.First(it => it.Id == disk.Id) : disk.In(now));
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
    public string VolumeName { get; set; }

    internal void Switch(bool on, bool redirects)
    {
        var seen = Look();
        var disk = Structure.Resource(seen, Input, Name);
        if (redirects) { disk.Set("RedirectedAccess", on); }
        else { seen.Lab.Order("maintenance", "resource", disk.Path, "on", on); }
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
