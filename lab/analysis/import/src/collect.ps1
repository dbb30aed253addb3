# Describes a failover cluster for `looksalive audit` and `looksalive import`. Run or paste it on a
# node, in Windows PowerShell 3.0 or later. It only reads the cluster, and writes cluster.json.
# It writes no command lines, descriptions, accounts or keys. After `$LooksaliveHours = 24` it also
# writes the logs of that time into cluster-logs.zip, for `looksalive why`; logs may name accounts.
function Get-LooksaliveCluster([string]$replicaQuery) {
    $ErrorActionPreference = 'Stop'
    $ProgressPreference = 'SilentlyContinue'
    # Constrained language has no lists, so nested functions append to these arrays.
    $noted = @{ Errors = @(); Done = @() }
    $document = [ordered]@{ looksalive = 6; Counts = [ordered]@{} }
    function Plain($it) {
        if ($null -eq $it -or $it -is [string] -or $it -is [bool]) { return $it }
        if ($it -is [Collections.IEnumerable]) { return , @($it | ForEach-Object { "$_" }) }
        "$it"
    }
    # The text of a type may be its translated DisplayName.
    function TypeName($it) { if ($it.ResourceType.Name) { $it.ResourceType.Name } else { "$($it.ResourceType)" } }
    function Rows($objects, $names) {
        $objects | Where-Object { $_ } | Select-Object $names | ForEach-Object {
            $row = [ordered]@{}
            foreach ($it in $_.PSObject.Properties) {
                if ($it.Name -notmatch 'Description$') { $row[$it.Name] = Plain $it.Value }
            }
            if ($_.ResourceType) { $row['ResourceType'] = TypeName $_ }
            $row
        }
    }
    # Runs $get once for each object, which is its $_. An error costs only the rows of that object.
    function Section($section, $get, $names = '*', $objects = '') {
        $document[$section] = @(foreach ($object in $objects) {
            try { Rows ($object | ForEach-Object $get) $names } catch {
                # Older releases lack some commands, and have none of their objects.
                $isAbsent = $_.Exception -is [Management.Automation.CommandNotFoundException] -or
                    $_.CategoryInfo.Category -eq 'NotImplemented'
                if (-not $isAbsent -or $section -notmatch 'FaultDomain|AffinityRule|VolumeState') {
                    $failure = @{ Section = $section; Object = "$object"; Message = "$_" }
                    $noted.Errors += $failure
                }
            }
        })
        $document.Counts[$section] = $document[$section].Count
    }
    # As Section, for objects that only the node named by $nodeOf can describe; $get finds that node
    # in @at. A remote session cannot log on to other nodes, so looksalive runs this script on each
    # with $LooksalivePart set: 'cluster' notes these objects as missing, 'node' lists those of one.
    function NodeSection($section, $get, $names, $objects, $nodeOf) {
        $wanted = @(foreach ($object in $objects) {
            $node = "$($object | ForEach-Object $nodeOf)"
            $note = @{ Section = $section; Object = "$object"; Message = "$node did not answer" }
            if ($LooksalivePart -eq 'cluster') { $noted.Errors += $note }
            elseif (-not $LooksalivePart) { $object }
            elseif ($node -eq $env:COMPUTERNAME) { $noted.Done += $note; $object }
        })
        $getThere = $get
        Section $section {
            $at = @{}
            if (-not $LooksalivePart) { $at.ComputerName = "$($_ | ForEach-Object $nodeOf)" }
            $_ | ForEach-Object $getThere
        } $names $wanted
    }
    function Quietly($get) { try { & $get } catch { Write-Verbose "$_" } }
    function Column($name, $expression) { @{ Name = $name; Expression = $expression } }
    function Replicas($group) {
        $node = "$($group.OwnerNode)"
        if (Get-Command Get-LabAvailabilityReplica -ErrorAction Ignore) {
            return Get-LabAvailabilityReplica "SQLSERVER:\SQL\$node\DEFAULT\AvailabilityGroups\$group"
        }
        if ("$($ExecutionContext.SessionState.LanguageMode)" -ne 'FullLanguage') {
            throw 'constrained language forbids SQL queries; add the result of `looksalive import --query`'
        }
        $table = New-Object Data.DataTable
        $why = "no instance of SQL Server on $node shows it"
        $servers = @(Get-CimInstance Win32_Service @at |
            Where-Object { $_.State -eq 'Running' -and $_.Name -match '^MSSQL(SERVER$|\$)' } |
            ForEach-Object { $node + ($_.Name -replace '^MSSQLSERVER$' -replace '^MSSQL\$', '\') })
        # A failover cluster instance answers under its own name.
        $servers += @(OfType 'SQL Server' | Where-Object { "$($_.OwnerNode)" -eq $node } | ForEach-Object {
            $name, $instance = foreach ($it in 'VirtualServerName', 'InstanceName') {
                ($_ | Get-ClusterParameter $it).Value
            }
            "$name\$instance" -replace '\\MSSQLSERVER$'
        })
        foreach ($server in $servers) {
            # A login's default database may be a replica that cannot be opened.
            $connection = "Server=$server;Database=master;Integrated Security=SSPI;Connect Timeout=10"
            $adapter = New-Object Data.SqlClient.SqlDataAdapter $replicaQuery, $connection
            try { $null = $adapter.Fill($table) } catch { $why = "${server}: $_" }
        }
        $rows = @($table.Rows | Where-Object { $_.ag_name -eq $group.Name })
        if (-not $rows) { throw $why }
        $rows | Select-Object @($table.Columns | ForEach-Object { $_.ColumnName })
    }
    $cluster = Quietly { Get-Cluster }
    $resources = @(Quietly { Get-ClusterResource })
    $volumes = @(Quietly { Get-ClusterSharedVolume })
    function OfType($name) { $resources | Where-Object { (TypeName $_) -eq $name } }
    $members = @(Quietly { Get-ClusterNode } | Where-Object { "$($_.State)" -in 'Up', 'Paused' })
    $hosts = @(if (OfType 'Virtual Machine') { $members })
    $initiators = @(if (-not $cluster.S2DEnabled -and ($volumes -or (OfType 'Physical Disk'))) { $members })
    # The timers for which a node holds I/O, of the drivers that its disks use.
    $timers = {
        function Values($key) {
            $path = "HKLM:\SYSTEM\CurrentControlSet\$key"
            if (Test-Path $path) { Get-ItemProperty $path }
        }
        $mpio = Values 'Services\mpio\Parameters' |
            Where-Object { Get-CimInstance Win32_DiskDrive | Where-Object { $_.PNPDeviceID -like 'MPIO\*' } }
        $iscsi = Values 'Control\Class\{4d36e97b-e325-11ce-bfc1-08002be10318}\0*\Parameters' |
            Where-Object { $null -ne $_.MaxRequestHoldTime -and (Get-IscsiSession -ErrorAction SilentlyContinue) } |
            Select-Object -First 1
        $row = @{ DiskTimeoutValue = (Values 'Services\Disk').TimeOutValue }
        if ($mpio) { $row.PDORemovePeriod, $row.LinkDownTime = $mpio.PDORemovePeriod, $iscsi.LinkDownTime }
        else { $row.MaxRequestHoldTime = $iscsi.MaxRequestHoldTime }
        New-Object PSObject -Property $row
    }
    $used = 'Address', 'DnsName', 'FailureConditionLevel', 'HealthCheckTimeout', 'HostRecordTTL',
        'LeaseTimeout', 'MigrationExcludeNetworks', 'Name', 'Network', 'ProbePort', 'RegisterAllProvidersIP',
        'ServiceName', 'SharePath', 'StatusDNS', 'StatusKerberos', 'SubnetMask', 'VmID',
        'VmStoreRootPath', 'ArbitrationDelay', 'ReplicationGroupName'
    $parameters = { $_ | Get-ClusterParameter | Where-Object { $_.Name -in $used } }
    $owners = { $_ | Get-ClusterOwnerNode }
    $ownerGroup = Column OwnerGroup { "$($object.OwnerGroup)" }
    $parameter = 'ClusterObject', 'Name', 'Value'
    $owner = 'ClusterObject', 'OwnerNodes'
    NodeSection VMHost { Get-CimInstance Win32_OperatingSystem @at } @(
        (Column Name { $object.Name }), 'TotalVisibleMemorySize', 'FreePhysicalMemory') $hosts { $_.Name }
    NodeSection VM { Get-VM @at | Where-Object { $_.IsClustered -or "$($_.State)" -eq 'Running' } } @(
        'Name', 'VMId', 'IsClustered', (Column ComputerName { $object.Name }), 'MemoryAssigned',
        'MemoryStartup', (Column Files {
            $drives = @($_.HardDrives) + @($_.DVDDrives) | ForEach-Object { $_.Path }
            @($_.ConfigurationLocation) + $drives | Where-Object { $_ }
        }), (Column Switches { $_.NetworkAdapters | ForEach-Object { $_.SwitchName } | Where-Object { $_ } })
    ) $hosts { $_.Name }
    NodeSection HostSwitches {
        $switches = @(Get-VMSwitch @at)
        New-Object PSObject -Property @{
            Switches = @($switches | ForEach-Object { $_.Name })
            SwitchType = @($switches | ForEach-Object { "$($_.SwitchType)" })
        }
    } @((Column Name { $object.Name }), 'Switches', 'SwitchType') $hosts { $_.Name }
    NodeSection StorageTimers {
        if ($_.Name -eq $env:COMPUTERNAME) { & $timers } else { Invoke-Command @at -ScriptBlock $timers }
    } @((Column Name { $object.Name }), 'PDORemovePeriod', 'LinkDownTime', 'MaxRequestHoldTime',
        'DiskTimeoutValue') $initiators { $_.Name }
    NodeSection AvailabilityReplica { Replicas $_ } '*' @(
        OfType 'SQL Server Availability Group') { $_.OwnerNode }
    if ($LooksalivePart -eq 'node') {
        $document.Errors, $document.Done = $noted.Errors, $noted.Done
        'looksalive', 'Counts' | ForEach-Object { $document.Remove($_) }
        return $document | ConvertTo-Json -Depth 4 -Compress
    }
    Section Cluster { Get-Cluster }
    Section ClusterQuorum { Get-ClusterQuorum } 'QuorumResource', 'QuorumType'
    Section ClusterNode { Get-ClusterNode }
    Section ClusterNetwork { Get-ClusterNetwork }
    Section ClusterNetworkInterface { Get-ClusterNetworkInterface }
    Section ClusterFaultDomain { Get-ClusterFaultDomain } 'Name', 'Type', 'ParentName'
    Section ClusterGroup { Get-ClusterGroup }
    Section PreferredOwners $owners $owner @(Quietly { Get-ClusterGroup })
    Section ClusterResource { Get-ClusterResource }
    Section PossibleOwners $owners ($owner + $ownerGroup) $resources
    Section ClusterResourceDependency { $_ | Get-ClusterResourceDependency } @(
        'Resource', 'DependencyExpression', $ownerGroup) $resources
    Section ClusterParameter $parameters ($parameter + $ownerGroup) $resources
    Section TypeParameter $parameters $parameter @(
        Quietly { Get-ClusterResourceType } | Where-Object { $_.Name -eq 'Virtual Machine' })
    Section ClusterSharedVolume { Get-ClusterSharedVolume } @('Name', 'State', 'OwnerNode',
        (Column Path { $_.SharedVolumeInfo.FriendlyVolumeName }),
        (Column PercentFree { $_.SharedVolumeInfo.Partition.PercentFree }))
    Section VolumeOwners $owners $owner $volumes
    Section ClusterSharedVolumeState { $_ | Get-ClusterSharedVolumeState } @('Name', 'Node',
        'StateInfo', 'FileSystemRedirectedIOReason', 'BlockRedirectedIOReason') $volumes
    Section ClusterAffinityRule { Get-ClusterAffinityRule } @(
        'Name', 'RuleType', 'Enabled', 'Groups', 'SoftAntiAffinity')
    Section VirtualDisk { if ($cluster.S2DEnabled) { Get-VirtualDisk } } @('FriendlyName',
        'HealthStatus', 'NumberOfDataCopies', 'PhysicalDiskRedundancy', 'ResiliencySettingName',
        'FaultDomainAwareness')
    Section StorageTier { $_ | Get-StorageTier } @('FriendlyName', 'NumberOfDataCopies',
        'PhysicalDiskRedundancy', 'ResiliencySettingName', 'FaultDomainAwareness',
        (Column VirtualDisk { $object.FriendlyName })) @(if ($cluster.S2DEnabled) {
        Quietly { Get-VirtualDisk } | Where-Object { -not $_.ResiliencySettingName }
    })
    $replicated = @(OfType 'Storage Replica' | Select-Object -First 1)
    # Without the cluster's name these list only the groups of this node. A remote session may not
    # be allowed to use that name.
    function OfCluster($command) {
        $all = @(Quietly { & $command -ComputerName $cluster.Name })
        if ($all) { $all } else { & $command }
    }
    Section SRGroup { OfCluster Get-SRGroup } @('Name', 'IsPrimary', 'IsAutoFailover', 'ReplicationMode',
        'ReplicationStatus', 'LogVolume',
        (Column DataVolumes { $_.Replicas | ForEach-Object { $_.DataVolume } })) $replicated
    Section SRPartnership { OfCluster Get-SRPartnership } @('SourceComputerName', 'SourceRGName',
        'DestinationComputerName', 'DestinationRGName') $replicated
    $document['Errors'] = $noted.Errors
    # PowerShell 3.0 and 4.0 fail to indent texts that end with a backslash.
    $document | ConvertTo-Json -Depth 4 -Compress:($PSVersionTable.PSVersion.Major -lt 5)
}
