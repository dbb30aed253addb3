# Parses the T-SQL that looksalive sends with Microsoft's own parser, in each grammar since 2012.
#
#   sql-syntax.ps1 PROGRAM SCRIPTDOM
#
# The parser checks no names of views or columns. Exit code: the number of wrong results.
param([string]$Program, [string]$Library)
$ErrorActionPreference = 'Stop'
Add-Type -Path $Library
$sources = "$PSScriptRoot/../../real-cluster/src/windows"

function Get-PollQuery {
    . "$sources/roles.ps1"
    function Get-Service { [pscustomobject]@{ Name = 'MSSQLSERVER'; Status = 'Running' } }
    function Invoke-Sql([string]$Server, [string]$Statement) { $Known.Sent = $Statement }
    $Known = @{}
    $null = Get-LocalReplica orders
    $Known.Sent
}

function Get-Mistake([string]$Statement, [int]$Grammar) {
    $parser, $errors = (New-Object "Microsoft.SqlServer.TransactSql.ScriptDom.TSql${Grammar}Parser" $true), $null
    $script = $parser.Parse([IO.StringReader]::new($Statement), [ref]$errors)
    if ($errors) { $errors[0].Message } elseif (-not $script.Batches) { 'there is no statement' }
}

$failover = (Select-String '"(ALTER AVAILABILITY GROUP .*)"' "$sources/mod.rs").Matches.Groups[1].Value
$statements = [ordered]@{
    'the query of the collector' = & $Program import --query | Out-String
    'the query of a poll' = Get-PollQuery
    'the failover' = $failover.Replace('{}', 'a]] b')
}
$wrong = 0
foreach ($name in $statements.Keys) {
    $statement = $statements[$name]
    $planted = $statement -replace 'GROUP BY|CROSS JOIN|FAILOVER$', 'BY $0'
    $mistakes = @(foreach ($grammar in 110, 120, 130, 140, 150) {
        Get-Mistake $statement $grammar
        if (-not (Get-Mistake $planted $grammar)) { 'a planted mistake is accepted' }
    })
    $wrong += $mistakes.Count
    if ($mistakes) { "FAILED ${name}: $mistakes" } else { "ok     $name" }
}
exit $wrong
