# What public scripts were seen to rely on.
. "$PSScriptRoot/common.ps1"
'Habits'

it 'has the name of its node and the version of its Windows' {
    $build = (Get-ClusterNode n1).BuildNumber
    (hostname) -eq 'n1' -and [Environment]::OSVersion.Version.Build -eq $build
}
it 'runs a block on nodes that are objects, in sessions, or here' {
    $name = { $env:COMPUTERNAME }
    "$(icm (Get-ClusterNode) $name); $(icm -Session (New-PSSession n2) $name); $(icm $name)" -eq
    'n1 n2 n3; n2; n1'
}
it 'takes objects where names are meant' {
    $nodes = Get-ClusterNode n[23]
    "$((Suspend-ClusterNode $nodes[0]).State) $((Resume-ClusterNode $nodes[0]).State)" -eq
    'Paused Up' -and @(Get-ClusterNode $nodes).Count -eq 2
}
it 'goes on setting a network that it has renamed' {
    $network = Get-ClusterNetwork heart
    $network.Name = 'Heartbeat'
    $network.Metric = 200
    (Get-ClusterNetwork Heartbeat).Metric -eq 200
}
it 'keeps the name of a disk that becomes the witness' {
    $disk = Get-ClusterAvailableDisk | Sort-Object Size | Select-Object -Last 1 | Add-ClusterDisk
    $disk.Name = 'Witness'
    $name = (Set-ClusterQuorum -DiskWitness Witness).QuorumResource.Name
    $null = Set-ClusterQuorum -NoWitness
    freeDisks
    $name -eq 'Witness'
}
it 'removes one of two addresses that a name can do with' {
    $null = Add-ClusterResource second -Group 'Cluster Group' -ResourceType 'IP Address'
    Set-ClusterResourceDependency 'Cluster Name' '[Cluster IP Address] or [second]'
    Remove-ClusterResource second -Force
    !(Get-ClusterResource seco*) -and (Get-ClusterResource 'Cluster Name').State -eq 'Online'
}
it 'refuses a dependency that is there already' {
    $null = Add-ClusterResourceDependency 'Cluster Name' 'Cluster IP Address' -ErrorAction Stop
    Add-ClusterResourceDependency prog name -ErrorAction SilentlyContinue -ErrorVariable refused
    $refused[0].Exception.InnerException.NativeErrorCode -eq 5003
}
it 'takes a word after a pipe for the node' {
    $role = Get-ClusterGroup app
    $to = if ($role.OwnerNode -eq 'n1') { 'n2' } else { 'n1' }
    ($role | Move-ClusterGroup $to).OwnerNode -eq $to
}
it 'tells whoever waits for a drain that it has failed' {
    $node = (Get-ClusterGroup app).OwnerNode
    Get-ClusterResource prog | Set-ClusterOwnerNode -Owners $node.Name
    $node | Suspend-ClusterNode -Drain -Wait -ErrorAction SilentlyContinue -ErrorVariable refused
    $null = $node | Resume-ClusterNode
    "$refused" -match 'not every group'
}
it 'restarts a node and not this computer' {
    if ((Get-Command Restart-Computer).Source -ne 'LabWindows') { return 'it is the real one' }
    $processes = { (Get-CimInstance Win32_Process -ComputerName n2).ProcessId }
    $before = & $processes
    Restart-Computer n2 -Wait -Timeout 120
    $before -and !(& $processes | Where-Object { $_ -in $before }) -and
    (soon { (Get-ClusterNode n2).State -eq 'Up' } 120)
}
it 'switches a node off until it is healed' {
    if ((Get-Command Stop-Computer).Source -ne 'LabWindows') { return 'it is the real one' }
    Stop-Computer n3
    $off = !(Get-Service ClusSvc -ComputerName n3 -ErrorAction SilentlyContinue) -and
    !(Test-Connection n3 -Quiet)
    & $env:LOOKSALIVE heal --node n3
    $off -and (soon { (Get-ClusterNode n3).State -eq 'Up' } 120)
}
done
