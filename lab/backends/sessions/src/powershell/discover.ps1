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
