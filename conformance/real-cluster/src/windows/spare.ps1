# The commands on the spare address, name and disk; see spare.rs. Each refuses what is in use.

function Add-SpareResource([string]$Name, [string]$Type) {
    Add-ClusterResource "la-spare.$Name" -Group la-spare -ResourceType $Type
}

function Get-UsedValue([string]$Type, [string]$Parameter) {
    Get-ClusterResource | Where-Object { $_.ResourceType.Name -eq $Type } |
        Get-ClusterParameter $Parameter | ForEach-Object { "$($_.Value)" }
}

function Add-SpareAddress([ipaddress]$Address) {
    $network = Get-ClusterNetwork | Where-Object {
        [int]$_.Role -eq 3 -and $_.Address -and
            ($Address.Address -band ([ipaddress]$_.AddressMask).Address) -eq ([ipaddress]$_.Address).Address
    }
    if (-not $network) { throw "The spare address $Address is in no network for clients." }
    $answers = try { Test-Connection "$Address" -Count 2 -Quiet } catch { $false }
    if ($answers -or "$Address" -in @(Get-UsedValue 'IP Address' Address)) {
        throw "The spare address $Address is in use."
    }
    Add-SpareResource ip 'IP Address' | Set-ClusterParameter -Multiple @{
        Address = "$Address"; SubnetMask = $network.AddressMask; Network = $network.Name
    }
}

function Resolve-SpareName([string]$Name) {
    try { (Resolve-DnsName $Name -Type A -ErrorAction Stop).IPAddress | Where-Object { $_ } }
    catch { @() }
}

# With the resource the cluster deletes the record, which the short TTL lets show. It only disables
# the account: DeleteVcoOnResCleanup is a property of the type, and would apply to the user's names.
function Add-SpareName([string]$Name, [string]$Address) {
    $used = @(Get-UsedValue 'Network Name' Name) + @(Get-ClusterNode).Name
    if ($Name -in $used -or @(Resolve-SpareName $Name) -ne $Address) { throw "The spare name $Name is in use." }
    Add-SpareResource name 'Network Name' | Set-ClusterParameter -Multiple @{ DnsName = $Name; HostRecordTTL = 10 }
    # Name is documented as required, and as read-only where it follows DnsName.
    try { Get-ClusterResource la-spare.name | Set-ClusterParameter Name $Name } catch { "$_" }
    Add-ClusterResourceDependency la-spare.name la-spare.ip
}

function Assert-SpareNameGone([string]$Name, [string]$Address) {
    if ($Address -in @(Resolve-SpareName $Name)) {
        throw "DNS still has $Name; delete its record and its computer account."
    }
}

function Get-AvailableStorage { Get-ClusterGroup | Where-Object { "$($_.GroupType)" -eq 'AvailableStorage' } }

function Get-SpareDisk([string]$Name) {
    $disk = Get-AvailableStorage | Get-ClusterResource | Where-Object Name -eq $Name
    if ("$($disk.State)" -ne 'Online') { throw "The spare disk $Name is not online in Available Storage." }
    $disk
}

function Get-SpareRoot([string]$Disk) {
    $volumes = Get-CimInstance -Namespace root/MSCluster -ClassName MSCluster_Resource |
        Where-Object Name -eq $Disk | Get-CimAssociatedInstance -ResultClassName MSCluster_DiskPartition
    if (-not $volumes) { throw "The spare disk $Disk has no volume; looksalive formats nothing." }
    $volumes | ForEach-Object { $_.Path.TrimEnd('\') + '\' }
}

function Assert-SpareDiskEmpty([string]$Name) {
    if ((Get-SpareDisk $Name).OwnerNode.Name -ne $env:COMPUTERNAME) { return }
    $files = Get-SpareRoot $Name | ForEach-Object { Get-ChildItem -LiteralPath $_ -Force } |
        Where-Object Name -notin 'System Volume Information', '$RECYCLE.BIN'
    if ($files) { throw "The spare disk $Name is not empty: it has $(@($files)[0].Name)." }
}

# A resource changes its role only if both roles are on one node.
function Move-SpareRole([string]$Node) {
    Get-ClusterGroup la-spare | Where-Object { $_.OwnerNode.Name -ne $Node } | Move-ClusterGroup -Node $Node
}

function Add-SpareDisk([string]$Name) {
    $disk = Get-SpareDisk $Name
    Move-SpareRole $disk.OwnerNode.Name
    $disk | Move-ClusterResource -Group la-spare
}

function Restore-SpareDisk([string]$Name) {
    $own = Get-ClusterGroup | Where-Object Name -eq la-spare | Get-ClusterResource
    $disk, $storage = ($own | Where-Object Name -eq $Name), (Get-AvailableStorage)
    if ($disk) {
        Stop-ClusterGroup la-spare
        # What depends on the disk would move with it.
        $own | Where-Object Name -eq la-spare.share | Remove-ClusterResource -Force
        Move-SpareRole $storage.OwnerNode.Name
        $disk | Move-ClusterResource -Group $storage.Name
    }
    $storage | Get-ClusterResource | Where-Object Name -eq $Name | Start-ClusterResource
}

function Test-SpareDiskFailure([string]$Name) { Get-RoleResource la-spare $Name | Test-ClusterResourceFailure }

# From 2008 on a share is no resource, and is checked by the File Server of its network name.
function Add-SpareServer([string]$Disk) {
    Add-SpareResource share 'File Server'
    Set-ClusterResourceDependency la-spare.share "[la-spare.name] and [$Disk]"
}

function Add-SpareShare([string]$Name, [string]$Disk) {
    if ((Start-ClusterGroup la-spare).OwnerNode.Name -ne $env:COMPUTERNAME) { return }
    New-SmbShare -Name la-spare -ScopeName $Name -Path @(Get-SpareRoot $Disk)[0]
}
