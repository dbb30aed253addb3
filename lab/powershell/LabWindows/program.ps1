# Runs the function of LabWindows that the first argument names; see program.sh.
. "$PSScriptRoot/import.ps1"
$rest = @($args | Select-Object -Skip 1)
& "LabWindows\$($args[0] -replace '\.exe$')" @rest
exit $LASTEXITCODE
