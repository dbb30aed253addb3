// Who may use the cluster, and the accounts of its names.
using System;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// Whoever runs a lab may do everything with it, and nobody else gets in.
[Cmdlet("Get", "ClusterAccess")]
[OutputType(typeof(ClusterAccessRule))]
public class GetClusterAccessCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public System.Collections.Specialized.StringCollection User { get; set; }

    protected override void Run()
    {
        Look();
        var wanted = Names(User);
        var own = Environment.UserName;
        if (wanted == null || wanted.Any(it => Lab.Same(it.Split('\\').Last(), own)))
        {
            WriteObject(new ClusterAccessRule
            {
                IdentityReference = own,
                AccessControlType = "Allow",
                ClusterRights = "Full",
            });
        }
    }
}

[Cmdlet("Update", "ClusterNetworkNameResource")]
[OutputType(typeof(ClusterResource))]
public class UpdateClusterNetworkNameResourceCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public System.Collections.Specialized.StringCollection Name { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var names = Given<ManagedResource>(Name);
        Each(names ?? throw GetClusterOwnerNodeCommand.Unnamed(), name =>
        {
            var resource = seen.Resource(name);
            if (seen.Cluster.Domain == null && resource.Info.Type.EndsWith("Network Name"))
            {
                WriteVerbose($"The lab has no domain in which '{resource}' could register.");
            }
            else { seen.Lab.Run(Operation.RepairResource(resource.Path, dnsOnly: true)); }
            WriteObject(resource.In(seen.Lab.Look()));
        });
    }
}

[Cmdlet("Repair", "ClusterNameAccount", SupportsShouldProcess = true)]
public class RepairClusterNameAccountCommand : ClusterCommand
{
    [Parameter]
    [NoEffect("the domain's administrator repairs the account")]
    public PSCredential Credentials { get; set; }

    [Parameter]
    [NoEffect("a lab has one domain")]
    public string Domain { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var name = seen.Resources.Find(it => it.IsCoreResource && it.Info.Type == "Network Name")
            ?? throw seen.Missing("resource", "Cluster Name", 5007);
        if (ShouldProcess(seen.Cluster.Name)) { seen.Lab.Run(Operation.RepairResource(name.Path)); }
    }
}
