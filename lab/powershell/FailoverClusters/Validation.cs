// Test-Cluster: validates a cluster and writes a report. Tests have the names that Windows Server
// gives them, but for Validate Recommended Settings. Those of hardware and of Windows itself
// do not apply to a lab and are left out.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// One test: what it found, line by line, each with how it is judged. Storage tests have no `Run`;
/// StorageValidation runs them together.
internal sealed record Test(
    string Category, string Name, Func<Snapshot, IEnumerable<(string Result, string Text)>> Run)
{
    const string Good = "Success", Odd = "Warning", Bad = "Failed", Note = "Information";
    internal const string NotApplicable = "Not Applicable";

    static (string, string) Judge(bool good, string text, string otherwise = Bad) =>
        (good ? Good : otherwise, text);

    static Test List(string category, string name, Func<Snapshot, IEnumerable<string>> tell) =>
        new(category, name, seen => tell(seen).Select(it => (Note, it)));

    const string Configuration = "Cluster Configuration", Network = "Network";

    internal static readonly Test[] All =
    [
        List(Configuration, "List Cluster Core Groups", seen => seen.Groups
            .Where(it => it.IsCoreGroup).Select(it => $"{it.Name}: {it.State} on {it.OwnerNode}")),
        List(Configuration, "List Cluster Network Information", seen => seen.Networks
            .Select(it => $"{it.Name}: {it.Address}, {it.AddressMask}, role {it.Role}")),
        List(Configuration, "List Cluster Resources", seen => seen.Resources
            .Select(it => $"{it.OwnerGroup}/{it.Name}: {it.ResourceType}, {it.State}")),
        List(Configuration, "List Cluster Volumes", seen => seen.Volumes
            .Select(it => $"{it.Name}: {it.State} on {it.OwnerNode}")),
        List(Configuration, "List Clustered Roles", seen => seen.Groups
            .Where(it => !it.IsCoreGroup).Select(it => $"{it.Name}: {it.State} on {it.OwnerNode}")),
        new(Configuration, "Validate Quorum Configuration", Quorum),
        new(Configuration, "Validate Recommended Settings", seen => Advice(seen, ofQuorum: false)),
        new(Configuration, "Validate Resource Status", seen => seen.Resources.Select(it => Judge(
            it.State == ClusterResourceState.Online, $"{it.OwnerGroup}/{it.Name} is {it.State}",
            it.State == ClusterResourceState.Offline ? Odd : Bad))),
        List("Inventory", "List System Information", seen => seen.Nodes.Select(it =>
            $"{it.Name}: {it.MajorVersion}.{it.MinorVersion}.{it.BuildNumber}, {it.State}")),
        new(Network, "Validate Cluster Network Configuration", seen => seen.Nodes.Select(node =>
        {
            var count = seen.Interfaces.Count(it => it.Node.Equals(node));
            return Judge(count > 1, $"{node} is on {count} cluster networks", Odd);
        })),
        new(Network, "Validate IP Configuration", seen => seen.Interfaces
            .GroupBy(it => it.Address).Select(it => Judge(
                it.Count() == 1, $"{it.Key} belongs to {string.Join(", ", it)}"))),
        new(Network, "Validate Network Communication", seen => seen.Interfaces.Select(it => Judge(
            it.State == ClusterNetworkInterfaceState.Up, $"{it.Name} is {it.State}"))),
        List("Storage", "List Disks", seen => seen.Disks
            .Select(it => $"{it.Name}: {it.Size >> 20} MB, {(it.IsFree ? "free" : "in use")}")),
        List("Storage", "List Potential Cluster Disks", seen => seen.Disks
            .Where(it => it.IsFree).Select(it => it.Name)),
        .. StorageValidation.Tests.Select(name => new Test("Storage", name, null)),
        new("System Configuration", "Validate Operating System Version", seen => seen.Nodes
            .Select(it => Judge(it.BuildNumber == seen.Nodes[0].BuildNumber,
                $"{it.Name} runs build {it.BuildNumber}"))),
        new("System Configuration", "Validate Required Services", seen => seen.Nodes
            .Select(it => Judge(it.Info.Machine == MachineState.Running,
                $"The cluster service of {it.Name} is {it.Info.Machine.Label()}"))),
    ];

    static IEnumerable<(string, string)> Quorum(Snapshot seen)
    {
        var votes = seen.Nodes.Sum(it => (int)(it.NodeWeight ?? 1));
        var witness = new ClusterQuorumSettings(seen).QuorumResource;
        return Advice(seen, ofQuorum: true).Prepend(
            (Good, $"{votes} nodes vote, and the witness is {witness?.Name ?? "not configured"}"));
    }

    /// What `looksalive audit` reports too.
    static IEnumerable<(string, string)> Advice(Snapshot seen, bool ofQuorum) => seen.Info.Advice
        .Where(it => (it.Check.Contains("witness") || it.Check.Contains("votes")) == ofQuorum)
        .Select(it => (Odd, it.Text
            + (it.Objects.Count == 0
                ? "" : ": " + string.Join(", ", it.Objects.Zip(it.Targets, Culprit)))
            + (it.Source == "" ? "" : $" ({it.Source})")));

    /// A resource is named with its role, since several roles may have one of that name.
    static string Culprit(string label, Api.Target target) =>
        (string)target.Json["name"] is { } path && path.EndsWith("/" + label) ? path : label;

    internal bool IsMeant(string[] names) => names.Any(name =>
        Lab.Same(name, Name) || Lab.Same(name, Category));
}

[Cmdlet("Test", "Cluster", SupportsShouldProcess = true)]
[OutputType(typeof(System.IO.FileInfo), typeof(ClusterTestInfo))]
public class TestClusterCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Node { get; set; }

    [Parameter]
    public object[] Disk { get; set; }

    [Parameter]
    [NoEffect("there are no storage pools")]
    public object[] Pool { get; set; }

    [Parameter, AsNames]
    public StringCollection Include { get; set; }

    [Parameter, AsNames]
    public StringCollection Ignore { get; set; }

    [Parameter]
    public string ReportName { get; set; }

    [Parameter]
    public SwitchParameter List { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    protected override void Run()
    {
        var include = ClusterCommand.Names(Include);
        var ignore = ClusterCommand.Names(Ignore) ?? Array.Empty<string>();
        var tests = Test.All.Where(it => include == null || it.IsMeant(include))
            .Where(it => !it.IsMeant(ignore)).ToList();
        if (List)
        {
            WriteObject(tests.Select(it => new ClusterTestInfo
            {
                Category = it.Category,
                DisplayName = it.Name,
            }), true);
            return;
        }
        foreach (var name in include?.Where(name => !Test.All.Any(it => it.IsMeant([name]))) ?? [])
        {
            WriteWarning($"A lab has no test '{name}', so it is not run. -List names the tests.");
        }
        if (Node != null && Lab.Own == null)
        {
            // Scripts validate servers before New-Cluster, which is what creates them here.
            const string Why =
                "No test was run: the servers exist once New-Cluster has made a lab.";
            WriteWarning(Why);
            var page = new Page("Failover Cluster Validation Report");
            page.Paragraph(Why);
            Write(page);
            return;
        }
        var seen = Node == null ? Look() : Lab.OfNodes(Cluster ?? Node[0]).Look();
        Each(Names(Node) ?? [], name => Computer.Reach(name));
        if (Agreed(seen.Cluster.Name, Force)) { Report(seen, tests); }
    }

    void Report(Snapshot seen, List<Test> tests)
    {
        var page = new Page("Failover Cluster Validation Report: " + seen.Cluster.Name);
        page.Paragraph($"Nodes: {string.Join(", ", seen.Nodes)}. Time: {DateTime.Now:s}.");
        var disks = Disk?.Select(it => LanguagePrimitives.ConvertTo<string>(it)).ToArray();
        var storage = new Lazy<StorageValidation>(() => new(seen, disks));
        var found = tests.Select(it =>
            (Test: it, Lines: (it.Run?.Invoke(seen) ?? storage.Value.Lines(it.Name)).ToList()))
            .ToList();
        page.Table(new[] { "Category", "Test", "Result" }, found.Select(it => new[]
        {
            it.Test.Category, it.Test.Name, Worst(it.Lines),
        }));
        foreach (var (test, lines) in found)
        {
            page.Heading(test.Name);
            page.Table(new[] { "Result", "What was found" }, lines.Select(it => new[]
            {
                it.Result, it.Text,
            }));
        }
        var worst = found.Count == 0 ? "no result" : Worst(found.SelectMany(it => it.Lines));
        if (worst != "Success")
        {
            WriteWarning($"{seen.Cluster.Name}: the tests end with {worst}; the report says why.");
        }
        Write(page);
    }

    void Write(Page page)
    {
        var name = ReportName == null
            ? $"Validation Report {DateTime.Now:yyyy.MM.dd} At {DateTime.Now:HH.mm.ss}"
            : GetUnresolvedProviderPathFromPSPath(ReportName);
        WriteObject(page.Write(name.EndsWith(".htm") ? name : name + ".htm"));
    }

    static string Worst(IEnumerable<(string Result, string Text)> lines)
    {
        var results = lines.Select(it => it.Result).ToHashSet();
        return results.Contains("Failed") ? "Failed"
            : results.Contains("Warning") ? "Warning"
            : results.SetEquals([Test.NotApplicable]) ? Test.NotApplicable : "Success";
    }
}
