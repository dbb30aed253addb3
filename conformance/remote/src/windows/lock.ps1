# The lock that keeps other operators out: a file that names its holder, and expires with its age.
# It lies where only administrators can write.
$Lock = "$env:SystemRoot\Cluster\la-lock"

function Get-LockHolder([int]$Seconds) {
    $file = Get-Item -LiteralPath $Lock -Force -ErrorAction Ignore
    if ($file -and $file.LastWriteTimeUtc.AddSeconds($Seconds) -gt [DateTime]::UtcNow) {
        "$(Get-Content -LiteralPath $Lock -ErrorAction Ignore)"
    }
}

# Takes the lock if it is free, and returns its holder. Only one of two can create the file.
function Lock-Node([string]$Holder, [int]$Seconds) {
    if (Get-LockHolder $Seconds) { Update-Lock $Holder } else {
        Remove-Item -LiteralPath $Lock -Force -ErrorAction Ignore
        try { $null = New-Item $Lock -ItemType File -Value $Holder }
        catch { if (-not (Get-LockHolder $Seconds)) { throw } }
    }
    Get-LockHolder $Seconds
}

function Test-Lock([string]$Holder) { "$(Get-Content -LiteralPath $Lock -ErrorAction Ignore)" -ceq $Holder }

# A poll must not fail because somebody is reading the file.
function Update-Lock([string]$Holder) {
    try { if (Test-Lock $Holder) { (Get-Item -LiteralPath $Lock -Force).LastWriteTimeUtc = [DateTime]::UtcNow } }
    catch { Write-Verbose "$_" }
}

function Unlock-Node([string]$Holder) { if (Test-Lock $Holder) { Remove-Item -LiteralPath $Lock -Force } }

