# What the agent uses of Windows beyond `looksalive pwsh`, as faults of the lab that stands in.
# Rules of the firewall are files, since they outlast a session.
$Rules = "$env:LOOKSALIVE_STATE/rules-$env:COMPUTERNAME"

function Send-Fault([string]$Words) {
    $said = & $env:LOOKSALIVE fault "{ $Words }" 2>&1
    if ($LASTEXITCODE) { throw "$said" }
}

function Set-Ways($Rule, [string]$To) {
    foreach ($node in (& $env:LOOKSALIVE inspect --format json | ConvertFrom-Json).nodes) {
        foreach ($adapter in $node.adapters | Where-Object address -in $Rule.RemoteAddress) {
            $ends = $env:COMPUTERNAME, $node.name
            if ($Rule.Direction -eq 'Inbound') { $ends = $ends[1, 0] }
            $way = "link: [$($ends -join ', ')], networks: $($adapter.network)"
            Send-Fault "$way, one-way: true, do: $To"
        }
    }
}

function Get-NetFirewallProfile { [pscustomobject]@{ Name = 'Domain'; Enabled = $true } }

function New-NetFirewallRule($DisplayName, $Direction, $Action, [string[]]$RemoteAddress) {
    $PSBoundParameters | ConvertTo-Json | Set-Content "$Rules-$DisplayName-$Direction"
    if ($Action -eq 'Block') { Set-Ways $PSBoundParameters down }
}

function Get-NetFirewallRule {
    Get-Item "$Rules-*" | ForEach-Object { Get-Content $_ -Raw | ConvertFrom-Json }
}

filter Remove-NetFirewallRule {
    Set-Ways $_ up
    Remove-Item "$Rules-$($_.DisplayName)-$($_.Direction)"
}

function taskkill.exe { Send-Fault "node: $env:COMPUTERNAME, do: kill-service" }

function shutdown.exe { Send-Fault "node: $env:COMPUTERNAME, do: reboot" }
