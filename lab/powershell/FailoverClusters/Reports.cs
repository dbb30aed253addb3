// Logs and reports: what administrators take along when they ask for help.
using System;
using System.Collections.Generic;
using System.Collections.Specialized;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Management.Automation;
using System.Text;
using System.Text.RegularExpressions;

namespace Microsoft.FailoverClusters.PowerShell;

[Cmdlet("Get", "ClusterLog")]
[OutputType(typeof(FileInfo))]
public class GetClusterLogCommand : ClusterCommand
{
    const string Stamp = "yyyy/MM/dd-HH:mm:ss.fff";

    [Parameter(Position = 0), AsNames]
    public StringCollection Node { get; set; }

    [Parameter]
    public string Destination { get; set; }

    /// The last so many minutes.
    [Parameter]
    [Alias("Span")]
    public uint TimeSpan { get; set; }

    [Parameter]
    [Alias("lt")]
    public SwitchParameter UseLocalTime { get; set; }

    [Parameter]
    [Alias("scs")]
    public SwitchParameter SkipClusterState { get; set; }

    [Parameter]
    [NoEffect("there is no health service")]
    public SwitchParameter Health { get; set; }

    protected override void Run()
    {
        var lab = Input is ClusterObject known ? known.Seen.Lab : Lab.OfNodes(Cluster);
        uint? minutes = TimeSpan > 0 ? TimeSpan : null;
        var logs = lab.Send(Request.ClusterLog(minutes: minutes, sections: !SkipClusterState)).Logs;
        var wanted = Given<ClusterNode>(Node);
        foreach (var name in wanted ?? logs.Select(it => it.Key).ToArray())
        {
            var text = logs.FirstOrDefault(it => Lab.Same(it.Key, name.Split('.')[0]));
            if (text.Key == null)
            {
                Report(new ClusterCmdletException(
                    $"The cluster has no node '{name}'.",
                    "ClusterObjectNotFound", ErrorCategory.ObjectNotFound, 5042), name);
                continue;
            }
            var path = At(lab, text.Key);
            var log = UseLocalTime ? Local(text.Value) : text.Value;
            var bytes = Encoding.Unicode.GetBytes("\uFEFF" + log.Replace("\n", "\r\n"));
            if (Destination == null) { File.WriteAllBytes(path, bytes); }
            else { Program.Save(path, bytes); }
            // As Get-Item has it, so that it can be piped into Get-Content or Copy-Item.
            WriteObject(InvokeProvider.Item.Get(new[] { path }, true, true), true);
        }
    }

    /// In a folder that somebody names the logs of all nodes lie side by side.
    string At(Lab lab, string node)
    {
        if (Destination != null)
        {
            var folder = GetUnresolvedProviderPathFromPSPath(Destination);
            return Path.Combine(folder, node + "_cluster.log");
        }
        return Path.Combine(SystemDrive.Create(lab, node), "Windows/Cluster/Reports/Cluster.log");
    }

    static string LocalHead(string text)
    {
        var offset = -TimeZoneInfo.Local.GetUtcOffset(DateTime.UtcNow).TotalMinutes;
        return text.Replace("this machine is 0 minutes", $"this machine is {offset} minutes")
            .Replace("using Coordinated Universal Time (UTC)", "using local time");
    }

    static string Local(string text) => Regex.Replace(
        LocalHead(text), @"(?<=::|The current time is )\d{4}/\d\d/\d\d-\d\d:\d\d:\d\d\.\d{3}", stamp => DateTime
            .ParseExact(stamp.Value, Stamp, CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal)
            .ToString(Stamp, CultureInfo.InvariantCulture));
}

[Cmdlet("Get", "ClusterResourceDependencyReport")]
[OutputType(typeof(FileInfo))]
public class GetClusterResourceDependencyReportCommand : ClusterCommand
{
    [Parameter]
    public string Group { get; set; }

    [Parameter]
    public string Resource { get; set; }

    protected override void Run()
    {
        var seen = Look();
        var group = Input is ClusterGroup one ? seen.Group(one.Id)
            : Group != null ? seen.Group(Group)
            : Input is ManagedResource || Resource != null
                ? Structure.Resource(seen, Input, Resource).OwnerGroup : null;
        var resources = seen.Resources.Where(it => group == null || group.Equals(it.OwnerGroup));
        var rows = resources.Select(it => new[]
        {
            it.OwnerGroup.Name, it.Name, it.ResourceType.Name, it.State.ToString(),
            it.T("DependencyExpression"),
        });
        var page = new Page("Dependencies in " + seen.Cluster.Name);
        page.Table(new[] { "Group", "Resource", "Type", "State", "Depends on" }, rows);
        WriteObject(page.Write(Guid.NewGuid() + ".htm"));
    }
}

/// A page for browsers. What comes from the cluster stays text in it.
internal sealed class Page
{
    readonly List<string> lines = new();
    readonly string title;

    internal Page(string title)
    {
        this.title = title;
        lines.Add("<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">");
        lines.Add($"<title>{Text(title)}</title><style>body{{font:14px sans-serif;margin:2em}}"
            + "td,th{text-align:left;padding:.2em 1em .2em 0;vertical-align:top}"
            + ".Failed{color:#b00}.Warning{color:#a60}.Success{color:#070}</style>");
        lines.Add($"<h1>{Text(title)}</h1>");
    }

    static string Text(string text) => System.Net.WebUtility.HtmlEncode(text ?? "");

    internal void Heading(string text) => lines.Add($"<h2>{Text(text)}</h2>");

    internal void Paragraph(string text) => lines.Add($"<p>{Text(text)}</p>");

    internal void Table(string[] heads, IEnumerable<string[]> rows)
    {
        lines.Add("<table><tr>" + string.Concat(heads.Select(it => $"<th>{Text(it)}</th>")));
        foreach (var row in rows)
        {
            // The state of a test is a class of its own, for its colour.
            var cells = row.Select(it => it is "Failed" or "Warning" or "Success"
                ? $"<td class=\"{it}\">{it}</td>" : $"<td>{Text(it)}</td>");
            lines.Add("<tr>" + string.Concat(cells));
        }
        lines.Add("</table>");
    }

    internal FileInfo Write(string name)
    {
        var path = Path.IsPathRooted(name) ? name : Path.Combine(Path.GetTempPath(), name);
        Program.Save(path, Encoding.UTF8.GetBytes(string.Join("\n", lines) + "\n"));
        return new FileInfo(path);
    }
}
