# A cluster from its removal to the removal of a new one. It ends the suite's lab, so it is last.
. "$PSScriptRoot/common.ps1"
'Life cycle'

it 'outlives the removal of its cluster, with its files' {
    'kept' > C:\note.txt
    Remove-Cluster -Force
    (refuses { Get-Cluster } ClusterEndpointNotRegistered) -and
    (same "$(Get-Content C:\note.txt) $((Get-Service ClusSvc).Status)" 'kept Stopped') -and
    -not (Test-Path HKLM:\Cluster) -and -not (Test-Path C:\Windows\Cluster\CLUSDB)
}
it 'says that it validates nothing before there are servers' {
    Test-Cluster -Node a1, a2 -ReportName C:\report -WarningVariable warned 3>$null | Remove-Item
    "$warned" -like 'No test was run*'
}
it 'creates a cluster, and stands for its first node' {
    $installed = Invoke-Command a1, a2 { Install-WindowsFeature Failover-Clustering }
    $cluster = Invoke-Command a1 {
        New-Cluster NEW1 -Node a1.corp.example, a2, a3 -StaticAddress 10.91.7.100 -NoStorage
    }
    if ($env:LOOKSALIVE_NAMES) {
        $null = same "$([Environment]::MachineName) $([Net.Dns]::GetHostAddresses('a2'))" `
            'a1 10.91.7.2'
    }
    same "$($installed.Success) $cluster $((Get-ClusterNode).State) $env:COMPUTERNAME" `
        'True True NEW1 Up Up Up a1'
}
it 'evicts a node, which then does not answer for the cluster' {
    Remove-ClusterNode a3 -Force
    Clear-ClusterNode a3 -Force -ErrorAction Stop
    (refuses { Get-Cluster a3 } Cluster ConnectionError) -and
    (refuses { Clear-ClusterNode a2 -Force } NotInLab) -and (same "$(Get-ClusterNode)" 'a1 a2')
}
it 'stops the cluster, and starts it without the evicted node' {
    Stop-Cluster -Force
    $refused = refuses { Get-ClusterGroup } '' ConnectionError
    $started = Start-Cluster
    same "$refused $started $((Get-ClusterNode).State) $((Get-Service ClusSvc -Cn a3).Status)" `
        'True NEW1 Up Up Stopped'
}
it 'creates a cluster over two subnets, whose roles move between them' {
    Get-Cluster | Remove-Cluster -Force
    $null = refuses { New-Cluster NEW3 -Node a1, a2 -StaticAddress 10.91.7 } '' InvalidArgument
    $null = New-Cluster NEW3 -Node a1, a2 -StaticAddress 10.91.7.100, 10.91.8.100 -NoStorage
    $null = Add-ClusterGenericApplicationRole -Name FAR -CommandLine 'sleep 3600'
    $found = foreach ($node in 'a1', 'a2') {
        $null = Get-ClusterGroup 'Cluster Group', FAR | Where-Object OwnerNode -ne $node |
            Move-ClusterGroup -Node $node
        ('NEW3', 'FAR' | Resolve-DnsName).IPAddress
    }
    same "$found" '10.91.7.100 10.91.7.254 10.91.8.100 10.91.8.254'
}
it 'creates a cluster without an access point of the same servers' {
    Get-Cluster | Remove-Cluster -Force
    $cluster = New-Cluster NEW2 -Node a1, a2 -AdministrativeAccessPoint None -NoStorage
    Remove-Cluster NEW2 -Force
    same $cluster.AdministrativeAccessPoint None
}
done
