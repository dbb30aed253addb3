// Sessions for PowerShell remoting and for CIM.
using System;
using System.Collections;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Management.Automation;
using System.Management.Automation.Runspaces;

namespace Microsoft.FailoverClusters.PowerShell;

/// Stands in for CimSession, and is the base of what stands in for PSSession.
public class NodeSession
{
    internal static readonly List<NodeSession> Open = [];
    static int count;

    internal NodeSession(string computer, string name)
    {
        (Id, ComputerName) = (++count, Lab.IsHere(computer) ? "localhost" : computer);
        Name = name ?? (this is RemoteSession ? "WinRM" : "CimSession") + Id;
    }

    public int Id { get; }
    public string Name { get; }
    public string ComputerName { get; }
    public Guid InstanceId { get; } = Guid.NewGuid();

    public bool TestConnection() => Computer.Find(ComputerName)?.Answers ?? false;
    public virtual void Close() => Open.Remove(this);
    public void Dispose() => Close();
    public override string ToString() => ComputerName;
}

/// A runspace of its own in this process, with the name, drive, folder and environment of a node.
public sealed class RemoteSession : NodeSession
{
    readonly string node;
    readonly DateTime? booted;
    IDictionary environment = Environment.GetEnvironmentVariables();
    Runspace runspace;
    bool isClosed;

    internal RemoteSession(Computer computer, string asked, string name = null) : base(asked, name)
    {
        (node, booted) = (computer.Name, computer.Node == null ? null : computer.BootTime);
        environment["COMPUTERNAME"] = node;
        if (computer.Node != null) { environment[Lab.Variable] = computer.Lab.Uid; }
    }

    public RunspaceState State => isClosed ? RunspaceState.Closed
        : booted == null || (Computer.Find(node) is { Answers: true } now && now.BootTime == booted)
            ? RunspaceState.Opened : RunspaceState.Broken;
    public RunspaceAvailability Availability => State == RunspaceState.Opened
        ? RunspaceAvailability.Available : RunspaceAvailability.None;
    public string ConfigurationName => "Microsoft.PowerShell";

    public override void Close()
    {
        base.Close();
        runspace?.Dispose();
        isClosed = true;
    }

    /// A process has one environment and one working folder, from which .NET resolves paths. So
    /// both are the session's for the time of the call.
    internal void Use(Action<Runspace> act)
    {
        if (State is var state and not RunspaceState.Opened)
        {
            throw new ClusterCmdletException(
                $"The session to '{ComputerName}' is {state}. Create a new one.",
                "InvokeCommandCommandInvalidSessionState", ErrorCategory.InvalidOperation);
        }
        var outerFolder = WorkingFolder();
        var outer = Swap(environment);
        try
        {
            runspace ??= Start();
            var drive = runspace.SessionStateProxy.Drive.Get("C").Root;
            Environment.CurrentDirectory = SystemDrive.CreateDocuments(drive);
            act(runspace);
        }
        finally
        {
            environment = Swap(outer);
            if (Directory.Exists(outerFolder)) { Environment.CurrentDirectory = outerFolder; }
        }
        // A shell without a lab takes the one that the block has created.
        if (booted == null && !Equals(environment[Lab.Variable], outer[Lab.Variable]))
        {
            Lab.Adopt((string)environment[Lab.Variable], (string)environment["COMPUTERNAME"]);
        }
    }

    /// Null if the folder has been deleted.
    static string WorkingFolder()
    {
        try { return Environment.CurrentDirectory; } catch (IOException) { return null; }
    }

    static IDictionary Swap(IDictionary to)
    {
        var before = Environment.GetEnvironmentVariables();
        foreach (var name in before.Keys.Cast<string>().Union(to.Keys.Cast<string>()))
        {
            Environment.SetEnvironmentVariable(name, (string)to[name]);
        }
        HostName.FollowEnvironment();
        return before;
    }

    static Runspace Start()
    {
        var bin = Path.GetDirectoryName(typeof(Lab).Assembly.Location);
        var runspace = RunspaceFactory.CreateRunspace(InitialSessionState.CreateDefault2());
        runspace.Open();
        using var shell = System.Management.Automation.PowerShell.Create(runspace);
        shell.AddScript(". $args[0]").AddArgument($"{bin}/../../LabWindows/import.ps1").Invoke();
        shell.Commands.Clear();
        shell.AddScript($"[{typeof(SystemDrive)}]::LogOn($ExecutionContext.SessionState)").Invoke();
        // The block would run in the user's own folder.
        if (shell.HadErrors) { throw shell.Streams.Error[^1].Exception; }
        return runspace;
    }
}

/// A command that would connect over WinRM or DCOM.
public abstract class ConnectingCommand : ComputerCommand
{
    [Parameter]
    [NoEffect(NoTransport, Quiet = true)]
    public string Authentication { get; set; }

    [Parameter]
    [NoEffect(NoTransport, Quiet = true)]
    public object SessionOption { get; set; }

    [Parameter]
    [NoEffect(NoTransport, Quiet = true)]
    public int Port { get; set; }

    [Parameter]
    [NoEffect(NoTransport, Quiet = true)]
    public SwitchParameter UseSSL { get; set; }

    [Parameter]
    [NoEffect(NoTransport, Quiet = true)]
    public SwitchParameter EnableNetworkAccess { get; set; }

    [Parameter]
    [NoEffect("nodes are served one after another", Quiet = true)]
    public int ThrottleLimit { get; set; }

    [Parameter]
    [NoEffect("a node has one session configuration")]
    public string ConfigurationName { get; set; }
}

public abstract class NewSessionCommand : ConnectingCommand
{
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Cn")]
    public override string[] ComputerName { get; set; }

    [Parameter]
    public string Name { get; set; }

    private protected abstract NodeSession Connect(Computer computer, string name);

    private protected override void Run(Computer computer, string name)
    {
        NodeSession.Open.Add(Connect(computer, name));
        WriteObject(NodeSession.Open[^1]);
    }
}

[Cmdlet("New", "PSSession")]
public class NewPSSessionCommand : NewSessionCommand
{
    private protected override NodeSession Connect(Computer computer, string name) =>
        new RemoteSession(computer, name, Name);
}

[Cmdlet("New", "CimSession"), Alias("ncms")]
public class NewCimSessionCommand : NewSessionCommand
{
    [Parameter]
    [NoEffect(NoTransport, Quiet = true)]
    public uint OperationTimeoutSec { get; set; }

    [Parameter]
    [NoEffect("the computer is always tested")]
    public SwitchParameter SkipTestConnection { get; set; }

    private protected override NodeSession Connect(Computer computer, string name) =>
        new(name, Name);
}

/// Options for the transport: they are accepted and come back as an object.
[Cmdlet("New", "CimSessionOption"), Alias("New-PSSessionOption")]
public class NewSessionOptionCommand : ReportingCommand
{
    [Parameter(ValueFromRemainingArguments = true)]
    public object[] Options { get; set; }

    protected override void Run() => WriteObject(new Row(new { Options }).ToObject());
}

public abstract class SessionsCommand : ReportingCommand
{
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Session", "CimSession", "Cn")]
    public PSObject[] ComputerName { get; set; }

    [Parameter]
    public string[] Name { get; set; }

    [Parameter]
    public int[] Id { get; set; }

    private protected List<NodeSession> Chosen<T>() => NodeSession.Open.FindAll(it =>
        it.GetType() == typeof(T) && ComputerCommand.Like(it.Name, Name)
        && (Id?.Contains(it.Id) ?? true) && (ComputerName?.Any(one => one.BaseObject switch
        {
            NodeSession session => session == it,
            int id => id == it.Id,
            var name => ComputerCommand.Like(it.ComputerName, $"{name}"),
        }) ?? true));

    private protected void Close<T>()
    {
        if (ComputerName == null && Name == null && Id == null)
        {
            throw ClusterCommand.Invalid("Name a session, or send one through the pipeline.");
        }
        Chosen<T>().ForEach(it => it.Close());
    }
}

[Cmdlet("Get", "PSSession")]
public class GetPSSessionCommand : SessionsCommand
{
    protected override void Run() => WriteObject(Chosen<RemoteSession>(), true);
}

[Cmdlet("Get", "CimSession"), Alias("gcms")]
public class GetCimSessionCommand : SessionsCommand
{
    protected override void Run() => WriteObject(Chosen<NodeSession>(), true);
}

[Cmdlet("Remove", "PSSession")]
public class RemovePSSessionCommand : SessionsCommand
{
    protected override void Run() => Close<RemoteSession>();
}

[Cmdlet("Remove", "CimSession"), Alias("rcms")]
public class RemoveCimSessionCommand : SessionsCommand
{
    protected override void Run() => Close<NodeSession>();
}

[Cmdlet("Test", "WSMan")]
public class TestWSManCommand : ConnectingCommand
{
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("Cn")]
    public override string[] ComputerName { get; set; }

    private protected override void Run(Computer computer, string name) => WriteObject(new Row(new
    {
        ProductVendor = "looksalive", ProductVersion = "OS: 0.0.0 SP: 0.0 Stack: 3.0",
    }).ToObject());
}
