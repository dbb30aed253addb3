// A running lab, and how its daemon is asked: one line of JSON there, one line back.
global using Microsoft.FailoverClusters.PowerShell.Api;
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

/// What a cmdlet reports. The inner exception has the Win32 error number.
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
    internal const int Unavailable = 1722, NotRegistered = 1753;

    /// Seconds that a cmdlet waits for one of its own steps.
    internal const int StepTimeout = 180;

    /// The shell's lab. Not LOOKSALIVE_LAB: processes that have that are killed with the lab.
    internal const string Variable = "LOOKSALIVE_SHELL_LAB";

    internal string Folder { get; }
    internal string Name { get; }

    Lab(string folder)
    {
        Folder = folder;
        Name = File.ReadAllText(Path.Combine(folder, "name")).Trim();
    }

    internal string Uid => Path.GetFileName(Folder);

    internal string NodeFolder(string node) => Path.Combine(Folder, "nodes", node);

    [DllImport("libc")]
    static extern uint getuid();

    internal static string Setting(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } value ? value : null;

    static string Root =>
        Setting("LOOKSALIVE_STATE") ?? Path.Combine(Path.GetTempPath(), "looksalive-" + getuid());

    /// On Windows the daemon's "socket" is a file with its port on loopback and a secret.
    Socket Connect()
    {
        var file = new FileInfo(Path.Combine(Folder, "lab.sock"));
        if (file.Length > 0 && File.ReadAllText(file.FullName).Split(' ') is [var port, var secret])
        {
            var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            client.Connect(System.Net.IPAddress.Loopback, int.Parse(port));
            client.Send(Encoding.UTF8.GetBytes(secret + "\n"));
            return client;
        }
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(new UnixDomainSocketEndPoint(file.FullName));
        return socket;
    }

    /// The response, or nothing if the daemon closes the connection without one.
    Response Exchange(Request request)
    {
        try
        {
            using var socket = Connect();
            socket.Send(Encoding.UTF8.GetBytes(request.Json.ToJsonString() + "\n"));
            using var reader = new StreamReader(new NetworkStream(socket));
            return reader.ReadLine() is { } line ? new Response(JsonNode.Parse(line)) : null;
        }
        catch (Exception error) when (error is SocketException or IOException) { return null; }
    }

    internal static ClusterCmdletException NotRunning(string why) => new(
        $"The cluster service is not running: {why}.",
        "ClusterEndpointNotRegistered", ErrorCategory.ConnectionError, NotRegistered);

    /// Sends a request; a refusal becomes an exception.
    internal Response Send(Request request)
    {
        var response = Exchange(request) ?? throw NotRunning($"the lab '{Name}' does not answer");
        latest = null;
        return response.Refusal is { } refusal ? throw Error(refusal) : response;
    }

    /// Begins an operation, and waits at most so many seconds for its end; the response has the
    /// failure, if it ends in one.
    internal Response Attempt(Operation operation, int wait)
    {
        var response = Send(Request.Cluster(operation, wait > 0 ? (uint)wait : null));
        PowerShell.Hosts.Refresh();
        return response;
    }

    /// As Attempt; a failure becomes an exception too.
    internal Response Run(Operation operation, int wait = 0)
    {
        var response = Attempt(operation, wait);
        return response.Failure is { } failure ? throw Error(failure) : response;
    }

    static ClusterCmdletException Error(Refusal why) => new(why.Reason, code: (int)(why.Code ?? 0));

    /// As Run, and returns the cluster as it is afterwards.
    internal Snapshot Change(Operation operation, int wait = 0) => After(Run(operation, wait));

    internal Snapshot After(Response response) =>
        response.Snapshot is { } now ? new Snapshot(this, now) : Look();

    /// The cluster as its members report it now.
    internal Snapshot Look()
    {
        var response = Exchange(Request.Snapshot());
        PowerShell.Hosts.RefreshIfOld();
        return new(this, response?.Snapshot
            ?? throw NotRunning(response?.Refusal?.Reason ?? $"the lab '{Name}' does not answer"));
    }

    /// The latest snapshot of any lab with its time, until a request may have changed something.
    static Tuple<Snapshot, long> latest;

    /// Milliseconds for which a snapshot stands for the present. Without that, a listing would ask
    /// for the whole cluster once for each of its cells. A large cluster takes longer to describe,
    /// so its snapshot lasts a millisecond for each resource.
    static int RecentAge(Snapshot seen) => Math.Max(250, seen.Resources.Count);

    internal static void Remember(Snapshot seen) => latest = new(seen, Environment.TickCount64);

    /// As Look, but the latest snapshot will do if it is recent.
    internal Snapshot Recent() => latest is { Item1: var seen, Item2: var at }
        && seen.Lab.Folder == Folder && Environment.TickCount64 - at < RecentAge(seen)
        ? seen : Look();

    /// The lab from outside, which needs no quorum.
    internal Status Status() => Send(Request.Show()).Status;

    /// Its names and its domain; nothing if it has just gone down.
    internal Response Hosts() => Exchange(Request.Hosts());

    internal List<ProcessInfo> Processes() => [.. Send(Request.Processes()).Processes];

    const string Disposable = "made-by-new-cluster";

    /// Lets Remove-Cluster delete the lab in this folder.
    internal static void MarkDisposable(string folder) =>
        File.WriteAllText(Path.Combine(folder, Disposable), "");

    /// Deletes a lab of New-Cluster, which cannot have snapshots, or a simulated one, which stores
    /// no data. Any other is the user's, and is only stopped.
    internal void End()
    {
        if (File.Exists(Path.Combine(Folder, Disposable))
            || Send(Request.Show()).Status.Backend == "sim")
        {
            // The daemon closes the connection when everything is gone.
            Exchange(Request.Down());
        }
        else { Program.Run("stop", Uid, "--for-good"); }
    }

    /// The running labs, the shell's own first.
    internal static IEnumerable<Lab> All() =>
        (Directory.Exists(Root) ? Directory.GetDirectories(Root) : [])
        .Where(it => File.Exists(Path.Combine(it, "lab.sock"))).Order()
        .Select(it => new Lab(it)).OrderBy(it => !it.IsOwn);

    bool IsOwn => (Setting(Variable) ?? Setting("LOOKSALIVE_LAB")) is not { } own
        || own == Name || own == Uid;

    internal static Lab Own => All().FirstOrDefault(it => it.IsOwn);

    /// Makes the shell stand for a node of a lab.
    internal static void Adopt(string lab, string node)
    {
        Environment.SetEnvironmentVariable(Variable, lab);
        HostName.Set(Own, node);
    }

    internal static bool IsHere(string name) =>
        name is null or "" or "." or "127.0.0.1" || Same(name, "localhost");

    internal static bool Same(string one, string other) =>
        string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    /// The machine with that name or address, in any lab.
    internal static (Lab Lab, NodeStatus Node) Machine(string name)
    {
        foreach (var lab in All())
        {
            var found = lab.Exchange(Request.Show())?.Status?.Nodes.FirstOrDefault(it =>
                Same(it.Name, name?.Split('.')[0]) || it.Adapters.Any(one => one.Address == name));
            if (found != null) { return (lab, found); }
        }
        return default;
    }

    /// The labs from outside, the shell's own first.
    internal static IEnumerable<Status> Statuses() =>
        All().Select(lab => lab.Exchange(Request.Show())?.Status).Where(it => it != null);

    /// The snapshots of the labs that have quorum.
    internal static IEnumerable<Snapshot> Clusters() => All()
        .Select(lab => lab.Exchange(Request.Snapshot())?.Snapshot is { } now
            ? new Snapshot(lab, now) : null)
        .Where(it => it != null);

    internal static Snapshot Search(Func<Snapshot, bool> fits) => Clusters().FirstOrDefault(fits);

    /// As Find, for a cluster that may have stopped.
    internal static Lab OfNodes(string cluster)
    {
        var labs = All().ToList();
        if (IsHere(cluster) || labs.Count < 2) { return Own ?? throw NotRunning("no lab is up"); }
        return labs.FirstOrDefault(it => Same(it.Name, cluster.Split('.')[0]))
            ?? Machine(cluster).Lab ?? Find(cluster).Lab;
    }

    /// The cluster that a script means: by its name or that of a node, with or without a domain.
    /// Without a name the shell's node is asked. A node answers only while it is a member.
    internal static Snapshot Find(string cluster)
    {
        var seen = IsHere(cluster)
            ? (Own ?? throw NotRunning("no lab is up")).Look()
            : Search(it => it.IsCalled(cluster)) ?? Computer.Find(cluster)?.Cluster
            ?? throw new ClusterCmdletException(
                $"The cluster '{cluster}' cannot be reached: no running lab has a cluster or "
                + "member of that name.",
                "ClusterRpcConnection", ErrorCategory.ConnectionError, Unavailable);
        seen.RequireMember(IsHere(cluster) ? Setting("COMPUTERNAME") : cluster.Split('.')[0]);
        return seen;
    }
}
