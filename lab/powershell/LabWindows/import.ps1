# Imports both modules into a shell, a session on a node or a job. A failure has to end the caller:
# without LabWindows, Restart-Computer and shutdown would be those of the host.
Import-Module "$PSScriptRoot/../FailoverClusters/FailoverClusters.psd1" -ErrorAction Stop
Import-Module "$PSScriptRoot/LabWindows.psd1" -DisableNameChecking -ErrorAction Stop
$PSDefaultParameterValues['Start-*Job:InitializationScript'] =
    [scriptblock]::Create("{ . '$($PSCommandPath.Replace("'", "''"))' }")
