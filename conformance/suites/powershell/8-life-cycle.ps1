# A cluster from its removal to the removal of a new one. It ends the suite's lab, so it is last.
. "$PSScriptRoot/common.ps1"
'Life cycle'

it 'outlives the removal of its cluster, with its files' {
    'kept' > C:\note.txt
    Remove-Cluster -Force
    (refuses { Get-Cluster } ClusterEndpointNotRegistered) -and
    (same "$(Get-Content C:\note.txt) $((Get-Service ClusSvc).Status)" 'kept Stopped')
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
it 'creates a cluster without an access point of the same servers' {
    Get-Cluster | Remove-Cluster -Force
    $cluster = New-Cluster NEW2 -Node a1, a2 -AdministrativeAccessPoint None -NoStorage
    Remove-Cluster NEW2 -Force
    same $cluster.AdministrativeAccessPoint None
}
done
