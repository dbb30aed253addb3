# What a workstation has of WinRM. Only the connection is an imitation: a session is a PowerShell of a
# node behind a named pipe, and Invoke-Command and its serialization are PowerShell's own.
$Here = $PSScriptRoot
# The shell of a node has the lab's imitation under this name.
Set-Alias Invoke-Command Microsoft.PowerShell.Core\Invoke-Command

function New-PSSessionOption([int]$OpenTimeout, [int]$IdleTimeout, [switch]$NoMachineProfile) {
    if ($IdleTimeout -lt 60000) { throw 'IdleTimeout is at least 60000.' }
}

function New-PSSession {
    [CmdletBinding()]
    param([string]$ComputerName, $SessionOption)
    $node = $ComputerName.Split('.')[0].ToLower() -replace '^localhost$', $env:COMPUTERNAME
    $refusal = Get-Item "$env:STAND_IN/planted/winrm-*@$node" | ForEach-Object { $_.Name -replace 'winrm-|@.*' }
    # Kerberos knows no WinRM service under a cluster's own name.
    if ($node -notlike 'srv*') { $refusal = 'NetworkPathNotFound' }
    if (Test-Path "$env:STAND_IN/off-$node") { $refusal = 'WinRMOperationTimeout' }
    if ($refusal) {
        $message = "Beim Verbinden mit dem Remoteserver $ComputerName ist ein Fehler aufgetreten."
        Write-Error $message -ErrorId "$refusal,PSSessionOpenFailed" -ErrorAction Stop
    }
    # It ends when this process closes its input.
    $pipe = "la-$([guid]::NewGuid())"
    $serve = "[Management.Automation.Remoting.RemoteSessionNamedPipeServer]::CreateCustomNamedPipeServer('$pipe');" +
        "[Console]::Out.WriteLine('listening'); `$null = [Console]::OpenStandardInput().ReadByte()"
    $start = [Diagnostics.ProcessStartInfo]::new("$Here/../machine.sh", [string[]]('powershell', $node, '-Command', $serve))
    $start.RedirectStandardInput = $start.RedirectStandardOutput = $true
    $start.Environment['SSH_CONNECTION'] = 'a session has no credentials to pass on'
    $script:Server = [Diagnostics.Process]::Start($start)
    while ($Server.StandardOutput.ReadLine() -notin 'listening', $null) { }
    $runspace = [runspacefactory]::CreateRunspace([Management.Automation.Runspaces.NamedPipeConnectionInfo]::new($pipe))
    $runspace.Open()
    $session = [Management.Automation.Runspaces.PSSession]::Create($runspace, 'pipe', $PSCmdlet)
    Invoke-Command -Session $session -ArgumentList $Here, $node {
        . "$(@($env:PSModulePath.Split(':') | Where-Object { Test-Path "$_/LabWindows" })[0])/LabWindows/shell.ps1"
        Import-Module "$($args[0])/../StandIn" -DisableNameChecking
        if (Test-Path "$env:STAND_IN/planted/constrained-session@$($args[1])") {
            $ExecutionContext.SessionState.LanguageMode = 'ConstrainedLanguage'
        }
    }
    $session
}

function Remove-PSSession($Session) { $Server.StandardInput.Close() }

# A workstation has no cluster service.
if (-not $env:STAND_IN_SESSION) { function Get-Service { } }

Export-ModuleMember -Function * -Alias *
