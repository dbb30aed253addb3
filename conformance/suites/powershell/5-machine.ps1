# The machine around a script: types, errors, remoting, CIM, its drive and its disks.
. "$PSScriptRoot/common.ps1"
'Machine'
$cluster = @{ Namespace = 'root\MSCluster' }
function one([string]$Class, [string]$Name) {
    Get-CimInstance "MSCluster_$Class" @cluster -Filter "Name = '$Name'"
}

it 'has enums in a service' {
    $service = Get-Service 'Cluster Service'
    $service.Status -is [ServiceProcess.ServiceControllerStatus] -and
    (same "$([int]$service.Status) $($service.Status) $([int]$service.StartType)" '4 Running 2')
}
it 'follows the error preference of the script, and -ErrorAction over it' {
    $failing = 'Get-Service None', 'Get-CimInstance No_Class', 'Invoke-Command n9 { 1 }',
        'Invoke-Command n2 { Write-Error no }', 'New-CimSession n9', 'New-PSSession n9',
        'Get-WinEvent Setup', 'Get-Disk 99', 'Stop-Computer n9'
    if (-not (guarded)) { return 'Stop-Computer is not ours' }
    $ErrorActionPreference = 'Stop'
    $wrong = foreach ($command in $failing) {
        try { Invoke-Expression $command; "$command went on" } catch { }
        Invoke-Expression "$command -ErrorAction SilentlyContinue"
    }
    same "$wrong" ''
}
it 'keeps variables, functions and the environment of a remote block apart' {
    $mine = 'here'
    $seen = Invoke-Command n2 {
        "[$mine$(Get-Command one -ErrorAction Ignore)]"; $global:mine = $env:LEAK = 'there'; exit 3
    }
    same "$seen $mine [$env:LEAK]" '[] here []'
}
it 'passes copies with $using:, splatting, arguments and the pipeline' {
    $list, $splat, $none = @{ Items = 1, 2 }, @{ Name = 'app' }, $null
    $seen = 'a', 'b' | Invoke-Command -ComputerName n2 -ArgumentList $list, 7 {
        param($copy, $number)
        $copy.Items = 0
        "$($using:list.Items)$using:none $(Get-ClusterGroup @using:splat) $number $input"
    }
    (same "$seen $($list.Items)" '1 2 app 7 a b 1 2') -and
    (refuses { Invoke-Command n2 { $using:missing } } UsingVariableIsUndefined)
}
it 'returns deserialized objects, and ends the caller on a throw' {
    $group = Invoke-Command n2 { Get-ClusterGroup app }
    $thrown = try { Invoke-Command n2 { throw 'up' }; 'went on' } catch { "$_" }
    same "$($group.PSTypeNames[0].Split('.')[0]) $($group.State) $thrown" 'Deserialized Online up'
}
it 'keeps state in a session until it is removed' {
    $session = New-PSSession n2 -Authentication Kerberos -SessionOption (New-PSSessionOption)
    Invoke-Command $session { $kept = 5 }
    $kept = Invoke-Command -Session $session { $kept }
    Get-PSSession | Remove-PSSession
    (same "$kept $($session.State)" '5 Closed') -and
    (refuses { Invoke-Command $session { 1 } } InvokeCommandCommandInvalidSessionState)
}
it 'runs a remote block in the folder of its node, however it is sent' {
    $mine = New-Item -ItemType Directory (Join-Path ([IO.Path]::GetTempPath()) (New-Guid))
    $block = {
        $PWD.ProviderPath; [IO.Path]::GetFullPath('.'); sh -c pwd; Convert-Path ~; $HOME
        1 | ForEach-Object -Parallel { $PWD.ProviderPath }
    }
    $file, $before = (New-Item "$mine/block.ps1" -Value "$block"), [Environment]::CurrentDirectory
    Push-Location $mine
    try {
        $session = New-PSSession n2
        $seen = @(
            Invoke-Command n2 $block
            Invoke-Command $session $block
            Invoke-Command n2 -FilePath $file
            Invoke-Command n2 $block -AsJob | Receive-Job
            Invoke-Command n3 { Invoke-Command n2 -FilePath $args[0] } -ArgumentList "$file"
        )
        $seen += Invoke-Command n2 { Start-Job { $PWD.ProviderPath } | Receive-Job -Wait }
        $after = "$PWD $([Environment]::CurrentDirectory)"
    } finally { Pop-Location; Remove-PSSession $session; Remove-Item $mine -Recurse }
    (same "$($seen.Count) [$($seen -notlike '*/nodes/n2/C/Users/*')]" '31 []') -and
    (same $after "$mine $before")
}
it 'runs a remote block as a job, and no block here for want of a name' {
    $names = Invoke-Command n1, n3 { hostname } -AsJob | Wait-Job | Receive-Job
    (same "$names" 'n1 n3') -and (refuses { Invoke-Command -ComputerName $null { 1 } } Invoke)
}
it 'reaches the owner of a role by its network name' {
    same (Get-CimInstance Win32_ComputerSystem -CimSession (New-CimSession APP)).Name `
        (Get-ClusterGroup app).OwnerNode.Name
}
it 'gives no answer from a node whose cluster service is stopped' {
    Stop-Service ClusSvc -ComputerName n3
    $results = @(
        refuses { Get-ClusterNode -Cluster n3 } ClusterEndpointNotRegistered
        refuses { Invoke-Command n3 { Get-ClusterGroup } } ClusterEndpointNotRegistered
        refuses { Get-WmiObject MSCluster_Node @cluster -ComputerName n3 } 'HRESULT 0x800706d9'
        (Get-CimInstance Win32_Service -Filter "Name='ClusSvc'" -ComputerName n3).State
        (Test-NetConnection n3 -Port 3343 -WarningAction Ignore).TcpTestSucceeded
        (Get-CimInstance Win32_OperatingSystem -ComputerName n3).CSName
    )
    $null = Start-ClusterNode N3
    same "$results $(@(Get-ClusterNode -Cluster n3).Count)" 'True True True Stopped False n3 3'
}
it 'has private properties, booleans and lists in CIM instances' {
    $ip, $lan = (one Resource ip), (one Network lan)
    $found = Get-CimInstance MSCluster_Resource -Filter "PrivateProperties.DnsName = 'APP'"
    $ip.PersistentState -is [bool] -and (same (
        "$($ip.PrivateProperties.Address) $($lan.IPv4Addresses) $($found.Name) " +
        (one Cluster CLU1).DynamicQuorumEnabled) '10.91.1.101 10.91.1.0 name 1')
}
it 'follows associations both ways, by cmdlet, query and method' {
    $partition = one Resource disk | Get-CimAssociatedInstance -ResultClassName MSCluster_Disk |
        Get-CimAssociatedInstance -ResultClassName MSCluster_DiskPartition
    $group = one Resource ip |
        Get-CimAssociatedInstance -Association MSCluster_ResourceGroupToResource
    $members = Get-WmiObject @cluster -Query (
        "ASSOCIATORS OF {MSCluster_ResourceGroup.Name='app'} WHERE ResultClass=MSCluster_Resource")
    $type = $members[0].GetRelated('MSCluster_ResourceType')
    same "$($partition.TotalSize) $($group.Name) $($members.Name) $($type.Name)" `
        '64 app ip name prog IP Address'
}
it 'refuses a wrong namespace, class or query' {
    (refuses { Get-CimInstance MSCluster_Node -Namespace root\none } 'HRESULT 0x8004100e') -and
    (refuses { Get-CimInstance MSCluster_Node -Namespace root\cimv2 } 'HRESULT 0x80041010') -and
    (refuses { Get-CimInstance -Query 'drop table' } 'HRESULT 0x80041017')
}
it 'calls methods of CIM and WMI instances' {
    $to = if ((Get-ClusterGroup fs1).OwnerNode -eq 'n3') { 'n1' } else { 'n3' }
    $null = one ResourceGroup fs1 |
        Invoke-CimMethod -MethodName MoveToNewNode -Arguments @{ NodeName = $to; TimeOut = 60 }
    $node = Get-WmiObject MSCluster_Node @cluster -Filter "Name='n2'"
    $null = $node.Pause()
    $state = (Get-ClusterNode n2).State
    $null = $node.Resume()
    same "$((Get-ClusterGroup fs1).OwnerNode) $state $((Get-ClusterNode n2).State)" "$to Paused Up"
}
it 'stores changed properties of an instance' {
    $name = Get-WmiObject MSCluster_Resource @cluster -Filter "Name='name'"
    $name.PrivateProperties.HostRecordTTL = 120
    $name.Put()
    one Resource name | Set-CimInstance -Property @{ RestartDelay = 900 }
    $now = Get-ClusterResource name
    same "$(($now | Get-ClusterParameter HostRecordTTL).Value) $($now.RestartDelay)" '120 900'
}
it 'lists every class without an error' {
    $errors = (Get-CimClass).CimClassName | ForEach-Object { Get-CimInstance $_ } 2>&1 |
        Where-Object { $_ -is [Management.Automation.ErrorRecord] }
    (Get-CimInstance Win32_Processor).NumberOfCores -ge 1 -and (same "$errors" '')
}
it 'names the resource host of a resource' {
    $resource = Get-ClusterResource prog
    $process = Get-CimInstance Win32_Process -ComputerName $resource.OwnerNode `
        -Filter "ProcessId = $($resource.MonitorProcessId)"
    $process.CommandLine -match ' rhs '
}
it 'gives each node a drive C: in its folder' {
    $null = mkdir C:\Logs
    'first' > C:\Logs\a.log
    $seen = Invoke-Command n1, n2 { Test-Path C:\Logs\a.log }
    (Convert-Path C:\Logs\a.log) -like "$env:LOOKSALIVE_STATE/*/nodes/n1/C/Logs/a.log" -and
    (Test-Path $env:SystemRoot\Temp) -and (same "$seen" 'True False')
}
it 'shows disks, which are online on their owner only' {
    $owner = (Get-ClusterResource disk).OwnerNode.Name
    $online = 'n1', 'n2', 'n3' | Where-Object { -not (Get-Disk 0 -CimSession $_).IsOffline }
    $volume = Get-Disk 0 -CimSession $owner | Get-Partition | Get-Volume
    same "$online $($volume.FileSystemLabel) $($volume.Size)" "$owner disk $(64MB)"
}
it 'makes a shared volume of what Get-Disk returns' {
    $volume = Get-Disk 1 | Add-ClusterDisk | Add-ClusterSharedVolume
    $info = $volume.SharedVolumeInfo[0]
    $isListed = $volume.Name -in (Get-ClusterResource).Name
    $hasPath = $info.Partition.Name -in (Get-Partition 1).AccessPaths
    $null = Suspend-ClusterResource $volume.Name
    $inMaintenance = (Get-ClusterSharedVolume).SharedVolumeInfo[0].MaintenanceMode
    $null = Resume-ClusterResource $volume.Name
    $volume | Remove-ClusterSharedVolume | Remove-ClusterResource -Force
    same "$($info.FaultState) $isListed $hasPath $inMaintenance" 'NoFaults False True True'
}
it 'adds a resource type, and removes it when no resource has it' {
    $type = Add-ClusterResourceType 'Till' till.dll 'Cash register'
    $resource = Add-ClusterResource till1 fs1 Till
    $refused = refuses { Remove-ClusterResourceType Till } Remove-ClusterResourceType
    $resource | Remove-ClusterResource -Force
    $type | Remove-ClusterResourceType
    same "$($type.DisplayName) $($resource.ResourceType) $refused $(Get-ClusterResourceType Til*)" `
        'Cash register Till True '
}
it 'takes a name from the pipeline for the object' {
    same "$('n3' | Suspend-ClusterNode) $('n3' | Resume-ClusterNode)" 'n3 n3'
}
done
