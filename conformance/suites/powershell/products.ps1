# Hyper-V, SQL Server and Storage Spaces Direct, on products.lab.yaml.
. "$PSScriptRoot/common.ps1"

function path([string]$Node) { "SQLSERVER:\SQL\$Node\DEFAULT\AvailabilityGroups\orders" }
function replica([string]$Node) {
    $one = Get-LabAvailabilityReplica (path n1) | Where-Object Name -eq $Node
    "$($one.Role) $($one.RollupSynchronizationState)"
}

it 'has everything online' {
    soon { -not (Get-ClusterGroup web, orders | Where-Object State -ne Online) } 60
}
it 'migrates a virtual machine, which runs on the target' {
    $null = Move-ClusterVirtualMachineRole web -Node n2 -MigrationType Quick
    $null = Move-ClusterVirtualMachineRole web -Node n3
    same "$((Get-VM -ComputerName n3).State) $(@(Get-VM -ComputerName n2).Count)" 'Running 0'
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
