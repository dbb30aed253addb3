// The drive Env: as on Windows, where $env:ComputerName is $env:COMPUTERNAME.
using System;
using System.Collections;
using System.Collections.ObjectModel;
using System.IO;
using System.Linq;
using System.Management.Automation;
using System.Management.Automation.Provider;

namespace Microsoft.FailoverClusters.PowerShell;

/// Reading falls back to any other case of a name. Writing does not: an assignment to $env:Path in
/// the syntax of Windows would take the stand-in for shutdown off the PATH.
[CmdletProvider(Provider, ProviderCapabilities.ShouldProcess)]
public sealed class EnvironmentDrive : ContainerCmdletProvider, IContentCmdletProvider
{
    const string Provider = "LabEnvironment", Drive = "Env";

    /// Replaces PowerShell's own drive.
    public static void Mount(SessionState state)
    {
        state.Drive.Remove(Drive, true, "global");
        state.Drive.New(new(Drive, state.Provider.GetOne(Provider), "", "", null), "global");
    }

    static IOrderedEnumerable<DictionaryEntry> All => Environment.GetEnvironmentVariables()
        .Cast<DictionaryEntry>().OrderBy(it => (string)it.Key, StringComparer.Ordinal);

    static DictionaryEntry? Find(string name) => Environment.GetEnvironmentVariable(name) is { } it
        ? new(name, it)
        : All.Cast<DictionaryEntry?>().FirstOrDefault(one => Lab.Same((string)one?.Key, name));

    static void Store(string name, object value) =>
        Environment.SetEnvironmentVariable(name, ((value as PSObject)?.BaseObject ?? value) switch
        {
            null => null,
            DictionaryEntry entry => $"{entry.Value}",
            _ => LanguagePrimitives.ConvertTo<string>(value),
        });

    protected override bool IsValidPath(string path) => !string.IsNullOrEmpty(path);
    protected override bool ItemExists(string path) => path == "" || Find(path) != null;
    protected override bool HasChildItems(string path) => path == "";

    protected override void GetItem(string path)
    {
        if (path == "") { WriteItemObject(All.ToArray(), path, true); }
        else if (Find(path) is { } it) { WriteItemObject(it, (string)it.Key, false); }
    }

    protected override void GetChildItems(string path, bool recurse)
    {
        foreach (var name in Names(path)) { GetItem(name); }
    }

    protected override void GetChildNames(string path, ReturnContainers containers)
    {
        foreach (var name in Names(path)) { WriteItemObject(name, name, false); }
    }

    /// Spellings of one name with one value are listed once.
    static string[] Names(string path) => path != "" ? [path]
        : [.. All.DistinctBy(it => ($"{it.Key}".ToUpperInvariant(), it.Value))
            .Select(it => (string)it.Key)];

    protected override void SetItem(string path, object value)
    {
        if (!ShouldProcess(path)) { return; }
        Store(path, value);
        GetItem(path);
    }

    protected override void NewItem(string path, string type, object value)
    {
        if (Force || Environment.GetEnvironmentVariable(path) == null) { SetItem(path, value); }
        else
        {
            var why = new ArgumentException($"The variable '{path}' exists already.");
            WriteError(new(why, "Argument", ErrorCategory.InvalidArgument, path));
        }
    }

    protected override void ClearItem(string path) => RemoveItem(path, false);

    protected override void RemoveItem(string path, bool recurse)
    {
        if (ShouldProcess(path)) { Store(path, null); }
    }

    protected override void CopyItem(string path, string to, bool recurse) =>
        SetItem(to, Find(path)?.Value);

    protected override void RenameItem(string path, string name)
    {
        CopyItem(path, name, false);
        if (name != path) { RemoveItem(path, false); }
    }

    public IContentReader GetContentReader(string path) => new Content(path);
    public IContentWriter GetContentWriter(string path) => new Content(path);
    public void ClearContent(string path) { }
    public object GetContentReaderDynamicParameters(string path) => null;
    public object GetContentWriterDynamicParameters(string path) => null;
    public object ClearContentDynamicParameters(string path) => null;

    sealed class Content(string name) : IContentReader, IContentWriter
    {
        bool wasRead;

        public IList Read(long count)
        {
            var found = wasRead ? null : Find(name);
            wasRead = true;
            return found is { } it ? new Collection<object> { it.Value } : null;
        }

        public IList Write(IList content)
        {
            Store(name, content.Count == 1 ? content[0] : content);
            return content;
        }

        public void Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
        public void Close() { }
        public void Dispose() { }
    }
}
