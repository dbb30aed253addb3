# The lab as PowerShell itself prints it, in each form, is the same cluster to `looksalive audit`.
param([string]$Program)
. "$PSScriptRoot/common.ps1"
'Audit'

$folder = New-Item -ItemType Directory (Join-Path ([IO.Path]::GetTempPath()) (New-Guid))
Push-Location $folder
$nouns = 'Cluster', 'ClusterNode', 'ClusterNetwork', 'ClusterNetworkInterface', 'ClusterGroup',
    'ClusterResource', 'ClusterSharedVolume', 'ClusterQuorum'
$roles = (Get-ClusterGroup | Where-Object { -not $_.IsCoreGroup -and $_.State -eq 'Online' }).Name

# Whether the files are read, the lab comes to their state, and every role is judged.
function audited([string]$Path) {
    $found = & $Program audit $Path --format json | ConvertFrom-Json
    if ($found.error -or $found.differences) { throw "$($found.error) $($found.differences)" }
    same "$($roles.Where({ $_ -notin $found.roles })) $($found.failures.Count -gt 5)" ' True'
}
function each([string]$Ending, [scriptblock]$Save) {
    $null = New-Item -ItemType Directory $Ending
    foreach ($noun in $nouns) { & $Save (& "Get-$noun") "$Ending/Get$noun.$Ending" }
    audited $Ending
}

it 'reads the file of the collector' {
    & $Program import --commands | Set-Content collect.ps1
    . ./collect.ps1
    audited cluster.json
}
it 'gathers the logs of all nodes on request' {
    & $Program why --commands --last 1h | Set-Content logs.ps1
    & { . ./logs.ps1 }
    $found = & $Program why cluster-logs.zip cluster.json --format json | ConvertFrom-Json
    (same "$($found.files.Where({ $_.is_whole }).Count)" "$(@(Get-ClusterNode).Count)") -and
    (same "$(@($found.notes -like '*cluster.json describes it*').Count)" '1')
}
it 'gets a verdict from that file, which has no command line' {
    $found = & $Program audit cluster.json --format json | ConvertFrom-Json
    same "$($found.verdict) $((Get-Content cluster.json -Raw) -match 'sleep')" 'passed False'
}
it 'records the failure of any one command of the collector, and goes on' {
    Push-Location (New-Item -ItemType Directory failing)
    $nouns = $nouns + 'ClusterOwnerNode', 'ClusterParameter', 'ClusterResourceDependency'
    $unrecorded = $nouns.Where({ & {
        Set-Item "function:Get-$_" { throw 'access is denied' }
        . ../collect.ps1
        $file = Get-Content cluster.json -Raw | ConvertFrom-Json
        $file.Errors.Message -notcontains 'access is denied' -or
            -not ($file.ClusterNode -or $file.ClusterGroup)
    } })
    Pop-Location
    same "$unrecorded" ''
}
it 'collects the timers of the storage drivers that are in use' {
    Push-Location (New-Item -ItemType Directory timers)
    $found = foreach ($device in 'MPIO\DISK', 'SCSI\DISK') { & {
        function Invoke-Command($ComputerName, $ScriptBlock) { & $ScriptBlock }
        function Test-Path { $true }
        function Get-CimInstance { @{ PNPDeviceID = $device } }
        function Get-IscsiSession { 'session' }
        function Get-ItemProperty($Path) {
            switch -Wildcard ($Path) {
                '*\mpio\*' { @{ PDORemovePeriod = 90 } }
                '*\Disk' { @{ TimeOutValue = 65 } }
                default { @{ BusType = 10 }, @{ MaxRequestHoldTime = 50; LinkDownTime = 15 } }
            }
        }
        . ../collect.ps1
        $pause = (& $Program audit cluster.json --format json | ConvertFrom-Json).'storage-pauses'
        "$($pause.timer) $($pause.seconds) $($pause.'silent-seconds') $($pause.assumed)"
    } }
    Pop-Location
    # A pool of Storage Spaces Direct has no such timers.
    if ((Get-Cluster).S2DEnabled) { same "$found".Trim() '' }
    else { same "$found" 'PDORemovePeriod 90 65 False MaxRequestHoldTime 50 65 False' }
}
it 'reads tables that were wrapped' {
    $nouns | ForEach-Object {
        "PS C:\> Get-$_"; & "Get-$_" | Format-Table -Wrap | Out-String -Width 55
    } >wrapped.txt
    audited wrapped.txt
}
it 'reads lists that were wrapped' {
    $FormatEnumerationLimit = -1
    each txt { $args[0] | Format-List * | Out-File $args[1] -Width 70 -Encoding unicode }
}
it 'reads coloured tables among prompts' {
    $PSStyle.OutputRendering = 'Ansi'
    $nouns | ForEach-Object { "PS C:\> Get-$_"; & "Get-$_" | Out-String -Width 120 } >tables.txt
    $PSStyle.OutputRendering = 'Host'
    audited tables.txt
}
it 'reads Export-Csv' { each csv { @($args[0]) -ne $null | Export-Csv $args[1] -IncludeTypeInformation } }
it 'reads ConvertTo-Json' { each json { $args[0] | ConvertTo-Json -Depth 1 3>$null >$args[1] } }
it 'reads Export-Clixml' { each xml { $args[0] | Export-Clixml $args[1] } }
it 'has the advice of the audit in Test-Cluster' {
    $report = Test-Cluster -Include 'Cluster Configuration' -WarningAction SilentlyContinue
    $advice = (& $Program audit cluster.json --format json | ConvertFrom-Json).advice
    $text = Get-Content $report -Raw
    $advice.Count -gt 0 -and -not $advice.Where({ -not $text.Contains($_.text) })
}

Pop-Location
Remove-Item $folder -Recurse
done
