# Defines Invoke-Request so that it runs on $Computer, where it loads the script $Agent first.
$ErrorActionPreference = 'Stop'
$ProgressPreference = $WarningPreference = 'SilentlyContinue'

# A lost node must end the session: an answer would pass for the outcome of the request.
function Stop-Relay($Failure) {
    Send-Line "#la-failed $(Format-Failure $Failure)"
    exit 1
}

if (Test-ThisComputer $Computer) {
    $Transport = 'local'
    . ([scriptblock]::Create($Agent))
} else {
    try {
        $Session = Connect-Node $Computer
        $mode = Invoke-Command -Session $Session { "$($ExecutionContext.SessionState.LanguageMode)" }
        Send-Line "#la-started $mode"
        # Functions and variables stay in the session for later commands.
        Invoke-Command -Session $Session ([scriptblock]::Create("`$Transport = 'remoting'`n$Agent"))
    } catch { Stop-Relay $_ }

    function Invoke-Request([string]$Line) {
        try {
            $answer = Invoke-Command -Session $Session { Invoke-Request $args[0] } -ArgumentList $Line
            if (-not $answer) { throw "the session is $($Session.State)" }
            $answer
        } catch { Stop-Relay $_ }
    }
}
