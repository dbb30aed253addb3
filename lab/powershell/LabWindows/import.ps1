# Imports both modules into a shell, a session on a node or a job. A failure has to end the caller:
# without LabWindows, Restart-Computer and shutdown would be those of the host.
Import-Module "$PSScriptRoot/../FailoverClusters/FailoverClusters.psd1" -ErrorAction Stop
if ($env:LOOKSALIVE_CLUSTER_ONLY) {
    # A cmdlet that our module lacks would otherwise load Microsoft's, which reaches real clusters.
    $env:PSModulePath = ($env:PSModulePath -split [IO.Path]::PathSeparator).Where{
        [IO.Directory]::Exists("$_/LabWindows") -or
        -not [IO.Directory]::Exists("$_/FailoverClusters")
    } -join [IO.Path]::PathSeparator
    # The hints of tickets name these, which must not reach the real domain of this computer.
    foreach ($name in 'Get-ADComputer', 'Enable-ADAccount', 'Disable-ADAccount') {
        $type = [type]"Microsoft.FailoverClusters.PowerShell.$($name -replace '-')Command"
        $cmdlet = [Management.Automation.CmdletInfo]::new($name, $type)
        Set-Item "function:global:$name" {
            if ($MyInvocation.ExpectingInput) { $input | & $cmdlet @args } else { & $cmdlet @args }
        }.GetNewClosure()
    }
    [Console]::Error.WriteLine('Only the cmdlets of FailoverClusters, Get-ADComputer, ' +
        'Enable-ADAccount and Disable-ADAccount act on the lab. Every other command, such as ' +
        'Restart-Computer or cluster.exe, acts on real computers.')
} else {
    Import-Module "$PSScriptRoot/LabWindows.psd1" -DisableNameChecking -ErrorAction Stop
    # A job enters its folder before it has the drive C:.
    $PSDefaultParameterValues['Start-Job:WorkingDirectory'] =
        { (Get-Location -PSProvider FileSystem).ProviderPath }
}
$PSDefaultParameterValues['Start-*Job:InitializationScript'] =
    [scriptblock]::Create("{ . '$($PSCommandPath.Replace("'", "''"))' }")
