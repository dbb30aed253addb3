# A script finds the name of its node however it asks, and the names of the lab resolve.
. "$PSScriptRoot/common.ps1"
'Names'

$fromWindows = {
    $env:COMPUTERNAME, $env:ComputerName, $ENV:computerNAME, (Get-Item env:Computername).Value
    (Get-Content Env:\computername), [Environment]::GetEnvironmentVariable('ComputerName')
    (hostname), (HOSTNAME.EXE), (Get-ComputerInfo CsName).CsName, (Get-ComputerInfo).CsDNSHostName
    (Get-CimInstance Win32_ComputerSystem).Caption, (Get-WmiObject Win32_OperatingSystem).CSName
    (Get-CimInstance Win32_BIOS).CimSystemProperties.ServerName
    (Get-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Control\ComputerName\ComputerName).ComputerName
}
$fromLinux = {
    [Environment]::MachineName, [Net.Dns]::GetHostName(), [Net.Dns]::GetHostEntry('').HostName
    [Net.NetworkInformation.IPGlobalProperties]::GetIPGlobalProperties().HostName, (uname -n)
}
function all([string[]]$Names) { "$($Names.Count) $($Names | Select-Object -Unique)" }
function addresses([string]$Name) { "$([Net.Dns]::GetHostAddresses($Name))" }

it 'is called as its node in the environment, in CIM and in the registry' {
    same "$(all (& $fromWindows)), $(all (Invoke-Command n2 $fromWindows))" '14 n1, 14 n2'
}
it 'writes, lists and removes environment variables' {
    $env:Lab_Test = 'a'
    $env:Lab_Test += 1
    $seen = $env:LAB_TEST, (sh -c 'echo $Lab_Test'), (Get-ChildItem env:Lab_T*).Value
    Remove-Item env:Lab_Test
    same "$seen [$env:Lab_Test] $(Test-Path env:Lab_Test)" 'a1 a1 a1 [] False'
}
it 'answers for machines, the cluster and roles, and for no other name' {
    $found = ('n2', 'files', 'CLU1', 'app' | Resolve-DnsName).IPAddress
    (same "$found $((Resolve-DnsName 10.91.1.2).NameHost)" `
        '10.91.1.2 10.91.1.4 10.91.1.100 10.91.1.101 n2') -and
    (refuses { Resolve-DnsName n9 } DNS_ERROR) -and (refuses { Resolve-DnsName n2 MX } NotInLab)
}
it 'has nothing to register again without a domain, and refuses what is not a name' {
    (same (Update-ClusterNetworkNameResource 'Cluster Name' -ErrorAction Stop).State Online) -and
    (refuses { Update-ClusterNetworkNameResource disk } Update-ClusterNetworkNameResource)
}
it 'pings a role at its own address' {
    (ping -n 1 APP) -match 'Reply from 10.91.1.101' -and $LASTEXITCODE -eq 0 -and
    (same (Test-Connection APP -Count 1).IPV4Address 10.91.1.101)
}
it 'is a cluster to the usual probes' {
    $found = @(
        Get-CimInstance -Namespace root __NAMESPACE -Filter "Name = 'MSCluster'"
        Get-WmiObject Win32_SystemServices | Where-Object PartComponent -like '*"ClusSvc"'
        Get-CimInstance Win32_ServerFeature -Filter 'ID = 33'
        Get-CimInstance Win32_OptionalFeature -Filter "Name = 'FailoverCluster-FullServer'"
        Get-Item Registry::HKEY_LOCAL_MACHINE\Cluster, $env:windir\Cluster\CLUSDB
        Invoke-CimMethod MSCluster_Cluster -MethodName GetNodeClusterState |
            Where-Object ClusterState -eq 19
    )
    $nodes = (Get-ChildItem HKLM:\Cluster\Nodes | Get-ItemProperty).NodeName
    same "$($found.Count) $(Get-ItemPropertyValue HKLM:\Cluster ClusterName) $nodes" `
        '7 CLU1 n1 n2 n3'
}
it 'reports what it cannot answer, instead of finding nothing' {
    (refuses { Get-CimInstance MSCluster_Node -Filter "Nmae = 'n1'" } 'HRESULT 0x80041017') -and
    (refuses { Get-ComputerInfo CsNothing } NotInLab) -and
    (refuses { Get-ItemProperty HKLM:\Cluster Nothing } NotInLab) -and
    (refuses { Set-ItemProperty HKLM:\Cluster ClusterName other } '') -and
    (refuses { Get-WindowsFeature Web-Server } NotInLab) -and
    (refuses { Get-StorageFaultDomain } NotInLab) -and
    (refuses { Get-VM none } InvalidParameter) -and
    (refuses { Get-ClusterGroup app | Get-VM } InvalidParameter) -and
    (same "$((Get-Cluster).S2DEnabled) $((Get-ClusterS2D).State)" '0 Disabled')
}
if (-not $env:LOOKSALIVE_NAMES) {
    '  skipped what .NET and programs see: this user may not create namespaces'
    done
}
it 'has the host name of its node, also in a session, and keeps it' {
    $session = New-PSSession n3
    $remote = (Invoke-Command $session $fromLinux) + (Invoke-Command $session $fromLinux)
    $session | Remove-PSSession
    same "$(all $remote), $(all (& $fromLinux))" '10 n3, 5 n1'
}
it 'resolves nodes to their addresses for clients, and back' {
    same "$(addresses N2) $(addresses clu1) $([Net.Dns]::GetHostEntry('10.91.1.3').HostName)" `
        '10.91.1.2 10.91.1.100 n3'
}
it 'resolves the name of a role as long as there is that role' {
    $null = Add-ClusterGenericApplicationRole -Name TILL -CommandLine 'sleep 600' `
        -StaticAddress 10.91.1.177 -WarningAction Ignore
    $found = addresses till
    Remove-ClusterGroup TILL -RemoveResources -Force
    same "$found $((Get-Content /etc/hosts -Raw) -match 'till')" '10.91.1.177 False'
}
unshare --user --map-user=1000 --map-group=1000 true 2>$null
if ($LASTEXITCODE) {
    '  skipped other users: this user may not create user namespaces'
    done
}
$shell = $env:LOOKSALIVE, 'pwsh', '--node', 'n3', '--', '-NoProfile', '-Command'
it 'does so without privileges, and still finds the processes of nodes' {
    $seen = unshare --user --map-user=1000 --map-group=1000 @shell (
        '[Environment]::MachineName; Invoke-Command n2 { [Net.Dns]::GetHostName() }; ' +
        '[Net.Dns]::GetHostName(); (Get-ClusterResource prog).MonitorProcessId -gt 0') 2>&1
    same "$seen" 'n3 n2 n3 True'
}
# A user without an id may not create namespaces.
it 'renames nothing where there are no namespaces' {
    $seen = env -u LOOKSALIVE_NAMES unshare --user $env:LOOKSALIVE pwsh --unprotected --node n3 `
        '--' -NoProfile -Command '$env:ComputerName; uname -n' 2>&1
    "$($seen[0])" -like '*warning: *cannot create a namespace*' -and (same "$($seen[-2, -1])" 'n3 n1')
}
done
