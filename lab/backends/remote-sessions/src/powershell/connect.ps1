# Opens sessions of PowerShell remoting with the user's own log-on.

function Test-ThisComputer([string]$Name) { $Name -eq '.' -or $Name.Split('.')[0] -eq $env:COMPUTERNAME }

# The error id comes first: the message is translated, and long.
function Format-Failure($Failure) {
    "$($Failure.FullyQualifiedErrorId) $($Failure.Exception.Message)" -replace '\s+', ' '
}

# The node closes the session two minutes after this process has ended; the default is two hours.
function Connect-Node([string]$Name) {
    $option = New-PSSessionOption -OpenTimeout 15000 -IdleTimeout 120000 -NoMachineProfile
    New-PSSession -ComputerName $Name -SessionOption $option -ErrorAction Stop
}
