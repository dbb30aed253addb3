# A simulated role with an address in each of two subnets: what answers a ping, and how the failover
# test reads the role.
. $PSScriptRoot/common.ps1
. $PSScriptRoot/../../real-cluster/src/windows/roles.ps1
function Get-Held {}
function answers([string[]]$Names) { "$($Names.ForEach({ Test-Connection $_ -Quiet }))" }

it 'resolves the names of the role and the cluster, and they answer' {
    (same (Resolve-DnsName WEB).IPAddress 10.91.1.101) -and
    (same (answers WEB, CLU1, (Resolve-DnsName CLU1)[0].IPAddress) 'True True True')
}
it 'gets no answer from an offline address, nor from the name of an offline role' {
    $online = answers 10.91.1.101, 10.91.2.101
    $null = Stop-ClusterGroup web
    $offline = answers 10.91.1.101, WEB
    $null = Start-ClusterGroup web
    same "$online $offline" 'True False False False'
}
it 'gets no answer from a name or an address that no machine has' {
    (same (answers 10.91.1.77, nosuch 3>$null) 'False False') -and
    (ping -n 1 10.91.1.77) -match 'No machine' -and $LASTEXITCODE -eq 1
}
it 'gets an answer from a machine that is no node, until that is off' {
    $address = (Resolve-DnsName pc).IPAddress
    $running = (answers pc, $address), (Test-NetConnection pc).PingSucceeded
    $null = & $env:LOOKSALIVE fault pc power-off
    same "$running $(answers pc, $address)" 'True True True False False'
}

Get-ClusterResource ip-east, ip-west | ForEach-Object { $_.RestartAction = 0 }
it 'looks for foreign addresses only once one has failed' {
    -not (Get-RoleState).foreign_addresses
}
it "names the addresses of the other subnet, and not the owner's failed one" {
    $null = Test-ClusterResourceFailure ip-east
    $null = soon { (Get-ClusterResource ip-east).State -eq 'Failed' }
    same "$((Get-RoleState).foreign_addresses)" 'Cluster IP Address 2 ip-west'
}
done
