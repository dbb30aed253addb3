// What all cmdlets have in common: whom they ask, how they find objects by name, how they report.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.IO;
using System.Linq;
using System.Management.Automation;
using System.Reflection;

namespace Microsoft.FailoverClusters.PowerShell;

/// A cmdlet whose refusals become error records.
public abstract class ReportingCommand : PSCmdlet
{
    protected abstract void Run();

    protected override void BeginProcessing()
    {
        foreach (var (name, value) in MyInvocation.BoundParameters)
        {
            var mark = GetType().GetProperty(name)?.GetCustomAttribute<NoEffectAttribute>();
            var isUnset = value is null or SwitchParameter { IsPresent: false }
                || value == PSCredential.Empty;
            if (mark == null || isUnset) { continue; }
            if (mark.Quiet) { WriteVerbose(NoEffect(name, mark.Reason)); }
            else { WarnNoEffect(name, mark.Reason); }
        }
    }

    /// For a parameter that acts with some values only; otherwise see NoEffectAttribute.
    internal void WarnNoEffect(string parameter, string reason) =>
        WriteWarning(NoEffect(parameter, reason));

    static string NoEffect(string parameter, string reason) =>
        $"-{parameter} has no effect in a lab: {reason}.";

    protected override void ProcessRecord()
    {
        try { Run(); }
        catch (ClusterCmdletException error) { Report(error, null); }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Report(new(error.Message, category: ErrorCategory.WriteError), null);
        }
    }

    internal bool OnlyReads => MyInvocation.MyCommand is CmdletInfo { Verb: VerbsCommon.Get };

    /// The labs that this cmdlet has asked for earlier objects of its pipeline.
    readonly HashSet<string> asked = [];

    /// The cluster of an object from the pipeline. A cmdlet that only reads asks for it with the
    /// first object, and takes a recent snapshot for the others.
    internal Snapshot Look(Lab lab) =>
        OnlyReads && !asked.Add(lab.Folder) ? lab.Recent() : lab.Look();

    internal void Report(ClusterCmdletException error, object target) =>
        WriteError(Record(error, target));

    internal ErrorRecord Record(ClusterCmdletException error, object target) =>
        new(error, error.Id ?? MyInvocation.MyCommand.Name, error.Category, target);

    /// Runs an operation, and returns the cluster when it has ended or the time is over.
    internal Snapshot Settle(Lab lab, Operation operation, int wait) =>
        Ended(lab, lab.Run(operation, wait), wait);

    /// As Settle, for the start of what the cmdlet has just made: that stays, so a failure is a
    /// warning.
    internal Snapshot SettleNew(Lab lab, Operation operation, int wait)
    {
        var response = lab.Attempt(operation, wait);
        if (response.Failure is { } failure)
        {
            WriteWarning($"It is not online: {failure.Reason}.");
        }
        return Ended(lab, response, wait);
    }

    Snapshot Ended(Lab lab, Response response, int wait)
    {
        if (response.Snapshot != null && !response.Settled) { WarnUnfinished(wait); }
        return lab.After(response);
    }

    internal void WarnUnfinished(int wait) =>
        WriteWarning($"The operation has not finished within {wait} seconds, and may go on.");

    /// Starts the cluster service where it is not a member yet, and waits for those nodes of the
    /// cluster to join. Returns nothing if there is no quorum, which more nodes may bring.
    internal Snapshot Start(Lab lab, string[] nodes, StartOption? option, int wait)
    {
        const int FormTimeout = 20;
        var starting = lab.Status().Nodes.Where(it => nodes.Contains(it.Name) && !it.Quorate
            && (option != null || it.Machine != MachineState.Running))
            .Select(it => it.Name).ToArray();
        if (starting.Length > 0) { lab.Run(Operation.StartNodes(starting, option)); }
        if (!Computer.Until(() => lab.Status().Quorate, Math.Min(wait, FormTimeout)))
        {
            WriteWarning("The cluster service is started, but the cluster has no quorum yet.");
            return null;
        }
        Snapshot now = null;
        // Until they have regrouped, the members show a node as up that has just been stopped.
        bool HaveJoined()
        {
            var active = lab.Status().Nodes.Where(it => it.Quorate).Select(it => it.Name);
            return (now = lab.Look()).Nodes.Where(it => nodes.Contains(it.Name))
                .All(it => it.IsUp && active.Contains(it.Name));
        }
        if (!Computer.Until(HaveJoined, wait) && wait > 0) { WarnUnfinished(wait); }
        return now;
    }

    /// Does something with each of several, and goes on where one fails.
    internal void Each<T>(IEnumerable<T> targets, Action<T> act)
    {
        foreach (var target in targets)
        {
            try { act(target); } catch (ClusterCmdletException error) { Report(error, target); }
        }
    }
}

public abstract class ClusterCommand : ReportingCommand
{
    [Parameter(ValueFromPipeline = true)]
    public PSObject InputObject { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public virtual string Cluster { get; set; }

    /// What came through the pipeline, if anything did; a virtual machine stands for its role.
    protected object Input =>
        (InputObject?.BaseObject as NodeVM)?.Resource.OwnerGroup ?? InputObject?.BaseObject;

    /// The lab that names in the pipeline refer to, once it has been found.
    Lab named;

    /// The cluster that is meant, as it is now.
    internal Snapshot Look() => Input switch
    {
        ClusterObject known => Look(known.Seen.Lab),
        ClusterParameter known => Look(known.ClusterObject.Seen.Lab),
        null or string or CimObject => LookByName(),
        _ => throw Invalid($"The input '{InputObject}' is not an object of a cluster."),
    };

    Snapshot LookByName()
    {
        var seen = OnlyReads && named != null ? named.Recent() : Lab.Find(Cluster);
        named = seen.Lab;
        return seen;
    }

    /// The object of this kind or the name that came through the pipeline, or else `names`.
    internal string[] Given<T>(StringCollection names) where T : ClusterObject => Input switch
    {
        ClusterNode node when node is T => [node.Name],
        T one => [one.Key ?? one.Label],
        string name => [name],
        null or PowerShell.Cluster => Names(names),
        _ => Names(names) ?? throw Invalid($"The input '{Input}' is of the wrong kind."),
    };

    internal static ClusterCmdletException Invalid(string why) =>
        new(why, category: ErrorCategory.InvalidArgument, code: 87);

    /// Those whose name or id fits one of the patterns; a name that nothing has is reported.
    internal IEnumerable<T> Named<T>(
        IEnumerable<T> all, IEnumerable<string> names, Func<string, Exception> missing)
        where T : ClusterObject
    {
        var known = all.ToList();
        if (names == null) { return known.Where(it => it.IsListed); }
        var found = new List<T>();
        foreach (var name in names)
        {
            var pattern = new WildcardPattern(name, WildcardOptions.IgnoreCase);
            var fitting = known.Where(it => it.Answers(name) || pattern.IsMatch(it.Label));
            var any = fitting.ToList();
            found.AddRange(any);
            if (any.Count == 0 && !WildcardPattern.ContainsWildcardCharacters(name))
            {
                Report((ClusterCmdletException)missing(name), name);
            }
        }
        return found.Distinct();
    }

    internal static string[] Names(StringCollection names) =>
        names == null || names.Count == 0 ? null : names.Cast<string>().ToArray();

    /// Whether to go on: by force, or because whoever is asked says so.
    protected bool Agreed(string target, bool force)
    {
        var tries = MyInvocation.BoundParameters.TryGetValue("WhatIf", out var only)
            && (SwitchParameter)only;
        return (force && !tries) || ShouldProcess(target);
    }

    /// The node that this shell stands for.
    internal static string Here(Snapshot seen)
    {
        var name = Environment.GetEnvironmentVariable("COMPUTERNAME");
        return (seen.NodeOrNone(name ?? "") ?? seen.Nodes.First(it => it.IsUp)).Name;
    }
}

/// A cmdlet that lists objects of one kind, all of them or by name.
public abstract class ListCommand : ClusterCommand
{
    [Parameter(Position = 0), AsNames]
    public StringCollection Name { get; set; }

    /// The objects that belong to what came through the pipeline.
    internal abstract IEnumerable<ClusterObject> All(Snapshot seen);
    internal abstract ClusterCmdletException Missing(Snapshot seen, string name);

    protected override void Run()
    {
        var seen = Look();
        var names = Input is string one ? new[] { one } : Names(Name);
        var found = Named(All(seen), names, name => Missing(seen, name));
        WriteObject(found.Select(it => it.Copy()), true);
    }
}

/// A cmdlet that begins something that takes time, and by default waits for its end.
public abstract class SettlingCommand : ClusterCommand
{
    /// Seconds that a cmdlet waits if the script does not say how long.
    internal const int DefaultTimeout = 3600;

    [Parameter]
    [ValidateRange(0, int.MaxValue)]
    public int Wait { get; set; } = DefaultTimeout;

    internal Snapshot Settle(Lab lab, Operation operation) => Settle(lab, operation, Wait);
}

/// Marks a parameter that a lab accepts and does not act on. Using it gives a warning with the
/// reason. The suite fails for a parameter that is neither read nor marked.
[AttributeUsage(AttributeTargets.Property)]
sealed class NoEffectAttribute(string reason) : Attribute
{
    internal string Reason => reason;

    /// A verbose message instead, where the result is the same on Windows, as for the options of a
    /// transport: a warning would spoil the output of monitoring plug-ins. For LabWindows only.
    public bool Quiet { get; set; }
}

/// Scripts say `$node` where its name is meant, which PowerShell does not put into a collection.
sealed class AsNamesAttribute : ArgumentTransformationAttribute
{
    public override object Transform(EngineIntrinsics engine, object said)
    {
        if (said == null) { return null; }
        var names = new StringCollection();
        names.AddRange(LanguagePrimitives.ConvertTo<string[]>(said));
        return names;
    }
}
