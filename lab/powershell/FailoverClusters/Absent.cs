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
    internal const string StorageSpacesDirect = "cmdlets that set Storage Spaces Direct up; "
        + "declare a pool in the lab file";
    internal const string Affinity = "affinity rules; AntiAffinityClassNames keeps groups apart";
    internal const string GroupSets = "group sets";
    internal const string GuestMonitoring = "monitoring inside virtual machines";
    internal const string Workgroups = "separate cmdlets for workgroup clusters; "
        + "use the ordinary ones";
    internal const string Access = "access control: whoever runs it may do everything";
    internal const string Checkpoints = "cmdlets for checkpoints; declare them in the lab file";
    internal const string ExcludedAdapters = "excluded adapters";
    internal const string CredentialsOfNodes = "node credentials";
    internal const string Accounts = "cmdlet that creates the cluster's computer object; "
        + "Repair-ClusterNameAccount repairs it";
    internal const string ClearingReservations = "cmdlet that clears reservations; "
        + "`looksalive fault` does";
    internal const string AddressesByDhcp = "DHCP addresses";
    internal const string HyperV = "Hyper-V host";
    internal const string IscsiTargetRole = "iSCSI target role; `looksalive target` is one";
    internal const string Diagnostics = "Windows diagnostics; Get-ClusterLog and Test-Cluster "
        + "report on the cluster";
}
