// The name that a runspace finds for its computer, and what the names of labs resolve to.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Runtime.InteropServices;
using System.Text;

namespace Microsoft.FailoverClusters.PowerShell;

/// The computer's name in the environment, and as the host name that .NET and programs ask for.
static class HostName
{
    /// CLONE_NEWUTS.
    const int NameNamespace = 0x04000000;

    /// Linux tells these apart, for code that does not use the drive Env:.
    static readonly string[] Spellings = ["COMPUTERNAME", "ComputerName", "computername"];

    [DllImport("libc")]
    static extern int unshare(int flags);

    [DllImport("libc")]
    static extern int sethostname(byte[] name, nuint length);

    [DllImport("libc")]
    static extern int setdomainname(byte[] name, nuint length);

    /// Makes the caller stand for a machine; `lab` is nothing for a server without a cluster.
    internal static void Set(Lab lab, string name)
    {
        foreach (var it in Spellings) { Environment.SetEnvironmentVariable(it, name); }
        if (Lab.Setting("HOSTNAME") != null)
        {
            Environment.SetEnvironmentVariable("HOSTNAME", name);
        }
        var domain = lab?.Hosts()?.Domain?.ToUpperInvariant();
        Environment.SetEnvironmentVariable("USERDNSDOMAIN", domain);
        Environment.SetEnvironmentVariable("USERDOMAIN", domain?.Split('.')[0] ?? name);
        Hosts.Refresh();
        FollowEnvironment();
    }

    /// Names this thread, and with it the threads and programs that it starts from now on. The
    /// namespace is a new one each time, so that nobody else is renamed, least of all the host.
    internal static void FollowEnvironment()
    {
        if (Hosts.Folder == null || unshare(NameNamespace) != 0) { return; }
        var name = Encoding.UTF8.GetBytes(Lab.Setting("COMPUTERNAME") ?? "");
        var domain = Encoding.UTF8.GetBytes(Lab.Setting("USERDNSDOMAIN")?.ToLowerInvariant() ?? "");
        sethostname(name, (nuint)name.Length);
        setdomainname(domain, (nuint)domain.Length);
    }
}

/// A machine or network name of a lab.
sealed record HostEntry(string Name, string Domain, IReadOnlyList<string> Addresses)
{
    internal string FullName => Domain == null ? Name : $"{Name}.{Domain}";
}

/// The names of all running labs, which the shell has in an /etc/hosts of its own.
static class Hosts
{
    static readonly object Writing = new();
    static DateTime refreshed;

    /// Where `looksalive pwsh` has mounted that file; nothing outside of its namespaces.
    internal static string Folder => Lab.Setting("LOOKSALIVE_NAMES") is { } folder
        && File.Exists(Path.Combine(folder, "original")) ? folder : null;

    /// Where labs share a name, that of the shell's own counts.
    static IEnumerable<HostEntry> All() => Lab.All().Select(it => it.Hosts())
        .Where(it => it?.Hosts != null)
        .SelectMany(lab => lab.Hosts.Select(it => new HostEntry(it.Key, lab.Domain, it.Value)))
        .Append(new(Lab.Setting("COMPUTERNAME") ?? "localhost", null, ["127.0.0.1"]))
        .DistinctBy(it => it.Name, StringComparer.OrdinalIgnoreCase);

    /// By a name, with or without its domain, or by an address.
    internal static HostEntry Find(string name) => All().FirstOrDefault(it =>
        Lab.Same(it.Name, name) || Lab.Same(it.FullName, name.TrimEnd('.'))
        || it.Addresses.Contains(name));

    /// For changes that others make: those of the script itself refresh the file at once.
    internal static void RefreshIfOld()
    {
        if (DateTime.UtcNow - refreshed > TimeSpan.FromSeconds(1)) { Refresh(); }
    }

    internal static void Refresh()
    {
        if (Folder is not { } folder) { return; }
        lock (Writing)
        {
            refreshed = DateTime.UtcNow;
            var text = string.Concat(All().SelectMany(Lines))
                + File.ReadAllText(Path.Combine(folder, "original"));
            // In place, because it is a mount, and so that a reader never finds it empty.
            using var file = new FileStream(Path.Combine(folder, "hosts"),
                FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            file.Write(Encoding.UTF8.GetBytes(text));
            file.SetLength(file.Position);
        }
    }

    /// Scripts choose network names, and these must not add words or lines to the file.
    static IEnumerable<string> Lines(HostEntry entry) => entry.Addresses
        .Where(it => Uri.CheckHostName(entry.FullName) == UriHostNameType.Dns
            && IPAddress.TryParse(it, out _))
        .Select(it => $"{it} {entry.FullName}{(entry.Domain == null ? "" : " " + entry.Name)}\n");
}
