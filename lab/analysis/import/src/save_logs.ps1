# With $LooksaliveHours set, the logs of so many hours go into cluster-logs.zip.
if ($LooksaliveHours) {
    $members = @(try { Get-ClusterNode -ErrorAction Stop | ForEach-Object { $_.Name } } catch { $env:COMPUTERNAME })
    $bytes = Get-LooksaliveLog $LooksaliveHours $members { Write-Warning $args[0] }
    [IO.File]::WriteAllBytes((Join-Path (Get-Location).ProviderPath 'cluster-logs.zip'), $bytes)
}
