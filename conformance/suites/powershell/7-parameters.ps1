# Every parameter acts or says that it does not, and the manual counts the cmdlets correctly.
. "$PSScriptRoot/common.ps1"
'Parameters'
Add-Type -Path "$PSScriptRoot/Reads.cs"
$cmdlets = Get-Command -Module FailoverClusters, LabWindows -CommandType Cmdlet
$absent, $working = $cmdlets.Where({ $_.ImplementingType.BaseType.Name -eq 'Absent' }, 'Split')

function unusedIn([scriptblock]$Function) {
    $variables = $Function.Ast.FindAll(
        { $args[0] -is [Management.Automation.Language.VariableExpressionAst] }, $true)
    $declared, $used = $variables.Where({ $_.Parent.Name -eq $_ }, 'Split')
    $declared.ForEach({ $_.VariablePath.UserPath }).Where({ $_ -notin $used.VariablePath.UserPath })
}

it 'finds a parameter that is planted to do neither' {
    same "$([Reads]::Ignored([PlantedCommand])) $(unusedIn { param($a, $b) $a })" 'Dropped WhatIf b'
}
it 'reads every parameter of every cmdlet, or marks it' {
    $ignored = foreach ($it in $working) {
        [Reads]::Ignored($it.ImplementingType) -replace '^', "$it -"
    }
    $working.Count -gt 90 -and (same "$ignored" '')
}
it 'reads every parameter of every function' {
    $functions = Get-Command -Module LabWindows -CommandType Function
    $functions.Count -gt 10 -and (same "$($functions.ForEach({ unusedIn $_.ScriptBlock }))" '')
}
it 'warns of a marked parameter that is given, and of no other' {
    $null = Start-ClusterGroup app -ChooseBestNode -WarningVariable given 3>$null
    $null = Start-ClusterGroup app -ChooseBestNode:$false -WarningVariable other 3>$null
    "$given" -like '-ChooseBestNode has no effect*' -and -not $other
}
it 'keeps no warning of FailoverClusters quiet' {
    $marks = $working.Where({ $_.Source -eq 'FailoverClusters' }).ImplementingType |
        ForEach-Object { $_.GetProperties() } | ForEach-Object { $_.GetCustomAttributes($true) } |
        Where-Object { $_.GetType().Name -eq 'NoEffectAttribute' }
    $marks.Count -gt 10 -and -not $marks.Where({ $_.Quiet })
}
it 'exports every cmdlet that is compiled' {
    $compiled = $cmdlets[0].ImplementingType.Assembly.GetTypes() |
        Where-Object { $_.IsDefined([Management.Automation.CmdletAttribute], $false) }
    same "$($compiled | Where-Object { $_ -notin $cmdlets.ImplementingType })" ''
}
it 'has as many working cmdlets as the manual says' {
    $all = $cmdlets.Where({ $_.Source -eq 'FailoverClusters' }).Count
    $manual = (Get-Content "$PSScriptRoot/../../../docs/powershell.md") -join ' '
    $counts = "$($all - $absent.Count) of its $all cmdlets work. The other $($absent.Count) "
    if ($manual.Contains($counts)) { $true } else { $counts }
}
done
