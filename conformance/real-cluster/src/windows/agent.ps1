# The commands that requests run on a node. They follow request.ps1 and the other scripts here,
# and $Transport says how the node was reached: ssh, remoting, or local for this very machine.
# Without $WithFaults no node is taken away, so polls leave out what only faults change.
$Provider = 'Microsoft-Windows-FailoverClustering'
$Logs = 'System', "$Provider/Operational"
$SystemGroups = 'Cluster', 'AvailableStorage', 'CoreSddc', 'UserManager', 'KeyValueStoreManager'
$Known = @{}

# The last events that this node itself has logged, newest first.
function Get-Logged([int]$Log) {
    $filter = @{ LogName = $Logs[$Log]; ProviderName = $Provider }
    $all = Get-WinEvent -FilterHashtable $filter -MaxEvents 50 -ErrorAction SilentlyContinue
    foreach ($it in $all) {
        if ($it.MachineName.Split('.')[0] -eq $env:COMPUTERNAME) { $it }
    }
}

# Those after a record, oldest first.
function Get-News([int]$Log, [long]$After) {
    $news = @(foreach ($it in Get-Logged $Log) {
        if ($it.RecordId -le $After) { continue }
        $text = if ($it.Level -le 3) { $it.Message }
        @{ log = $Log; record = $it.RecordId; id = $it.Id; text = "$text" -replace '\s+', ' ' }
    })
    [array]::Reverse($news)
    $news
}

function Get-WitnessKind($Quorum) {
    if ("$($Quorum.QuorumType)" -eq 'DiskOnly') { return 'disk-only' }
    switch ("$($Quorum.QuorumResource.ResourceType.Name)") {
        '' { 'none' }
        'File Share Witness' { 'share' }
        'Cloud Witness' { 'cloud' }
        default { 'disk' }
    }
}

function Get-Adapters($Network) {
    foreach ($it in Get-ClusterNetworkInterface) {
        if ("$($it.Network)" -ne $Network.Name) { continue }
        foreach ($address in @($it.Address) + @($it.Ipv6Addresses)) {
            if ($address) { @{ node = "$($it.Node)"; address = "$address" -replace '%.*' } }
        }
    }
}

# Storage that is in use outside of the groups that Get-Membership lists.
function Get-Storage {
    foreach ($it in Get-ClusterSharedVolume) { $it.Name }
    foreach ($it in Get-ClusterResource) {
        $isSpare = "$($it.OwnerGroup.GroupType)" -eq 'AvailableStorage'
        $isPool = "$($it.ResourceType.Name)" -eq 'Storage Pool'
        if (($isSpare -or $isPool) -and "$($it.State)" -eq 'Online') { $it.Name }
    }
}

# Get-Cluster is slow on a busy node. Without faults its result is good until $Key changes.
function Get-KnownCluster([string]$Key = $Known.Key) {
    if ($WithFaults -or -not $Known.Cluster -or $Key -ne $Known.Key) {
        $Known.Cluster, $Known.Key = (Get-Cluster), $Key
    }
    $Known.Cluster
}

function Get-Setup([int]$LockSeconds) {
    # Those for clients come first, as in the labs of cases.
    $used = Get-ClusterNetwork | Where-Object { [int]$_.Role -ne 0 } |
        Sort-Object { - [int]$_.Role }, Name
    $cluster, $votes, $settings = (Get-KnownCluster), @{}, @{}
    foreach ($it in Get-ClusterNode) { $votes[$it.Name] = [int]$it.NodeWeight }
    foreach ($it in 'SameSubnetDelay', 'SameSubnetThreshold') { $settings[$it] = [int]$cluster.$it }
    # The update build revision rises with every cumulative update.
    $system = Get-ItemProperty 'HKLM:\SOFTWARE\Microsoft\Windows NT\CurrentVersion' -ErrorAction Ignore
    ConvertTo-Json -Compress -Depth 5 @{
        version = "$(if ($system.UBR) { "build $($system.CurrentBuildNumber).$($system.UBR)" })"
        id = "$($cluster.Id)"
        holder = "$(Get-LockHolder $LockSeconds)"
        votes = $votes
        settings = $settings
        builds = @(foreach ($it in Get-ClusterNode) { [int]$it.BuildNumber })
        networks = @(foreach ($it in $used) { , @(Get-Adapters $it) })
        witness = Get-WitnessKind (Get-ClusterQuorum)
        dynamic = [bool]$cluster.DynamicQuorum
        records = @(foreach ($log in 0, 1) { [long]@(Get-Logged $log)[0].RecordId })
        no_firewall = "$(if ($WithFaults) { Get-FirewallProblem })"
        no_logon = "$(if ($WithFaults) { Get-LogonProblem })"
        storage = @(if ($WithFaults) { Get-Storage })
        broken_interfaces = @(foreach ($it in Get-ClusterNetworkInterface) {
            if ("$($it.Network)" -in $used.Name -and "$($it.State)" -ne 'Up') { $it.Name }
        })
    }
}

# No cmdlet tells how many votes are needed: that is taken to be a majority of those it shows.
function Get-Votes($Cluster, $Nodes, $Witness) {
    $weight = if ($Cluster.DynamicQuorum) { 'DynamicWeight' } else { 'NodeWeight' }
    $have = $total = 0
    foreach ($it in $Nodes) {
        $total += [int]$it.$weight
        if ("$($it.State)" -in 'Up', 'Paused') { $have += [int]$it.$weight }
    }
    if ($Witness -and -not ($Cluster.DynamicQuorum -and $Cluster.WitnessDynamicWeight -eq 0)) {
        $total++
        if ("$($Witness.State)" -eq 'Online') { $have++ }
    }
    @{ have = $have; total = $total; needed = ($total -shr 1) + 1 }
}

function Get-Held($It, $By) { @{ name = $It.Name; by = "$($By.Name)"; state = "$($It.State)" } }

# Only a member with quorum answers these.
function Get-Membership([bool]$WithRoles) {
    $nodes, $witness = @(Get-ClusterNode), (Get-ClusterQuorum).QuorumResource
    $cluster = Get-KnownCluster "$($nodes.State) $($witness.State)"
    $told = @{ cluster = $cluster.Name; quorate = $true }
    $told.votes = Get-Votes $cluster $nodes $witness
    $told.nodes = @(foreach ($it in $nodes) {
        $kept = "$($it.StatusInformation)" -match 'Quarantined'
        $state = if ($kept) { 'Quarantined' } else { "$($it.State)" }
        @{ name = $it.Name; id = [int]$it.Id; state = $state }
    })
    if ($witness) { $told.witness = Get-Held $witness $witness.OwnerNode }
    if ($WithRoles) { return $told + (Get-RoleState) }
    $told.groups = @(foreach ($it in Get-ClusterGroup) {
        if ("$($it.GroupType)" -notin $SystemGroups) { Get-Held $it $it.OwnerNode }
    })
    $hasSpare = 'la-spare' -in $told.groups.name
    $told.resources = @(foreach ($it in Get-ClusterResource) {
        if ($it.Name -notlike 'la-*') {
            # The spare disk keeps the name that the user has given it.
            $isSpare = $hasSpare -and $it.OwnerGroup.Name -eq 'la-spare'
            if ($isSpare) { @{ name = 'la-spare.disk'; by = 'la-spare'; state = "$($it.State)" } }
            continue
        }
        $told.has_programs = $told.has_programs -or "$($it.ResourceType.Name)" -ne 'Generic Script'
        Get-Held $it $it.OwnerGroup
    })
    $told
}

function Get-Programs {
    foreach ($it in Get-CimInstance Win32_Process -Filter "CommandLine like '%la-%'") {
        if ($it.CommandLine -match '\bla-[\w-]+\.[\w-]+') {
            @{ resource = $Matches[0]; process = [int]$it.ProcessId }
        }
    }
}

function Test-Service {
    try { "$((Get-Service ClusSvc).Status)" -ne 'Stopped' } catch {
        if ("$($_.CategoryInfo.Category)" -ne 'ObjectNotFound') { throw }
        throw 'the feature Failover Clustering is not installed'
    }
}

function Get-Look([long[]]$After, [switch]$WithRoles, [switch]$WithStorage) {
    $runs = Test-Service
    $look = @{ why = 'Its cluster service is stopped.' }
    try { if ($runs) { $look = Get-Membership $WithRoles } }
    catch [Management.Automation.CommandNotFoundException] {
        $policy = "$(Get-ExecutionPolicy)"
        $blocked = if ($policy -in 'Restricted', 'AllSigned') { " under the execution policy $policy" }
        throw ("the PowerShell module FailoverClusters cannot be loaded$blocked (PowerShell " +
            "$($PSVersionTable.PSVersion) lacks $($_.Exception.CommandName))")
    } catch { $look.why = "$($_.Exception.Message) (error $(Get-Code $_.Exception))" }
    if ($WithStorage -and $look.quorate) { $look += Get-StorageState }
    $look.host, $look.service = $env:COMPUTERNAME, $runs
    # The search for processes is the slowest part of a poll.
    $mayRun = $WithFaults -or -not $look.quorate -or $look.has_programs -or $Known.Programs
    $look.programs = $Known.Programs = @(if ($mayRun -and -not $WithRoles) { Get-Programs })
    if ($After.Count) { $look.events = @(foreach ($log in 0, 1) { Get-News $log $After[$log] }) }
    ConvertTo-Json -Compress -Depth 5 $look
}

# The module declares AntiAffinityClassNames as Object, so an empty one may be $null.
function Test-List($Of, [string]$Name) {
    $property = $Of.PSObject.Properties[$Name]
    $property -and ($Name -eq 'AntiAffinityClassNames' -or
        $property.Value -is [Collections.ICollection])
}

function Read-Property($Of, [string]$Name) {
    $value = $Of.$Name
    if ($null -eq $value -and -not (Test-List $Of $Name)) { throw "'$Of' has no property $Name." }
    if ($value -is [enum] -or $value -is [bool]) { "$([long]$value)" } else { @($value) -join ',' }
}

function Set-Property($Of, [string]$Name, [string]$Value) {
    $property = $Of.PSObject.Properties[$Name]
    if (-not $property) { throw "'$Of' has no property $Name." }
    $before = $property.Value
    # What the module lets nobody ask for counts as the cluster's ERROR_INVALID_PARAMETER.
    if (-not $property.IsSettable -or ($before -is [bool] -and $Value -notin '0', '1')) {
        throw (New-Object ComponentModel.Win32Exception 87, "$Name cannot be set to $Value.")
    }
    if (Test-List $Of $Name) {
        $texts = New-Object Collections.Specialized.StringCollection
        if ($Value) { $texts.AddRange($Value.Split(',')) }
        $Of.$Name = $texts.PSObject.BaseObject
    } elseif ($before -is [bool]) { $Of.$Name = $Value -eq '1' } else { $Of.$Name = $Value }
}

function Restore-Property($Of, [string]$Name, [string]$Value) {
    if ((Read-Property $Of $Name) -cne $Value) { Set-Property $Of $Name $Value }
}

function Invoke-Program([string]$Program) {
    $said = & $Program @args
    if ($LASTEXITCODE) { throw "$Program ended with ${LASTEXITCODE}: $said" }
}
