# The commands of LabWindows that have to be functions: a function is found before any cmdlet or
# program of the same name, whichever module is imported later. They act on nodes, not on the host.
using namespace Microsoft.FailoverClusters.PowerShell

# A function of a module does not see the preferences of the script that calls it.
$InheritPreferences = {
    foreach ($it in 'ErrorAction', 'WarningAction', 'WhatIf', 'Confirm', 'Verbose') {
        $name = ($it -replace 'WarningAction', 'Warning') + 'Preference'
        if (-not $PSCmdlet.MyInvocation.BoundParameters.ContainsKey($it)) {
            Set-Variable $name $PSCmdlet.GetVariableValue($name) -WhatIf:$false -Confirm:$false
        }
    }
}

function Invoke-Shutdown($Cmdlet, [string]$Computer, [bool]$Restart, [pscredential]$Credential) {
    if ($Credential) {
        $Cmdlet.WriteWarning('-Credential has no effect in a lab: nodes do not check credentials.')
    }
    if (-not $Cmdlet.ShouldProcess($Computer)) { return }
    try { [WindowsPrograms]::ShutDown($Computer, $Restart); return $Computer }
    catch { $failure = $_.Exception.InnerException }
    Write-Failure $Cmdlet $failure ComputerNotReached ConnectionError $Computer
}

function Write-Failure($Cmdlet, [Exception]$Why, [string]$Id, [string]$Category, $Target) {
    $Cmdlet.WriteError([Management.Automation.ErrorRecord]::new($Why, $Id, $Category, $Target))
}

# A node has no users whom -Force would log off, and all its services return together.
function Restart-Computer {
    [CmdletBinding(SupportsShouldProcess)]
    param(
        [Parameter(Position = 0, ValueFromPipeline)] [ValidateNotNullOrEmpty()]
        [Alias('Cn')] [string[]]$ComputerName = $env:COMPUTERNAME,
        [switch]$Wait, [Alias('TimeoutSec')] [int]$Timeout = 600, [pscredential]$Credential,
        [switch]$Force, $For, $Delay, $Protocol, $WsmanAuthentication
    )
    process {
        . $InheritPreferences
        if ($Force -or $For -or $Delay -or $Protocol -or $WsmanAuthentication) {
            Write-Verbose 'Only -Wait and -Timeout change how a node of a lab restarts.'
        }
        $restarted = foreach ($it in $ComputerName) {
            Invoke-Shutdown $PSCmdlet $it $true $Credential
        }
        $seconds = if ($Timeout -lt 0) { [int]::MaxValue } else { $Timeout }
        foreach ($it in $restarted) {
            if ($Wait -and -not [WindowsPrograms]::WaitForRestart($it, $seconds)) {
                $why = [TimeoutException]"'$it' has not restarted within $seconds seconds."
                Write-Failure $PSCmdlet $why RestartComputerTimeout OperationTimeout $it
            }
        }
    }
}

function Stop-Computer {
    [CmdletBinding(SupportsShouldProcess)]
    param(
        [Parameter(Position = 0, ValueFromPipeline)] [ValidateNotNullOrEmpty()]
        [Alias('Cn')] [string[]]$ComputerName = $env:COMPUTERNAME,
        [pscredential]$Credential, [switch]$Force
    )
    process {
        . $InheritPreferences
        if ($Force) { Write-Verbose '-Force has no effect in a lab: a node has no users.' }
        foreach ($it in $ComputerName) { $null = Invoke-Shutdown $PSCmdlet $it $false $Credential }
    }
}

# It sends no packets, because a real computer may have an address of the lab's subnets.
function Test-Connection {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0, Mandatory, ValueFromPipeline)]
        [Alias('ComputerName', 'Cn')] [string[]]$TargetName,
        [int]$Count = 4, [switch]$Quiet, [int]$BufferSize, [int]$Delay, [int]$TimeoutSeconds
    )
    process {
        . $InheritPreferences
        foreach ($computer in $TargetName) {
            $ping = [WindowsPrograms]::Ping($computer)
            if (-not $ping) { Write-Warning "No machine of a lab answers at $computer" }
            if ($BufferSize -or $Delay -or $TimeoutSeconds) {
                Write-Verbose 'No packets are sent to a node of a lab.'
            }
            $answers = $ping -and $ping.Item2
            if ($Quiet) { $answers } elseif ($answers) {
                , [pscustomobject]@{
                    Address = $computer; IPV4Address = [ipaddress]$ping.Item1; Status = 'Success'
                    StatusCode = 0; ResponseTime = 0; Latency = 0
                } * $Count
            } else {
                $why = [Net.NetworkInformation.PingException]"'$computer' does not answer."
                Write-Failure $PSCmdlet $why TestConnectionException ResourceUnavailable $computer
            }
        }
    }
}

# Like a program, it sets $LASTEXITCODE, and its error message ends no script.
function Invoke-Program([string]$Name, [string[]]$Arguments) {
    $result = [WindowsPrograms]::Run($Name, $Arguments)
    $result.Item1
    if ($result.Item2) { Write-Error $result.Item2 -ErrorAction Continue }
    $global:LASTEXITCODE = $result.Item3
}

function shutdown { Invoke-Program shutdown $args }
function net { Invoke-Program net $args }
function sc { Invoke-Program sc $args }
function reboot { Invoke-Program reboot $args }
function poweroff { Invoke-Program poweroff $args }
function halt { Invoke-Program halt $args }
function init { Invoke-Program init $args }
function telinit { Invoke-Program telinit $args }
function systemctl { Invoke-Program systemctl $args }

function hostname { $env:COMPUTERNAME }

# The host's program would send packets to the address of a node, wherever its routes lead.
function ping {
    $target = $args.Where({ "$_" -notmatch '^([-/].*|\d+)$' }, 'First')[0]
    $ping = if ($target) { [WindowsPrograms]::Ping($target) }
    if (-not $ping) {
        $global:LASTEXITCODE = 1
        return "No machine of a lab answers at $target"
    }
    "Pinging $target [$($ping.Item1)] with 32 bytes of data:"
    $ping.Item2 ? "Reply from $($ping.Item1): bytes=32 time<1ms TTL=128" : 'Request timed out.'
    $global:LASTEXITCODE = [int]-not $ping.Item2
}

# The host's program would not know C:.
function mkdir {
    [CmdletBinding()]
    param([Parameter(Mandatory)] [Alias('p')] [string[]]$Path, [switch]$Force)
    . $InheritPreferences
    $likeLinux = $MyInvocation.Line -match '\s-p\s'
    $made = New-Item $Path -ItemType Directory -Force:($Force -or $likeLinux)
    if (-not $likeLinux) { $made }
}

# Scripts widen the console with it, so that lines are not broken; here nothing breaks them.
function mode { }

# The other spellings of the same commands. Such names cannot be exported.
foreach ($it in 'shutdown', 'net', 'sc', 'hostname', 'ping') {
    Set-Alias "$it.exe" $it -Scope Global
    Set-Alias "C:\Windows\System32\$it.exe" $it -Scope Global
}
foreach ($it in 'shutdown', 'reboot', 'poweroff', 'halt') {
    Set-Alias "/sbin/$it" $it -Scope Global
    Set-Alias "/usr/sbin/$it" $it -Scope Global
}
foreach ($it in 'Restart-Computer', 'Stop-Computer') {
    Set-Alias "Microsoft.PowerShell.Management\$it" $it -Scope Global
}

[SystemDrive]::Mount($ExecutionContext.SessionState)
[EnvironmentDrive]::Mount($ExecutionContext.SessionState)
[RegistryDrive]::Mount($ExecutionContext.SessionState)
[NodeIdentity]::Install()

# Scripts branch on the version of Windows. .NET has no public way to change it.
$Version = [Environment].GetField('s_osVersion', [Reflection.BindingFlags]'NonPublic, Static')
if ($Version -and $env:LOOKSALIVE_WINDOWS) {
    $Version.SetValue($null, [OperatingSystem]::new('Unix', $env:LOOKSALIVE_WINDOWS))
}

# Windows has these aliases; elsewhere PowerShell leaves the names to programs.
Set-Alias sort Sort-Object
Set-Alias sleep Start-Sleep
Export-ModuleMember -Function * -Cmdlet * -Alias *
