# cluster.exe and the cmdlets see each other's changes.
. "$PSScriptRoot/common.ps1"
'cluster.exe'

it 'lists states in the columns of Windows' {
    $owner = (Get-ClusterGroup app).OwnerNode.Name
    (cluster.exe node) -ccontains 'n1                   1 Up' -and
        (cluster . group) -ccontains "app                  $owner              Online" -and
        (cluster CLU1 RES) -ccontains "ip                   app                  $owner              Online"
}
it 'pauses and resumes a node, lists owners and registers a name' {
    # The eviction in an earlier script has removed n3 from the possible owners.
    Set-ClusterOwnerNode -Resource prog -Owners n1, n2, n3
    $null = cluster node n2 /pause
    $paused = (Get-ClusterNode n2).State
    $null = cluster node n2 /resume
    $null = cluster res 'Cluster Name' /registerdns
    (same "$LASTEXITCODE $paused $((Get-ClusterNode n2).State)" '0 Paused Up') -and
    (same "$(cluster res prog /listowners | Select-Object -Last 3)" 'n1 n2 n3')
}
it 'moves a group, and takes a resource offline and online' {
    $from = (Get-ClusterGroup app).OwnerNode.Name
    $to = $from -eq 'n2' ? 'N3' : 'N2'
    $null = cluster group APP /moveto:$to /wait
    $null = cluster res prog /off
    $between = Get-ClusterGroup app | ForEach-Object { "$($_.OwnerNode) $($_.State)" }
    $null = cluster group app /online:$from
    same "$between $((Get-ClusterGroup app).State)" "$($to.ToLower()) PartialOnline Online"
}
it 'sets and lists common and private properties' {
    $before = (Get-ClusterResource prog).RestartDelay
    cluster res prog /prop restartdelay=255:DWORD
    $listed = (cluster res prog /prop) -match 'RestartDelay +255 \(0xff\)'
    $seen = (Get-ClusterResource prog).RestartDelay
    cluster res prog /prop RestartDelay=$before
    cluster res prog /priv Note=a:b
    $note = (Get-ClusterResource prog | Get-ClusterParameter Note).Value
    Get-ClusterResource prog | Set-ClusterParameter Note -Delete
    same "$seen $($listed.Count) $note $(((cluster res ip /priv) -match '10.91.1.101').Count)" '255 1 a:b 1'
}
it 'writes the log' {
    $null = cluster log /g /copy:C:\logs /node:N2
    [bool](Select-String 'gossip of epoch' C:\logs\n2_cluster.log) -and -not (Test-Path C:\logs\n1*)
}
it 'refuses what it does not know before it does anything' {
    $first = "$((cluster group app /off /delete 2>&1)[0]) $LASTEXITCODE"
    $second = (cluster group nobody 2>&1)[0]
    same "$first $second $((Get-ClusterGroup app).State)" (
        'System error 87 has occurred. 87 System error 5013 has occurred. Online')
}
it 'is on the path of exec' {
    ((& $env:LOOKSALIVE exec n2 -- sh -c 'cluster.exe node n3') -match '^n3 +3 Up').Count -eq 1
}
done
