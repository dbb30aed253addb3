// Cmdlets that a lab has nothing for: they are there, take their documented parameters, and say
// plainly what is missing.
using System.Collections.ObjectModel;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// A cmdlet without anything behind it.
public abstract class Absent : PSCmdlet, IDynamicParameters
{
    [Parameter(ValueFromPipeline = true)]
    public PSObject InputObject { get; set; }

    readonly string what, words;

    /// What a lab has not, and the parameters beside those that all have: `?` marks switches,
    /// `@` positions.
    private protected Absent(string what, string words) => (this.what, this.words) = (what, words);

    internal static ClusterCmdletException Because(string what) => new(
        $"A lab has no {what}.", "NotInLab", ErrorCategory.NotImplemented, 50);

    public object GetDynamicParameters()
    {
        var all = new RuntimeDefinedParameterDictionary();
        foreach (var word in words.Split(' ').Where(it => it != ""))
        {
            var parts = word.Split('@');
            var name = parts[0].TrimEnd('?');
            var type = name == parts[0] ? typeof(object) : typeof(SwitchParameter);
            var how = new ParameterAttribute();
            if (parts.Length > 1) { how.Position = int.Parse(parts[1]); }
            var attributes = new Collection<System.Attribute> { how };
            all[name] = new RuntimeDefinedParameter(name, type, attributes);
        }
        return all;
    }

    protected override void EndProcessing()
    {
        var error = Because(what);
        WriteError(new ErrorRecord(error, error.Id, error.Category, null));
    }
}

/// What a lab has not, in words that follow "A lab has no".
internal static class Lacks
{
    internal const string AcceleratedNetworking = "accelerated networking";
    internal const string StorageSpacesDirect = "Storage Spaces Direct";
    internal const string Affinity = "affinity rules; AntiAffinityClassNames keeps groups apart";
    internal const string GroupSets = "group sets";
    internal const string GuestMonitoring = "monitoring inside virtual machines";
    internal const string Workgroups = "cmdlets of their own for clusters without a domain; "
        + "the plain ones serve them";
    internal const string Access = "access control: whoever runs it may do everything";
    internal const string Checkpoints = "checkpoints that are made later; its file declares them";
    internal const string ExcludedAdapters = "adapters that a cluster could leave out";
    internal const string CredentialsOfNodes = "credentials of nodes";
    internal const string ResourceTypes = "resource types that are added later; its file declares "
        + "plug-ins";
    internal const string Accounts = "computer objects that are made or repaired by hand; "
        + "Update-ClusterNetworkNameResource mends them";
    internal const string ClearingReservations = "cmdlet that clears reservations; "
        + "`looksalive fault` does";
    internal const string Remains = "remains on a node that was removed";
    internal const string AddressesByDhcp = "addresses by DHCP";
    internal const string HyperV = "Hyper-V host";
    internal const string IscsiTargetRole = "iSCSI target role; `looksalive target` is one";
    internal const string Diagnostics = "diagnostics of Windows; Get-ClusterLog and Test-Cluster "
        + "tell of the cluster";
}
