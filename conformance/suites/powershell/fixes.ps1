# The fixes that `looksalive audit` prints run as they are, and remove their findings.
param([string]$Program)
. "$PSScriptRoot/common.ps1"
'Fixes'

$folder = New-Item -ItemType Directory (Join-Path ([IO.Path]::GetTempPath()) (New-Guid))
Push-Location $folder
& $Program import --commands | Set-Content collect.ps1

function audit {
    . ./collect.ps1
    & $Program audit cluster.json --fail-on network --format json | ConvertFrom-Json
}
# Votes follow a change a moment later, and the audit does not judge a cluster in between.
function settled {
    if (-not (soon { -not ($script:report = audit).differences })) { throw $report.differences }
    $report
}
function fixes([string]$Cause, [scriptblock]$Weaken) {
    it $Cause {
        $ErrorActionPreference = 'Stop'
        $null = & $Weaken
        $fix = (settled).findings.Where({ $_.cause -like "$Cause*" }, 'First').fix.powershell
        if (-not $fix) { throw "no such fix: $($report.findings.cause) $($report.error)" }
        $null = Invoke-Expression $fix.Replace('\\SERVER\SHARE', '\\files\votes')
        same "$((settled).verdict)$($report.findings.cause)" passed
    }
}

$null = soon { -not (Get-ClusterResource).Where({ $_.State -ne 'Online' }) }
$null = Move-ClusterGroup app n1
$null = Move-ClusterGroup other n2
fixes 'no other node is a possible owner' { Set-ClusterOwnerNode -Resource prog -Owners n1 }
fixes 'no other node is a possible owner' {
    Get-ClusterSharedVolume | ForEach-Object { $_ | Set-ClusterOwnerNode -Owners $_.OwnerNode.Name }
}
fixes 'the priority is No Auto Start' { (Get-ClusterGroup app).Priority = 0 }
fixes 'the role is set not to start' { (Get-ClusterGroup app).ColdStartSetting = 1 }
fixes 'the role may not fail over' { (Get-ClusterGroup app).FailoverThreshold = 0 }
fixes 'the failure of the resource does not move' { (Get-ClusterResource prog).RestartAction = 1 }
fixes 'anti-affinity is enforced' {
    Get-ClusterGroup app, other | ForEach-Object { $_.AntiAffinityClassNames = 'apart' }
    (Get-Cluster).ClusterEnforcedAntiAffinity = 1
}
fixes 'networks carry no heartbeats' { (Get-ClusterNetwork heart).Role = 0 }
fixes 'nodes have no vote' { (Get-ClusterNode n2).NodeWeight = 0 }
fixes 'the witness is offline' { Stop-ClusterResource 'File Share Witness' }
fixes 'there is no witness' { Set-ClusterQuorum -NoWitness }
fixes 'paused nodes take no roles' { Suspend-ClusterNode n2 -Drain -Wait }
fixes 'nodes are down already' { Stop-ClusterNode n2 }

Pop-Location
Remove-Item $folder -Recurse
done
