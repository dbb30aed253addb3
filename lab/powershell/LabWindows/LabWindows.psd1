# What scripts for clusters expect of the Windows around them, for labs of looksalive.
@{
    RootModule = 'LabWindows.psm1'
    ModuleVersion = '1.0.0.0'
    GUID = '8f6a1c7e-91a5-4f0d-8a44-7a0f0b8a2c11'
    Author = 'looksalive'
    Description = 'Services, events and CIM classes of the nodes of looksalive labs'
    PowerShellVersion = '7.4'
    CompatiblePSEditions = 'Core'
    FunctionsToExport = @(
        'Get-Service', 'Start-Service', 'Stop-Service', 'Restart-Service', 'Get-WinEvent',
        'Get-CimInstance', 'Get-WmiObject', 'New-CimSession', 'Remove-CimSession', 'Invoke-Command',
        'New-PSSession', 'Remove-PSSession', 'Restart-Computer', 'Stop-Computer', 'mode',
        'hostname', 'Get-Volume', 'Get-EventLog', 'Get-WindowsFeature', 'Test-Connection'
    )
    CmdletsToExport = @()
    VariablesToExport = @()
    AliasesToExport = @('gsv', 'gwmi', 'gcim', 'icm', 'sort', 'sleep')
}
