// Services and features of a node. Only the cluster service can be started and stopped.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// Stands in for ServiceController, which .NET has on Windows only. Its enums are .NET's own.
public sealed class NodeService
{
    internal const string ClusSvc = "ClusSvc";

    NodeService(Computer computer, string name, string displayName, bool runs) =>
        (MachineName, ServiceName, DisplayName, Runs) = (computer.Name, name, displayName, runs);

    /// The cluster service, those that remote commands stand for, and clustered generic services.
    internal static IEnumerable<NodeService> Of(Computer computer)
    {
        yield return new(computer, ClusSvc, "Cluster Service", computer.RunsService)
        {
            IsDisabled = computer.Node == null,
        };
        yield return new(computer, "vmms", "Hyper-V Virtual Machine Management", true);
        yield return new(computer, "Winmgmt", "Windows Management Instrumentation", true);
        yield return new(computer, "WinRM", "Windows Remote Management (WS-Management)", true);
        foreach (var resource in computer.AnyView?.Resources ?? [])
        {
            var name = resource.PrivateValue("ServiceName") as string;
            if (string.IsNullOrEmpty(name)) { continue; }
            yield return new(computer, name, name, resource.State == ClusterResourceState.Online
                && resource.Info.Owner == computer.Name);
        }
    }

    internal static NodeService Named(Computer computer, string name) =>
        Of(computer).FirstOrDefault(it => it.IsCalled(name)) ?? throw new ClusterCmdletException(
            $"Cannot find any service with service name '{name}'.",
            "NoServiceFoundForGivenName", ErrorCategory.ObjectNotFound, 1060);

    internal bool IsCalled(string pattern) =>
        ComputerCommand.Like(ServiceName, pattern) || ComputerCommand.Like(DisplayName, pattern);

    static object Value(string type, string name) => Enum.Parse(Type.GetType(
        $"System.ServiceProcess.{type}, System.ServiceProcess.ServiceController", true), name);

    internal bool Runs { get; private set; }
    /// The cluster service of a server that has no cluster.
    internal bool IsDisabled { get; private init; }

    public string Name => ServiceName;
    public string ServiceName { get; }
    public string DisplayName { get; }
    public string MachineName { get; }
    public object Status => Value("ServiceControllerStatus", Runs ? "Running" : "Stopped");
    public object StartType => Value("ServiceStartMode", IsDisabled ? "Disabled" : "Automatic");
    public object ServiceType => Value("ServiceType", "Win32OwnProcess");
    public bool CanStop => Runs;
    public bool CanShutdown => Runs;
    public bool CanPauseAndContinue => false;
    public NodeService[] DependentServices => [];
    public NodeService[] ServicesDependedOn => [];

    public void Refresh() => Runs = Named(Computer.Reach(MachineName), ServiceName).Runs;
    public void Start() => Set(running: true);
    public void Stop() => Set(running: false);

    public void WaitForStatus(object status) => WaitForStatus(status, TimeSpan.FromDays(1));

    public void WaitForStatus(object status, TimeSpan timeout)
    {
        bool Reached() { Refresh(); return LanguagePrimitives.Equals(Status, status, true); }
        if (!Computer.Until(Reached, timeout.TotalSeconds))
        {
            throw new TimeoutException($"'{ServiceName}' is not {status} after {timeout}.");
        }
    }

    internal void Set(bool running)
    {
        Refresh();
        if (Runs == running) { return; }
        if (ServiceName != ClusSvc)
        {
            throw Absent.Because($"control over '{ServiceName}': only ClusSvc starts and stops");
        }
        Computer.Reach(MachineName).SetService(running);
        Refresh();
    }

    public override string ToString() => ServiceName;
}

public abstract class ServiceCommand : ComputerCommand
{
    [Parameter(Position = 0)]
    [Alias("ServiceName", "DisplayName")]
    public string[] Name { get; set; }

    /// Services, also those that came back from Invoke-Command, or names.
    [Parameter(ValueFromPipeline = true)]
    public PSObject[] InputObject { get; set; }

    private protected abstract void Run(NodeService service);

    protected override void Run()
    {
        if (InputObject == null) { base.Run(); return; }
        Each(InputObject, it => Each(
            it.Properties["MachineName"]?.Value is string machine ? [machine] : Targets,
            name => Run(Computer.Reach(name), [$"{it.Properties["Name"]?.Value ?? it}"])));
    }

    private protected override void Run(Computer computer, string name) => Run(computer, Name);

    void Run(Computer computer, string[] names) => Each(names ?? DefaultNames, name => Each(
        WildcardPattern.ContainsWildcardCharacters(name)
            ? NodeService.Of(computer).Where(it => it.IsCalled(name))
            : [NodeService.Named(computer, name)], Run));

    private protected virtual string[] DefaultNames => throw ClusterCommand.Invalid(
        "Name a service, or send one through the pipeline.");
}

[Cmdlet("Get", "Service"), Alias("gsv")]
public class GetServiceCommand : ServiceCommand
{
    [Parameter]
    public string[] Include { get; set; }

    [Parameter]
    public string[] Exclude { get; set; }

    private protected override string[] DefaultNames => ["*"];

    private protected override void Run(NodeService service)
    {
        if (Like(service.Name, Include) && !Like(service.Name, Exclude ?? []))
        {
            WriteObject(service);
        }
    }
}

public abstract class ChangeServiceCommand : ServiceCommand
{
    [Parameter]
    public SwitchParameter PassThru { get; set; }

    [Parameter]
    [NoEffect("no service depends on another", Quiet = true)]
    public SwitchParameter Force { get; set; }

    /// Whether the service runs after each step.
    private protected abstract bool[] Steps { get; }

    private protected override void Run(NodeService service)
    {
        if (!ShouldProcess($"{service.DisplayName} ({service.Name})")) { return; }
        foreach (var running in Steps) { service.Set(running); }
        if (PassThru) { WriteObject(service); }
    }
}

[Cmdlet("Start", "Service", SupportsShouldProcess = true), Alias("sasv")]
public class StartServiceCommand : ChangeServiceCommand
{
    private protected override bool[] Steps => [true];
}

[Cmdlet("Stop", "Service", SupportsShouldProcess = true), Alias("spsv")]
public class StopServiceCommand : ChangeServiceCommand
{
    [Parameter]
    [NoEffect("the cmdlet returns when the service has stopped")]
    public SwitchParameter NoWait { get; set; }

    private protected override bool[] Steps => [false];
}

[Cmdlet("Restart", "Service", SupportsShouldProcess = true)]
public class RestartServiceCommand : ChangeServiceCommand
{
    private protected override bool[] Steps => [false, true];
}

[Cmdlet("Set", "Service", SupportsShouldProcess = true)]
public class SetServiceCommand : ChangeServiceCommand
{
    [Parameter, ValidateSet("Running", "Stopped")]
    public string Status { get; set; }

    [Parameter]
    [Alias("StartType", "StartMode")]
    [NoEffect("the cluster service always starts with its machine")]
    public string StartupType { get; set; }

    private protected override bool[] Steps => Status == null ? [] : [Lab.Same(Status, "Running")];
}

/// `Id` is its number in Win32_ServerFeature, `Optional` its name in Win32_OptionalFeature.
sealed record Feature(string Name, string DisplayName, uint? Id = null, string Optional = null);

/// The features whose commands a lab has are installed on every node, and there are no others.
public abstract class FeatureCommand : ComputerCommand
{
    internal static readonly Feature[] Features =
    [
        new("Failover-Clustering", "Failover Clustering", 33, "FailoverCluster-FullServer"),
        new("RSAT-Clustering", "Failover Clustering Tools"),
        new("RSAT-Clustering-Mgmt", "Failover Cluster Management Tools"),
        new("RSAT-Clustering-PowerShell", "Failover Cluster Module for Windows PowerShell",
            Optional: "FailoverCluster-PowerShell"),
        new("RSAT-Clustering-CmdInterface", "Failover Cluster Command Interface"),
        new("FS-FileServer", "File Server"),
        new("Hyper-V", "Hyper-V", 20, "Microsoft-Hyper-V"),
        new("Hyper-V-PowerShell", "Hyper-V Module for Windows PowerShell"),
    ];

    [Parameter(Position = 0, ValueFromPipeline = true, ValueFromPipelineByPropertyName = true)]
    public string[] Name { get; set; }

    private protected static void Require(string name)
    {
        if (!Features.Any(it => Like(it.Name, name))) { throw Absent.Because($"feature '{name}'"); }
    }
}

[Cmdlet("Get", "WindowsFeature")]
public class GetWindowsFeatureCommand : FeatureCommand
{
    private protected override void Run(Computer computer, string name)
    {
        Each((Name ?? []).Where(it => !WildcardPattern.ContainsWildcardCharacters(it)), Require);
        WriteObject(Features.Where(it => Like(it.Name, Name)).Select(it => new Row(new
        {
            it.Name, it.DisplayName, Installed = true, InstallState = "Installed",
        }).ToObject()), true);
    }
}

[Cmdlet("Install", "WindowsFeature"), Alias("Add-WindowsFeature")]
public class InstallWindowsFeatureCommand : FeatureCommand
{
    const string Installed = "all features are installed already";

    [Parameter]
    [NoEffect(Installed, Quiet = true)]
    public SwitchParameter IncludeManagementTools { get; set; }

    [Parameter]
    [NoEffect(Installed, Quiet = true)]
    public SwitchParameter IncludeAllSubFeature { get; set; }

    [Parameter]
    [NoEffect(Installed, Quiet = true)]
    public SwitchParameter Restart { get; set; }

    private protected override void Run(Computer computer, string name)
    {
        Array.ForEach(Name ?? [], Require);
        WriteObject(new Row(new
        {
            Success = true, RestartNeeded = "No", ExitCode = "NoChangeNeeded",
            FeatureResult = Array.Empty<object>(),
        }).ToObject());
    }
}
