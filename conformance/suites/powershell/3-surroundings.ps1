# The Windows around the cluster, as far as scripts take it for granted.
. "$PSScriptRoot/common.ps1"
'Surroundings'

it 'stands for a node' { $env:COMPUTERNAME -eq 'n1' }
it 'knows the cluster service of every node' {
    $services = Get-Service ClusSvc -ComputerName n1, n2.corp.example
    "$($services.Status)" -eq 'Running Running' -and $services[1].MachineName -eq 'n2' -and
    (refuses { Get-Service Nothing } 'NoServiceFoundForGivenName')
}
it 'stops the service of a node, which is down at once, and starts it' {
    # The other nodes may notice a stop only after the process has ended, but not in every round.
    $rounds = foreach ($round in 1..8) {
        Get-Service ClusSvc -ComputerName n3 | Stop-Service
        "$((Get-ClusterNode n3).State) $((Get-Service ClusSvc -ComputerName n3).Status)"
        Get-Service ClusSvc -ComputerName n3 | Start-Service
        if (-not (soon { (Get-ClusterNode n3).State -eq 'Up' })) { 'not up' }
    }
    same "$($rounds | Select-Object -Unique)" 'Down Stopped'
}
it 'has CIM classes with numbers for states' {
    $space = @{ Namespace = 'root\MSCluster' }
    $node = Get-CimInstance @space -ClassName MSCluster_Node -Filter "Name='n1'"
    $group = Get-CimInstance @space -Query "select * from MSCluster_ResourceGroup where Name = 'app'"
    $group = @($group)
    $cluster = Get-CimInstance @space MSCluster_Cluster -ComputerName CLU1
    $node.State -eq 0 -and $node.State -is [uint32] -and $group.Count -eq 1 -and
    $group[0].OwnerNode -like 'n?' -and $cluster.QuorumTypeValue -eq 1 -and
    (Get-CimInstance Win32_ComputerSystem).Name -eq 'n1'
}
it 'reads conditions with or, not and brackets, and refuses what it cannot read' {
    $where = "(Name = 'N1' or Name like ""%3"") and not Name = 'a and b' and Id is not null"
    "$((Get-CimInstance MSCluster_Node -Filter $where).Name)" -eq 'n1 n3' -and
    (refuses { Get-CimInstance MSCluster_Node -Filter "Name = 'n1" } HRESULT)
}
it 'answers what scripts ask before they begin' {
    (Get-WindowsFeature Failover*).Installed -and (Test-Connection -ComputerName n2 -Quiet)
}
it 'finds an event by XPath, and the old way' {
    $on = @{ ComputerName = "$((Test-ClusterResourceFailure disk).OwnerNode)"; ErrorAction = 0 }
    $path = '*[System[EventID=1069 and TimeCreated[timediff(@SystemTime) {0} 3600000]]]'
    (soon { Get-WinEvent System -FilterXPath ($path -f '<') @on }) -and
    !(Get-WinEvent System -FilterXPath ($path -f '>') @on) -and
    (Get-EventLog System 1069 -Newest 1 @on).EntryType -eq 'Error'
}
it 'lists as cluster disks those alone that the cluster has taken in' {
    $disks = @(Get-CimInstance -Namespace root\MSCluster MSCluster_Disk)
    $resource = Get-ClusterResource disk | Get-ClusterParameter DiskIdGuid
    $resource.Value -in $disks.Id -and -not (Get-ClusterAvailableDisk | Where-Object Id -in $disks.Id)
}
it 'tells a machine without a domain its workgroup' {
    $machine = Get-CimInstance Win32_ComputerSystem
    !$machine.PartOfDomain -and $machine.Domain -eq 'WORKGROUP'
}
it 'runs a block on nodes, with their names and what it uses' {
    $greeting = 'on'
    $seen = Invoke-Command -ComputerName n1, n2 { "$using:greeting $env:COMPUTERNAME $($args[0])" } `
        -ArgumentList x
    "$seen" -eq 'on n1 x on n2 x' -and $seen[1].PSComputerName -eq 'n2' -and $env:COMPUTERNAME -eq 'n1'
}
it 'has the events of the cluster' {
    $lost = Get-WinEvent -FilterHashtable @{ LogName = 'System'; Id = 1135 } -MaxEvents 5 `
        -ErrorAction SilentlyContinue
    $all = Get-WinEvent -ProviderName *FailoverClustering -ComputerName n2
    $all.Count -gt 0 -and $all[0].TimeCreated -ge $all[-1].TimeCreated -and
    -not ($lost | Where-Object Id -ne 1135)
}
it 'writes cluster logs in the format of the product' {
    $folder = (New-Item -ItemType Directory "$([IO.Path]::GetTempPath())/$([guid]::NewGuid())").FullName
    $logs = Get-ClusterLog -Destination $folder -TimeSpan 30
    $lines = [IO.File]::ReadAllLines($logs[0], [Text.Encoding]::Unicode)
    $line = $lines[$lines.IndexOf('[=== Cluster Logs ===]') + 1]
    $mark = [IO.File]::ReadAllBytes($logs[0])[0..1]
    Remove-Item $folder -Recurse -Force
    "$($logs.Name)" -eq 'n1_cluster.log n2_cluster.log n3_cluster.log' -and
    "$mark" -eq '255 254' -and $lines -contains 'Current node: name (n1) id (1)' -and
    $line -match '^[0-9a-f]{8}\.[0-9a-f]{8}::\d{4}/\d\d/\d\d-\d\d:\d\d:\d\d\.\d{3} \w+ '
}
it 'replaces its own logs and reports, and no file of the user' {
    $folder = (New-Item -ItemType Directory "$([IO.Path]::GetTempPath())/$([guid]::NewGuid())").FullName
    $writers = @{
        'n1_cluster.log' = { Get-ClusterLog -Node n1 -Destination $folder -TimeSpan 1 -ErrorAction Stop }
        'page.htm' = { Test-Cluster -ReportName "$folder/page" -WarningAction Ignore -ErrorAction Stop }
    }
    $kept = foreach ($name in $writers.Keys) {
        1..2 | ForEach-Object { & $writers[$name] } | Out-Null
        Set-Content "$folder/$name" 'evidence'
        try { & $writers[$name] | Out-Null } catch { "$_" -match 'left as it is' }
        (Get-Content "$folder/$name") -eq 'evidence'
    }
    Remove-Item $folder -Recurse -Force
    "$kept" -eq 'True True True True'
}
it 'validates the cluster and reports it as a page' {
    $report = Test-Cluster -Ignore Inventory, Storage -WarningAction SilentlyContinue
    $text = Get-Content $report -Raw
    Remove-Item $report
    $text -match 'Validate Network Communication' -and $text -notmatch 'List System Information' -and
    (Test-Cluster -List).Count -gt 10
}
it 'validates a free disk with the Windows storage profile, and leaves it free' {
    $free = (Get-ClusterAvailableDisk).Count
    $report = Test-Cluster -Include Storage -WarningVariable warned
    $text = (Get-Content $report -Raw) -replace '<[^>]+>', ' '
    Remove-Item $report
    $text -match 'Validate Disk Arbitration\s+Success' -and $text -match 'slowest defence' -and
    $text -match 'reconstruction' -and !$warned -and (Get-ClusterAvailableDisk).Count -eq $free
}
it 'does not validate a disk that is online' {
    $report = Test-Cluster -Include Storage -Disk disk -WarningAction SilentlyContinue
    $text = (Get-Content $report -Raw) -replace '<[^>]+>', ' '
    Remove-Item $report
    $text -match 'Validate Disk Arbitration\s+Warning' -and $text -match 'is in use' -and
    (Get-ClusterResource disk).State -eq 'Online'
}
done
