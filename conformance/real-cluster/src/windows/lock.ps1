# The lock that keeps other operators out: a file that names its holder, and expires with its age.
# It lies where only administrators can write.
$Lock = "$env:SystemRoot\Cluster\la-lock"

function Get-LockHolder([int]$Seconds) {
    $file = Get-Item -LiteralPath $Lock -Force -ErrorAction Ignore
    if ($file -and $file.LastWriteTimeUtc.AddSeconds($Seconds) -gt [DateTime]::UtcNow) {
        "$(Get-Content -LiteralPath $Lock -ErrorAction Ignore)"
    }
}

# Opens the file for this process alone, and waits up to five seconds while another has it open.
function Open-Lock {
    $path = Join-Path (Convert-Path -LiteralPath (Split-Path $Lock)) (Split-Path $Lock -Leaf)
    foreach ($left in 100..0) {
        try { return [IO.File]::Open($path, 'OpenOrCreate', 'ReadWrite', 'None') }
        catch [IO.IOException] { if (-not $left) { throw } }
        [Threading.Thread]::Sleep(50)
    }
}

# Takes the lock if it is free, and returns its holder. The file stays open from the check to the
# write, so that only one of two operators finds it free.
function Lock-Node([string]$Holder, [int]$Seconds) {
    $file = Open-Lock
    try {
        $other = [IO.StreamReader]::new($file).ReadToEnd().Trim()
        $isValid = [IO.File]::GetLastWriteTimeUtc($file.Name).AddSeconds($Seconds) -gt [DateTime]::UtcNow
        if ($other -and $isValid -and $other -cne $Holder) { return $other }
        $bytes = [Text.Encoding]::ASCII.GetBytes($Holder)
        $file.SetLength(0)
        $file.Write($bytes, 0, $bytes.Length)
        $Holder
    } finally { $file.Dispose() }
}

function Test-Lock([string]$Holder) { "$(Get-Content -LiteralPath $Lock -ErrorAction Ignore)" -ceq $Holder }

# A poll must not fail because somebody is reading the file.
function Update-Lock([string]$Holder) {
    try { if (Test-Lock $Holder) { (Get-Item -LiteralPath $Lock -Force).LastWriteTimeUtc = [DateTime]::UtcNow } }
    catch { Write-Verbose "$_" }
}

function Unlock-Node([string]$Holder) { if (Test-Lock $Holder) { Remove-Item -LiteralPath $Lock -Force } }

