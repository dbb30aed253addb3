# What monitoring scripts read, and how they compare it.
. "$PSScriptRoot/common.ps1"
'Reading'

it 'finds the cluster by nothing, a dot, its name, a node and a domain' {
    $names = $null, '.', 'clu1', 'N2', 'CLU1.corp.example'
    -not ($names | Where-Object { "$(Get-Cluster $_)" -ne 'CLU1' })
}
it 'shows the columns of the product' {
    $heads = { param($it) (($it | Out-String) -split "`n" | Where-Object { $_ -match '----' }) }
    $text = { param($it) ($it | Out-String).Trim() -split "`n" | Select-Object -First 1 }
    ((& $text (Get-ClusterNode)) -match '^Name\s+ID\s+State') -and
    ((& $text (Get-ClusterGroup)) -match '^Name\s+OwnerNode\s+State') -and
    ((& $text (Get-ClusterResource)) -match '^Name\s+State\s+OwnerGroup\s+ResourceType')
}
it 'has the type names that scripts ask for' {
    (Get-ClusterNode n1) -is [Microsoft.FailoverClusters.PowerShell.ClusterNode] -and
    (Get-Cluster).GetType().FullName -eq 'Microsoft.FailoverClusters.PowerShell.Cluster'
}
it 'compares states, types, owners and networks with text' {
    $node, $program = (Get-ClusterNode n1), (Get-ClusterResource prog)
    $node.State -eq 'Up' -and $node.State -ne 'Down' -and 'Up' -eq $node.State -and
    $program.ResourceType -eq 'Generic Application' -and $program.OwnerGroup -eq 'APP' -and
    'app' -eq $program.OwnerGroup -and $program.OwnerNode -in 'n1', 'n2', 'n3' -and
    (Get-ClusterNetwork lan).Role -eq 'ClusterAndClient'
}
it 'sorts and groups by owner' {
    $sorted = Get-ClusterGroup | Sort-Object OwnerNode, Name
    $sorted.Count -eq 4 -and (Get-ClusterResource | Group-Object ResourceType).Count -ge 4
}
it 'gives numbers for states that monitoring counts by' {
    [int](Get-ClusterNode n1).State -eq 0 -and [int](Get-ClusterResource prog).State -eq 2 -and
    [int](Get-ClusterGroup app).State -eq 0 -and [int](Get-ClusterNetwork lan).State -eq 3
}
it 'takes wildcards, lists and the pipeline' {
    @(Get-ClusterNode n?).Count -eq 3 -and @(Get-ClusterNode n1, n3).Count -eq 2 -and
    "$(Get-ClusterGroup app | Get-ClusterResource)" -eq 'ip name prog' -and
    (Get-ClusterNode | Get-ClusterNetworkInterface).Count -eq 6 -and
    "$(Get-ClusterResource prog | Get-ClusterGroup)" -eq 'app'
}
it 'has ids that stay' {
    $before = (Get-ClusterGroup app).Id
    [guid]::Parse($before) -and (Get-ClusterGroup app).Id -eq $before -and
    (Get-ClusterGroup $before).Name -eq 'app' -and (Get-ClusterNode -Name '2').Name -eq 'n2'
}
it 'lists Available Storage and free disks' {
    $group = Get-ClusterGroup 'Available Storage'
    $disks = Get-ClusterAvailableDisk
    $group.IsCoreGroup -and $disks.Count -eq 2 -and $disks[0].Size -eq 64MB
}
it 'tells of the quorum' {
    $quorum = Get-ClusterQuorum
    $quorum.Cluster -eq 'CLU1' -and $quorum.QuorumType -eq 'Majority' -and !$quorum.QuorumResource
}
it 'tells private properties with their types' {
    $address = Get-ClusterResource ip | Get-ClusterParameter Address, SubnetMask, Network, EnableDhcp
    "$($address.Value)" -eq '10.91.1.101 255.255.255.0 lan 0' -and
    "$($address.ParameterType)" -eq 'String String String UInt32' -and
    (Get-ClusterResource prog | Get-ClusterParameter CommandLine).Value -eq 'sleep 3600'
}
it 'tells dependencies by name, and who may own what' {
    (Get-ClusterResourceDependency prog).DependencyExpression -eq '[name]' -and
    "$((Get-ClusterOwnerNode -Resource prog).OwnerNodes)" -eq 'n1 n2 n3' -and
    @((Get-ClusterGroup app | Get-ClusterOwnerNode).OwnerNodes).Count -eq 0
}
it 'asks the lab once for a pipeline, not for each of its objects' {
    $seen = [Microsoft.FailoverClusters.PowerShell.ClusterObject].GetProperty(
        'Seen', [Reflection.BindingFlags]'NonPublic, Instance')
    $groups = @(Get-ClusterResource ip) * 100 | Get-ClusterGroup
    $groups | Add-Member -NotePropertyName Mark -NotePropertyValue 1 -ErrorAction Stop
    $snapshots = [Collections.Generic.HashSet[object]]$groups.ForEach({ $seen.GetValue($_) })
    $groups.Count -eq 100 -and $snapshots.Count -lt 50
}
it 'reports what is not there, and goes on with the others' {
    $found = Get-ClusterNode n1, n9, n2 -ErrorAction SilentlyContinue -ErrorVariable missing
    $inner = $missing[0].Exception.InnerException
    $found.Count -eq 2 -and $missing.Count -eq 1 -and $inner.NativeErrorCode -eq 5042 -and
    $missing[0].CategoryInfo.Category -eq 'ObjectNotFound' -and
    $missing[0].FullyQualifiedErrorId -like 'ClusterObjectNotFound,*GetNodeCommand'
}
it 'says that a cluster cannot be reached' {
    $none = Get-Cluster NOBODY -ErrorAction SilentlyContinue -ErrorVariable missing
    !$none -and $missing[0].CategoryInfo.Category -eq 'ConnectionError'
}
done
