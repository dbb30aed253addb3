// The account of a script, which is an administrator of every node.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;
using System.Reflection;
using System.Text.RegularExpressions;

namespace Microsoft.FailoverClusters.PowerShell;

/// Stands in for WindowsIdentity, whose methods throw outside Windows.
public sealed class NodeIdentity
{
    /// Administrators, Users, Everyone and Authenticated Users.
    internal static readonly string[] GroupIds =
        ["S-1-5-32-544", "S-1-5-32-545", "S-1-1-0", "S-1-5-11"];

    /// Gives the names of the types of .NET, and of WMI's classes, to the stand-ins. PowerShell
    /// looks a name up among its built-in accelerators first, and has no public way to add one.
    public static void Install()
    {
        var accelerators = typeof(PSObject).Assembly
            .GetType("System.Management.Automation.TypeAccelerators")
            ?.GetField("builtinTypeAccelerators", BindingFlags.NonPublic | BindingFlags.Static)
            ?.GetValue(null) as Dictionary<string, Type>;
        if (accelerators == null) { return; }
        lock (accelerators)
        {
            foreach (var space in new[] { "Security.Principal.", "System.Security.Principal." })
            {
                accelerators.TryAdd(space + "WindowsIdentity", typeof(NodeIdentity));
                accelerators.TryAdd(space + "WindowsPrincipal", typeof(NodePrincipal));
            }
            accelerators.TryAdd("wmiclass", typeof(WmiClass));
        }
    }

    public static NodeIdentity GetCurrent() => new();

    public string Name =>
        $@"{Lab.Setting("USERDOMAIN") ?? Lab.Setting("COMPUTERNAME")}\{Environment.UserName}";
    public string AuthenticationType => Lab.Setting("USERDNSDOMAIN") == null ? "NTLM" : "Kerberos";
    public bool IsAuthenticated => true;
    public bool IsAnonymous => false;
    public bool IsGuest => false;
    public bool IsSystem => false;
    public PSObject Owner => Sid(GroupIds[0]);
    public PSObject[] Groups => [.. GroupIds.Select(Sid)];

    /// A text that also has the property Value of a SecurityIdentifier.
    static PSObject Sid(string id) => new Row(new { Value = id }).ToObject(new PSObject(id));
}

/// Stands in for WindowsPrincipal.
public sealed class NodePrincipal(NodeIdentity identity)
{
    /// The groups of the account, as WindowsBuiltInRole, by number and by name.
    static readonly string[] Roles =
    [
        "Administrator", "User", "544", "545",
        "Administrators", @"BUILTIN\Administrators", "Users", @"BUILTIN\Users",
        .. NodeIdentity.GroupIds,
    ];

    public NodeIdentity Identity => identity;

    public bool IsInRole(object role) => Roles.Any(it => Lab.Same(it, $"{role}"));
}

/// Stands in for ManagementClass, as in `[wmiclass]'\\n2\root\default:StdRegProv'`, with the
/// methods that read the registry.
public sealed class WmiClass
{
    readonly string computer;
    readonly CimClass of;

    public WmiClass(string path)
    {
        var parts = Regex.Match(path, @"^(?:\\\\([^\\]+)\\)?(?:(.+):)?(\w+)$").Groups;
        computer = parts[1].Success ? parts[1].Value : ".";
        of = Cim.Class(parts[3].Value, parts[2].Success ? parts[2].Value : null);
    }

    public PSObject InvokeMethod(string name, params object[] arguments)
    {
        var method = CimMethods.Find(of, name);
        return method.Invoke(Computer.Reach(computer), null, method.ByPosition(arguments));
    }

    public PSObject EnumKey(params object[] arguments) => InvokeMethod("EnumKey", arguments);
    public PSObject EnumValues(params object[] arguments) => InvokeMethod("EnumValues", arguments);
    public PSObject GetDWORDValue(params object[] arguments) =>
        InvokeMethod("GetDWORDValue", arguments);
    public PSObject GetStringValue(params object[] arguments) =>
        InvokeMethod("GetStringValue", arguments);
    public PSObject GetMultiStringValue(params object[] arguments) =>
        InvokeMethod("GetMultiStringValue", arguments);
}
