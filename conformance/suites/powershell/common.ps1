# Statements about behaviour: each is a name and a block that says yes. Dot-sourced by the others.
$script:Failed = 0
$script:Begun = [Diagnostics.Stopwatch]::StartNew()

function it([string]$Does, [scriptblock]$Shows) {
    $took = [Diagnostics.Stopwatch]::StartNew()
    try { $seen = @(& $Shows) } catch { $seen = @($_) }
    if ($seen.Count -eq 1 -and $seen[0] -is [bool] -and $seen[0]) {
        return "  passed  $Does ($($took.ElapsedMilliseconds) ms)"
    }
    $script:Failed++
    "  FAILED  $Does`n          $($seen -join '; ')"
}

# Whether a block reports an error of that id and category; if not, it throws what it found.
function refuses([scriptblock]$Tried, [string]$Id, [string]$Category) {
    $output = try { & $Tried 2>&1 } catch { $_ }
    $last = @($output).Where({ $_ -is [Management.Automation.ErrorRecord] }, 'Last')[0]
    $right = $last -and $last.FullyQualifiedErrorId -like "$Id*" -and (
        -not $Category -or $last.CategoryInfo.Category -eq $Category)
    if ($right) { return $true }
    throw "{$Tried} gave: $($last.FullyQualifiedErrorId) $($last.CategoryInfo.Category) $output"
}

function same([string]$Found, [string]$Expected) {
    if ($Found -ceq $Expected) { $true } else { throw "found '$Found', expected '$Expected'" }
}

# Whether all names that stop a machine lead to LabWindows. Nothing calls one without asking this.
function guarded {
    $names = 'Restart-Computer', 'Stop-Computer', 'shutdown', 'shutdown.exe', '/sbin/shutdown',
        'reboot', 'poweroff', 'halt', 'systemctl', 'Microsoft.PowerShell.Management\Stop-Computer'
    -not $names.Where({
        $found = $ExecutionContext.InvokeCommand.GetCommand($_, 'All')
        ($found.ResolvedCommand ?? $found).Source -ne 'LabWindows'
    })
}

# Takes the disks that roles and witnesses have left in Available Storage out of the cluster.
function freeDisks {
    Get-ClusterGroup 'Available Storage' | Get-ClusterResource | Remove-ClusterResource -Force
}

# Waits for what comes by itself.
function soon([scriptblock]$Comes, [int]$Seconds = 20) {
    $until = [DateTime]::UtcNow.AddSeconds($Seconds)
    while ([DateTime]::UtcNow -lt $until) {
        if (& $Comes) { return $true }
        Start-Sleep -Milliseconds 100
    }
    $false
}

function done { exit [Math]::Min($script:Failed, 1) }
