// The witness and the quorum model.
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
