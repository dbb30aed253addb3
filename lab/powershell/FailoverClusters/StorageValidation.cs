// The storage tests of Test-Cluster: `looksalive conformance run storage --profile windows` on the
// disks that the cluster does not use.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

internal sealed class StorageValidation
{
    /// The tests of the profile, under the names that its report has.
    internal static readonly string[] Tests =
    [
        "List Disks To Be Validated",
        "Validate SCSI device Vital Product Data (VPD)",
        "Validate Disk Access Latency",
        "Validate SCSI-3 Persistent Reservation",
        "Validate Storage Spaces Persistent Reservation",
        "Validate Microsoft MPIO-based disks",
        "Validate Disk Arbitration",
        "Validate Multiple Arbitration",
        "Validate Disk Failover",
        "Validate Simultaneous Failover",
    ];

    const string SecretVariable = "LOOKSALIVE_CHAP_SECRET";
    /// External arrays admit initiators whose names start with this.
    const string Initiator = "iqn.2026-01.example.looksalive:";

    readonly Snapshot seen;
    readonly List<ClusterDiskInfo> skipped;
    /// For each array its disks, and the report of the profile or why there is none.
    readonly List<(string Disks, JsonNode Report, string Error)> runs;

    /// Tests the named disks, or all. Those that the cluster is using are never tested.
    internal StorageValidation(Snapshot seen, string[] names)
    {
        this.seen = seen;
        var disks = names?.Select(Find).DistinctBy(it => it.Id).ToList() ?? seen.Disks;
        skipped = names == null ? [] : [.. disks.Where(it => !IsIdle(it))];
        runs = [.. disks.Where(IsIdle).GroupBy(it => it.Info.Array).Select(Validate)];
    }

    ClusterDiskInfo Find(string name) => seen.Disks.Find(it =>
        it.Answers(name) || name == $"{it.Number}" || Lab.Same(name, it.Unit))
        ?? throw new ClusterCmdletException(
            $"The cluster has no disk '{name}'. Get-ClusterAvailableDisk lists the free ones.");

    static bool IsIdle(ClusterDiskInfo disk) => disk.IsFree
        || disk.Info.Holder == null && disk.User?.State == ClusterResourceState.Offline;

    /// What a test found, line by line.
    internal IEnumerable<(string Result, string Text)> Lines(string test)
    {
        var lines = runs.SelectMany(run => run.Report == null
            ? [("Warning", $"{run.Disks} could not be tested: {run.Error}")]
            : Lines(run.Report, test).Select(it => (it.Result, $"{run.Disks}: {it.Text}")));
        return lines.Concat(skipped.Select(it =>
                ("Warning", $"{it.Name} is in use and was not tested. Take it offline first.")))
            .DefaultIfEmpty((Test.NotApplicable, "No disk is free or offline."));
    }

    static IEnumerable<(string Result, string Text)> Lines(JsonNode report, string name)
    {
        var test = report["tests"].AsArray().First(it => (string)it["name"] == name);
        var note = (string)test["note"];
        IEnumerable<(string, string)> lines = (string)test["status"] switch
        {
            "passed" => [("Success", note ?? "passed")],
            "warning" => [("Warning", note)],
            "not-tested" => [(Test.NotApplicable, note)],
            "failed" => test["failures"].AsArray().Select(it => ("Failed",
                $"{it["rule"]}. {it["host"]} sent {it["command"]} to {it["lun"]}; "
                + $"expected {it["expected"]}, got {it["actual"]}")),
            _ => [("Warning", $"not run: {report["reason"]}")],
        };
        return name != Tests[0] ? lines : lines
            .Concat(report["not_restored"].AsArray().Select(it => ("Failed", (string)it)))
            .Append(("Information", (string)report["disclaimer"]));
    }

    (string, JsonNode, string) Validate(IGrouping<string, ClusterDiskInfo> array)
    {
        var names = string.Join(", ", array.Select(it => it.Name));
        var disks = seen.Lab.Status().Disks.Where(it => array.Any(one => one.Unit == it.Name));
        var (login, secret) = Login(array.Key);
        string[] command =
        [
            "conformance", "run", "storage", "--profile", "windows", "--format", "json", .. login,
            .. disks.Select(it => $"--subject=iscsi://{it.Portal}/{it.Target}/{it.Lun}"),
        ];
        var (report, error) = Run(command, secret);
        // The lab has formatted its disks, so the profile wants their serial numbers. With those
        // it would also remove keys, so they are not given if there are any.
        var luns = report?["luns"].AsArray() ?? [];
        if (luns.Any(it => it["data"] != null)
            && luns.All(it => it["foreign_keys"].AsArray().Count == 0))
        {
            var serials = luns.Select(it => $"--serial={it["serial"]}");
            (report, error) = Run([.. command, .. serials], secret);
        }
        return (names, report, error);
    }

    static (JsonNode Report, string Error) Run(string[] command, string secret)
    {
        var (_, output, errors) = Program.Start(command, (SecretVariable, secret));
        return (output == "" ? null : JsonNode.Parse(output), errors);
    }

    /// The flags for logging in to an array, and its CHAP secret.
    (string[] Flags, string Secret) Login(string array)
    {
        static string[] Chap(JsonNode user) =>
            user == null ? [] : [$"--chap-user={user}", $"--secret-env={SecretVariable}"];
        static JsonNode Read(string path) =>
            File.Exists(path) ? JsonNode.Parse(File.ReadAllText(path)) : null;
        var folder = Path.Combine(seen.Lab.Folder, "external");
        var claims = Directory.Exists(folder) ? Directory.GetFiles(folder, "*.json") : [];
        if (claims.Any(it => (string)Read(it)?["array"] == array))
        {
            var account = Read(Path.Combine(folder, array + ".chap"));
            var nodes = Enumerable.Range(1, seen.Nodes.Count).Select(it => $"node-{it}");
            var names = nodes.Append("lab").Select(it => $"--initiator={Initiator}{it}");
            return ([.. names, .. Chap(account?[0])], (string)account?[1]);
        }
        var chap = JsonNode.Parse(Program.Run("inspect", seen.Lab.Uid, "--format", "json"))["chap"];
        return (Chap(chap?["user"]), (string)chap?["secret"]);
    }
}
