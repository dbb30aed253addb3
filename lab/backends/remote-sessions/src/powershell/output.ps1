# The commands of a session that only reads.

# Keeps JSON that may be too long for one answer, and returns its length.
function Save-Output([string]$Json) {
    $global:SavedOutput = ConvertTo-Ascii $Json
    $global:SavedOutput.Length
}

function Read-Output([int]$Start, [int]$Length) { $global:SavedOutput.Substring($Start, $Length) }

function Get-Version {
    $module = Get-Module -ListAvailable FailoverClusters -ErrorAction Ignore | Select-Object -First 1
    "$([Environment]::OSVersion); PowerShell $($PSVersionTable.PSVersion); " +
        "FailoverClusters $($module.Version); culture $PSCulture"
}

# Keeps a temporary file for Read-Download. It is deleted at once, and lasts as long as it is open,
# so that it is gone however the session ends.
function Open-Download([string]$Path) {
    try {
        $global:Download = [IO.File]::Open($Path, [IO.FileMode]::Open, [IO.FileAccess]::Read, [IO.FileShare]::Delete)
    } finally { [IO.File]::Delete($Path) }
}

# Returns the next bytes in Base64, and nothing at the end.
function Read-Download([int]$Length) {
    $bytes = New-Object byte[] $Length
    $count = $global:Download.Read($bytes, 0, $Length)
    if ($count) { [Convert]::ToBase64String($bytes, 0, $count) } else { $global:Download.Close() }
}
