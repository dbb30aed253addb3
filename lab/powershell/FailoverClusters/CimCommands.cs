// The CIM cmdlets, and the WMI cmdlets of Windows PowerShell, for the classes of Cim.cs.
using System.Collections;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

public abstract class CimCommand : ComputerCommand
{
    /// Sessions, or names of computers.
    [Parameter]
    [Alias("Session")]
    public virtual string[] CimSession { get; set; }

    [Parameter]
    [Alias("OT")]
    [NoEffect(NoTransport, Quiet = true)]
    public uint OperationTimeoutSec { get; set; }

    private protected virtual bool IsWmi => false;

    private protected override IEnumerable<string> Targets => CimSession ?? base.Targets;

    private protected virtual void Write(IEnumerable<Row> rows, Computer computer, string asked) =>
        WriteObject(rows.Select(it => CimObject.Create(it, computer.Name, asked, IsWmi)), true);
}

/// A cmdlet for the instances that a class and filter, a query or the pipeline selects.
public abstract class InstancesCommand : CimCommand
{
    [Parameter]
    [Alias("NS")]
    public string Namespace { get; set; }

    [Parameter]
    public string Query { get; set; }

    [Parameter]
    [NoEffect(NoTransport, Quiet = true)]
    public string Authentication { get; set; }

    [Parameter]
    [NoEffect(NoTransport, Quiet = true)]
    public string Impersonation { get; set; }

    [Parameter]
    [NoEffect(NoTransport, Quiet = true)]
    public SwitchParameter EnableAllPrivileges { get; set; }

    /// An instance, or a session to use.
    [Parameter(ValueFromPipeline = true)]
    [Alias("CimInstance")]
    public virtual PSObject InputObject { get; set; }

    private protected CimObject Instance =>
        InputObject?.BaseObject is null or NodeSession ? null : CimObject.Of(InputObject);

    private protected override IEnumerable<string> Targets =>
        InputObject == null ? base.Targets : [Instance?.Computer ?? $"{InputObject}"];

    private protected IEnumerable<Row> Selected(Computer computer) =>
        Instance != null ? [Instance.Current(computer)] : Cim.Query(
            computer, Query ?? throw ClusterCommand.Invalid("Specify a class, query or instance."),
            Namespace);
}

[Cmdlet("Get", "CimInstance"), Alias("gcim")]
public class GetCimInstanceCommand : InstancesCommand
{
    [Parameter(Position = 0)]
    [Alias("Class")]
    public string ClassName { get; set; }

    [Parameter(Position = 1)]
    public string[] Property { get; set; }

    [Parameter]
    public string Filter { get; set; }

    [Parameter]
    public SwitchParameter KeyOnly { get; set; }

    private protected override void Run(Computer computer, string name)
    {
        var rows = ClassName == null ? Selected(computer)
            : Cim.Class(ClassName, Namespace).Where(computer, Filter);
        Write(rows.Select(it => it.Only(KeyOnly ? [] : Property)), computer, name);
    }
}

[Cmdlet("Get", "WmiObject"), Alias("gwmi")]
public class GetWmiObjectCommand : GetCimInstanceCommand
{
    [Parameter]
    public SwitchParameter List { get; set; }

    private protected override bool IsWmi => true;

    private protected override void Run(Computer computer, string name)
    {
        if (List) { WriteObject(GetCimClassCommand.Matching(ClassName, Namespace), true); }
        else { base.Run(computer, name); }
    }
}

[Cmdlet("New", "CimInstance"), Alias("ncim")]
public class NewCimInstanceCommand : CimCommand
{
    [Parameter(Position = 0, Mandatory = true)]
    public string ClassName { get; set; }

    [Parameter]
    public string Namespace { get; set; }

    private protected override void Run(Computer computer, string name) => Write(
        Cim.Class(ClassName, Namespace) is { CanCreate: true } found ? found.Rows(computer)
            : throw Absent.Because($"way to create instances of {ClassName}"), computer, name);
}

[Cmdlet("Get", "CimClass"), Alias("gcls")]
public class GetCimClassCommand : CimCommand
{
    [Parameter(Position = 0)]
    public string ClassName { get; set; }

    [Parameter(Position = 1)]
    public string Namespace { get; set; }

    internal static IEnumerable<PSObject> Matching(string pattern, string space) =>
        Cim.In(space).Where(it => Like(it.Name, pattern ?? "*")).Select(it => new Row(new
        {
            CimClassName = it.Name, it.Name, it.Namespace,
            CimClassMethods = CimMethods.Of(it.Name)
                .Select(method => new Row(new { method.Name }).ToObject()).ToArray(),
        }).ToObject());

    private protected override void Run(Computer computer, string name)
    {
        if (!WildcardPattern.ContainsWildcardCharacters(ClassName ?? "*"))
        {
            Cim.Class(ClassName, Namespace);
        }
        WriteObject(Matching(ClassName, Namespace), true);
    }
}

[Cmdlet("Get", "CimAssociatedInstance"), Alias("gcai")]
public class GetCimAssociatedInstanceCommand : InstancesCommand
{
    [Parameter(Position = 0, Mandatory = true, ValueFromPipeline = true)]
    [Alias("CimInstance")]
    public override PSObject InputObject { get; set; }

    [Parameter(Position = 1)]
    public string Association { get; set; }

    [Parameter]
    public string ResultClassName { get; set; }

    [Parameter]
    public SwitchParameter KeyOnly { get; set; }

    private protected override void Run(Computer computer, string name) => Write(Selected(computer)
        .SelectMany(it => Cim.Associated(computer, it, Association, ResultClassName))
        .Select(it => it.Only(KeyOnly ? [] : null)), computer, name);
}

[Cmdlet("Set", "CimInstance", SupportsShouldProcess = true), Alias("scim", "Set-WmiInstance")]
public class SetCimInstanceCommand : InstancesCommand
{
    [Parameter(Position = 0, ValueFromPipeline = true)]
    [Alias("CimInstance")]
    public override PSObject InputObject { get; set; }

    [Parameter]
    [Alias("Arguments")]
    public IDictionary Property { get; set; }

    [Parameter]
    public SwitchParameter PassThru { get; set; }

    private protected override void Run(Computer computer, string name) => Each(
        Instance != null ? [InputObject]
            : Selected(computer).Select(it => CimObject.Create(it, computer.Name, name, false)),
        made =>
        {
            if (!ShouldProcess($"{made}")) { return; }
            var instance = CimObject.Of(made);
            foreach (DictionaryEntry it in Property ?? new Hashtable())
            {
                instance.Assign($"{it.Key}", it.Value);
            }
            instance.Put();
            if (PassThru) { WriteObject(made); }
        });
}

public abstract class MethodCommand : InstancesCommand
{
    /// A class, for a static method; or an instance.
    [Parameter(Position = 0)]
    [Alias("Class")]
    public PSObject ClassName { get; set; }

    [Parameter(Position = 2, Mandatory = true)]
    [Alias("Name")]
    public string MethodName { get; set; }

    private protected abstract IDictionary ArgumentsOf(CimMethod method);

    protected override void Run()
    {
        if (ClassName?.BaseObject is CimObject) { (InputObject, ClassName) = (ClassName, null); }
        base.Run();
    }

    private protected override void Run(Computer computer, string name) =>
        Each(ClassName == null ? Selected(computer) : [null], row =>
        {
            var method = CimMethods.Find(
                row?.Class ?? Cim.Class($"{ClassName}", Namespace), MethodName);
            if (!ShouldProcess(row?.Path ?? method.Class, method.Name)) { return; }
            var result = method.Invoke(computer, row, ArgumentsOf(method));
            var asked = name == "." ? null : name;
            WriteObject(new Row(new { PSComputerName = asked }).ToObject(result));
        });
}

[Cmdlet("Invoke", "CimMethod", SupportsShouldProcess = true), Alias("icim")]
public class InvokeCimMethodCommand : MethodCommand
{
    [Parameter]
    public IDictionary Arguments { get; set; }

    private protected override IDictionary ArgumentsOf(CimMethod method) => Arguments;
}

[Cmdlet("Invoke", "WmiMethod", SupportsShouldProcess = true), Alias("iwmi")]
public class InvokeWmiMethodCommand : MethodCommand
{
    [Parameter]
    [Alias("Args")]
    public object[] ArgumentList { get; set; }

    private protected override IDictionary ArgumentsOf(CimMethod method) =>
        method.ByPosition(ArgumentList);
}
