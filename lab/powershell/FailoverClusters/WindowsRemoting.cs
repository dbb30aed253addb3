// Invoke-Command: a script block runs on a node in a runspace of its own. As over WinRM, it sees
// none of the caller's variables and functions, and values cross in serialized form.
using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Management.Automation;
using System.Management.Automation.Language;
using System.Management.Automation.Runspaces;
using Shell = System.Management.Automation.PowerShell;

namespace Microsoft.FailoverClusters.PowerShell;

[Cmdlet("Invoke", "Command")]
public class InvokeCommandCommand : ConnectingCommand
{
    readonly List<object> input = [];
    FinishedJob job;
    Shell running;

    /// Computers or sessions; or the block, if it is to run here.
    [Parameter(Position = 0)]
    [Alias("Session")]
    public PSObject[] Target { get; set; }

    [Parameter(Position = 1)]
    [Alias("Command")]
    public ScriptBlock ScriptBlock { get; set; }

    [Parameter]
    [Alias("PSPath")]
    public string FilePath { get; set; }

    [Parameter]
    [Alias("Args")]
    public object[] ArgumentList { get; set; }

    [Parameter(ValueFromPipeline = true)]
    public PSObject InputObject { get; set; }

    [Parameter]
    public SwitchParameter NoNewScope { get; set; }

    [Parameter]
    [Alias("HCN")]
    public SwitchParameter HideComputerName { get; set; }

    /// The job has finished when it is returned.
    [Parameter]
    public SwitchParameter AsJob { get; set; }

    [Parameter]
    public string JobName { get; set; }

    protected override void Run()
    {
        if (InputObject != null) { input.Add(InputObject); }
    }

    protected override void StopProcessing() => running?.Stop();

    protected override void EndProcessing() => Each([this], _ =>
    {
        List<object> targets =
            [.. Target?.Select(it => it?.BaseObject) ?? [], .. ComputerName ?? []];
        ScriptBlock ??= targets.OfType<ScriptBlock>().FirstOrDefault() ?? Script();
        targets.RemoveAll(it => it is ScriptBlock);
        // An empty variable must not make a block for a node run here.
        var isRemote = targets.Count > 0
            || MyInvocation.BoundParameters.ContainsKey(nameof(ComputerName))
            || (Target is null or [] && MyInvocation.BoundParameters.ContainsKey(nameof(Target)));
        if (isRemote) { RunOn(targets); return; }
        WriteObject(
            InvokeCommand.InvokeScript(!NoNewScope, ScriptBlock, input, ArgumentList), true);
    });

    ScriptBlock Script() => ScriptBlock.Create(File.ReadAllText(GetUnresolvedProviderPathFromPSPath(
        FilePath ?? throw ClusterCommand.Invalid("Specify -ScriptBlock or -FilePath."))));

    void RunOn(List<object> targets)
    {
        if (targets.Count == 0 || targets.Any(it => $"{it}" == ""))
        {
            throw ClusterCommand.Invalid("A computer name or session is null or empty.");
        }
        job = AsJob ? new FinishedJob($"{ScriptBlock}", JobName, string.Join(",", targets)) : null;
        foreach (var target in targets)
        {
            try { RunOn(target, throws: targets.Count == 1 && job == null); }
            catch (ClusterCmdletException error) { Fail(Record(error, target), isFatal: true); }
        }
        if (job == null) { return; }
        job.Finish();
        JobRepository.Add(job);
        WriteObject(job);
    }

    void RunOn(object target, bool throws)
    {
        var session = target as RemoteSession ?? new(Computer.Reach($"{target}"), $"{target}");
        var (text, values) = ResolveUsing($"{ScriptBlock}");
        try { session.Use(runspace => Execute(session, runspace, text, values)); }
        // A `throw` ends the caller too, if only one computer was asked.
        catch (RemoteFailure error) when (!(throws && error.WasThrownFromThrowStatement))
        {
            Fail(((RuntimeException)error.InnerException).ErrorRecord, isFatal: true);
        }
        finally { if (session != target) { session.Close(); } }
    }

    void Fail(ErrorRecord error, bool isFatal = false)
    {
        if (job == null) { WriteError(error); return; }
        job.Error.Add(error);
        job.HasFailed |= isFatal;
    }

    void Execute(
        RemoteSession session, Runspace runspace, string text, Dictionary<string, object> values)
    {
        foreach (var (name, value) in values)
        {
            runspace.SessionStateProxy.SetVariable(name, value);
        }
        using var shell = running = Shell.Create(runspace).AddScript(text);
        foreach (var argument in ArgumentList ?? []) { shell.AddArgument(Copy(argument)); }
        // A cmdlet writes on its own thread only.
        var writes = new BlockingCollection<Action>();
        void Forward<T>(PSDataCollection<T> stream, Action<T> write) =>
            stream.DataAdding += (_, it) => writes.Add(() => write((T)it.ItemAdded));
        var output = new PSDataCollection<PSObject>();
        output.DataAdding += (_, it) =>
        {
            var copy = Tagged(Copy(it.ItemAdded), session);
            writes.Add(job == null ? () => WriteObject(copy) : () => job.Output.Add(copy));
        };
        Forward(shell.Streams.Error, it => Fail(it));
        Forward(shell.Streams.Warning, it => WriteWarning(it.Message));
        Forward(shell.Streams.Verbose, it => WriteVerbose(it.Message));
        Forward(shell.Streams.Information, WriteInformation);
        var piped = new PSDataCollection<object>(input.Select(Copy));
        piped.Complete();
        var call = shell.BeginInvoke(piped, output, null, _ => writes.CompleteAdding(), null);
        foreach (var write in writes.GetConsumingEnumerable()) { write(); }
        try { shell.EndInvoke(call); }
        catch (RuntimeException error) when (error is not PipelineStoppedException)
        {
            throw new RemoteFailure(error);
        }
    }

    /// An enum on its own stays one: the serializer would leave only its number.
    static object Copy(object value) => ((value as PSObject)?.BaseObject ?? value) as Enum
        ?? PSSerializer.Deserialize(PSSerializer.Serialize(value));

    PSObject Tagged(object value, RemoteSession session)
    {
        if (value == null) { return null; }
        var tagged = PSObject.AsPSObject(value);
        if (value is Enum) { tagged.Properties.Add(new PSNoteProperty("Value", $"{value}")); }
        tagged.Properties.Add(new PSNoteProperty("PSComputerName", session.ComputerName));
        tagged.Properties.Add(new PSNoteProperty("RunspaceId", session.InstanceId));
        tagged.Properties.Add(new PSNoteProperty("PSShowComputerName", !HideComputerName));
        return tagged;
    }

    /// Replaces each `$using:name` with a variable that holds a copy of the caller's value.
    (string, Dictionary<string, object>) ResolveUsing(string text)
    {
        var (values, undefined) = (new Dictionary<string, object>(), new object());
        var uses = Parser.ParseInput(text, out _, out _)
            .FindAll(it => it is UsingExpressionAst, true).Cast<UsingExpressionAst>();
        foreach (var use in uses.OrderByDescending(it => it.Extent.StartOffset))
        {
            var variable = UsingExpressionAst.ExtractUsingVariable(use);
            var value = SessionState.PSVariable.Get(variable.VariablePath.UserPath) is { } found
                ? found.Value : GetVariableValue(variable.VariablePath.UserPath, undefined);
            if (value == undefined && IsNested(use)) { continue; }
            var name = "__using_" + values.Count;
            values[name] = value != undefined ? Copy(value) : throw new ClusterCmdletException(
                $"The variable of '{variable}' is not set in the local session.",
                "UsingVariableIsUndefined", ErrorCategory.InvalidOperation);
            var local = variable.Splatted ? "@" + name : $"${{{name}}}";
            text = text[..use.Extent.StartOffset] + local + text[variable.Extent.EndOffset..];
        }
        return (text, values);
    }

    /// In an inner block, `$using:` may mean a variable of the remote block.
    static bool IsNested(Ast ast) =>
        ast != null && (ast is ScriptBlockExpressionAst || IsNested(ast.Parent));

    /// The terminating error of a remote block.
    sealed class RemoteFailure : RuntimeException
    {
        internal RemoteFailure(RuntimeException error) : base(error.Message, error) =>
            WasThrownFromThrowStatement = error.WasThrownFromThrowStatement;
    }
}

sealed class FinishedJob(string command, string name, string location) : Job(command, name)
{
    internal bool HasFailed { get; set; }

    public override string StatusMessage => "";
    public override bool HasMoreData => Output.Count + Error.Count > 0;
    public override string Location => location;
    public override void StopJob() { }

    internal void Finish() => SetJobState(HasFailed ? JobState.Failed : JobState.Completed);
}
