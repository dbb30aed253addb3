# What scripts for clusters expect of the Windows around them, for labs of looksalive.
@{
    RootModule = 'LabWindows.psm1'
    ModuleVersion = '1.0.0.0'
    GUID = '8f6a1c7e-91a5-4f0d-8a44-7a0f0b8a2c11'
    Author = 'looksalive'
    Description = 'Services, events and CIM classes of the nodes of looksalive labs'
    PowerShellVersion = '7.4'
    CompatiblePSEditions = 'Core'
    # The cmdlets are compiled with those of FailoverClusters, from Windows*.cs and Cim*.cs there.
    ScriptsToProcess = '../FailoverClusters/build.ps1'
    NestedModules = '../FailoverClusters/bin/FailoverClusters.dll'
    FormatsToProcess = 'LabWindows.format.ps1xml'
    FunctionsToExport = @(
        'Restart-Computer', 'Stop-Computer', 'Test-Connection', 'halt', 'hostname', 'init', 'mkdir',
        'mode', 'net', 'ping', 'poweroff', 'reboot', 'sc', 'shutdown', 'systemctl', 'telinit'
    )
    CmdletsToExport = @(
        'Get-CimAssociatedInstance', 'Get-CimClass', 'Get-CimInstance', 'Get-CimSession',
        'Get-Disk', 'Get-EventLog', 'Get-NetAdapter', 'Get-NetIPAddress', 'Get-PSSession',
        'Get-Partition', 'Get-PhysicalDisk', 'Get-Service', 'Get-StorageJob', 'Get-Volume',
        'Get-WinEvent', 'Get-WindowsFeature', 'Get-WmiObject', 'Install-WindowsFeature',
        'Invoke-CimMethod', 'Invoke-Command', 'Invoke-WmiMethod', 'New-CimSession',
        'New-CimSessionOption', 'New-PSSession', 'Remove-CimSession', 'Remove-PSSession',
        'Restart-Service', 'Set-CimInstance', 'Set-Service', 'Start-Service', 'Stop-Service',
        'Test-NetConnection', 'Test-WSMan', 'Get-HotFix', 'Get-LabAvailabilityReplica',
        'Get-StoragePool', 'Get-VM', 'Get-VirtualDisk', 'Resume-SqlAvailabilityDatabase',
        'Switch-SqlAvailabilityGroup', 'Disable-StorageMaintenanceMode',
        'Enable-StorageMaintenanceMode', 'Get-ComputerInfo', 'Get-StorageFaultDomain',
        'Get-StorageNode', 'Get-StorageSubSystem', 'Get-VMHardDiskDrive', 'Get-VMHost',
        'Get-VMSwitch',
        'Resolve-DnsName', 'Debug-StorageSubSystem', 'New-CimInstance', 'Get-NetAdapterRdma',
        'Get-NetAdapterAdvancedProperty', 'Get-NetAdapterVmq', 'Get-NetConnectionProfile',
        'Get-NetIPConfiguration', 'Get-NetIPInterface', 'Get-NetLbfoTeam', 'Get-NetRoute',
        'Disable-ADAccount', 'Enable-ADAccount', 'Get-ADComputer', 'Get-VMNetworkAdapter',
        'Get-VMReplication', 'Move-VM', 'Remove-VMSavedState', 'Restart-VM', 'Save-VM', 'Start-VM',
        'Stop-VM'
    )
    VariablesToExport = @()
    AliasesToExport = @(
        'Add-WindowsFeature', 'Get-HealthFault', 'gin', 'gip', 'ncim',
        'New-PSSessionOption', 'Set-WmiInstance', 'gcai', 'gcim', 'gcls', 'gcms', 'gsv', 'gwmi',
        'icim', 'iwmi', 'ncms', 'rcms', 'sasv', 'scim', 'sleep', 'sort', 'spsv', 'tnc'
    )
}
