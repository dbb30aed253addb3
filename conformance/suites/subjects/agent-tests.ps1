# Parts of the Windows agent, with objects that the real module has and a lab does not.
. "$PSScriptRoot/../../../lab/backends/remote-sessions/src/powershell/request.ps1"
. "$PSScriptRoot/../../real-cluster/src/windows/agent.ps1"
. "$PSScriptRoot/../../real-cluster/src/windows/roles.ps1"
. "$PSScriptRoot/../../../lab/backends/remote-sessions/src/powershell/output.ps1"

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

# A download is gone from the node even if nobody reads it to its end.
$zip = New-TemporaryFile
Set-Content $zip 'logs' -NoNewline
Open-Download $zip
Assert-Same 'whether the file is left' (Test-Path $zip) $false
Assert-Same 'its content' "$(Read-Download 9)|$(Read-Download 9)" 'bG9ncw==|'

# Returns the commands that restore a role on a node in $Subnet. It had run in the east with the
# resources $Ran, and $Running are online now.
function Get-Restoration([string]$Subnet, [string[]]$Names, [string[]]$Ran, [string[]]$Running) {
    $sent = [Collections.Generic.List[string]]::new()
    function Get-ClusterGroup { [pscustomobject]@{ Name = 'app'; State = 'Offline'; OwnerNode = @{ Name = $Subnet } } }
    function Get-ClusterNetworkInterface { 'east', 'west' | ForEach-Object { @{ Network = $_; Node = $_ } } }
    function Get-ClusterResource {
        foreach ($it in $Names) {
            $type = if ($it -match 'east|west') { 'IP Address' } else { 'Generic Service' }
            $state = if ($it -in $Running) { 'Online' } else { 'Offline' }
            [pscustomobject]@{ Name = $it; State = $state; ResourceType = @{ Name = $type } }
        }
    }
    filter Get-ClusterParameter { [pscustomobject]@{ Name = 'Network'; Value = $_.Name -replace '\d' } }
    filter Start-ClusterGroup { $sent.Add('+role') }
    filter Start-ClusterResource { $sent.Add("+$($_.Name)") }
    filter Stop-ClusterResource { $sent.Add("-$($_.Name)") }
    Restore-Role app $Subnet { } $Ran @($Names | Where-Object { $_ -notin $Ran })
    "$sent"
}
$whole, $ran = ('db', 'east', 'west'), ('db', 'east')
Assert-Same 'a whole role' (Get-Restoration west $whole $ran) '+role'
Assert-Same 'a role with a stopped part' (Get-Restoration west ($whole + 'agent') $ran) '+west +db'
Assert-Same 'a role with a stopped address' (Get-Restoration east ($whole + 'east2') $ran) '+east +db'
Assert-Same 'a role that runs elsewhere' (Get-Restoration west ($whole + 'agent') $ran 'db', 'west', 'agent') '+role -agent'
Assert-Same 'a role that was offline' (Get-Restoration west $whole @() 'db', 'west') '-db -west'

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
