# What `looksalive pwsh` runs first: the modules, and then the script that was asked for.
try { . "$PSScriptRoot/import.ps1" } catch {
    [Console]::Error.WriteLine("Cannot import the modules of looksalive: $_")
    [Environment]::Exit(70)
}
$LooksaliveScript, $env:LOOKSALIVE_SCRIPT = $env:LOOKSALIVE_SCRIPT, $null
if ($LooksaliveScript) {
    # A name without a folder would be looked for on the PATH alone.
    $LooksaliveScript = [IO.Path]::GetFullPath($LooksaliveScript, $PWD.ProviderPath)
    if (-not [IO.File]::Exists($LooksaliveScript)) {
        [Console]::Error.WriteLine("There is no script $LooksaliveScript.")
        exit 64
    }
    $LooksaliveInput = [Microsoft.FailoverClusters.PowerShell.StandardInput]::For($LooksaliveScript)
    # Only its own `exit` fails a script; what programs in it ended with does not.
    if ($null -eq $LooksaliveInput) {
        & $LooksaliveScript @args
        if (-not $?) { exit $LASTEXITCODE }
    } else {
        $LooksaliveInput | & $LooksaliveScript @args
        if (-not $?) { exit $LASTEXITCODE }
    }
}
