# What the agent uses of Windows beyond `looksalive pwsh`, as strict as Windows is documented or
# reported to be. Whatever outlasts a session is a file in $env:STAND_IN; see stand-in.sh.
$Rules = "$env:STAND_IN/rules-$env:COMPUTERNAME"
$Tasks = "$env:STAND_IN/task-$env:COMPUTERNAME"

function Test-Planted([string]$Fault) {
    $planted = "$env:STAND_IN/planted/$Fault"
    [IO.File]::Exists($planted) -or [IO.File]::Exists("$planted@$env:COMPUTERNAME")
}

function Wait-Slow([int]$Ms) { if (Test-Planted slow-cmdlets) { Start-Sleep -Milliseconds $Ms } }

function Send-Fault([string]$Words) {
    $said = & $env:LOOKSALIVE fault "{ $Words }" 2>&1
    if ($LASTEXITCODE) { throw "$said" }
}

function Stop-Missing([string]$What) {
    Write-Error "There is no $What." -Category ObjectNotFound -ErrorAction Stop
}

# The firewall

function Test-LocalRules { -not ((Test-Planted group-policy) -or (Test-Planted profile-off)) }

function Test-Blocks($Rule, [string]$Protocol) {
    $port = if ($Rule.Direction -eq 'Inbound') { $Rule.LocalPort } else { $Rule.RemotePort }
    $Rule.Action -eq 'Block' -and $Rule.Protocol -eq $Protocol -and $port -eq 3343
}

function Test-Acts { (Test-LocalRules) -and -not (Test-Planted other-firewall) }

function Set-Ways($Rule, [string]$To) {
    if (-not (Test-Blocks $Rule UDP)) { return }
    $script:Nodes ??= (& $env:LOOKSALIVE inspect --format json | ConvertFrom-Json).nodes
    foreach ($node in $script:Nodes) {
        $networks = @(($node.adapters | Where-Object address -in $Rule.RemoteAddress).network)
        if (-not $networks) { continue }
        $ends = $env:COMPUTERNAME, $node.name
        if ($Rule.Direction -eq 'Inbound') { $ends = $ends[1, 0] }
        $way = "link: [$($ends -join ', ')], networks: [$($networks -join ', ')]"
        Send-Fault "$way, one-way: true, do: $To"
    }
}

# Group Policy shows in the active store only.
function Get-NetFirewallProfile($PolicyStore) {
    $isActive = $PolicyStore -eq 'ActiveStore'
    [pscustomobject]@{
        Name = 'Domain'
        Enabled = -not ($isActive -and (Test-Planted profile-off))
        AllowLocalFirewallRules = -not ($isActive -and (Test-Planted group-policy))
    }
}

function New-NetFirewallRule {
    [CmdletBinding()]
    param($DisplayName, $Direction, $Action, $Protocol, $LocalPort, $RemotePort, $RemoteAddress)
    if (-not (Test-Blocks $PSBoundParameters $Protocol) -or -not $RemoteAddress) {
        throw 'This rule would block more than the traffic of the cluster.'
    }
    if (-not (Test-Path "$Tasks-$DisplayName")) { throw 'This rule would never expire.' }
    $PSBoundParameters | ConvertTo-Json | Set-Content "$Rules-$DisplayName-$Direction-$Protocol"
    if (Test-Acts) { Set-Ways $PSBoundParameters down }
}

function Get-Rules([string]$Name) {
    Get-Item "$Rules-$Name-*" | ForEach-Object { Get-Content $_ -Raw | ConvertFrom-Json }
}

function Get-NetFirewallRule([string]$DisplayName = '*', $PolicyStore) {
    $found = if ($PolicyStore -ne 'ActiveStore' -or (Test-LocalRules)) { Get-Rules $DisplayName }
    if ($found) { $found } else { Stop-Missing "firewall rule $DisplayName" }
}

function Remove-NetFirewallRule([Parameter(Mandatory)] [string]$DisplayName) {
    foreach ($it in Get-NetFirewallRule $DisplayName) { Set-Ways $it up }
    Remove-Item "$Rules-$DisplayName-*"
}

# A TcpClient sends nothing: the addresses of a lab are not on the host's network.
function New-Object([string]$TypeName, [object[]]$ArgumentList, [hashtable]$Property) {
    if ($TypeName -notmatch 'Sockets') {
        return , (Microsoft.PowerShell.Utility\New-Object @PSBoundParameters)
    }
    [pscustomobject]@{} | Add-Member ScriptMethod Close { } -PassThru |
        Add-Member ScriptMethod ConnectAsync -PassThru {
            param($Address)
            $blocking = Get-Rules * | Where-Object {
                (Test-Blocks $_ TCP) -and "$Address" -in $_.RemoteAddress
            }
            if ($blocking -and (Test-Acts)) { throw 'The socket is forbidden.' }
            [Threading.Tasks.Task]::CompletedTask
        }
}

# The task scheduler

function New-ScheduledTaskAction($Execute, $Argument) { "$Argument" }
function New-ScheduledTaskTrigger([switch]$Once, [DateTime]$At) {
    [pscustomobject]@{ At = $At; EndBoundary = '' }
}
function New-ScheduledTaskSettingsSet([switch]$StartWhenAvailable, [switch]$AllowStartIfOnBatteries) {
    [bool]$StartWhenAvailable
}

function Register-ScheduledTask {
    [CmdletBinding()]
    param($TaskName, $User, $RunLevel, [switch]$Force, $Action, $Trigger, $Settings)
    if ($User -ne 'S-1-5-18' -or -not $Settings -or -not $Trigger.EndBoundary) {
        throw 'This task might never run.'
    }
    if ($Action -notmatch '^[-\w ]+-Command "([^"]+)"$') { throw "Not a command: $Action" }
    Set-Content "$Tasks-$TaskName" ([DateTimeOffset]$Trigger.At).ToUnixTimeSeconds(), $Matches[1]
}

function Get-ScheduledTask([string]$TaskName) {
    if (Test-Path "$Tasks-$TaskName") { $TaskName } else { Stop-Missing "task $TaskName" }
}

function Start-ScheduledTask([string]$TaskName) {
    Set-Content "$Tasks-$TaskName" 0, (Get-Content "$Tasks-$TaskName")[1]
}

function Unregister-ScheduledTask([string]$TaskName, [switch]$Confirm) {
    Remove-Item "$Tasks-$(Get-ScheduledTask $TaskName)"
}

# Addresses, shares and volumes

function Send-Damage([string]$Resource) {
    $it = FailoverClusters\Get-ClusterResource $Resource -ErrorAction Stop
    if ($it.OwnerNode.Name -ne $env:COMPUTERNAME) { Stop-Missing "$Resource on this node" }
    if (-not (Test-Planted damage-unnoticed)) { Send-Fault "resource: la-spare/$Resource, do: fail" }
}

function Remove-NetIPAddress([Parameter(Mandatory)] $IPAddress, [switch]$Confirm) { Send-Damage la-spare.ip }

function New-SmbShare($Name, $ScopeName, [Parameter(Mandatory)] $Path) {
    Set-Content "$env:STAND_IN/share-$ScopeName-$Name" $Path
}

function Remove-SmbShare($Name, $ScopeName, [switch]$Force) {
    Remove-Item "$env:STAND_IN/share-$ScopeName-$Name" -ErrorAction Stop
    Send-Damage la-spare.share
}

function Get-ChildItem {
    if ("$args" -notmatch '\\\\\?\\') { return Microsoft.PowerShell.Management\Get-ChildItem @args }
    [pscustomobject]@{ Name = if (Test-Planted used-disk) { 'orders.mdf' } else { 'System Volume Information' } }
}

# Services and power

function Get-CimInstance([string]$ClassName, [string]$Filter, [string]$Namespace) {
    Wait-Slow 1500
    if ($Filter -notmatch 'ssh|WinRM') { return LabWindows\Get-CimInstance @PSBoundParameters }
    $mode = if (Test-Planted manual-sshd) { 'Manual' } else { 'Auto' }
    [pscustomobject]@{ Name = 'sshd'; Started = $true; StartMode = $mode }
}

function Stop-Service([string]$Name) {
    if (-not (Test-Planted service-stays)) { LabWindows\Stop-Service $Name -ErrorAction Stop }
}

function taskkill.exe {
    $global:LASTEXITCODE = 0
    if (-not (Test-Planted service-stays)) { Send-Fault "node: $env:COMPUTERNAME, do: kill-service" }
}

function shutdown.exe { & "$PSScriptRoot/../machine.sh" reboot $env:COMPUTERNAME }

# The cluster

# The properties that Microsoft's module of 2025 has, and ours lacks.
$More = @{
    Cluster = 'DetectedCloudPlatform DetectManagedEvents DetectManagedEventsThreshold CsvTimeToWait
        WprSessionCount WprSessionCoolOffTime RolloutAudience DpcWatchdogProfileSingleDpcThreshold
        DpcWatchdogProfileCumulativeDpcThreshold GlobalWprSessionConfig SetSMBBandwidthLimit
        SMBBandwidthLimitFactor SharedVolumeSecurityDescriptor UseRdmaForStorage
        RdmaConnectionsPerInterfaceForStorage AcceleratedNetworkingNodeReserve AcceleratedNetworkingEnabled'
    ClusterNode = 'DrainErrorCode FailbackStatus DetectedCloudPlatform HyperthreadingEnabled'
    ClusterGroup = 'UpdateDomain'
    ClusterResource = 'Characteristics'
}
foreach ($type in $More.Keys) {
    $data = [Management.Automation.Runspaces.TypeData]::new("Microsoft.FailoverClusters.PowerShell.$type")
    foreach ($it in -split $More[$type]) {
        $data.Members[$it] = [Management.Automation.Runspaces.NotePropertyData]::new($it, 0)
    }
    Update-TypeData $data -Force
}

function Start-ClusterNode($Name, [switch]$ClearQuarantine, $Wait) {
    if ($env:SSH_CONNECTION) { throw [ComponentModel.Win32Exception]::new(5, 'Access is denied.') }
    FailoverClusters\Start-ClusterNode @PSBoundParameters -ErrorAction Stop
}

# Turns paths of Windows into what the lab's resource hosts can start.
function Set-ClusterParameter {
    param([string]$Name, $Value, [hashtable]$Multiple, [Parameter(ValueFromPipeline)] $InputObject)
    $values = if ($Multiple) { $Multiple.Clone() } else { @{ $Name = $Value } }
    if ($values.CommandLine) {
        if (-not $values.CurrentDirectory) { throw 'CurrentDirectory is required.' }
        $values.CurrentDirectory = Convert-Path $values.CurrentDirectory
    }
    if ($values.ScriptFilepath) {
        $nodes = Split-Path (Split-Path (Convert-Path C:\))
        $words = "$PSScriptRoot/../script-host.cjs", $env:STAND_IN, $nodes, $values.ScriptFilepath
        $values.ScriptFilepath = "node '$($words -join "' '")' $($InputObject.Name)"
    }
    $InputObject | FailoverClusters\Set-ClusterParameter -Multiple $values -ErrorAction Stop
}

function Add-ClusterResource {
    $made = FailoverClusters\Add-ClusterResource @args -ErrorAction Stop
    if (Test-Planted slow-restart) { $made.RestartDelay += 30000 }
    $made
}

function Get-ClusterResource {
    Wait-Slow 300
    if ($MyInvocation.ExpectingInput) { return $input | FailoverClusters\Get-ClusterResource @args }
    $found = FailoverClusters\Get-ClusterResource @args -ErrorAction Stop
    if (-not $args -or -not (Test-Planted slow-restart)) { return $found }
    $get = { (FailoverClusters\Get-ClusterResource $this.Name).RestartDelay - 30000 }
    $set = { (FailoverClusters\Get-ClusterResource $this.Name).RestartDelay = 30000 + $args[0] }
    $found | Add-Member ScriptProperty RestartDelay $get $set -Force -PassThru
}

function Move-ClusterGroup {
    param($Name, $Node, [switch]$IgnoreLocked, $Wait, [Parameter(ValueFromPipeline)] $InputObject)
    process {
        if ($Name -and (Test-Planted orphan)) {
            # The agent finds a program by the name of its resource in its command line.
            $old = (FailoverClusters\Get-ClusterGroup $Name).OwnerNode.Name
            $env:ORPHAN = "sh -c 'sleep 20; exit' $Name.prog"
            sh -c '"$LOOKSALIVE" exec "$0" -- sh -c "$ORPHAN" >/dev/null 2>&1 </dev/null &' $old
        }
        FailoverClusters\Move-ClusterGroup @PSBoundParameters -ErrorAction Stop
    }
}

function Get-ExecutionPolicy { if (Test-Planted all-signed) { 'AllSigned' } else { 'RemoteSigned' } }

function Get-Cluster($Name) {
    Wait-Slow 700
    if ((Test-Planted no-module) -or (Test-Planted all-signed)) { Get-ClusterOfAModuleThatIsNotInstalled }
    if (Test-Planted no-admin) { throw [ComponentModel.Win32Exception]::new(5, 'Access is denied.') }
    while (Test-Planted blocked) { Start-Sleep -Milliseconds 200 }
    $cluster = FailoverClusters\Get-Cluster -Name . -ErrorAction Stop
    if (Test-Planted slow-by-a-third) {
        $cluster | Add-Member SameSubnetDelay ([int]($cluster.SameSubnetDelay * 0.75)) -Force
    }
    if (-not (Test-Planted ignores-threshold)) { return $cluster }
    $cluster | Add-Member SameSubnetThreshold 10 -Force -PassThru
}

# As is reported of Windows PowerShell under OpenSSH, the console's reader never returns a line.
$Silent = [IO.Pipes.AnonymousPipeServerStream]::new('In')
[Console]::SetIn([IO.StreamReader]::new($Silent))
