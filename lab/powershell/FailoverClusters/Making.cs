// A cluster is made by bringing a lab up, and destroyed by taking it down.
using System;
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

    /// As Run, with more environment variables and whatever its exit code.
    internal static (int Code, string Output, string Errors) Start(
        string[] arguments, params (string Name, string Value)[] variables)
    {
        var program = Environment.GetEnvironmentVariable("LOOKSALIVE");
        var start = new ProcessStartInfo(string.IsNullOrEmpty(program) ? "looksalive" : program)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var one in arguments) { start.ArgumentList.Add(one); }
        foreach (var (name, value) in variables) { start.Environment[name] = value; }
        try
        {
            using var process = Process.Start(start);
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
    [NoEffect("New-Cluster creates one network")]
    public StringCollection IgnoreNetwork { get; set; }

    [Parameter]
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
        if (StaticAddress?.Count > 1)
        {
            WarnNoEffect($"StaticAddress {StaticAddress[1]}", "New-Cluster creates one network");
        }
        if (S2D) { throw Absent.Because("Storage Spaces Direct"); }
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
            Program.Run("up", file, "--backend", "local", "--format", "json");
        }
        finally { File.Delete(file); }
        var here = nodes.FirstOrDefault(it => Lab.Same(it, own)) ?? nodes[0];
        Lab.Adopt(Name.ToLowerInvariant(), here);
        var lab = Lab.Own;
        Computer.Until(() => lab.Look() is var now && now.Nodes.All(it => it.IsUp)
            && now.Groups.All(it => it.State != ClusterGroupState.Pending), Lab.StepTimeout);
        WriteObject(lab.Look().Cluster);
    }

    /// A lab with these nodes on one network, and with disks unless nobody wants any.
    JsonObject Description(string[] nodes)
    {
        var address = ClusterCommand.Names(StaticAddress)?[0] ?? "10.0.0.100";
        var subnet = string.Join(".", address.Split('.').Take(3)) + ".0/24";
        var machines = nodes.Select(it => new System.Collections.Generic.KeyValuePair<
            string, JsonNode>(it, new JsonObject { ["networks"] = new JsonArray("public") }));
        var lab = new JsonObject
        {
            ["lab"] = 1,
            ["name"] = Name.ToLowerInvariant(),
            ["networks"] = new JsonObject
            {
                ["public"] = new JsonObject
                {
                    ["subnet"] = subnet,
                    ["role"] = "cluster-and-client",
                },
            },
            ["nodes"] = new JsonObject(machines),
            ["cluster"] = new JsonObject { ["name"] = Name, ["address"] = address },
        };
        if (AdministrativeAccessPoint == AdminAccessPoint.None)
        {
            lab["cluster"] = new JsonObject { ["name"] = Name, ["access-point"] = "none" };
        }
        else if (AdministrativeAccessPoint == AdminAccessPoint.Dns)
        {
            lab["cluster"]["access-point"] = "dns";
        }
        if (!NoStorage)
        {
            var disks = Enumerable.Range(1, 3).Select(it => new System.Collections.Generic
                .KeyValuePair<string, JsonNode>("disk" + it, "64MiB"));
            var array = new JsonObject { ["kind"] = "iscsi", ["luns"] = new JsonObject(disks) };
            lab["storage"] = new JsonObject { ["san"] = array };
        }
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
    [NoEffect("the lab's directory is removed with it")]
    public SwitchParameter CleanupAD { get; set; }

    protected override void Run()
    {
        var seen = Look();
        if (Agreed(seen.Cluster.Name, Force)) { SystemDrive.Outlive(seen.Lab, SessionState); }
    }
}
