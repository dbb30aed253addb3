# Hyper-V, SQL Server and Storage Spaces Direct, on products.lab.yaml.
. "$PSScriptRoot/common.ps1"

function path([string]$Node) { "SQLSERVER:\SQL\$Node\DEFAULT\AvailabilityGroups\orders" }
function replica([string]$Node) {
    $one = Get-LabAvailabilityReplica (path n1) | Where-Object Name -eq $Node
    "$($one.Role) $($one.RollupSynchronizationState)"
}
function unit([string]$Node) {
    Get-StorageFaultDomain -Type StorageScaleUnit | Where-Object FriendlyName -eq $Node
}

it 'has everything online' {
    soon { -not (Get-ClusterGroup web, orders | Where-Object State -ne Online) } 60
}
it 'migrates a virtual machine, which runs on the target' {
    $null = Move-ClusterVirtualMachineRole web -Node n2 -MigrationType Quick
    $null = Move-ClusterVirtualMachineRole web -Node n3
    same "$((Get-VM -ComputerName n3).State) $(@(Get-VM -ComputerName n2).Count)" 'Running 0'
}
it 'leads from a role to its machine, its files and its memory, and back' {
    $machine = Get-ClusterGroup | Where-Object GroupType -eq VirtualMachine | Get-VM
    $id = (Get-ClusterResource vm | Get-ClusterParameter VmID).Value
    $volume = (Get-ClusterSharedVolume).SharedVolumeInfo.FriendlyVolumeName
    $free = (Get-CimInstance Win32_OperatingSystem -ComputerName n3).FreePhysicalMemory
    (same ($machine | Get-VMHardDiskDrive).Path "$volume\web\Virtual Hard Disks\web.vhdx") -and
    (same "$($machine.ComputerName) $($machine.MemoryAssigned / 1GB) $($free / 1MB)" 'n3 2 6') -and
    (same "$(Get-VM -Id $id -ComputerName n3 | Get-ClusterGroup)" web) -and
    (refuses { Get-VM web -ComputerName n2 } InvalidParameter)
}
it 'stops, saves, starts and moves a guest, and a kept machine shows it' {
    $machine = Get-ClusterGroup web | Get-VM
    $seen = foreach ($command in 'Stop-VM', 'Start-VM', 'Save-VM', 'Start-VM', 'Restart-VM') {
        $machine | & $command -ErrorAction Stop
        $machine.State
    }
    Move-VM web n2 -ComputerName n3 -ErrorAction Stop
    $moved = $machine.ComputerName
    $machine | Move-VM -DestinationHost n3 -ErrorAction Stop
    (same "$seen $moved" 'Off Running Saved Running Running n2') -and
    (refuses { $machine | Remove-VMSavedState } Remove-VMSavedState) -and
    (refuses { Stop-VM -ComputerName n3 } Stop-VM InvalidArgument)
}
it 'gives a guest one adapter and no replica' {
    $adapters = @(Get-VMNetworkAdapter web -ComputerName n3)
    same "$($adapters.VMName) $(@(Get-VMReplication -ComputerName n3).Count)" 'web 0'
}
it 'reports a start that fails' {
    $null = Stop-ClusterGroup web, vol
    $code = try { Start-ClusterGroup web -ErrorAction Stop } catch {
        $_.Exception.InnerException.NativeErrorCode
    }
    $null = Start-ClusterGroup vol, web
    same "$code $((Get-ClusterGroup web).State)" '21 Online'
}
it 'fails an availability group over to a synchronized replica only' {
    $null = soon { (replica n2) -eq 'Secondary Synchronized' }
    $null = refuses { Switch-SqlAvailabilityGroup -Path (path n3) } ''
    Switch-SqlAvailabilityGroup -Path (path n2)
    same "$((Get-ClusterGroup orders).OwnerNode) $(replica n2)" 'n2 Primary Synchronized'
}
it 'forces a failover, and resumes a replica' {
    Switch-SqlAvailabilityGroup -Path (path n3) -AllowDataLoss -Force
    $suspended = soon { (replica n1) -eq 'Secondary Suspended' }
    Resume-SqlAvailabilityDatabase -Path "$(path n1)\AvailabilityDatabases\any"
    $suspended -and (soon { (replica n1) -eq 'Secondary Synchronizing' })
}
it 'leads from the subsystem to pools, nodes, drives and volumes' {
    $node = Get-StorageSubSystem Clus* | Get-StorageNode -Name n2
    $counts = ($node | Get-PhysicalDisk -PhysicallyConnected), ($node | Get-PhysicalDisk),
        (Get-StoragePool S2D* | Get-PhysicalDisk), (unit n2 | Get-PhysicalDisk) |
        ForEach-Object Count
    $volume = Get-StoragePool pool | Get-VirtualDisk | Get-Disk | Get-Partition | Get-Volume
    same "$counts $($volume.FileSystem) $((Get-Cluster).S2DEnabled)" '4 12 12 4 CSVFS 1'
}
it 'degrades virtual disks in maintenance mode, keeps their last copy, and repairs them' {
    unit n2 | Enable-StorageMaintenanceMode -ValidateVirtualDisksHealthy $true
    $drives = Get-PhysicalDisk | Where-Object OperationalStatus -eq 'In Maintenance Mode'
    $states = (unit n2).OperationalStatus, (Get-VirtualDisk).HealthStatus
    $null = same "$($drives.Count) $states" '4 In Maintenance Mode Warning'
    $null = same @(Get-StorageSubSystem Clus* | Debug-StorageSubSystem).Count 5
    $null = refuses { Suspend-ClusterNode n3 } Suspend-ClusterNode
    $null = refuses { unit n3 | Enable-StorageMaintenanceMode -ValidateVirtualDisksHealthy 1 } `
        Enable-StorageMaintenanceMode InvalidOperation
    unit n3 | Get-PhysicalDisk | Select-Object -First 1 | Enable-StorageMaintenanceMode
    $null = refuses { unit n1 | Enable-StorageMaintenanceMode } Enable-StorageMaintenanceMode
    $null = refuses { Get-VirtualDisk | Enable-StorageMaintenanceMode } '' InvalidArgument
    $null = same "$((unit n1).HealthStatus) $((Get-ClusterSharedVolume).State)" 'Healthy Online'
    Get-PhysicalDisk | Disable-StorageMaintenanceMode
    (same (Get-StorageJob).JobState Running) -and (soon { -not (Get-StorageJob) }) -and
    -not (Get-HealthFault)
}
it 'refuses a pause until the virtual disks are healthy' {
    $null = same "$((Get-StoragePool).HealthStatus) $(@(Get-StorageJob).Count)" 'Healthy 0'
    $null = Stop-ClusterNode n2
    $null = soon { (Get-VirtualDisk data).OperationalStatus -eq 'Degraded' }
    $code = try { Suspend-ClusterNode n3 -ErrorAction Stop } catch {
        $_.Exception.InnerException.NativeErrorCode
    }
    $null = Start-ClusterNode n2
    $null = same "$code $((Get-StorageJob).Name)" '5987 data-Repair'
    $null = soon { (Get-VirtualDisk).HealthStatus -eq 'Healthy' }
    same (Suspend-ClusterNode n3).State 'Paused'
}
done
