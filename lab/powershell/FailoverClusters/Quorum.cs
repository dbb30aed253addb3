// The witness and the quorum model.
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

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
    [NoEffect("the lab file says how a share is accessed")]
    public PSCredential Credential { get; set; }

    [Parameter]
    public SwitchParameter CloudWitness { get; set; }

    [Parameter]
    public string AccountName { get; set; }

    [Parameter]
    [NoEffect("the lab file says how a cloud account is accessed")]
    public string AccessKey { get; set; }

    [Parameter]
    [NoEffect("the lab file gives the address of a cloud account")]
    public string Endpoint { get; set; }

    protected override void Run()
    {
        var seen = Look();
        seen.Lab.Run(Operation.SetQuorum(Chosen(seen), diskOnly: DiskOnly != null));
        KeepName(seen);
        WriteObject(new ClusterQuorumSettings(seen.Lab.Look()));
    }

    Witness Chosen(Snapshot seen) =>
        (DiskWitness ?? DiskOnly) is { } disk ? Witness.Disk(Free(seen, disk))
        : FileShareWitness != null ? Witness.Share(Known(seen, FileShareWitness))
        : CloudWitness ? Witness.Cloud(Known(seen, AccountName))
        : NoWitness ? Witness.None()
        : throw new ClusterCmdletException(
            "Specify -NoWitness, -DiskWitness, -FileShareWitness or -CloudWitness.",
            "PSArgument", ErrorCategory.InvalidArgument, 87);

    /// A disk that has become the witness is called what it was called before.
    static void KeepName(Snapshot before)
    {
        var witness = new ClusterQuorumSettings(before.Lab.Look()).QuorumResource;
        var disk = before.Disks.FirstOrDefault(it => it.Unit == witness?.Info.Disk);
        if (disk?.Resource != null && disk.Resource != witness.Name) { witness.Name = disk.Name; }
    }

    /// A disk that waits in Available Storage leaves it: a witness is made by the cluster.
    string Free(Snapshot seen, string name)
    {
        var disk = seen.Disks.FirstOrDefault(it => it.Answers(name) || it.Unit == name)
            ?? throw seen.Missing("disk", name, 5007);
        var user = seen.Resources.FirstOrDefault(it => it.Info.Disk == disk.Unit);
        if (user is { IsCoreResource: false })
        {
            seen.Lab.Run(Operation.OfflineResource(user.Path), Lab.StepTimeout);
            seen.Lab.Run(Operation.DeleteResource(user.Path));
        }
        return disk.Unit;
    }

    /// A lab knows its shares and clouds by their endpoints; scripts say \\HOST\SHARE.
    static string Known(Snapshot seen, string name)
    {
        var endpoints = seen.Info.Endpoints;
        var found = endpoints.FirstOrDefault(it =>
            Lab.Same(it.Name, name) || Lab.Same(it.Path ?? it.Name, name));
        return found?.Name ?? throw new ClusterCmdletException(
            $"The lab has no endpoint for '{name}'. Its file declares what can be a witness: "
            + string.Join(", ", endpoints.Select(it => it.Path ?? it.Name)) + ".",
            "ClusterObjectNotFound", ErrorCategory.ObjectNotFound, 53);
    }
}
