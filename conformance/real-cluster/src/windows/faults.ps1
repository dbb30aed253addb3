# What faults need on a node, and the checks that they are in effect.

# Runs a command for which it is no error that its object is gone.
function Skip-Missing([scriptblock]$Command) {
    try { & $Command } catch { if ("$($_.CategoryInfo.Category)" -ne 'ObjectNotFound') { throw } }
}

# Only the active store shows what Group Policy has made of the local settings.
function Get-FirewallProblem {
    try { $all = @(Get-NetFirewallProfile -PolicyStore ActiveStore) }
    catch { return "the firewall cannot be read: $($_.Exception.Message)" }
    foreach ($it in $all) {
        if ("$($it.Enabled)" -ne 'True') { return "the firewall profile $($it.Name) is off" }
        if ("$($it.AllowLocalFirewallRules)" -eq 'False') {
            return "Group Policy overrides local firewall rules in the profile $($it.Name)"
        }
    }
}

# Says why this node could not be reached after a reboot.
function Get-LogonProblem {
    if ($Transport -eq 'local') { return 'looksalive itself runs on this node' }
    $name = if ($Transport -eq 'ssh') { '%ssh%' } else { 'WinRM' }
    $servers = @(Get-CimInstance Win32_Service -Filter "Name like '$name'" |
        Where-Object { $_.Started -and $_.Name -ne 'ssh-agent' })
    if (-not $servers) { return "no server for $Transport runs as a service" }
    if (-not ($servers | Where-Object StartMode -eq Auto)) {
        "the service $($servers[0].Name) does not start automatically"
    }
}

function Test-ClusterPort([Net.IPAddress]$Address) {
    $client = New-Object Net.Sockets.TcpClient $Address.AddressFamily
    try { $client.ConnectAsync($Address, 3343).Wait(300) } catch { $false }
    finally { $client.Close() }
}

# The cluster is not asked: whether it notices is what cases test.
function Assert-Cut([string]$Rule, [string[]]$Addresses) {
    $problem = Get-FirewallProblem
    if ($problem) { throw $problem }
    $active = @(Skip-Missing { Get-NetFirewallRule -PolicyStore ActiveStore -DisplayName $Rule })
    if ($active.Count -lt 4) { throw "the firewall rule $Rule is not active, or has expired" }
    foreach ($it in $Addresses) {
        if (Test-ClusterPort $it) {
            throw "port 3343 of $it still answers in spite of the firewall rule $Rule"
        }
    }
}

function Get-Boot { (Get-CimInstance Win32_OperatingSystem).LastBootUpTime.ToString('s') }

function Get-ServiceProcess {
    [int](Get-CimInstance Win32_Service -Filter "Name = 'ClusSvc'").ProcessId
}

function Wait-Ended([int]$Process) {
    $end = [DateTime]::UtcNow.AddSeconds(30)
    while ($Process -and (Get-ServiceProcess) -eq $Process) {
        if ([DateTime]::UtcNow -gt $end) { throw 'the cluster service has not stopped after 30 s' }
        Start-Sleep -Milliseconds 100
    }
}

# Runs a command that is to end the process of the cluster service, which may be restarted at once.
function Assert-Ended([scriptblock]$Command) {
    $process = Get-ServiceProcess
    & $Command
    Wait-Ended $process
}

function Assert-Stopped { Wait-Ended (Get-ServiceProcess) }

# The task scheduler runs a command as SYSTEM after so many seconds, or as soon as the node is back.
function Register-Task([string]$Name, [int]$Seconds, [string]$Command) {
    $line = "-NoProfile -NonInteractive -Command `"$Command`""
    $trigger = New-ScheduledTaskTrigger -Once -At (Get-Date).AddSeconds($Seconds)
    # StartWhenAvailable is documented only for triggers that end, or repeat for ever.
    $trigger.EndBoundary = (Get-Date).AddYears(1).ToString('s')
    $task = @{
        TaskName = $Name; User = 'S-1-5-18'; RunLevel = 'Highest'; Force = $true
        Action = New-ScheduledTaskAction -Execute powershell.exe -Argument $line
        Trigger = $trigger
        Settings = New-ScheduledTaskSettingsSet -StartWhenAvailable -AllowStartIfOnBatteries
    }
    $null = Register-ScheduledTask @task
}

function Start-SystemTask([string]$Command) {
    if (Skip-Missing { Get-ScheduledTask -TaskName la-task }) { return }
    $remove = 'Unregister-ScheduledTask -TaskName la-task -Confirm:$false'
    Register-Task la-task 120 "try { $Command } finally { $remove }"
    Start-ScheduledTask -TaskName la-task
}

# A session of remoting, or one that logged on by key, has no credentials to pass on, which
# Start-ClusterNode is documented to need. A task has those of the computer; it removes itself.
function Invoke-WithCredentials([string]$Command) {
    try { & ([scriptblock]::Create($Command)) } catch {
        Start-SystemTask $Command
        throw "``$Command`` failed in the session, and is now tried as SYSTEM: $($_.Exception.Message)"
    }
}

