# The files of the recording resource, whose text is in $RecorderScript. The cluster runs it as
# SYSTEM, so it lies where only administrators can write.
$Recorder = "$env:SystemRoot\Cluster\la-recorder"

function Uninstall-Recorder {
    if (Test-Path $Recorder) { Remove-Item $Recorder -Recurse -Force }
}

function Install-Recorder {
    Uninstall-Recorder
    $null = New-Item $Recorder -ItemType Directory
    Set-Content "$Recorder\recorder.js" $RecorderScript -Encoding Ascii
}

function Set-Flags([string]$Resource, [string[]]$Flags) {
    if (Test-Path $Recorder) { Remove-Item "$Recorder\$Resource.*.flag" }
    foreach ($it in $Flags) { $null = New-Item "$Recorder\$Resource.$it.flag" -ItemType File }
}

# The clock, and the calls after the first $Skip. The script must be able to write meanwhile.
function Read-Calls([string]$Resource, [int]$Skip) {
    "$([long]([DateTime]::UtcNow - [DateTime]'1970-01-01').TotalMilliseconds);"
    if (Test-Path "$Recorder\$Resource.lost") { throw 'a call could not be recorded' }
    if (-not (Test-Path "$Recorder\$Resource.calls")) { return }
    $file = [IO.File]::Open((Convert-Path "$Recorder\$Resource.calls"), 'Open', 'Read', 'ReadWrite')
    try { $text = (New-Object IO.StreamReader $file).ReadToEnd() } finally { $file.Close() }
    $text -split '\r?\n' | Select-Object -Skip $Skip
}

