# Lists the nodes of a cluster, given its name or that of a node; '.' is this machine.
$List = {
    $cluster = Get-Cluster -Name $args[0] -ErrorAction Stop
    $nodes = @(Get-ClusterNode -InputObject $cluster -ErrorAction Stop | ForEach-Object { $_.Name })
    ConvertTo-Json -Compress @{ name = $cluster.Name; domain = "$($cluster.Domain)"; nodes = $nodes }
}

function Find-Cluster([string]$Name) {
    $isHere = Test-ThisComputer $Name
    if ($isHere -and -not (Get-Service ClusSvc -ErrorAction SilentlyContinue)) {
        throw "$env:COMPUTERNAME is not a node of a failover cluster"
    }
    # The module reaches a cluster's own name by RPC. A workstation may lack it, or its execution
    # policy may block it, which is the default there; then a node is asked by remoting.
    try { return & $List $Name } catch [Management.Automation.CommandNotFoundException] {
        if ($isHere) { throw 'the PowerShell module FailoverClusters cannot be loaded' }
    } catch {
        if ($isHere) { throw "$($_.Exception.Message) (error $(Get-Code $_.Exception))" }
    }
    try { $session = Connect-Node $Name } catch { throw "remoting failed: $(Format-Failure $_)" }
    try { Invoke-Command -Session $session $List -ArgumentList '.' } finally { Remove-PSSession $session }
}

# The service loads its database as HKLM:\Cluster, also while it waits for quorum.
$ListStopped = {
    $null = Get-Service ClusSvc -ErrorAction Stop
    $known = @(Get-ItemProperty 'HKLM:\Cluster\Nodes\*' -ErrorAction Ignore | ForEach-Object { $_.NodeName })
    $service = Get-ItemProperty 'HKLM:\SYSTEM\CurrentControlSet\Services\ClusSvc\Parameters' -ErrorAction Ignore
    $nodes = $known + "$($service.NodeNames)".Split(',') + $env:COMPUTERNAME | Where-Object { $_ } | Sort-Object -Unique
    ConvertTo-Json -Compress @{ domain = ''; nodes = @($nodes) }
}

function Find-StoppedCluster([string]$Name) {
    if (Test-ThisComputer $Name) { return & $ListStopped }
    $session = Connect-Node $Name
    try { Invoke-Command -Session $session $ListStopped } finally { Remove-PSSession $session }
}
