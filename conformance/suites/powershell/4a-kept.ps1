# Objects that a script keeps show the present, and routine changes are in the event log.
. "$PSScriptRoot/common.ps1"
'Kept objects'

it 'shows the present state of a kept node' {
    $node = Get-ClusterNode n2
    $null = $node | Suspend-ClusterNode
    $paused = $node.State
    $null = Resume-ClusterNode n2
    same "$paused $($node.State)" 'Paused Up'
}
it 'shows the present state of a kept role and resource, whoever has changed it' {
    $role, $resource = (Get-ClusterGroup app), (Get-ClusterResource prog)
    $null = & $env:LOOKSALIVE cluster offline app
    $stopped = soon { "$($role.State) $($resource.State)" -eq 'Offline Offline' }
    $null = Start-ClusterGroup app
    $stopped -and (same "$($role.State) $($resource.State)" 'Online Online')
}
it 'shows the present owner of a kept role, and logs its move as event 1641' {
    Set-ClusterOwnerNode -Resource prog -Owners n1, n2, n3
    $role = Get-ClusterGroup app
    $from = "$($role.OwnerNode)"
    $to = $from -eq 'n2' ? 'n1' : 'n2'
    $null = Move-ClusterGroup app $to
    $owner = "$($role.OwnerNode)"
    $log = 'Microsoft-Windows-FailoverClustering/Operational'
    $events = Get-WinEvent -ComputerName $from, $to -LogName $log
    $null = Move-ClusterGroup app $from
    $moves = $events | Where-Object Id -eq 1641 | Sort-Object TimeCreated
    (same $owner $to) -and 1201 -in $events.Id -and
    (same $moves[-1].Message "role 'app' is moving from cluster node '$from' to cluster node '$to'")
}
it 'calls its system Windows NT, also in a session' {
    same "$env:OS $(Invoke-Command n2 { $env:OS })" 'Windows_NT Windows_NT'
}
done
