// The events of the cluster and of its service in the event logs of a node.
using System;
using System.Collections;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using System.Xml.XPath;

namespace Microsoft.FailoverClusters.PowerShell;

/// Stands in for EventLogRecord.
public sealed class NodeEvent
{
    const string Provider = "Microsoft-Windows-FailoverClustering";
    readonly LoggedEvent logged;

    NodeEvent(LoggedEvent logged, long record) => (this.logged, RecordId) = (logged, record);

    /// Oldest first. Events of other nodes arrive late, so each machine numbers its own.
    internal static IEnumerable<NodeEvent> Of(Computer computer)
    {
        var counts = new Dictionary<string, long>();
        var request = Request.EventLog(node: computer.Name, system: true, operational: true);
        return [.. computer.Lab.Send(request).Events
            .Select(it => new NodeEvent(it, counts[it.Node] = counts.GetValueOrDefault(it.Node) + 1))];
    }

    public DateTime TimeCreated =>
        DateTimeOffset.FromUnixTimeMilliseconds((long)logged.TimeMs).LocalDateTime;
    public int Id => (int)logged.Id;
    public int Level => logged.Level switch
    {
        EventLevel.Critical => 1, EventLevel.Error => 2, EventLevel.Warning => 3, _ => 4,
    };
    public string LevelDisplayName => logged.Level.Label();
    public string Message => logged.Text;
    public string ProviderName => logged.Provider ?? Provider;
    public string LogName =>
        Level == 4 && logged.Provider == null ? Provider + "/Operational" : "System";
    public string MachineName => logged.Node;
    public long RecordId { get; }

    public string ToXml() => Xml(TimeCreated.ToUniversalTime()).ToString();

    XDocument Xml(object time) => new(new XElement("Event", new XElement(
        "System", new XElement("Provider", new XAttribute("Name", ProviderName)),
        new XElement("EventID", Id), new XElement("Level", Level),
        new XElement("TimeCreated", new XAttribute("SystemTime", time)),
        new XElement("EventRecordID", RecordId), new XElement("Channel", LogName),
        new XElement("Computer", MachineName))));

    /// Event logs compare times, which XPath cannot: here they become milliseconds.
    internal bool Matches(string path)
    {
        static long Millis(DateTimeOffset time) => time.ToUnixTimeMilliseconds();
        path = Regex.Replace(path, @"['""](\d{4}-\d\d-\d\dT.*?)['""]",
            it => Millis(DateTimeOffset.Parse(it.Groups[1].Value)).ToString());
        path = path.Replace("timediff(", $"({Millis(DateTime.Now)} - ");
        try { return (bool)Xml(logged.TimeMs).XPathEvaluate($"boolean({path})"); }
        catch (XPathException why)
        {
            throw ClusterCommand.Invalid($"Invalid XPath: {why.Message}");
        }
    }

    internal bool Matches(DictionaryEntry filter)
    {
        T Wanted<T>() => LanguagePrimitives.ConvertTo<T>(filter.Value);
        return filter.Key.ToString().ToLowerInvariant() switch
        {
            "starttime" => TimeCreated >= Wanted<DateTime>(),
            "endtime" => TimeCreated <= Wanted<DateTime>(),
            "logname" => ComputerCommand.Like(LogName, Wanted<string[]>()),
            "providername" => ComputerCommand.Like(ProviderName, Wanted<string[]>()),
            "id" => Wanted<int[]>().Contains(Id),
            "level" => Wanted<int[]>().Contains(Level),
            _ => throw Absent.Because($"filter '{filter.Key}' for events"),
        };
    }
}

[Cmdlet("Get", "WinEvent", DefaultParameterSetName = "Log")]
public class GetWinEventCommand : ComputerCommand
{
    [Parameter(Position = 0, ParameterSetName = "Log")]
    public string[] LogName { get; set; }

    [Parameter]
    public string[] ProviderName { get; set; }

    [Parameter(Position = 0, ParameterSetName = "Hash")]
    public Hashtable[] FilterHashtable { get; set; }

    [Parameter]
    public string FilterXPath { get; set; }

    [Parameter]
    public System.Xml.XmlDocument FilterXml { get; set; }

    [Parameter]
    public long MaxEvents { get; set; } = int.MaxValue;

    [Parameter]
    public SwitchParameter Oldest { get; set; }

    private protected override void Run(Computer computer, string name)
    {
        var all = NodeEvent.Of(computer).Where(Matches);
        var found = (Oldest ? all : all.Reverse()).Take((int)Math.Min(MaxEvents, int.MaxValue));
        WriteObject(found.ToList() is { Count: > 0 } some ? some : throw new ClusterCmdletException(
            "No events were found that match the specified selection criteria.",
            "NoMatchingEventsFound", ErrorCategory.ObjectNotFound), true);
    }

    bool Matches(NodeEvent it) => Like(it.LogName, LogName) && Like(it.ProviderName, ProviderName)
        && (FilterXPath == null || it.Matches(FilterXPath))
        && (FilterHashtable?.Any(filter => filter.Cast<DictionaryEntry>().All(it.Matches)) ?? true)
        && (FilterXml == null || (InQuery(it, "Select") && !InQuery(it, "Suppress")));

    bool InQuery(NodeEvent it, string element) => FilterXml.GetElementsByTagName(element)
        .Cast<System.Xml.XmlElement>().Any(part => it.Matches(part.InnerText) && Lab.Same(
            it.LogName, (part.Attributes["Path"] ?? part.ParentNode.Attributes?["Path"])?.Value));
}

/// The older cmdlet for the same events, which has no level above Error.
[Cmdlet("Get", "EventLog")]
public class GetEventLogCommand : ComputerCommand
{
    [Parameter(Position = 0, Mandatory = true)]
    public string LogName { get; set; }

    [Parameter(Position = 1)]
    public int[] InstanceId { get; set; }

    [Parameter]
    public string[] Source { get; set; }

    [Parameter]
    public string[] EntryType { get; set; }

    [Parameter]
    public string Message { get; set; } = "*";

    [Parameter]
    public DateTime After { get; set; } = DateTime.MinValue;

    [Parameter]
    public DateTime Before { get; set; } = DateTime.MaxValue;

    [Parameter]
    public int Newest { get; set; } = int.MaxValue;

    static string TypeOf(NodeEvent it) => it.Level <= 2 ? "Error" : it.LevelDisplayName;

    private protected override void Run(Computer computer, string name)
    {
        var found = NodeEvent.Of(computer).Reverse().Where(it => Like(it.LogName, LogName)
            && Like(it.ProviderName, Source) && Like(TypeOf(it), EntryType)
            && Like(it.Message, Message) && (InstanceId?.Contains(it.Id) ?? true)
            && it.TimeCreated >= After && it.TimeCreated <= Before).Take(Newest).ToList();
        if (found.Count == 0)
        {
            throw new ClusterCmdletException(
                "No matches found", "GetEventLogNoEntriesFound", ErrorCategory.ObjectNotFound);
        }
        WriteObject(found.Select(it => new Row(new
        {
            Index = it.RecordId, TimeGenerated = it.TimeCreated, TimeWritten = it.TimeCreated,
            EntryType = TypeOf(it), Source = it.ProviderName, InstanceId = it.Id, EventID = it.Id,
            it.MachineName, it.Message,
        }).ToObject()), true);
    }
}
