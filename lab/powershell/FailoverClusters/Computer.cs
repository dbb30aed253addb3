// The machine of a node, as the commands of the module LabWindows reach it.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Management.Automation;
using System.Text.Json.Nodes;
using System.Threading;

namespace Microsoft.FailoverClusters.PowerShell;

/// A machine at one moment. While the shell has no lab, any name is a server that New-Cluster may
/// yet make a node: it has no `Lab` and no `Node`.
sealed class Computer(Lab lab, NodeStatus node, string server = null)
{
    Snapshot seen;

    internal Lab Lab => lab ?? throw Lab.NotRunning("no lab is up");
    internal NodeStatus Node => node;
    internal string Name => node?.Name ?? server;
    internal bool Answers => node?.Machine is not (MachineState.Off or MachineState.Frozen)
        && (node == null || node.Adapters.Any(it => it.Linked)
            || Lab.Same(node.Name, Lab.Setting("COMPUTERNAME")));
    internal bool RunsService => node?.Machine == MachineState.Running;

    /// The machine of a node, or the one on which a clustered name or address is online.
    /// Nothing if no lab has it.
    internal static Computer Find(string name)
    {
        var own = Lab.Setting("COMPUTERNAME");
        var isOwn = Lab.IsHere(name) || Lab.Same(name, own);
        if (isOwn && Lab.Own == null) { return new(null, null, own); }
        var (lab, node) = Lab.Machine(isOwn ? own : name);
        if (node == null && !isOwn && Lab.Search(it => OwnerOf(it, name) != null) is { } seen)
        {
            (lab, node) = Lab.Machine(OwnerOf(seen, name));
        }
        return node == null ? null : new(lab, node);
    }

    static string OwnerOf(Snapshot seen, string name) =>
        Lab.Same(seen.Cluster.Name, name.Split('.')[0]) ? seen.Cluster.Info.Owner
        : seen.Resources.Find(it => it.State == ClusterResourceState.Online
            && (Lab.Same(it.PrivateValue("DnsName") as string, name.Split('.')[0])
                || Lab.Same(it.PrivateValue("Address") as string, name)))?.Info.Owner;

    static Computer Unbuilt(string name) =>
        Lab.Own == null && Uri.CheckHostName(name) == UriHostNameType.Dns
            ? new(null, null, name.Split('.')[0]) : null;

    /// As Find, and fails for a machine that is unknown, off, frozen or unplugged.
    internal static Computer Reach(string name) => (Find(name) ?? Unbuilt(name))
        is { Answers: true } found ? found
        : throw new ClusterCmdletException(
            $"The computer '{(Lab.IsHere(name) ? Lab.Setting("COMPUTERNAME") : name)}' cannot be "
            + "reached: it is off, frozen or unplugged, or no running lab has it.",
            "ComputerNotReached", ErrorCategory.ConnectionError, Lab.Unavailable);

    /// The cluster as this machine's own service reports it.
    internal Snapshot Cluster
    {
        get
        {
            if (!RunsService || !node.Quorate)
            {
                throw Lab.NotRunning($"'{Name}' is stopped, or is not a member");
            }
            return seen ??= Lab.Look();
        }
    }

    /// The cluster as any member reports it; nothing without quorum.
    internal Snapshot AnyView => seen ??= lab?.Status().Quorate == true ? lab.Look() : null;

    /// As AnyView, for what cannot be answered without it.
    internal Snapshot Storage =>
        AnyView ?? throw Absent.Because("list of storage objects while it has no quorum");

    internal string Domain => lab?.Hosts()?.Domain;

    internal Version Version => AnyView?.NodeOrNone(Name) is { BuildNumber: not null } it
        ? new((int)it.MajorVersion, (int)it.MinorVersion, (int)it.BuildNumber)
        : new(Environment.OSVersion.Version.ToString(3));

    internal string Caption => node == null ? "Microsoft Windows Server"
        : $"Microsoft Windows Server {Lab.Status().Generation.Replace("r2", " R2")} Datacenter";

    /// In bytes: what the lab file gives the node, or else the host's.
    internal ulong Memory => node?.Memory ?? HostMemory("MemTotal");

    internal ulong FreeMemory => node?.Memory is not { } all ? HostMemory("MemAvailable")
        : all - Math.Min(all, (ulong)(AnyView == null ? [] : NodeVM.Of(AnyView))
            .Where(it => it.ComputerName == Name).Sum(it => it.MemoryAssigned));

    static ulong HostMemory(string name) => File.ReadLines("/proc/meminfo")
        .Select(it => it.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
        .Where(it => it[0] == name).Select(it => ulong.Parse(it[1]) * 1024).FirstOrDefault();

    internal void SetService(bool running)
    {
        if (running == RunsService) { return; }
        // A stop is awaited until the other nodes have removed this one. Otherwise a script that
        // starts the service again and waits for Up could see the state from before the stop.
        if (running) { Lab.Run(Operation.StartNodes([Name])); }
        else { Lab.Run(Operation.StopNodes([Name]), wait: 30); }
        // A service leaves the cluster some time before its process ends.
        Until(() => Lab.Status().Nodes.Any(it => it.Name == Name
            && (it.Machine == MachineState.Running) == running), 30);
    }

    /// Stops the cluster service gracefully and cuts the power; with `restart` for one second.
    internal void ShutDown(bool restart)
    {
        SetService(false);
        var fault = new JsonObject { ["node"] = Name, ["do"] = "power-off" };
        if (restart) { fault["for"] = "1s"; }
        Lab.Send(Request.Fault(fault.ToJsonString()));
        Directory.CreateDirectory(Folder);
        File.WriteAllText(BootRecord, "");
    }

    string Folder => Lab.NodeFolder(Name);
    string BootRecord => Path.Combine(Folder, "shut-down");

    /// When the lab started, or a script last shut the machine down.
    internal DateTime BootTime => lab == null
        ? System.Diagnostics.Process.GetCurrentProcess().StartTime
        : File.GetLastWriteTime(
            File.Exists(BootRecord) ? BootRecord : Path.Combine(lab.Folder, "name"));

    /// The folder that is its drive C:.
    internal string Drive => SystemDrive.Create(lab, Name);

    /// Polls until a condition holds; false if it does not within the time.
    internal static bool Until(Func<bool> holds, double seconds)
    {
        var end = DateTime.UtcNow.AddSeconds(seconds);
        while (!holds())
        {
            if (DateTime.UtcNow >= end) { return false; }
            Thread.Sleep(100);
        }
        return true;
    }
}

/// The drive C: of a shell: a folder of its node, or a temporary one while no lab is up.
public static class SystemDrive
{
    static readonly string[] Folders =
        ["Windows/Temp", "Windows/Cluster/Reports", "ProgramData", "Program Files", "Users"];

    static readonly Lazy<string> Temporary = new(() =>
    {
        var folder = Directory.CreateTempSubdirectory("looksalive-drive-");
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Delete(recursive: true);
        return folder.FullName;
    });

    internal static string Create(Lab lab, string node)
    {
        var root = Path.Combine(lab?.NodeFolder(node) ?? Path.Combine(Temporary.Value, node), "C");
        foreach (var it in Folders) { Directory.CreateDirectory(Path.Combine(root, it)); }
        var volumes = Path.Combine(lab?.Folder ?? root, "mounts", node, "ClusterStorage");
        var link = Path.Combine(root, "ClusterStorage");
        if (Directory.Exists(volumes) && !Path.Exists(link))
        {
            Directory.CreateSymbolicLink(link, volumes);
        }
        // Scripts take a computer that has this file for a node.
        var hive = Path.Combine(root, "Windows/Cluster/CLUSDB");
        if (!File.Exists(Path.Combine(root, "../CLUSDB"))) { File.Delete(hive); }
        else if (!File.Exists(hive)) { File.WriteAllText(hive, ""); }
        return root;
    }

    /// Gives a runspace the drive and the environment variables of the shell's node.
    public static void Mount(SessionState state)
    {
        var node = Lab.Setting("COMPUTERNAME") ?? "node1";
        var lab = Lab.Setting(Lab.Variable) == null ? null : Lab.Own;
        var root = Create(lab, node);
        HostName.Set(lab, node);
        var files = state.Provider.GetOne("FileSystem");
        if (state.Drive.GetAll().Any(it => it.Name == "C"))
        {
            state.Drive.Remove("C", true, "global");
        }
        state.Drive.New(
            new PSDriveInfo("C", files, root, $"System drive of {node}", null), "global");
        // TEMP is a path of the host, so that .NET and programs can use it too.
        var temp = Path.Combine(root, Folders[0]);
        string[] variables =
        [
            "SystemDrive", "C:", "SystemRoot", @"C:\Windows",
            "windir", @"C:\Windows", "ProgramData", @"C:\ProgramData",
            "ProgramFiles", @"C:\Program Files", "TEMP", temp, "TMP", temp,
            "USERNAME", Environment.UserName, "OS", "Windows_NT",
            "PROCESSOR_ARCHITECTURE", "AMD64",
            "NUMBER_OF_PROCESSORS", $"{Environment.ProcessorCount}",
        ];
        for (var at = 0; at < variables.Length; at += 2)
        {
            Environment.SetEnvironmentVariable(variables[at], variables[at + 1]);
        }
    }

    /// Creates the folder in which remoting starts, on the drive at `root`.
    internal static string CreateDocuments(string root) => Directory
        .CreateDirectory(Path.Combine(root, "Users", Environment.UserName, "Documents")).FullName;

    /// Gives the runspace of a session its home and its location on the node's drive.
    public static void LogOn(SessionState state)
    {
        var root = state.Drive.Get("C").Root;
        var documents = CreateDocuments(root);
        Environment.CurrentDirectory = documents;
        // The home is a path of the host, like TEMP.
        var home = Path.GetDirectoryName(documents);
        state.Provider.GetOne("FileSystem").Home = home;
        Environment.SetEnvironmentVariable("USERPROFILE", home);
        state.InvokeCommand.InvokeScript("Set-Variable HOME $args[0] -Scope Global -Force", home);
        state.Path.SetLocation(WildcardPattern.Escape("C:/" + Path.GetRelativePath(root, documents)));
    }

    /// Ends a lab. A script that has its drive there keeps a temporary copy.
    internal static void Outlive(Lab lab, SessionState state)
    {
        var root = state.Drive.GetAll().FirstOrDefault(it => it.Name == "C")?.Root;
        var isLost = root?.StartsWith(lab.Folder) == true;
        if (isLost) { Copy(new DirectoryInfo(root), Create(null, Lab.Setting("COMPUTERNAME"))); }
        var isLoggedOn = isLost && state.Provider.GetOne("FileSystem").Home.StartsWith(root);
        lab.End();
        if (isLost) { Mount(state); } else { Hosts.Refresh(); }
        if (isLoggedOn) { LogOn(state); }
    }

    static void Copy(DirectoryInfo from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var entry in from.EnumerateFileSystemInfos().Where(it => it.LinkTarget == null))
        {
            var path = Path.Combine(to, entry.Name);
            if (entry is FileInfo file) { file.CopyTo(path, overwrite: true); }
            else { Copy((DirectoryInfo)entry, path); }
        }
    }
}

/// A command of LabWindows for computers that are named; by default for the shell's node.
public abstract class ComputerCommand : ReportingCommand
{
    internal const string NoTransport = "nodes are not reached over a network";

    [Parameter]
    [Alias("Cn")]
    public virtual string[] ComputerName { get; set; }

    [Parameter, Credential]
    [NoEffect("nodes do not check credentials")]
    public PSCredential Credential { get; set; }

    private protected virtual IEnumerable<string> Targets =>
        ComputerName is { Length: > 0 } names ? names : ["."];

    /// `name` is what the script called the computer.
    private protected virtual void Run(Computer computer, string name) { }

    protected override void Run() => Each(Targets, name => Run(Computer.Reach(name), name));

    internal static bool Like(string text, params string[] patterns) =>
        patterns?.Any(it => WildcardPattern.Get(it, WildcardOptions.IgnoreCase).IsMatch(text ?? ""))
        ?? true;
}
