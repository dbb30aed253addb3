# How the failover test reads a role with an address in each of two subnets.
. $PSScriptRoot/common.ps1
. $PSScriptRoot/../../real-cluster/src/windows/roles.ps1
function Get-Held {}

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
