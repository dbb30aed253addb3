// The Windows around a cluster, as far as scripts for clusters take it for granted: services,
// events and CIM classes of nodes. The module LabWindows makes cmdlets of it.
using System;
using System.Collections;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using System.Xml.XPath;

namespace Microsoft.FailoverClusters.PowerShell;

public static class Surroundings
{
    const string Provider = "Microsoft-Windows-FailoverClustering";
    /// By the number that Windows has for each.
    static readonly string[] Levels = { "", "Critical", "Error", "Warning", "Information" };

    /// The machine of that name, without its domain; nothing means the one of this shell.
    static (Lab Lab, NodeStatus Node) Machine(string computer)
    {
        var here = string.IsNullOrEmpty(computer) || computer is "." or "localhost";
        var own = Environment.GetEnvironmentVariable("COMPUTERNAME");
        var name = (here ? own : computer)?.Split('.')[0];
        var found = Lab.Machine(name);
        if (found.Node == null || found.Node.Machine is MachineState.Off or MachineState.Frozen)
        {
            throw new ClusterCmdletException(
                $"The computer '{name}' cannot be reached.", "ComputerNotReached",
                ErrorCategory.ConnectionError, 1722);
        }
        return found;
    }

    static PSObject Make(string type, params (string Name, object Value)[] members)
    {
        var made = new PSObject();
        foreach (var (name, value) in members)
        {
            made.Properties.Add(new PSNoteProperty(name, value));
        }
        // Comes last: PowerShell has members of its own for some of these types.
        made.TypeNames.Insert(0, type);
        return made;
    }

    /// Whether a node has power; nothing for a computer that no lab has.
    public static bool? Answers(string computer) =>
        Lab.Machine(computer.Split('.')[0]).Node is { } node
            ? node.Machine is not (MachineState.Off or MachineState.Frozen) : null;

    /// The cluster service of a machine.
    public static PSObject Service(string computer)
    {
        var (_, node) = Machine(computer);
        var runs = node.Machine == MachineState.Running;
        return Make(
            "System.ServiceProcess.ServiceController",
            ("Name", "ClusSvc"), ("ServiceName", "ClusSvc"), ("DisplayName", "Cluster Service"),
            ("Status", runs ? "Running" : "Stopped"), ("StartType", "Automatic"),
            ("MachineName", node.Name));
    }

    /// Starts the cluster service of a machine, or stops it.
    public static void Turn(string computer, bool on)
    {
        var (lab, node) = Machine(computer);
        if (on != (node.Machine == MachineState.Running))
        {
            lab.Run(on ? Operation.StartNodes([node.Name]) : Operation.StopNodes([node.Name]));
        }
    }

    /// Ends a machine in order, and with `again` starts it; waits so many seconds for its return.
    public static void ShutDown(string computer, bool again, int wait)
    {
        var (lab, node) = Machine(computer);
        var name = node.Name;
        Turn(name, false);
        var off = new JsonObject { ["node"] = name, ["do"] = "power-off" };
        if (again) { off["for"] = "1s"; }
        lab.Send(Request.Fault(off.ToJsonString()));
        var until = DateTime.UtcNow.AddSeconds(wait);
        while (DateTime.UtcNow < until)
        {
            System.Threading.Thread.Sleep(200);
            if (Lab.Machine(name).Node?.Quorate != false) { return; }
        }
    }

    /// The events of the cluster in the logs of a machine that fit a filter, newest first.
    public static IEnumerable<PSObject> Events(
        string computer, Hashtable[] filters, long most, bool oldest)
    {
        var found = Events(computer).Where(it => filters.Any(
            filter => filter.Cast<DictionaryEntry>().All(one => Fits(it, one))));
        return (oldest ? found : found.Reverse()).Take((int)Math.Min(most, int.MaxValue))
            .Select(it => Make("System.Diagnostics.Eventing.Reader.EventLogRecord", it)).ToList();
    }

    static bool Fits((string Name, object Value)[] logged, DictionaryEntry wanted)
    {
        T Wanted<T>() => LanguagePrimitives.ConvertTo<T>(wanted.Value);
        T Its<T>(string name) => (T)logged.First(it => Lab.Same(it.Name, name)).Value;
        var key = wanted.Key.ToString();
        return key.ToLowerInvariant() switch
        {
            "starttime" => Its<DateTime>("TimeCreated") >= Wanted<DateTime>(),
            "endtime" => Its<DateTime>("TimeCreated") <= Wanted<DateTime>(),
            "logname" or "providername" => Wanted<string[]>().Any(it =>
                new WildcardPattern(it, WildcardOptions.IgnoreCase).IsMatch(Its<string>(key))),
            "id" or "level" => Wanted<int[]>().Contains(Its<int>(key)),
            "xpath" => Selects(Wanted<string>(), Its<int>("Id"), Its<int>("Level"),
                Its<DateTime>("TimeCreated")),
            _ => throw new ArgumentException($"Events of a lab are not filtered by '{key}'."),
        };
    }

    /// Event logs compare times, which XPath cannot: here they are milliseconds.
    static bool Selects(string path, int id, int level, DateTime at)
    {
        static long Millis(DateTimeOffset time) => time.ToUnixTimeMilliseconds();
        path = Regex.Replace(path, @"['""](\d{4}-\d\d-\d\dT.*?)['""]",
            it => Millis(DateTimeOffset.Parse(it.Groups[1].Value)).ToString());
        path = path.Replace("timediff(", $"({Millis(DateTime.Now)} - ");
        var record = XDocument.Parse($"<Event><System><Provider Name='{Provider}'/>"
            + $"<EventID>{id}</EventID><Level>{level}</Level>"
            + $"<TimeCreated SystemTime='{Millis(at)}'/></System></Event>");
        return (bool)record.XPathEvaluate($"boolean({path})");
    }

    /// Oldest first. Those of other nodes come late, so each machine numbers its own.
    static IEnumerable<(string, object)[]> Events(string computer)
    {
        var (lab, node) = Machine(computer);
        var name = node.Name;
        var log = lab.Send(Request.EventLog(name));
        var records = new Dictionary<string, long>();
        return log.Events.Select(it =>
        {
            var level = Array.IndexOf(Levels, it.Level.Label());
            var operational = level == 4 ? Provider + "/Operational" : "System";
            var at = DateTimeOffset.FromUnixTimeMilliseconds((long)it.TimeMs);
            var by = it.Node;
            records[by] = records.GetValueOrDefault(by) + 1;
            return new (string, object)[]
            {
                ("TimeCreated", at.LocalDateTime), ("Id", (int)it.Id), ("Level", level),
                ("LevelDisplayName", Levels[level]), ("Message", it.Text),
                ("ProviderName", Provider), ("LogName", operational), ("MachineName", by),
                ("RecordId", records[by]),
            };
        });
    }

    /// The instances of a class of root\MSCluster, or of the few of root\cimv2 that scripts for
    /// clusters ask for.
    public static IEnumerable<PSObject> Instances(string computer, string type, string where)
    {
        var (lab, node) = Machine(Lab.IsHere(computer) || Answers(computer) != null
            ? computer : Lab.Find(computer).Cluster.Info.Owner);
        var name = node.Name;
        var known = Cim.Classes.FirstOrDefault(it => Lab.Same(it.Key, type));
        if (known.Key == null)
        {
            throw new ClusterCmdletException(
                $"There is no class '{type}' here.", "HRESULT 0x80041010",
                ErrorCategory.MetadataError);
        }
        return known.Value(lab, name).Where(Condition.Parse(where))
            .Select(it => Make("CimInstance#" + known.Key, it.ToArray())).ToList();
    }
}
