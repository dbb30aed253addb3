# Finds what Windows PowerShell 5.1 lacks, in the files that are its arguments: newer syntax, variables,
# cmdlets and parameters, and characters that it reads as ANSI. It stands in for PSScriptAnalyzer's
# compatibility rules; only the PowerShell Gallery has that module.
# Source: Microsoft's "Differences between Windows PowerShell 5.1 and PowerShell 7.x".
$ErrorActionPreference = 'Stop'
$Tokens = 'QuestionQuestion', 'QuestionQuestionEquals', 'QuestionDot', 'QuestionLBracket',
    'QuestionMark', 'AndAnd', 'OrOr', 'Clean'
$Variables = 'IsWindows', 'IsLinux', 'IsMacOS', 'IsCoreCLR', 'PSStyle',
    'PSNativeCommandArgumentPassing', 'PSNativeCommandUseErrorActionPreference'
$Commands = 'ConvertFrom-Markdown', 'ConvertFrom-CliXml', 'ConvertTo-CliXml', 'Get-Error',
    'Get-Uptime', 'Join-String', 'Remove-Alias', 'Remove-Service', 'Test-Json'
$Parameters = @{
    '*' = 'ProgressAction', 'AsByteStream', 'HostName', 'SSHConnection'
    'ConvertFrom-Json' = 'AsHashtable', 'Depth', 'NoEnumerate', 'DateKind'
    'ConvertTo-Json' = 'AsArray', 'EnumsAsStrings', 'EscapeHandling'
    'ForEach-Object' = 'Parallel', 'ThrottleLimit'
    'Join-Path' = 'AdditionalChildPath'
    'Select-Object' = 'SkipIndex', 'CaseInsensitive'
    'Select-String' = 'Raw', 'NoEmphasis'
    'Sort-Object' = 'Stable', 'Top', 'Bottom'
    'Split-Path' = 'LeafBase', 'Extension'
    'Start-Sleep' = 'Duration'
    'Where-Object' = 'Not'
}

function Find-Newer([string]$Path) {
    $all = $null
    $tree = [Management.Automation.Language.Parser]::ParseFile($Path, [ref]$all, [ref]$null)
    $all | Where-Object {
        "$($_.Kind)" -in $Tokens -or $_.Text -match '[^\x00-\x7f]' -or
            ("$($_.Kind)" -eq 'StringExpandable' -and $_.Text -cmatch '(?<!`)`(e|u\{)') -or
            ("$($_.Kind)" -eq 'Variable' -and $_.Name -in $Variables)
    }
    foreach ($command in $tree.FindAll({ $args[0] -is [Management.Automation.Language.CommandAst] }, $true)) {
        $name = "$($command.GetCommandName())"
        if ($name -in $Commands) { $command }
        $newer = $Parameters['*'] + $Parameters[$name]
        $command.CommandElements | Where-Object { $_.ParameterName -and $_.ParameterName -in $newer }
    }
}

$found = foreach ($file in $args) {
    foreach ($it in Find-Newer (Convert-Path -LiteralPath $file)) {
        "${file}:$($it.Extent.StartLineNumber): Windows PowerShell 5.1 lacks $($it.Extent.Text)"
    }
}
$found
exit [int][bool]$found
