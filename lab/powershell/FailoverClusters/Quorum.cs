// The witness and the quorum model.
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
        var operation = Operation.SetQuorum(Chosen(seen), diskOnly: DiskOnly != null);
        WriteObject(new ClusterQuorumSettings(seen.Lab.Change(operation)));
    }

    Witness Chosen(Snapshot seen) =>
        (DiskWitness ?? DiskOnly) is { } disk ? Witness.Disk(Unit(seen, disk))
        : FileShareWitness != null ? Witness.Share(Known(seen, FileShareWitness))
        : CloudWitness ? Witness.Cloud(Known(seen, AccountName))
        : NoWitness ? Witness.None()
        : throw new ClusterCmdletException(
            "Specify -NoWitness, -DiskWitness, -FileShareWitness or -CloudWitness.",
            "PSArgument", ErrorCategory.InvalidArgument, 87);

    static string Unit(Snapshot seen, string name) =>
        seen.Disks.FirstOrDefault(it => it.Answers(name) || it.Unit == name)?.Unit
        ?? throw seen.Missing("disk", name, 5007);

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
