# Parts of the Windows agent, with objects that the real module has and a lab does not.
. "$PSScriptRoot/../../../lab/backends/remote-sessions/src/powershell/request.ps1"
. "$PSScriptRoot/../../real-cluster/src/windows/agent.ps1"

function Assert-Same([string]$What, $Is, $Expected) {
    if ("$Is" -cne "$Expected") { throw "$What is '$Is', and should be '$Expected'." }
}

class ClusterCmdletException : Exception { [int]$ErrorCode = 0x800713CE }
$wrap = { param($it) [Exception]::new('outer', $it) }
$com = [Runtime.InteropServices.COMException]::new('', 0x8007139F)
Assert-Same 'an inner error' (Get-Code (& $wrap ([ComponentModel.Win32Exception]5070))) 5070
Assert-Same 'the code of the module' (Get-Code (& $wrap ([ClusterCmdletException]::new()))) 5070
Assert-Same 'an HRESULT of COM' (Get-Code (& $wrap $com)) 5023
Assert-Same 'an error of .NET' (Get-Code (& $wrap ([ArgumentException]::new()))) 0

foreach ($empty in $null, [string[]]@(), [Collections.Specialized.StringCollection]::new()) {
    $group = [pscustomobject]@{ AntiAffinityClassNames = $empty; Missing = $null }
    Assert-Same 'an empty list' (Read-Property $group AntiAffinityClassNames) ''
    Set-Property $group AntiAffinityClassNames 'a,b'
    Assert-Same 'its type' $group.AntiAffinityClassNames.GetType().Name StringCollection
    Assert-Same 'a list' (Read-Property $group AntiAffinityClassNames) 'a,b'
}
$read = try { Read-Property $group Missing } catch { 'refused' }
Assert-Same 'another property without a value' $read refused

# Operators who ask at the same moment agree on one holder, of a free lock and of an expired one.
$folder = New-Item -ItemType Directory (Join-Path ([IO.Path]::GetTempPath()) (New-Guid))
$script, $start = "$PSScriptRoot/../../real-cluster/src/windows/lock.ps1", [Threading.Barrier]::new(4)
try {
    1..50 | ForEach-Object { (New-Item "$folder/$_" -Value 'an earlier one').LastWriteTimeUtc = '2020-01-01' }
    $answers = 1..4 | ForEach-Object -Parallel {
        . $using:script
        foreach ($round in 1..100) {
            $Lock = "$using:folder/$round"
            $null = ($using:start).SignalAndWait(30000)
            "$round $(Lock-Node "operator $_" 300)"
        }
    }
    Assert-Same 'the number of answers' @($answers -match '^\d+ operator \d$').Count 400
    Assert-Same 'the number of holders' @($answers | Sort-Object -Unique).Count 100
} finally { Remove-Item $folder -Recurse }
