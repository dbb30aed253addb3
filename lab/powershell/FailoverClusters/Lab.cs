// A lab that is up, and how its keeper is asked: one line of JSON there, one line back.
using System;
using System.Collections.Generic;
using System.ComponentModel;
using System.IO;
using System.Linq;
using System.Management.Automation;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

/// What a cmdlet reports. The inner exception has the product's error number.
public class ClusterCmdletException : Exception
{
    internal string Id { get; }
    internal ErrorCategory Category { get; }

    internal ClusterCmdletException(
        string message,
        string id = null,
        ErrorCategory category = ErrorCategory.NotSpecified,
        int code = 0)
        : base(message, code == 0 ? null : new Win32Exception(code, message))
    {
        Id = id;
        Category = category;
        HResult = code == 0 ? HResult : unchecked((int)0x80070000) | code;
    }

    internal int Code => (InnerException as Win32Exception)?.NativeErrorCode ?? 0;
}

internal sealed class Lab
{
    /// RPC_S_SERVER_UNAVAILABLE and EPT_S_NOT_REGISTERED.
    const int Unavailable = 1722, NotRegistered = 1753;

    internal string Folder { get; }
    internal string Name { get; }

    Lab(string folder)
    {
        Folder = folder;
        Name = File.ReadAllText(Path.Combine(folder, "name")).Trim();
    }

    internal string Uid => Path.GetFileName(Folder);

    [DllImport("libc")]
    static extern uint getuid();

    static string Root
    {
        get
        {
            var set = Environment.GetEnvironmentVariable("LOOKSALIVE_STATE");
            var own = Path.Combine(Path.GetTempPath(), "looksalive-" + getuid());
            return string.IsNullOrEmpty(set) ? own : set;
        }
    }

    internal JsonNode Ask(JsonObject what)
    {
        using var socket = new Socket(
            AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        string line;
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(Path.Combine(Folder, "lab.sock")));
            socket.Send(Encoding.UTF8.GetBytes(what.ToJsonString() + "\n"));
            using var reader = new StreamReader(new NetworkStream(socket));
            line = reader.ReadLine();
        }
        catch (Exception error) when (error is SocketException or IOException)
        {
            line = null;
        }
        return line == null ? throw Silence() : JsonNode.Parse(line);
    }

    static ClusterCmdletException Silence() => new(
        "The cluster service is not running: no lab is up here, or its keeper has ended.",
        "ClusterEndpointNotRegistered", ErrorCategory.ConnectionError, NotRegistered);

    /// Asks for something that can be refused.
    internal JsonNode Demand(JsonObject what)
    {
        var answer = Ask(what);
        if ((bool?)answer["ok"] == true) { return answer; }
        var reason = (string)answer["reason"] ?? (string)answer["error"];
        throw new ClusterCmdletException(
            reason ?? "The lab gives no reason.", code: (int?)answer["code"] ?? 0);
    }

    /// An administrator's order, with its words as pairs of name and value.
    internal JsonNode Order(string action, params object[] words)
    {
        var what = new JsonObject { ["do"] = "cluster", ["action"] = action };
        for (var place = 0; place + 1 < words.Length; place += 2)
        {
            what[(string)words[place]] = Json.Of(words[place + 1]);
        }
        return Demand(what);
    }

    /// A step in the words of lab files.
    internal JsonNode Step(JsonObject step, params object[] words) =>
        Order("step", words.Concat(new object[] { "step", step.ToJsonString() }).ToArray());

    /// Everything that the cluster tells of itself now.
    internal Snapshot Look() =>
        new(this, Demand(new JsonObject { ["do"] = "snapshot" })["snapshot"]);

    static IEnumerable<Lab> All()
    {
        if (!Directory.Exists(Root)) { yield break; }
        foreach (var folder in Directory.GetDirectories(Root).OrderBy(it => it))
        {
            var answers = File.Exists(Path.Combine(folder, "lab.sock"));
            if (answers) { yield return new Lab(folder); }
        }
    }

    static bool IsHere(string name) =>
        string.IsNullOrEmpty(name) || name == "." || Same(name, "localhost");

    internal static bool Same(string one, string other) =>
        string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    /// What runs on the machines of nodes can be asked though no node answers: `running`, or
    /// `stopped` where the cluster service does not run.
    internal IEnumerable<string> Machines(string state) =>
        Ask(new JsonObject { ["do"] = "show" })["nodes"].AsArray()
            .Where(it => (string)it["machine"] == state).Select(it => (string)it["name"]);

    /// The machine of that name among all labs, and what runs on it.
    internal static (Lab Lab, JsonNode Node) Machine(string name)
    {
        foreach (var lab in All())
        {
            JsonNode nodes;
            try { nodes = lab.Ask(new JsonObject { ["do"] = "show" })["nodes"]; }
            catch (ClusterCmdletException) { continue; }
            var found = nodes.AsArray().FirstOrDefault(it => Same((string)it["name"], name));
            if (found != null) { return (lab, found); }
        }
        return default;
    }

    /// A name of a cluster leads to the node that owns its core group.
    internal static string NodeOf(string computer)
    {
        var name = computer.Split('.')[0];
        if (IsHere(name) || Machine(name).Node != null) { return name; }
        var seen = Find(name);
        return (string)seen.Cluster.Told["owner"] ?? seen.Nodes.First(it => it.IsUp).Name;
    }

    /// Whether a lab that is up has a node of that name.
    internal static bool Has(string node) => All().Any(lab =>
        lab.Machines("running").Concat(lab.Machines("stopped")).Any(it => Same(it, node)));

    /// Takes the lab down; its keeper ends the connection when everything is gone.
    internal void Down()
    {
        try { Ask(new JsonObject { ["do"] = "down" }); }
        catch (ClusterCmdletException) { return; }
    }

    /// As Find, for a cluster that may have stopped.
    internal static Lab OfNodes(string cluster)
    {
        var own = Environment.GetEnvironmentVariable("LOOKSALIVE_LAB");
        var labs = All().ToList();
        if (!IsHere(cluster) && labs.Count > 1)
        {
            var known = labs.FirstOrDefault(it => Same(it.Name, cluster.Split('.')[0]));
            return known ?? Find(cluster).Lab;
        }
        var any = string.IsNullOrEmpty(own);
        return labs.FirstOrDefault(it => any || it.Name == own || it.Uid == own)
            ?? throw Silence();
    }

    /// Whoever says `.` asks the service of this shell's node, and no other answers for it.
    void DemandMemberHere()
    {
        var name = Environment.GetEnvironmentVariable("COMPUTERNAME");
        var node = Ask(new JsonObject { ["do"] = "show" })["nodes"].AsArray()
            .FirstOrDefault(it => Same((string)it["name"], name));
        if (node == null || ((string)node["machine"], (string)node["state"])
            is ("running", "Up" or "Paused")) { return; }
        throw new ClusterCmdletException(
            $"The cluster service of '{name}' does not run, or is no member.",
            "ClusterEndpointNotRegistered", ErrorCategory.ConnectionError, NotRegistered);
    }

    /// The cluster that a script means: by its name or that of a node, each with or without a
    /// domain; by nothing at all the one of this shell.
    internal static Snapshot Find(string cluster)
    {
        if (IsHere(cluster))
        {
            var own = Environment.GetEnvironmentVariable("LOOKSALIVE_LAB");
            var any = string.IsNullOrEmpty(own);
            var here = All().FirstOrDefault(it => any || it.Name == own || it.Uid == own);
            if (!string.IsNullOrEmpty(cluster)) { here?.DemandMemberHere(); }
            return (here ?? throw Silence()).Look();
        }
        var wanted = cluster.Split('.')[0];
        foreach (var lab in All())
        {
            Snapshot seen;
            try { seen = lab.Look(); } catch (ClusterCmdletException) { continue; }
            if (seen.IsCalled(wanted)) { return seen; }
        }
        throw new ClusterCmdletException(
            $"The cluster '{cluster}' cannot be reached: no lab that is up has a cluster or "
            + "node of that name.",
            "ClusterRpcConnection", ErrorCategory.ConnectionError, Unavailable);
    }
}
