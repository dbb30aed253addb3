# Runs one request, and encodes its answer. All scripts of this folder are for Windows PowerShell 5.1.
$ErrorActionPreference = 'Stop'
$ConfirmPreference = 'None'
$ProgressPreference = $WarningPreference = 'SilentlyContinue'
# This node's own service is asked, and no other answers for it.
$PSDefaultParameterValues['Get-Cluster:Name'] = '.'

# The Win32 error of an exception, or 0. An HRESULT counts only if it is from the cluster or from
# COM: .NET gives its own ArgumentException that of error 87.
function Get-Code($Exception) {
    $code = 0
    for ($it = $Exception; $it; $it = $it.InnerException) {
        if ($it -is [ComponentModel.Win32Exception]) { return $it.NativeErrorCode -band 0xffff }
        $counts = $it -is [Runtime.InteropServices.ExternalException] -or
            $it.GetType().Name -like 'Cluster*'
        foreach ($result in $it.ErrorCode, $it.HResult) {
            $isWin32 = $result -is [int] -and '{0:x8}' -f $result -like '8007*'
            if ($counts -and $isWin32) { $code = $result -band 0xffff }
        }
    }
    $code
}

# Escapes the other characters of JSON, so that the code page of the console does not matter.
function ConvertTo-Ascii([string]$Json) {
    [regex]::Replace($Json, '[^\x00-\x7e]', { param($it) '\u{0:x4}' -f [int][char]$it.Value })
}

function Invoke-Request([string]$Line) {
    try {
        $printed = & ([scriptblock]::Create((ConvertFrom-Json $Line).run))
        $answer = @{ ok = $true; text = "$printed" }
    } catch {
        $answer = @{ ok = $false; text = $_.Exception.Message; code = Get-Code $_.Exception }
        # Only the transcript keeps these.
        $answer.id, $answer.stack = "$($_.FullyQualifiedErrorId)", "$($_.ScriptStackTrace)"
    }
    ConvertTo-Ascii (ConvertTo-Json -Compress $answer)
}
