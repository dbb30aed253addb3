# The commands of a session that only reads.

# Keeps JSON that may be too long for one answer, and returns its length.
function Save-Output([string]$Json) {
    $global:SavedOutput = ConvertTo-Ascii $Json
    $global:SavedOutput.Length
}

function Read-Output([int]$Start, [int]$Length) { $global:SavedOutput.Substring($Start, $Length) }
