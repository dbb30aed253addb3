# With $LooksaliveHours set, the logs of so many hours go into cluster-logs.zip.
if ($LooksaliveHours -and "$($ExecutionContext.SessionState.LanguageMode)" -ne 'FullLanguage') {
    Write-Warning ('No logs were gathered: constrained language cannot export events or write a zip. Run ' +
        '`Get-ClusterLog -Destination .` and `wevtutil epl System System.evtx`, and give those files to `why`.')
} elseif ($LooksaliveHours) {
    $members = @(try { Get-ClusterNode -ErrorAction Stop | ForEach-Object { $_.Name } } catch { $env:COMPUTERNAME })
    $zip = Get-LooksaliveLog $LooksaliveHours $members { Write-Warning $args[0] }
    Move-Item -LiteralPath $zip cluster-logs.zip -Force
}
