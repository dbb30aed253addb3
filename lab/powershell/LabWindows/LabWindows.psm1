# What scripts for clusters expect of the Windows around them. Every command here acts on the nodes
# of labs; what is asked without a node is asked of the one that the shell stands for.
using namespace Microsoft.FailoverClusters.PowerShell

# Errors of the lab become errors of the command, with their own ids and categories.
function Try-Node($Computer, [scriptblock]$What) {
    try { & $What $Computer } catch {
        $inner = $_.Exception.GetBaseException()
        $PSCmdlet.WriteError([Management.Automation.ErrorRecord]::new(
            $inner, 'ComputerNotReached', 'ConnectionError', $Computer))
    }
}

function Get-Service {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0, ValueFromPipeline, ValueFromPipelineByPropertyName)]
        [Alias('ServiceName', 'DisplayName')] [string[]]$Name = '*',
        [Parameter(ValueFromPipelineByPropertyName)]
        [Alias('Cn', 'MachineName')] [string[]]$ComputerName = $env:COMPUTERNAME
    )
    process {
        foreach ($computer in $ComputerName) {
            foreach ($wanted in $Name) {
                if ('ClusSvc', 'Cluster Service' -like $wanted) {
                    Try-Node $computer { param($it) [Surroundings]::Service($it) }
                } elseif ($wanted -notmatch '[*?]') {
                    $text = "A lab has no service '$wanted': of Windows it has ClusSvc alone."
                    Write-Error $text -Category ObjectNotFound -TargetObject $wanted `
                        -ErrorId NoServiceFoundForGivenName
                }
            }
        }
    }
}

function Set-Running([object[]]$Service, [string[]]$Name, [string[]]$Computer, [bool]$On) {
    $found = if ($Service) { $Service } else { Get-Service $Name -ComputerName $Computer }
    foreach ($one in $found) {
        Try-Node $one.MachineName { param($it) [Surroundings]::Turn($it, $On) }
    }
}

function Start-Service {
    [CmdletBinding(SupportsShouldProcess)]
    param(
        [Parameter(Position = 0)] [Alias('ServiceName')] [string[]]$Name,
        [Parameter(ValueFromPipeline)] [object[]]$InputObject,
        [string[]]$ComputerName = $env:COMPUTERNAME, [switch]$PassThru
    )
    process {
        if ($PSCmdlet.ShouldProcess('ClusSvc')) {
            Set-Running $InputObject $Name $ComputerName $true
        }
        if ($PassThru) { Get-Service ClusSvc -ComputerName $ComputerName }
    }
}

function Stop-Service {
    [CmdletBinding(SupportsShouldProcess)]
    param(
        [Parameter(Position = 0)] [Alias('ServiceName')] [string[]]$Name,
        [Parameter(ValueFromPipeline)] [object[]]$InputObject,
        [string[]]$ComputerName = $env:COMPUTERNAME, [switch]$Force, [switch]$PassThru
    )
    process {
        if ($PSCmdlet.ShouldProcess('ClusSvc')) {
            Set-Running $InputObject $Name $ComputerName $false
        }
        if ($PassThru) { Get-Service ClusSvc -ComputerName $ComputerName }
    }
}

function Restart-Service {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0)] [Alias('ServiceName')] [string[]]$Name,
        [Parameter(ValueFromPipeline)] [object[]]$InputObject,
        [string[]]$ComputerName = $env:COMPUTERNAME, [switch]$Force
    )
    process {
        Set-Running $InputObject $Name $ComputerName $false
        Set-Running $InputObject $Name $ComputerName $true
    }
}

function Get-WinEvent {
    [CmdletBinding(DefaultParameterSetName = 'Log')]
    param(
        [Parameter(Position = 0, ParameterSetName = 'Log')] [string[]]$LogName = '*',
        [Parameter(ParameterSetName = 'Provider')] [string[]]$ProviderName = '*',
        [Parameter(Position = 0, ParameterSetName = 'Hash')] [hashtable[]]$FilterHashtable,
        [long]$MaxEvents = [long]::MaxValue, [string]$ComputerName = $env:COMPUTERNAME,
        [string]$FilterXPath = '*', [switch]$Oldest, [pscredential]$Credential
    )
    $filters = if ($FilterHashtable) { $FilterHashtable } else {
        @{ LogName = $LogName; ProviderName = $ProviderName; XPath = $FilterXPath }
    }
    $found = Try-Node $ComputerName {
        param($it) [Surroundings]::Events($it, $filters, $MaxEvents, $Oldest)
    }
    if (-not $found) {
        return Write-Error 'No event fits what was asked for.' -ErrorId NoMatchingEventsFound `
            -Category ObjectNotFound
    }
    $found
}

# The older way to the same events, which knows no level above Error.
function Get-EventLog {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0, Mandatory)] [string]$LogName,
        [Parameter(Position = 1)] [int[]]$InstanceId, [string[]]$Source = '*',
        [string[]]$EntryType = ('Error', 'Warning', 'Information'), [string]$Message = '*',
        [datetime]$After = [datetime]::MinValue, [datetime]$Before = [datetime]::MaxValue,
        [int]$Newest = [int]::MaxValue, [Alias('Cn')] [string[]]$ComputerName = $env:COMPUTERNAME
    )
    $filter = @{ LogName = $LogName; ProviderName = $Source; StartTime = $After; EndTime = $Before }
    if ($InstanceId) { $filter.Id = $InstanceId }
    foreach ($computer in $ComputerName) {
        Get-WinEvent -FilterHashtable $filter -ComputerName $computer | ForEach-Object {
            [pscustomobject]@{
                Index = $_.RecordId; TimeGenerated = $_.TimeCreated; TimeWritten = $_.TimeCreated
                EntryType = $_.LevelDisplayName -replace 'Critical', 'Error'
                Source = $_.ProviderName; InstanceId = $_.Id; EventID = $_.Id
                MachineName = $_.MachineName; Message = $_.Message
            }
        } | Where-Object { $_.EntryType -in $EntryType -and $_.Message -like $Message } |
            Select-Object -First $Newest
    }
}

# Scripts ask for these before they begin. A lab has no others.
function Get-WindowsFeature {
    [CmdletBinding()]
    param([string[]]$Name = '*', [string]$ComputerName = $env:COMPUTERNAME)
    if (-not (Try-Node $ComputerName { param($it) [Surroundings]::Service($it) })) { return }
    foreach ($it in 'Failover-Clustering', 'RSAT-Clustering', 'RSAT-Clustering-PowerShell') {
        if ($Name.Where({ $it -like $_ })) {
            [pscustomobject]@{ Name = $it; Installed = $true; InstallState = 'Installed' }
        }
    }
}

# No name server knows the nodes; other computers are left to PowerShell's own cmdlet.
function Test-Connection {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0, Mandatory)] [Alias('ComputerName', 'Cn')] [string[]]$TargetName,
        [int]$Count = 4, [switch]$Quiet, [int]$BufferSize, [int]$Delay, [int]$TimeoutSeconds
    )
    foreach ($computer in $TargetName) {
        $answers = [Surroundings]::Answers($computer)
        if ($null -eq $answers) {
            $PSBoundParameters['TargetName'] = $computer
            Microsoft.PowerShell.Management\Test-Connection @PSBoundParameters
        } elseif ($Quiet) { $answers } elseif ($answers) {
            , [pscustomobject]@{ Address = $computer; Status = 'Success'; StatusCode = 0 } * $Count
        } else { Write-Error "'$computer' does not answer." -Category ResourceUnavailable }
    }
}

# PowerShell's own two would end the computer that the lab runs on.
function Restart-Computer {
    [CmdletBinding(SupportsShouldProcess)]
    param(
        [Parameter(Position = 0, ValueFromPipeline)]
        [Alias('Cn')] [string[]]$ComputerName = $env:COMPUTERNAME,
        [switch]$Force, [switch]$Wait, [int]$Timeout = 600, $For, $Delay, $Protocol,
        [pscredential]$Credential
    )
    process {
        $seconds = if ($Wait) { $Timeout } else { 0 }
        foreach ($computer in $ComputerName | Where-Object { $PSCmdlet.ShouldProcess($_) }) {
            Try-Node $computer { param($it) [Surroundings]::ShutDown($it, $true, $seconds) }
        }
    }
}

function Stop-Computer {
    [CmdletBinding(SupportsShouldProcess)]
    param(
        [Alias('Cn')] [string[]]$ComputerName = $env:COMPUTERNAME, [switch]$Force,
        [pscredential]$Credential
    )
    foreach ($computer in $ComputerName | Where-Object { $PSCmdlet.ShouldProcess($_) }) {
        Try-Node $computer { param($it) [Surroundings]::ShutDown($it, $false, 0) }
    }
}

function Get-CimInstance {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0)] [Alias('Class')] [string]$ClassName, [string]$Namespace,
        [Alias('CN')] [string[]]$ComputerName, [object[]]$CimSession, [string]$Filter,
        [string]$Query, [string[]]$Property, [switch]$KeyOnly, [int]$OperationTimeoutSec
    )
    if ($Query -match '(?i)^\s*select\s+.+?\s+from\s+(\w+)(?:\s+where\s+(.+?))?\s*$') {
        $ClassName, $Filter = $Matches[1], $Matches[2]
    }
    $computers = @($ComputerName) + @($CimSession.ComputerName) | Where-Object { $_ }
    if (-not $computers) { $computers = @('') }
    foreach ($computer in $computers) {
        try { [Surroundings]::Instances($computer, $ClassName, $Filter) } catch {
            $inner = $_.Exception.GetBaseException()
            $PSCmdlet.WriteError([Management.Automation.ErrorRecord]::new(
                $inner, 'HRESULT 0x80041010', 'MetadataError', $ClassName))
        }
    }
}

function Get-WmiObject {
    [CmdletBinding()]
    param(
        [Parameter(Position = 0)] [string]$Class, [string]$Namespace, [string[]]$ComputerName,
        [string]$Filter, [string]$Query, [pscredential]$Credential, $Authentication, $Impersonation
    )
    $said = @{}
    foreach ($key in 'Namespace', 'ComputerName', 'Filter', 'Query') {
        if ($PSBoundParameters.ContainsKey($key)) { $said[$key] = $PSBoundParameters[$key] }
    }
    Get-CimInstance -ClassName $Class @said
}

function New-CimSession {
    [CmdletBinding()]
    param([string[]]$ComputerName = $env:COMPUTERNAME, [pscredential]$Credential, $SessionOption)
    foreach ($computer in $ComputerName) {
        [pscustomobject]@{ ComputerName = $computer; Protocol = 'WSMAN' }
    }
}

function Remove-CimSession { param([Parameter(ValueFromPipeline)] $CimSession) }

function New-PSSession {
    [CmdletBinding()]
    param([string[]]$ComputerName = $env:COMPUTERNAME, [pscredential]$Credential, [string]$Name)
    foreach ($computer in $ComputerName) {
        $null = Try-Node $computer { param($it) [Surroundings]::Service($it) }
        [pscustomobject]@{ ComputerName = $computer; State = 'Opened'; Availability = 'Available' }
    }
}

function Remove-PSSession { param([Parameter(ValueFromPipeline)] $Session) }

# Runs a block for each node in turn, in this process: $env:COMPUTERNAME says which node it is.
function Invoke-Command {
    [CmdletBinding()]
    param(
        # Names, nodes or sessions; or the block, if it is to run here.
        [Parameter(Position = 0)] [Alias('Cn', 'Session')] [object[]]$ComputerName,
        [Parameter(Position = 1)] [Alias('Command')] [scriptblock]$ScriptBlock,
        [object[]]$ArgumentList = @(), [pscredential]$Credential, $Authentication,
        [int]$ThrottleLimit, [switch]$HideComputerName, [Parameter(ValueFromPipeline)] $InputObject
    )
    end {
        $before = $env:COMPUTERNAME
        $computers = foreach ($it in $ComputerName) {
            if ($it -is [scriptblock]) { $ScriptBlock = $it } else { $it.ComputerName ?? "$it" }
        }
        # `$using:` is for other processes, and this is none: the block sees variables of this scope.
        $block, $used = $ScriptBlock, [regex]'(?i)(?<=\$\{?)using:(\w+)'
        foreach ($match in $used.Matches("$ScriptBlock")) {
            $name = $match.Groups[1].Value
            Set-Variable "using_$name" $PSCmdlet.SessionState.PSVariable.GetValue($name)
        }
        if ("$ScriptBlock" -match $used) {
            $block = [scriptblock]::Create($used.Replace("$ScriptBlock", 'using_$1'))
        }
        try {
            foreach ($computer in $(if ($computers) { $computers } else { $before })) {
                if ($computers) {
                    $reached = Try-Node $computer { param($it) [Surroundings]::Service($it) }
                    if (-not $reached) { continue }
                }
                $env:COMPUTERNAME = $computer.Split('.')[0]
                & $block @ArgumentList | ForEach-Object {
                    if ($computers -and $null -ne $_) {
                        $_ | Add-Member PSComputerName $computer -Force -PassThru
                    } else { $_ }
                }
            }
        } finally { $env:COMPUTERNAME = $before }
    }
}

# The shared volumes, which every node has; a lab's nodes have no drives of their own.
function Get-Volume {
    [CmdletBinding()]
    param([Alias('FriendlyName')] [string]$FileSystemLabel = '*', $CimSession)
    foreach ($it in Get-ClusterSharedVolume | Where-Object Name -like $FileSystemLabel) {
        $part = $it.SharedVolumeInfo[0].Partition
        [pscustomobject]@{
            FileSystemLabel = $it.Name; FileSystem = $part.FileSystem; Path = $part.Name
            Size = $part.Size; SizeRemaining = $part.FreeSpace
        }
    }
}

function hostname { $env:COMPUTERNAME ?? [Environment]::MachineName }

# Scripts widen the console with it, so that lines are not broken; here nothing breaks them.
function mode { }

# Scripts choose their way by the version of Windows. .NET has no door for saying another one.
$Version = [Environment].GetField('s_osVersion', [Reflection.BindingFlags]'NonPublic, Static')
if ($Version -and $env:LOOKSALIVE_WINDOWS) {
    $Version.SetValue($null, [OperatingSystem]::new('Unix', $env:LOOKSALIVE_WINDOWS))
}

# Windows has these, and PowerShell elsewhere leaves them to the programs of those names.
Set-Alias gsv Get-Service
Set-Alias gwmi Get-WmiObject
Set-Alias gcim Get-CimInstance
Set-Alias icm Invoke-Command
Set-Alias sort Sort-Object
Set-Alias sleep Start-Sleep
Export-ModuleMember -Function * -Alias *
