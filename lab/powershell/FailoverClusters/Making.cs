// A cluster is made by bringing a lab up, and destroyed by ending that lab.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Management.Automation;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

static class Program
{
    /// Runs looksalive itself, which shells that it started know the path of.
    internal static string Run(params string[] arguments)
    {
        var (code, output, errors) = Start(arguments);
        return code == 0 ? output : throw new ClusterCmdletException(errors);
    }

    /// Writes an output, unless that would replace a file of the user's.
    internal static void Save(string path, byte[] bytes)
    {
        var (code, _, errors) = Start(new[] { "pwsh", "--save", path }, bytes);
        if (code != 0) { throw new ClusterCmdletException(errors); }
        // It says where an earlier log has gone.
        Console.Error.Write(errors);
    }

    /// As Run, with more environment variables and whatever its exit code.
    internal static (int Code, string Output, string Errors) Start(
        string[] arguments, params (string Name, string Value)[] variables) =>
        Start(arguments, null, variables);

    static (int Code, string Output, string Errors) Start(
        string[] arguments, byte[] input, params (string Name, string Value)[] variables)
    {
        var program = Environment.GetEnvironmentVariable("LOOKSALIVE");
        var start = new ProcessStartInfo(string.IsNullOrEmpty(program) ? "looksalive" : program)
        {
            RedirectStandardInput = input != null,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var one in arguments) { start.ArgumentList.Add(one); }
        foreach (var (name, value) in variables) { start.Environment[name] = value; }
        try
        {
            using var process = Process.Start(start);
            if (input != null)
            {
                using var pipe = process.StandardInput.BaseStream;
                pipe.Write(input);
            }
            var errors = process.StandardError.ReadToEndAsync();
            var output = process.StandardOutput.ReadToEnd();
            process.WaitForExit();
            return (process.ExitCode, output, errors.Result.Trim());
        }
        catch (System.ComponentModel.Win32Exception error)
        {
            throw new ClusterCmdletException(
                $"The program '{start.FileName}' cannot be started: {error.Message}. Start this "
                + "shell with `looksalive pwsh`, or set LOOKSALIVE to its path.");
        }
    }
}

[Cmdlet("New", "Cluster")]
[OutputType(typeof(Cluster))]
public class NewClusterCommand : ReportingCommand
{
    [Parameter(Position = 0, Mandatory = true)]
    public string Name { get; set; }

    [Parameter, AsNames]
    public StringCollection Node { get; set; }

    [Parameter, AsNames]
    public StringCollection StaticAddress { get; set; }

    [Parameter, AsNames]
    [NoEffect("New-Cluster creates only the networks of -StaticAddress")]
    public StringCollection IgnoreNetwork { get; set; }

    [Parameter]
    [NoEffect("the disks are never added by themselves")]
    public SwitchParameter NoStorage { get; set; }

    [Parameter]
    public SwitchParameter S2D { get; set; }

    [Parameter]
    [Alias("aap")]
    public AdminAccessPoint AdministrativeAccessPoint { get; set; }
        = AdminAccessPoint.ActiveDirectoryAndDns;

    [Parameter]
    public AdminAccessPointResType ManagementPointNetworkType { get; set; }

    [Parameter]
    [NoEffect("the cmdlet asks for no confirmation")]
    public SwitchParameter Force { get; set; }

    protected override void Run()
    {
        if (ManagementPointNetworkType == AdminAccessPointResType.Distributed)
        {
            WarnNoEffect("ManagementPointNetworkType Distributed", "the name gets an address");
        }
        if (S2D) { throw Absent.Because(Lacks.StorageSpacesDirect); }
        var own = Environment.GetEnvironmentVariable("COMPUTERNAME");
        var nodes = (ClusterCommand.Names(Node) ?? ["."])
            .Select(it => Lab.IsHere(it) ? own ?? "node1" : it.Split('.')[0]).ToArray();
        foreach (var node in nodes)
        {
            if (Lab.Machine(node).Node != null)
            {
                throw new ClusterCmdletException(
                    $"'{node}' is a node of a cluster already.",
                    "ClusterNodeAlreadyMember", ErrorCategory.ResourceExists, 5065);
            }
        }
        var file = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}.lab.yaml");
        try
        {
            // JSON is YAML.
            File.WriteAllText(file, Description(nodes).ToJsonString());
            var status = JsonNode.Parse(Program.Run("up", file, "--twin", "--format", "json"));
            Lab.MarkDisposable((string)status["folder"]);
        }
        finally { File.Delete(file); }
        var here = nodes.FirstOrDefault(it => Lab.Same(it, own)) ?? nodes[0];
        Lab.Adopt(Name.ToLowerInvariant(), here);
        var lab = Lab.Own;
        Computer.Until(() => lab.Look() is var now && now.Nodes.All(it => it.IsUp)
            && now.Groups.All(it => it.State != ClusterGroupState.Pending), Lab.StepTimeout);
        // The names are online only now.
        Hosts.Refresh();
        WriteObject(lab.Look().Cluster);
    }

    /// The /24 network of an address.
    static string Subnet(string address) => address.Split('.') is { Length: 4 } parts
        && parts.All(it => byte.TryParse(it, out _)) ? string.Join(".", parts[..3]) + ".0/24"
        : throw ClusterCommand.Invalid($"'{address}' is not an IPv4 address.");

    static JsonArray List(IEnumerable<string> texts) => new([.. texts.Select(it => (JsonNode)it)]);

    /// A network for each subnet, and a router between them. The nodes are divided among the
    /// networks in their order; if they are fewer, each has several.
    static JsonObject Machines(string[] nodes, string[] subnets)
    {
        string[] names = [.. subnets.Select((_, at) => at == 0 ? "public" : $"public{at + 1}")];
        var (networks, machines) = (new JsonObject(), new JsonObject());
        foreach (var (name, subnet) in names.Zip(subnets))
        {
            networks[name] =
                new JsonObject { ["subnet"] = subnet, ["role"] = "cluster-and-client" };
        }
        for (var at = 0; at < nodes.Length; at++)
        {
            var (first, next) =
                (at * names.Length / nodes.Length, (at + 1) * names.Length / nodes.Length);
            var own = names[first..Math.Max(next, first + 1)];
            machines[nodes[at]] = new JsonObject { ["networks"] = List(own) };
        }
        var lab = new JsonObject { ["lab"] = 6, ["networks"] = networks, ["nodes"] = machines };
        if (names.Length > 1)
        {
            var router = new JsonObject { ["joins"] = List(names) };
            lab["routers"] = new JsonObject { ["router"] = router };
        }
        return lab;
    }

    /// The servers that Add-ClusterNode can add, since a running lab gets no new machines: the first
    /// four free numbers of the first node's series, such as srv1, srv3, srv4 and srv5 for srv2.
    static IEnumerable<string> Spares(string[] nodes)
    {
        var stem = nodes[0].TrimEnd([.. "0123456789"]);
        var digits = nodes[0][stem.Length..];
        if (!int.TryParse(digits, out var own) || nodes.Length > 60) { return []; }
        return Enumerable.Range(Math.Max(1, own - 2), nodes.Length + 4)
            .Select(it => stem + it.ToString($"D{digits.Length}"))
            .Where(it => !nodes.Any(node => Lab.Same(node, it)) && Lab.Machine(it).Node == null)
            .Take(4);
    }

    /// A lab with these nodes, and with disks unless nobody wants any.
    JsonObject Description(string[] nodes)
    {
        var addresses = ClusterCommand.Names(StaticAddress) ?? ["10.0.0.100"];
        var lab = Machines(nodes, [.. addresses.Select(Subnet).Distinct()]);
        lab["name"] = Name.ToLowerInvariant();
        lab["cluster"] = new JsonObject
        {
            ["name"] = Name,
            ["addresses"] = new JsonObject { ["any-of"] = List(addresses) },
        };
        if (AdministrativeAccessPoint == AdminAccessPoint.None)
        {
            lab["cluster"] = new JsonObject { ["name"] = Name, ["access-point"] = "none" };
        }
        else if (AdministrativeAccessPoint == AdminAccessPoint.Dns)
        {
            lab["cluster"]["access-point"] = "dns";
        }
        lab["cluster"]["members"] = List(nodes);
        foreach (var spare in Spares(nodes))
        {
            lab["nodes"][spare] = lab["nodes"][nodes[0]].DeepClone();
        }
        var disks = Enumerable.Range(1, 3).Select(it =>
            new KeyValuePair<string, JsonNode>("disk" + it, "1GiB"));
        var array = new JsonObject { ["kind"] = "iscsi", ["luns"] = new JsonObject(disks) };
        lab["storage"] = new JsonObject { ["san"] = array };
        return lab;
    }
}

[Cmdlet("Remove", "Cluster", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
public class RemoveClusterCommand : ClusterCommand
{
    [Parameter(Position = 0)]
    public override string Cluster { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    [NoEffect("the lab's directory ends with it")]
    public SwitchParameter CleanupAD { get; set; }

    protected override void Run()
    {
        var seen = Look();
        if (Agreed(seen.Cluster.Name, Force)) { SystemDrive.Outlive(seen.Lab, SessionState); }
    }
}
