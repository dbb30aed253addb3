# What maintenance scripts change.
. "$PSScriptRoot/common.ps1"
'Changing'

it 'moves Available Storage while it is empty' {
    (Move-ClusterGroup 'Available Storage' n2).OwnerNode -eq 'n2'
}
it 'moves each shared volume alone, and does not list it as a role' {
    $roles = "$(Get-ClusterGroup)"
    $one, $other = Get-ClusterAvailableDisk | Add-ClusterDisk | Add-ClusterSharedVolume
    $null = $one | Move-ClusterSharedVolume -Node n3
    $seen = "$((Get-ClusterSharedVolume).OwnerNode) $(Get-ClusterGroup)"
    $one, $other | Remove-ClusterSharedVolume | Remove-ClusterResource -Force
    if ($seen -eq "n3 n2 $roles") { $true } else { $seen }
}
it 'writes properties through' {
    (Get-Cluster).SameSubnetThreshold = 20
    (Get-ClusterGroup app).Priority = 3000
    (Get-Cluster).SameSubnetThreshold -eq 20 -and (Get-ClusterGroup app).Priority -eq 3000
}
it 'refuses values out of bounds, and changes nothing' {
    $refused = try { (Get-Cluster).SameSubnetDelay = 1; 'taken' } catch { $_.Exception.GetBaseException() }
    "$refused" -match 'SameSubnetDelay' -and (Get-Cluster).SameSubnetDelay -eq 100
}
it 'moves a group, and returns when it is online there' {
    $from = (Get-ClusterGroup app).OwnerNode
    $to = Get-ClusterNode | Where-Object Name -ne $from | Select-Object -First 1
    $moved = Get-ClusterGroup app | Move-ClusterGroup -Node $to
    $moved.OwnerNode -eq $to -and $moved.State -eq 'Online'
}
it 'refuses a move that cannot be, with the number of the product' {
    (Get-ClusterGroup app).LockedFromMoving = 1
    $null = Move-ClusterGroup app -ErrorAction SilentlyContinue -ErrorVariable refused
    (Get-ClusterGroup app).LockedFromMoving = 0
    $refused[0].Exception.InnerException.NativeErrorCode -eq 5960
}
it 'stops and starts groups and resources' {
    $stopped = (Stop-ClusterGroup app).State
    $started = (Start-ClusterGroup app).State
    $one = (Stop-ClusterResource prog).State
    $again = (Start-ClusterResource prog).State
    "$stopped $started $one $again" -eq 'Offline Online Offline Online'
}
it 'drains a node, patches it and brings its groups back' {
    $node = (Get-ClusterGroup app).OwnerNode.Name
    $paused = Suspend-ClusterNode $node -Drain -Wait | Select-Object State, DrainStatus
    $away = (Get-ClusterGroup app).OwnerNode -ne $node
    $null = Resume-ClusterNode $node -Failback Immediate
    $paused.State -eq 'Paused' -and $paused.DrainStatus -eq 'Completed' -and $away -and
    (soon { $group = Get-ClusterGroup app; $group.OwnerNode -eq $node -and $group.State -eq 'Online' })
}
it 'brings back by policy only the groups that allow failback' {
    $node = (Get-ClusterGroup app).OwnerNode.Name
    $null = Move-ClusterGroup fs1 $node -ErrorAction Ignore
    (Get-ClusterGroup fs1).AutoFailbackType = 1
    $null = Suspend-ClusterNode $node -Drain -Wait | Resume-ClusterNode -Failback Policy
    $isBack = soon { Get-ClusterNode $node | Get-ClusterGroup | Where-Object {
        $_.Name -eq 'fs1' -and $_.State -eq 'Online' } }
    (Get-ClusterGroup fs1).AutoFailbackType = 0
    $isBack -and (Get-ClusterGroup app).OwnerNode -ne $node
}
it 'drains a node to another one' {
    $node = (Get-ClusterGroup app).OwnerNode.Name
    $to = (Get-ClusterNode | Where-Object Name -ne $node | Select-Object -Last 1).Name
    $null = Suspend-ClusterNode $node -Drain -TargetNode $to -Wait
    $null = Resume-ClusterNode $node
    (Get-ClusterGroup app).OwnerNode -eq $to
}
it 'sets owners of groups and resources' {
    $null = Move-ClusterGroup app n1
    Get-ClusterGroup app | Set-ClusterOwnerNode -Owners n2, n1
    Get-ClusterResource prog | Set-ClusterOwnerNode -Owners n1, n2
    $preferred = "$((Get-ClusterOwnerNode -Group app).OwnerNodes)"
    $possible = "$((Get-ClusterOwnerNode -Resource prog).OwnerNodes)"
    Set-ClusterOwnerNode -Resource prog -Owners n1, n2, n3
    if ("$preferred; $possible" -eq 'n2 n1; n1 n2') { $true } else { "$preferred; $possible" }
}
it 'changes what a program is started with' {
    $program = Get-ClusterResource prog
    $program | Set-ClusterParameter CommandLine 'sleep 1800' -WarningAction Ignore
    $null = Stop-ClusterResource prog; $null = Start-ClusterResource prog
    ($program | Get-ClusterParameter CommandLine).Value -eq 'sleep 1800'
}
it 'sets parameters that scripts have made as objects' {
    $name = Get-ClusterResource name
    $type = 'Microsoft.FailoverClusters.PowerShell.ClusterParameter'
    New-Object $type $name, HostRecordTTL, 300 | Set-ClusterParameter -WarningAction Ignore
    ($name | Get-ClusterParameter HostRecordTTL).Value -eq 300
}
it 'keeps private properties of its own making' {
    $group = Get-ClusterGroup app
    $group | Set-ClusterParameter Ticket 'CHG-1' -ErrorAction SilentlyContinue -ErrorVariable refused
    $group | Set-ClusterParameter Ticket 'CHG-1' -Create
    $kept = ($group | Get-ClusterParameter Ticket).Value
    $group | Set-ClusterParameter Ticket -Delete
    $refused.Count -eq 1 -and $kept -eq 'CHG-1' -and !($group | Get-ClusterParameter T*)
}
it 'takes disks in and makes a file server of one' {
    $disk = Get-ClusterAvailableDisk | Select-Object -First 1 | Add-ClusterDisk
    $role = Add-ClusterFileServerRole -Storage $disk.Name -Name FS2 -StaticAddress 10.91.1.55
    $disk.OwnerGroup -eq 'Available Storage' -and $disk.State -eq 'Online' -and
    $role.State -eq 'Online' -and $role.GroupType -eq 'FileServer' -and
    (Get-ClusterResource $disk.Name).OwnerGroup -eq 'FS2'
}
it 'builds a role from its parts, as scripts for listeners do' {
    $null = Add-ClusterGroup built
    $ip = Add-ClusterResource 'built ip' -ResourceType 'IP Address' -Group built
    $ip | Set-ClusterParameter -WarningAction Ignore -Multiple @{
        Address = '10.91.1.60'; SubnetMask = '255.255.255.255'; Network = 'lan'
        ProbePort = 59999; EnableDhcp = 0
    }
    $null = Add-ClusterResource 'built name' -ResourceType 'Network Name' -Group built
    Set-ClusterResourceDependency 'built name' '[built ip]'
    $started = Start-ClusterGroup built
    $port = ($ip | Get-ClusterParameter ProbePort).Value
    $started.State -eq 'Online' -and $port -eq 59999
}
it 'removes roles, and asks for force' {
    Remove-ClusterGroup built -RemoveResources -WhatIf *>$null
    $still = Get-ClusterGroup built
    Remove-ClusterGroup built, FS2 -RemoveResources -Force
    $returned = @(Get-ClusterGroup 'Available Storage' | Get-ClusterResource).Count
    freeDisks
    $still -and $returned -eq 1 -and !(Get-ClusterGroup built, FS2 -ErrorAction SilentlyContinue)
}
it 'makes a virtual machine, and moves it by its id' {
    $null = Add-ClusterVirtualMachineRole vm1 | Start-ClusterGroup
    $id = (Get-ClusterResource 'Virtual Machine vm1' | Get-ClusterParameter VmID).Value
    $moved = Move-ClusterVirtualMachineRole -VMId $id -Node n3
    $seen = "$($moved.GroupType) $($moved.OwnerNode) $($moved.State)"
    Remove-ClusterGroup vm1 -RemoveResources -Force
    if ($seen -eq 'VirtualMachine n3 Online') { $true } else { $seen }
}
it 'puts nodes into racks and sites' {
    $null = New-ClusterFaultDomain -Type Site -Name 'R&D' -Location Oslo
    $null = New-ClusterFaultDomain -Type Rack -Name r1 -Parent 'R&D'
    Get-ClusterFaultDomain n[12] | Set-ClusterFaultDomain -Parent r1
    "$((Get-ClusterNode n2).FaultDomain)" -eq 'Site:R&D Rack:r1' -and
    (Get-ClusterFaultDomain -Type Site).Location -eq 'Oslo'
}
it 'puts no site into a rack' {
    refuses { Set-ClusterFaultDomain 'R&D' -Parent r1 } Set-ClusterFaultDomain InvalidArgument
}
it 'takes fault domains as XML, and removes those that are empty' {
    (Get-ClusterFaultDomainXML) -replace '<Node .*?>' | Set-ClusterFaultDomainXML
    Remove-ClusterFaultDomain r1, 'R&D'
    "$((Get-ClusterFaultDomain).Name)" -eq 'n1 n2 n3'
}
it 'shows no dynamic vote for a node whose vote is taken away' {
    (Get-ClusterNode n3).NodeWeight = 0
    $weight = (Get-ClusterNode n3).DynamicWeight
    (Get-ClusterNode n3).NodeWeight = 1
    $weight -eq 0
}
it 'changes the witness' {
    $free = Get-ClusterAvailableDisk | Sort-Object Size | Select-Object -Last 1
    $disk = Set-ClusterQuorum -DiskWitness $free.Name
    $share = Set-ClusterQuorum -FileShareWitness '\\files\votes'
    $path = ($share.QuorumResource | Get-ClusterParameter SharePath).Value
    $none = Set-ClusterQuorum -NoWitness
    freeDisks
    $disk.QuorumResource.ResourceType -eq 'Physical Disk' -and $path -eq '\\files\votes' -and
    !$none.QuorumResource
}
it 'stops a node, starts it, and puts it out of the cluster and in again' {
    $stopped = (Stop-ClusterNode n3).State
    $started = (Start-ClusterNode n3).State
    Remove-ClusterNode n3 -Force
    $left = @(Get-ClusterNode).Count
    (Get-Cluster).AddEvictDelay = 0
    $added = Add-ClusterNode n3
    $seen = "$stopped $started $left $($added.State)"
    if ($seen -eq 'Down Up 2 Up') { $true } else { $seen }
}
it 'says plainly what a lab has not' {
    Enable-ClusterStorageSpacesDirect -Autoconfig $true -ErrorAction SilentlyContinue `
        -ErrorVariable refused
    $refused[0].CategoryInfo.Category -eq 'NotImplemented' -and "$refused" -match 'Storage Spaces'
}
done
