<#
.SYNOPSIS
Forms a real cluster of one node on a throw-away Windows Server, and tries looksalive on it.

.DESCRIPTION
Run it in Windows PowerShell as an administrator. It installs Failover Clustering, enables remoting
and leaves the cluster behind. It refuses a machine that has a cluster. No restart and no domain are
needed. The exit code is 0 if every check holds, 1 if one does not, and 64 after a refusal.

This script has never run on Windows; first-contact.sh runs its checks on a stand-in.

.PARAMETER Program
The path of looksalive.exe.

.PARAMETER Folder
Gets a report and a zip for each command.

.PARAMETER SqlServer
An instance on which the collector's T-SQL is run. It needs no availability group.
#>
param(
    [string]$Program = '.\looksalive.exe',
    [string]$Folder = 'first-contact',
    [string]$SqlServer = '(localdb)\MSSQLLocalDB'
)

# A stopped node has no answer to Get-Cluster, but it keeps its database.
function Test-ClusterMember {
    try { $null = Get-Cluster -ErrorAction Stop; $true } catch { Test-Path "$env:SystemRoot\Cluster\CLUSDB" }
}

function New-OneNodeCluster {
    $installed = Install-WindowsFeature Failover-Clustering, RSAT-Clustering-PowerShell
    if ("$($installed.RestartNeeded)" -ne 'No') { throw 'Restart this server, and run the script again.' }
    # The module appears some time after the installation has ended.
    for ($left = 60; $left -and -not (Get-Module -ListAvailable FailoverClusters); $left--) { Start-Sleep 2 }
    Import-Module FailoverClusters
    $null = New-Cluster -Name LACLUSTER -Node $env:COMPUTERNAME -NoStorage -AdministrativeAccessPoint None -Force
    $null = Enable-PSRemoting -Force -SkipNetworkProfileCheck
}

# Runs looksalive, and returns a complaint unless it exits with $Code and prints $Pattern.
function Test-Command([string]$Name, [int]$Code, [string]$Pattern, [string[]]$Arguments) {
    # Windows PowerShell would stop at the first line of progress.
    $ErrorActionPreference = 'Continue'
    $printed = & $Program @Arguments --report (Join-Path $Folder $Name) | Out-String
    $printed | Out-Host
    if ($LASTEXITCODE -ne $Code) { return "$Name has exited with $LASTEXITCODE, not with $Code" }
    if ($printed -notmatch $Pattern) { "$Name has not printed '$Pattern'" }
}

function Add-SampleRole {
    $null = Add-ClusterGroup sample -GroupType GenericApplication
    Add-ClusterResource sleeper -Group sample -ResourceType 'Generic Application' -SeparateMonitor |
        Set-ClusterParameter -Multiple @{
            CommandLine = 'powershell.exe -NoProfile -Command "Start-Sleep 86400 # sleeper"'
            CurrentDirectory = $env:SystemRoot
        }
    $null = Start-ClusterGroup sample
}

# One node cannot take a role over, so the plan stops and starts the role, and pauses the node.
function Test-Failover {
    $plan = Join-Path $Folder 'plan.yaml'
    & $Program import --cluster . --test-plan --no-clients -o $plan --force | Out-Host
    if ($LASTEXITCODE) { return "import has exited with $LASTEXITCODE" }
    $online = 'expect: { role: sample, is: online }'
    Add-Content $plan ('  - { do: offline, role: sample }', "  - { do: online, role: sample, $online }",
        '  - { do: pause, node: owner-of(sample) }', "  - { do: resume, node: owner-of(sample), $online }")
    Test-Command run 0 '(?m)^passed' ('run', $plan, '--cluster', '.', '--yes', '--allow', 'sample', '--stay', '5s')
}

# Returns a complaint for each command that goes wrong. $Cases narrows the safe profile.
function Test-Program([string[]]$Cases = @()) {
    $null = New-Item $Folder -ItemType Directory -Force
    Add-SampleRole
    Test-Command doctor 0 'Broken now: nothing' ('doctor', '--cluster', '.')
    # One node cannot survive its own loss.
    Test-Command audit 1 '(?m)^failed' ('audit', '--cluster', '.')
    Test-Command audit-again 1 '(?m)^failed' ('audit', (Join-Path $Folder 'audit/looksalive-audit.zip'))
    $null = Test-ClusterResourceFailure sleeper
    Start-Sleep 5
    Test-Command why 0 sleeper ('why', '--cluster', '.', '--last', '10m')
    Test-Failover
    $safe = @('conformance', 'run') + $Cases + @('--profile', 'safe', '--yes', '--format', 'text')
    Test-Command safe 0 'test result: ok' ($safe + @('--cluster', '.'))
    # The node's own name would bypass remoting.
    $subject = Join-Path $Folder 'cluster.yaml'
    Set-Content $subject ('subject: windows', "cluster: $((Get-Cluster).Name)", 'transport: remoting',
        'nodes: { n1: localhost }', 'may: [own-groups]')
    Test-Command safe-by-remoting 0 'test result: ok' ($safe + @('--subject', $subject))
}

function Test-Query {
    try {
        $table = New-Object Data.DataTable
        $connection = "Server=$SqlServer;Integrated Security=SSPI;Connect Timeout=120"
        $adapter = New-Object Data.SqlClient.SqlDataAdapter (& $Program import --query | Out-String), $connection
        $null = $adapter.Fill($table)
        if (-not $table.Columns.Contains('is_failover_ready')) { 'the query has returned other columns' }
    } catch { "the query has failed on ${SqlServer}: $_" }
}

# With a dot, the script only defines its functions.
if ($MyInvocation.InvocationName -eq '.') { return }
$ErrorActionPreference = 'Stop'
if (Test-ClusterMember) {
    Write-Warning "$env:COMPUTERNAME has a cluster, so nothing was done. Use a throw-away server."
    exit 64
}
$Program = Convert-Path $Program
New-OneNodeCluster
$complaints = @(Test-Program) + @(Test-Query)
$complaints | Write-Warning
exit [int]($complaints.Count -gt 0)
