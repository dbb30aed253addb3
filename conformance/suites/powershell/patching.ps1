# What a patching script needs of a node, on products.lab.yaml.
. "$PSScriptRoot/common.ps1"
'Patching'

$update = @{ Namespace = 'root/Microsoft/Windows/WindowsUpdate'; CimSession = 'n3' }
function scan([string]$Criteria) {
    (Invoke-CimMethod @update -ClassName MSFT_WUOperations -MethodName ScanForUpdates `
        -Arguments @{ SearchCriteria = $Criteria }).Updates
}
function waits {
    $key = 'HKLM:\SOFTWARE\Microsoft\Windows\CurrentVersion\WindowsUpdate\Auto Update'
    $class = [wmiclass]'\\n3\root\default:StdRegProv'
    (Invoke-CimMethod @update -ClassName MSFT_WUSettings -MethodName IsPendingReboot).PendingReboot
    Invoke-Command n3 { Test-Path "$using:key\RebootRequired" }
    $class.EnumKey([uint32]'0x80000002', $key.Substring(6)).sNames -contains 'RebootRequired'
}

it 'is an administrator' {
    $me = [Security.Principal.WindowsIdentity]::GetCurrent()
    $principal = New-Object System.Security.Principal.WindowsPrincipal $me
    $principal.IsInRole([Security.Principal.WindowsBuiltInRole]::Administrator) -and
    ([Security.Principal.WindowsPrincipal]$me).IsInRole('Administrators') -and
    -not $principal.IsInRole('Guest') -and $me.Groups -contains 'S-1-5-32-544'
}
it 'compares the results of two methods by their values' {
    $class, $key = [wmiclass]'root\default:StdRegProv', 'SYSTEM\CurrentControlSet\Control\ComputerName'
    $active, $next = 'ActiveComputerName', 'ComputerName' | ForEach-Object {
        $class.GetStringValue([uint32]'0x80000002', "$key\$_", 'ComputerName')
    }
    $active -eq $next -and $active.sValue -eq $env:COMPUTERNAME
}
it 'hides the group of a shared volume' {
    same "$((Get-ClusterGroup).Name -contains 'vol') $((Get-ClusterGroup vol).Name)" 'False vol'
}
it 'describes the network' {
    $configuration = Get-NetIPConfiguration
    (same "$($configuration.IPv4Address.IPAddress)" (Get-NetIPAddress).IPAddress) -and
    (same "$($configuration.NetAdapter.Status) $((Get-NetRoute).DestinationPrefix)" 'Up 10.91.1.0/24') -and
    -not (Get-NetAdapterRdma | Where-Object Enabled) -and -not (Get-NetLbfoTeam)
}
it 'finds updates, and refuses a criterion that it cannot answer' {
    (same "$((scan "IsInstalled=0 and Type='Software'").KBArticleID)" '100 200 300') -and
    (refuses { scan 'CategoryIDs contains 1' } '' NotImplemented)
}
it 'installs updates, of which one fails and one waits for a restart' {
    $null = same "$(waits)" 'False False False'
    $session = New-CimInstance @update -ClassName MSFT_WUOperationsSession
    $result = $session | Invoke-CimMethod -MethodName InstallUpdates -Arguments @{
        Updates = scan 'IsInstalled=0'
    }
    (same "$($result.HResult -ne 0) $(waits)" 'True True True True') -and
    (same "$((scan 'IsInstalled=1').Title) $(@(Get-HotFix -ComputerName n2).Count)" 'Definitions 0')
}
it 'completes an update with the restart, which the event log shows' {
    if (-not (guarded)) { return 'Restart-Computer is not ours' }
    $began = Get-Date
    Restart-Computer n3 -Wait
    $filter = @{ ProviderName = 'Service Control Manager'; Id = 7036; StartTime = $began }
    $events = Get-WinEvent -FilterHashtable $filter -ComputerName n3 -Oldest
    (same "$($events.Message -replace '.* (\w+) state', '$1') $(waits)" 'stopped running False False False') -and
    (same "$((scan 'IsInstalled=0').KBArticleID) $((Get-HotFix -ComputerName n3).HotFixID)" '300 KB100 KB200')
}
done
