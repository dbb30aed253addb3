# Describes a failover cluster for `looksalive audit` and `looksalive import`. Run or paste it on a
# node, in Windows PowerShell 5.1. It only reads the cluster, and writes cluster.json.
& {
    $ErrorActionPreference = 'Stop'
    $ProgressPreference = 'SilentlyContinue'
    function Plain($it) {
        if ($null -eq $it -or $it -is [string] -or $it -is [bool]) { return $it }
        if ($it -is [Collections.IEnumerable]) { return , @($it | ForEach-Object { "$_" }) }
        "$it"
    }
    function Rows($objects, $names = '*') {
        , @($objects | Where-Object { $_ } | Select-Object $names | ForEach-Object {
            $row = [ordered]@{}
            foreach ($it in $_.PSObject.Properties) { $row[$it.Name] = Plain $it.Value }
            $row
        })
    }
    function Optional($command) {
        if (-not (Get-Command $command -ErrorAction Ignore)) { return }
        try { & $command } catch { if ($_.CategoryInfo.Category -ne 'NotImplemented') { throw } }
    }
    function Each($get, $names) {
        $group = @{ Name = 'OwnerGroup'; Expression = { "$($resource.OwnerGroup)" } }
        Rows $(foreach ($resource in $resources) {
            $resource | & $get | Select-Object ($names + $group)
        })
    }
    $cluster = Get-Cluster
    $resources = @(Get-ClusterResource)
    $volumes = @(Get-ClusterSharedVolume)
    $path = @{ Name = 'Path'; Expression = { $_.SharedVolumeInfo.FriendlyVolumeName } }
    $free = @{ Name = 'PercentFree'; Expression = { $_.SharedVolumeInfo.Partition.PercentFree } }
    $parameter = 'ClusterObject', 'Name', 'Value'
    $owners = 'ClusterObject', 'OwnerNodes'
    $machines = Get-ClusterResourceType | Where-Object Name -eq 'Virtual Machine'
    $disks = if ($cluster.S2DEnabled) { Optional Get-VirtualDisk }
    $disk = 'FriendlyName', 'HealthStatus', 'NumberOfDataCopies', 'PhysicalDiskRedundancy',
        'ResiliencySettingName'
    [ordered]@{
        looksalive = 1
        Cluster = Rows $cluster
        ClusterQuorum = Rows (Get-ClusterQuorum) 'QuorumResource', 'QuorumType'
        ClusterNode = Rows (Get-ClusterNode)
        ClusterNetwork = Rows (Get-ClusterNetwork)
        ClusterNetworkInterface = Rows (Get-ClusterNetworkInterface)
        ClusterFaultDomain = Rows (Optional Get-ClusterFaultDomain) 'Name', 'Type', 'ParentName'
        ClusterGroup = Rows (Get-ClusterGroup)
        PreferredOwners = Rows (Get-ClusterGroup | Get-ClusterOwnerNode) $owners
        ClusterResource = Rows $resources
        PossibleOwners = Each Get-ClusterOwnerNode $owners
        ClusterResourceDependency = Each Get-ClusterResourceDependency 'Resource', 'DependencyExpression'
        ClusterParameter = Each Get-ClusterParameter $parameter
        TypeParameter = Rows ($machines | Get-ClusterParameter) $parameter
        ClusterSharedVolume = Rows $volumes 'Name', 'State', 'OwnerNode', $path, $free
        ClusterSharedVolumeState = Rows ($volumes | Get-ClusterSharedVolumeState) 'Name', 'Node', 'StateInfo'
        ClusterAffinityRule = Rows (Optional Get-ClusterAffinityRule) 'Name', 'RuleType', 'Enabled'
        VirtualDisk = Rows $disks $disk
    } | ConvertTo-Json -Depth 4
} | Set-Content cluster.json -Encoding UTF8
