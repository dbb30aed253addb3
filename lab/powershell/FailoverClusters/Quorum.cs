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
    [NoEffect("a share of a lab checks no credentials")]
    public PSCredential Credential { get; set; }

    [Parameter]
    public SwitchParameter CloudWitness { get; set; }

    [Parameter]
    public string AccountName { get; set; }

    [Parameter]
    [NoEffect("a cloud account of a lab checks no key")]
    public string AccessKey { get; set; }

    [Parameter]
    [NoEffect("a lab reaches no real cloud")]
    public string Endpoint { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var operation = Operation.SetQuorum(Chosen(seen), diskOnly: DiskOnly != null);
        WriteObject(new ClusterQuorumSettings(seen.Lab.Change(operation)));
    }

    Witness Chosen(Snapshot seen) =>
        (DiskWitness ?? DiskOnly) is { } disk ? Witness.Disk(Unit(seen, disk))
        : FileShareWitness != null ? Witness.Share(FileShareWitness)
        : CloudWitness ? Witness.Cloud(AccountName ?? throw Invalid("Specify -AccountName."))
        : NoWitness ? Witness.None()
        : throw new ClusterCmdletException(
            "Specify -NoWitness, -DiskWitness, -FileShareWitness or -CloudWitness.",
            "PSArgument", ErrorCategory.InvalidArgument, 87);

    static string Unit(Snapshot seen, string name) =>
        seen.Disks.FirstOrDefault(it => it.Answers(name) || it.Unit == name)?.Unit
        ?? throw seen.Missing("disk", name, 5007);
}
