# Parses the PowerShell files that are its arguments, and runs none.
$ErrorActionPreference = 'Stop'
$found = foreach ($file in $args) {
    $errors = $null
    $path = Convert-Path -LiteralPath $file
    $null = [Management.Automation.Language.Parser]::ParseFile($path, [ref]$null, [ref]$errors)
    $errors | ForEach-Object { "${file}:$($_.Extent.StartLineNumber): $($_.Message) [$($_.ErrorId)]" }
}
$found
exit [int][bool]$found
