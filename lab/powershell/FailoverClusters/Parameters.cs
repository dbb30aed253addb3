// Private properties of objects.
using System.Collections;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

public abstract class ParameterCommand : ClusterCommand
{
    /// What came through the pipeline as it is now; without anything, the cluster.
    internal ClusterObject Target(ClusterObject input)
    {
        var seen = Look();
        return input switch
        {
            null when Input == null => seen.Cluster,
            null => throw GetClusterOwnerNodeCommand.Unnamed(),
            _ => input.In(seen),
        };
    }
}

[Cmdlet("Get", "ClusterParameter")]
[OutputType(typeof(ClusterParameter))]
public class GetParameterCommand : ParameterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    protected override void Run()
    {
        var of = Target(Input as ClusterObject);
        var all = of.Private.Select(it => new ClusterParameter(
            of, it.Key, Json.Plain(it.Value))).ToList();
        foreach (var name in Names(Name) ?? new[] { "*" })
        {
            var pattern = new WildcardPattern(name, WildcardOptions.IgnoreCase);
            var found = all.Where(it => pattern.IsMatch(it.Name)).ToList();
            WriteObject(found, true);
            if (found.Count == 0 && !WildcardPattern.ContainsWildcardCharacters(name))
            {
                Report(new ClusterCmdletException(
                    $"'{of}' has no private property '{name}'.",
                    "Get-ClusterParameter", ErrorCategory.ObjectNotFound, 1168), name);
            }
        }
    }
}

[Cmdlet("Set", "ClusterParameter", DefaultParameterSetName = "NoMultiple")]
public class SetParameterCommand : ParameterCommand
{
    const string Single = "Single Parameter", Several = "Multiple Parameter";

    [Parameter(Position = 0, Mandatory = true, ParameterSetName = Single)]
    public string Name { get; set; }

    [Parameter(Position = 1, ParameterSetName = Single)]
    public PSObject Value { get; set; }

    [Parameter(Position = 0, Mandatory = true, ParameterSetName = Several)]
    public Hashtable Multiple { get; set; }

    [Parameter]
    public SwitchParameter Create { get; set; }

    [Parameter]
    public SwitchParameter Delete { get; set; }

    protected override void Run()
    {
        var known = Input as ClusterParameter;
        var of = Target(known?.ClusterObject ?? Input as ClusterObject);
        var values = new List<(string Name, object Value)>();
        if (Multiple != null)
        {
            foreach (DictionaryEntry one in Multiple)
            {
                values.Add((one.Key.ToString(), one.Value));
            }
        }
        else { values.Add((Name ?? known?.Name, Name == null ? known?.Value : Value)); }
        Each(values, one => of.Seen.Lab.Run(Operation.SetPrivateProperty(
            of.Target, one.Name, Create, Delete ? null : Json.Of(one.Value))));
        if (of is ManagedResource { State: not ClusterResourceState.Offline } resource)
        {
            WriteWarning(
                $"The properties are stored. Some apply when '{resource}' next comes online.");
        }
    }
}
