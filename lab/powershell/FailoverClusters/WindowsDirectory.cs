// The commands of Active Directory for the computer accounts of network names.
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// Stands in for ADComputer.
public sealed record DirectoryComputer(string Name, string DNSHostName, bool Enabled)
{
    public string SamAccountName => Name + "$";
    public string ObjectClass => "computer";
    public override string ToString() => SamAccountName;
}

public abstract class AccountCommand : ReportingCommand
{
    /// A computer's name, with or without its final $, or its distinguished name.
    [Parameter(Position = 0, Mandatory = true, ValueFromPipeline = true)]
    public string Identity { get; set; }

    [Parameter]
    [NoEffect("all domain controllers of a lab have the same accounts", Quiet = true)]
    public string Server { get; set; }

    /// Reads the account, after it was enabled or disabled if `enable` says so.
    private protected DirectoryComputer Account(bool? enable)
    {
        var lab = Lab.Own ?? throw Lab.NotRunning("no lab is up");
        var name = Identity.Split(',')[0].Split('=')[^1].TrimEnd('$').ToUpperInvariant();
        try
        {
            var enabled = lab.Send(enable is { } on
                ? Request.SetAccount(name: name, enabled: on) : Request.Account(name)).Enabled;
            return new(name, $"{name}.{lab.Hosts()?.Domain}", enabled);
        }
        // Without a number it is the lab that does not know the name.
        catch (ClusterCmdletException error) when (error.Code == 0)
        {
            throw new ClusterCmdletException(
                $"The lab has no computer account '{Identity}'.",
                "ADIdentityNotFoundException", ErrorCategory.ObjectNotFound);
        }
    }
}

[Cmdlet("Get", "ADComputer")]
public class GetADComputerCommand : AccountCommand
{
    [Parameter]
    [NoEffect("an account always has the same properties", Quiet = true)]
    public string[] Properties { get; set; }

    protected override void Run() => WriteObject(Account(null));
}

public abstract class SwitchAccountCommand(bool enable) : AccountCommand
{
    [Parameter]
    public SwitchParameter PassThru { get; set; }

    protected override void Run()
    {
        if (!ShouldProcess(Identity)) { return; }
        var account = Account(enable);
        if (PassThru) { WriteObject(account); }
    }
}

[Cmdlet("Enable", "ADAccount", SupportsShouldProcess = true)]
public class EnableADAccountCommand() : SwitchAccountCommand(true);

[Cmdlet("Disable", "ADAccount", SupportsShouldProcess = true)]
public class DisableADAccountCommand() : SwitchAccountCommand(false);
