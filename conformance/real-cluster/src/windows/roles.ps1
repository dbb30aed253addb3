# The commands on the user's own roles. Names are compared whole, because cmdlets take wildcards.

function Get-Role([string]$Name) {
    foreach ($it in Get-ClusterGroup) { if ($it.Name -eq $Name) { return $it } }
    foreach ($it in Get-ClusterSharedVolume) { if ($it.Name -eq $Name) { return $it } }
    throw "There is no role $Name."
}

function Get-RoleResource([string]$Role, [string]$Name) {
    foreach ($it in Get-Role $Role | Get-ClusterResource) { if ($it.Name -eq $Name) { return $it } }
    throw "$Role has no resource $Name."
}

function Get-AddressNetwork($Address) { "$(($Address | Get-ClusterParameter | Where-Object Name -eq Network).Value)" }

function Test-Address($Resource) { $Resource.ResourceType.Name -in 'IP Address', 'IPv6 Address' }

# The addresses that are in no network of their role's owner. They only matter if one has failed, or
# in a role that is partly online.
function Get-ForeignAddress($Groups, $Resources, $Adapters) {
    $addresses = @($Resources | Where-Object { (Test-Address $_) -and "$($_.State)" -ne 'Online' })
    if (-not ($addresses | Where-Object { "$($_.State)" -eq 'Failed' })) {
        $partial = @($Groups | Where-Object { "$($_.State)" -eq 'PartialOnline' } | ForEach-Object { $_.Name })
        $addresses = @($addresses | Where-Object { $_.OwnerGroup.Name -in $partial })
    }
    foreach ($it in $addresses) {
        $network = Get-AddressNetwork $it
        $own = $Adapters | Where-Object { $_.name -eq $network -and $_.by -eq $it.OwnerNode.Name }
        if ($network -and -not $own) { $it.Name }
    }
}

function Get-RoleState {
    $groups, $resources = @(Get-ClusterGroup), @(Get-ClusterResource)
    $replicated = @($resources | Where-Object { $_.ResourceType.Name -eq 'SQL Server Availability Group' })
    $replicas = @(if ($replicated) { Get-LocalReplica $replicated.OwnerGroup.Name })
    $adapters = @(foreach ($it in Get-ClusterNetworkInterface) {
        @{ name = "$($it.Network)"; by = "$($it.Node)"; state = "$($it.State)" }
    })
    @{
        core = "$($groups | Where-Object { "$($_.GroupType)" -eq 'Cluster' } | ForEach-Object { $_.Name })"
        groups = @(foreach ($it in $groups + @(Get-ClusterSharedVolume)) { Get-Held $it $it.OwnerNode })
        resources = @(foreach ($it in $resources) { Get-Held $it $it.OwnerGroup })
        adapters = $adapters
        foreign_addresses = @(Get-ForeignAddress $groups $resources $adapters)
        replicas = $replicas
        denied = @(foreach ($it in $replicas) { if ($it.is_denied) { $it.name } })
        sql_error = "$($Known.SqlError)"
    }
}

# Windows refuses a drain while a virtual disk of Storage Spaces Direct lacks a copy, and a move
# to the other site while Storage Replica is not in sync.
function Get-StorageState {
    if ($null -eq $Known.IsReplicated) {
        $Known.IsReplicated = [bool]@(Get-ClusterResource | Where-Object { $_.ResourceType.Name -eq 'Storage Replica' })
    }
    $isPooled = (Get-Cluster).S2DEnabled
    if (-not $isPooled -and -not $Known.IsReplicated) { return @{} }
    $disks = @(if ($isPooled) { Get-VirtualDisk })
    $copies = @(if ($Known.IsReplicated) { Get-SRGroup })
    $inSync = 'ContinuouslyReplicating', 'ContinuouslyReplicating_InRPO'
    @{ degraded = @(
        foreach ($it in $disks) { if ("$($it.HealthStatus) $($it.OperationalStatus)" -ne 'Healthy OK') { "$($it.FriendlyName)" } }
        foreach ($it in $copies) { if ("$($it.ReplicationStatus)" -notin $inSync) { "$($it.Name) (Storage Replica)" } }
    ) }
}

# Microsoft documents that this cmdlet needs CredSSP in a remote session, but not the error without
# it. So until it has worked in a session, any error is followed by a task, which has the credentials
# of the computer.
filter Move-Guest([string]$Node) {
    $role, $from, $to = $_, $_.OwnerNode.Name, @{}
    if ($Node) { $to.Node = $Node }
    if ("$($role.State)" -ne 'Online') { return $role | Move-ClusterGroup @to }
    try {
        $null = $role | Move-ClusterVirtualMachineRole @to -MigrationType Live
        $Known.Migrates = $true
        return
    } catch {
        $first, $now = $_.Exception, (Get-Role $role.Name)
        $isUnharmed = "$($now.State)" -eq 'Online' -and $now.OwnerNode.Name -eq $from
        if ($Transport -eq 'local' -or $Known.Migrates -or -not $isUnharmed) { throw }
    }
    $target, $log = $(if ($Node) { "-Node '$($Node.Replace("'", "''"))'" }), "$env:SystemRoot\Cluster\la-task.txt"
    Start-SystemTask ("try { Get-ClusterGroup | Where-Object Id -eq '$($role.Id)' | " +
        "Move-ClusterVirtualMachineRole $target -MigrationType Live -ErrorAction Stop } " +
        "catch { Set-Content '$log' `$_.Exception.Message -Encoding UTF8 }")
    while (Skip-Missing { Get-ScheduledTask -TaskName la-task }) { Start-Sleep -Milliseconds 500 }
    $why = Get-Content $log -ErrorAction Ignore
    Remove-Item $log -ErrorAction Ignore
    if ((Get-Role $role.Name).OwnerNode.Name -eq $from) {
        throw "The live migration of $($role.Name) has failed: $(if ($why) { $why } else { $first.Message })"
    }
    if ((Get-Code $first) -ne 5) {
        "warning: $($role.Name) has migrated only at the second attempt, by a task; the first gave: $($first.Message)"
    }
}

# A failover is only allowed in master (error 35208), whatever the default database of the login is.
function Invoke-Sql([string]$Server, [string]$Statement, [int]$Seconds) {
    $table = New-Object Data.DataTable
    $connection = "Server=$Server;Database=master;Integrated Security=SSPI;Connect Timeout=5;Pooling=False"
    $adapter = New-Object Data.SqlClient.SqlDataAdapter $Statement, $connection
    $adapter.SelectCommand.CommandTimeout = $Seconds
    $null = $adapter.Fill($table)
    $table.Rows
}

function Test-Lab { Get-Command Get-LabAvailabilityReplica -ListImported -ErrorAction Ignore }
function Get-LabPath([string]$Group) { "SQLSERVER:\SQL\$env:COMPUTERNAME\DEFAULT\AvailabilityGroups\$Group" }

# The replicas of this node. One is Synchronized if all of its databases are ready to fail over.
# SQL Server documents that only for secondaries, so a primary always is.
function Get-LocalReplica([string[]]$Groups) {
    if (Test-Lab) {
        return $Groups | ForEach-Object { Get-LabAvailabilityReplica (Get-LabPath $_) } |
            Where-Object Name -eq $env:COMPUTERNAME |
            ForEach-Object { @{ name = $_.AvailabilityGroup; by = $_.Role; state = $_.RollupSynchronizationState } }
    }
    $query = "SELECT g.name, s.role_desc, MIN(CAST(c.is_failover_ready AS int)) AS is_ready,
            HAS_PERMS_BY_NAME(g.name, 'AVAILABILITY GROUP', 'ALTER') AS may_alter,
            HAS_PERMS_BY_NAME(NULL, NULL, 'ALTER ANY AVAILABILITY GROUP') AS may_alter_any
        FROM sys.availability_groups AS g
        JOIN sys.dm_hadr_availability_replica_states AS s ON s.group_id = g.group_id AND s.is_local = 1
        JOIN sys.dm_hadr_database_replica_cluster_states AS c ON c.replica_id = s.replica_id
        GROUP BY g.name, s.role_desc"
    $Known.SqlError = $null
    $services = Get-Service MSSQLSERVER, 'MSSQL$*' -ErrorAction Ignore | Where-Object Status -eq Running
    foreach ($service in $services) {
        $server = $env:COMPUTERNAME + ($service.Name -replace '^MSSQLSERVER$' -replace '^MSSQL\$', '\')
        $rows = try { Invoke-Sql $server $query 5 } catch { $Known.SqlError = "${server}: $_" }
        foreach ($it in $rows | Where-Object name -in $Groups) {
            $state = if ($it.is_ready -eq 1 -or $it.role_desc -eq 'PRIMARY') { 'Synchronized' } else { 'NotReady' }
            $isDenied = $it.may_alter -eq 0 -and $it.may_alter_any -ne 1
            @{ name = $it.name; by = "$($it.role_desc)"; state = $state; server = $server; is_denied = $isDenied }
        }
    }
}

# Makes the replica of this node the primary. A former primary gets five minutes to catch up.
function Switch-Replica([string]$Group, [string]$Statement) {
    $end = [DateTime]::UtcNow.AddMinutes(5)
    while (($replica = Get-LocalReplica $Group).state -ne 'Synchronized') {
        if ([DateTime]::UtcNow -gt $end) {
            throw "$env:COMPUTERNAME has no synchronized replica of $Group. $($Known.SqlError)"
        }
        Start-Sleep 1
    }
    if (Test-Lab) { return Switch-SqlAvailabilityGroup (Get-LabPath $Group) }
    Invoke-Sql $replica.server $Statement 600
}

# The nodes that have an adapter in the network of an address.
function Get-AddressNode($Address) {
    $network = Get-AddressNetwork $Address
    Get-ClusterNetworkInterface | Where-Object { "$($_.Network)" -eq $network } | ForEach-Object { "$($_.Node)" }
}

# The addresses of a role for other subnets: no node could have had them online beside $Online.
function Get-AlternateAddress([string]$Name, [string[]]$Online) {
    if (-not $Online) { return }
    $addresses = @(Get-Role $Name | Get-ClusterResource | Where-Object { Test-Address $_ })
    $used = @($addresses | Where-Object Name -in $Online)
    if (-not $used -or $used.Count -eq $addresses.Count) { return }
    $homes = @(Get-AddressNode $used[0])
    foreach ($it in $used) { $homes = @(Get-AddressNode $it | Where-Object { $_ -in $homes }) }
    foreach ($it in $addresses | Where-Object Name -notin $Online) {
        if (-not (Get-AddressNode $it | Where-Object { $_ -in $homes })) { $it.Name }
    }
}

# Starts a role of which the resources $Online ran. The cluster chooses the addresses for its subnet.
# Starting the whole role would also start what somebody had stopped, so such a role starts in parts.
function Start-Role([string]$Name, [string[]]$Online, [string[]]$Alternates) {
    if (-not ($Online | Where-Object { "$((Get-RoleResource $Name $_).State)" -ne 'Online' })) { return }
    $role, $wanted = (Get-Role $Name), ($Online + $Alternates)
    $stopped = @($role | Get-ClusterResource | Where-Object { "$($_.State)" -ne 'Online' })
    if (-not ($stopped | Where-Object Name -notin $wanted)) { return $role | Start-ClusterGroup }
    $failure = $null
    foreach ($it in $stopped | Where-Object Name -in $wanted | Sort-Object { -not (Test-Address $_) }) {
        if ($Alternates -and (Test-Address $it) -and $role.OwnerNode.Name -notin @(Get-AddressNode $it)) { continue }
        try { $it | Start-ClusterResource } catch { if (-not $failure) { $failure = $_ } }
    }
    if ($failure) { throw $failure }
}

# A role that cannot return to its owner is still started where it is.
function Restore-Role([string]$Name, [string]$Owner, [scriptblock]$Move, [string[]]$Online, [string[]]$Offline) {
    while ("$((Get-Role $Name).State)" -match 'Pending') { Start-Sleep -Milliseconds 500 }
    $alternates = @(Get-AlternateAddress $Name $Online)
    try { if ((Get-Role $Name).OwnerNode.Name -ne $Owner) { & $Move } } finally { Start-Role $Name $Online $alternates }
    $now = (Get-Role $Name).OwnerNode.Name
    if ($now -ne $Owner) { throw "$Name is on $now, and not on $Owner." }
    $Offline | Where-Object { $_ -notin $alternates } | ForEach-Object { Get-RoleResource $Name $_ } |
        Where-Object State -eq Online | Stop-ClusterResource
}

# An error, or False as the last value, counts as exit code 1.
function Invoke-Line([string]$Line) {
    $global:LASTEXITCODE = 0
    try { $output = @(& ([scriptblock]::Create($Line))) } catch { throw "exit code 1: $_" }
    $code = if ($false.Equals($output[-1])) { 1 } else { $global:LASTEXITCODE }
    if ($code) { throw "exit code ${code}: $output" }
    $output | Out-String
}

