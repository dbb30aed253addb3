# Imports both modules into a shell, a session on a node or a job. A failure has to end the caller:
# without LabWindows, Restart-Computer and shutdown would be those of the host.
Import-Module "$PSScriptRoot/../FailoverClusters/FailoverClusters.psd1" -ErrorAction Stop
if ($env:LOOKSALIVE_CLUSTER_ONLY) {
    # A cmdlet that our module lacks would otherwise load Microsoft's, which reaches real clusters.
    $env:PSModulePath = ($env:PSModulePath -split [IO.Path]::PathSeparator).Where{
        [IO.Directory]::Exists("$_/LabWindows") -or
        -not [IO.Directory]::Exists("$_/FailoverClusters")
    } -join [IO.Path]::PathSeparator
    [Console]::Error.WriteLine('Only the cmdlets of FailoverClusters act on the lab. Every other ' +
        'command, such as Restart-Computer or cluster.exe, acts on real computers.')
} else {
    Import-Module "$PSScriptRoot/LabWindows.psd1" -DisableNameChecking -ErrorAction Stop
}
$PSDefaultParameterValues['Start-*Job:InitializationScript'] =
    [scriptblock]::Create("{ . '$($PSCommandPath.Replace("'", "''"))' }")
