// Windows Update: the classes of root/Microsoft/Windows/WindowsUpdate, for the `updates` of a node.
// Names of classes, methods and arguments are those of Microsoft's scripts in MSLab.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Management.Automation;
using System.Text.RegularExpressions;

namespace Microsoft.FailoverClusters.PowerShell;

/// An update of one node. A file in the node's folder records when a script has installed it.
sealed record NodeUpdate(Computer Computer, PendingUpdate Info)
{
    internal static IEnumerable<NodeUpdate> Of(Computer computer) =>
        (computer.Node?.Updates ?? []).Select(it => new NodeUpdate(computer, it));

    internal static bool NeedsRestart(Computer computer) =>
        Of(computer).Any(it => it.AwaitsRestart);

    string Record => Path.Combine(Computer.Lab.NodeFolder(Computer.Name), "updates", Info.Article);

    internal DateTime? InstalledOn => File.Exists(Record) ? File.GetLastWriteTime(Record) : null;
    internal bool AwaitsRestart => Info.Restart && InstalledOn > Computer.BootTime;
    /// Windows offers an update until the restart that it needs.
    internal bool IsInstalled => InstalledOn != null && !AwaitsRestart;
    internal string Id => $"00000000-0000-0000-0000-{Info.Article[2..].PadLeft(12, '0')}";

    /// Returns whether it was installed.
    internal bool Install()
    {
        if (Info.Fails || InstalledOn != null) { return !Info.Fails; }
        Directory.CreateDirectory(Path.GetDirectoryName(Record));
        File.WriteAllText(Record, "");
        return true;
    }

    internal Row ToRow() => new(new
    {
        UpdateID = Id, RevisionNumber = 1u, Info.Title, Description = Info.Title,
        KBArticleID = Info.Article[2..], MsrcSeverity = "Critical",
    }, this);
}

static class CimUpdates
{
    const string Space = "root/Microsoft/Windows/WindowsUpdate", Update = "MSFT_WUUpdate",
        Session = "MSFT_WUOperationsSession", Operations = "MSFT_WUOperations",
        Settings = "MSFT_WUSettings";

    /// E_FAIL. Windows returns a code for the cause, which a lab file does not give.
    const int Failed = unchecked((int)0x80004005);

    internal static readonly CimClass[] Classes =
    [
        new(Update, "UpdateID", it => NodeUpdate.Of(it).Select(one => one.ToRow()))
            { Namespace = Space },
        // Server 2016 has the session, and later releases the static methods. A lab has both.
        new(Session, "SessionId", _ => [new Row(new { SessionId = "lab" })])
            { Namespace = Space, CanCreate = true },
        new(Operations, "Name", _ => []) { Namespace = Space },
        new(Settings, "Name", _ => []) { Namespace = Space },
    ];

    internal static readonly CimMethod[] Methods =
    [
        new(Session, "ScanForUpdates", "SearchCriteria OnlineScan", Scan),
        new(Session, "DownloadUpdates", "Updates", _ => new { HResult = 0 }),
        new(Session, "InstallUpdates", "Updates", it => Install(it, Given(it))),
        new(Session, "ApplyApplicableUpdates", "", it => Install(it, NodeUpdate.Of(it.Computer))),
        new(Operations, "ScanForUpdates", "SearchCriteria", Scan) { IsStatic = true },
        new(Operations, "InstallUpdates", "Updates DownloadOnly", it =>
            Install(it, it.Optional<bool>("DownloadOnly") ? [] : Given(it))) { IsStatic = true },
        new(Settings, "IsPendingReboot", "", it =>
            new { PendingReboot = NodeUpdate.NeedsRestart(it.Computer) }) { IsStatic = true },
        new(Settings, "GetLastUpdateInstallationDate", "", it => new
        {
            LastUpdateInstallationDate = NodeUpdate.Of(it.Computer).Max(one => one.InstalledOn),
        }) { IsStatic = true },
    ];

    /// The keys by which scripts find out that a restart is pending.
    internal static IEnumerable<(string, Row)> RegistryKeys(Computer computer)
    {
        const string Current = @"SOFTWARE\Microsoft\Windows\CurrentVersion\";
        var waits = NodeUpdate.NeedsRestart(computer);
        yield return (Current + "Component Based Servicing", new(null));
        yield return (Current + @"WindowsUpdate\Auto Update", new(null));
        if (!waits) { yield break; }
        yield return (Current + @"Component Based Servicing\RebootPending", new(null));
        yield return (Current + @"WindowsUpdate\Auto Update\RebootRequired", new(null));
    }

    /// An update of a lab is software that is assigned to the node, and is neither hidden nor
    /// optional. A criterion that this does not answer is an error.
    static object Scan(Call call)
    {
        var criteria = call.Text("SearchCriteria");
        bool Fits(NodeUpdate update) => Regex.Split(criteria, @"\s+or\s+", RegexOptions.IgnoreCase)
            .Any(all => Regex.Split(all, @"\s+and\s+", RegexOptions.IgnoreCase)
                .All(it => Holds(update, it)));
        var found = NodeUpdate.Of(call.Computer).Where(Fits).Select(it => it.ToRow()).ToList();
        found.ForEach(it => it.Class = Classes[0]);
        var name = call.Computer.Name;
        return new
        {
            Updates = found.Select(it => CimObject.Create(it, name, name, false)).ToArray(),
            HResult = 0,
        };
    }

    static bool Holds(NodeUpdate update, string criterion)
    {
        var parts = Regex.Match(criterion, @"^[\s(]*(\w+)\s*(!?=)\s*'?([\w*-]+)'?[\s)]*$").Groups;
        static string Flag(bool value) => value ? "1" : "0";
        var value = parts[1].Value.ToLowerInvariant() switch
        {
            "isinstalled" or "ispresent" => Flag(update.IsInstalled),
            "rebootrequired" => Flag(update.AwaitsRestart),
            "isassigned" or "autoselectonwebsites" => "1",
            "ishidden" or "browseonly" => "0",
            "type" => "Software",
            "deploymentaction" => "Installation",
            "updateid" => update.Id,
            _ => throw Absent.Because($"search criterion '{criterion}' for updates"),
        };
        return ComputerCommand.Like(value, parts[3].Value) == (parts[2].Value == "=");
    }

    /// The updates of the argument, which may have been found on another node.
    static IEnumerable<NodeUpdate> Given(Call call)
    {
        var ids = (call.Optional<PSObject[]>("Updates") ?? [])
            .Select(it => $"{it?.Properties["UpdateID"]?.Value}").ToList();
        return NodeUpdate.Of(call.Computer).Where(it => ids.Contains(it.Id));
    }

    static object Install(Call call, IEnumerable<NodeUpdate> updates)
    {
        var result = updates.Count(it => !it.Install()) == 0 ? 0 : Failed;
        return new
        {
            HResult = result, RebootRequired = NodeUpdate.NeedsRestart(call.Computer),
            ReturnValue = unchecked((uint)result),
        };
    }
}
