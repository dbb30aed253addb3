# Gathers the logs of the last $hours of these nodes for `looksalive why`, and returns the path of a
# temporary zip: cluster.log, events as XML, and the ERRORLOG of each SQL Server on this machine.
function Get-LooksaliveLog([double]$hours, [string[]]$nodes, [scriptblock]$onError) {
    $ErrorActionPreference = 'Stop'
    $ProgressPreference = 'SilentlyContinue'
    $since = (Get-Date).AddHours(-$hours)
    $folder = Join-Path ([IO.Path]::GetTempPath()) "looksalive-$([guid]::NewGuid())"
    $null = New-Item -ItemType Directory $folder
    function Attempt($what, $get) { try { $null = & $get } catch { & $onError "${what}: $_" } }
    # Writes events of $node. Only the node can turn the values of a driver's error into its message.
    function Save($log, $isWanted, $filter = @{}) {
        Attempt "the $log log of $node" {
            try {
                Get-WinEvent @at -FilterHashtable (@{ LogName = $log; StartTime = $since } + $filter) |
                    Where-Object $isWanted | ForEach-Object {
                        $text = if ($_.Level -in 1..3) { [Security.SecurityElement]::Escape("$($_.Message)") }
                        $_.ToXml().Replace('</Event>', "<RenderingInfo><Message>$text</Message></RenderingInfo></Event>")
                    } | Set-Content (Join-Path $folder "${node}_$($log.Replace('/', '-')).xml") -Encoding UTF8
            } catch { if ($_.FullyQualifiedErrorId -notmatch '^NoMatching(Events|Logs)Found') { throw } }
        }
    }
    try {
        foreach ($node in $nodes) {
            $at = @{}
            if ($node -ne $env:COMPUTERNAME) { $at.ComputerName = $node }
            Attempt "the cluster log of $node" {
                try {
                    Get-ClusterLog -Node $node -TimeSpan ([Math]::Ceiling($hours * 60)) -Destination $folder
                } catch {
                    # Its rows come from this channel, which needs no cluster service. Their ids differ by release.
                    Save 'Microsoft-Windows-FailoverClustering/Diagnostic' { $true }
                    throw
                }
            }
            # Drivers of disks and adapters have any name, so all errors and warnings are taken.
            $wanted = 'FailoverClustering|Service Control Manager|Kernel-Power|SystemErrorReporting|Hyper-V-High|' +
                '^(EventLog|User32|disk|mpio|iScsiPrt)$|Ntfs|NDIS'
            Save System { $_.Level -in 1..3 -or $_.ProviderName -match $wanted }
            Save Application { $_.ProviderName -eq 'Application Error' } @{ Id = 1000 }
            foreach ($part in 'High-Availability', 'VMMS', 'Worker') {
                Save "Microsoft-Windows-Hyper-V-$part-Admin" { $_.ProviderName -like "*$part" } @{ Level = 1..3 }
            }
        }
        $instances = 'HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\*\MSSQLServer\Parameters'
        foreach ($instance in @(Get-ItemProperty $instances -ErrorAction Ignore)) {
            $name = $instance.PSParentPath -replace '.*\\([^\\]+)\\MSSQLServer$', '$1'
            $paths = $instance.PSObject.Properties | Where-Object { "$($_.Value)" -clike '-e*' }
            foreach ($path in $paths) {
                Attempt "the ERRORLOG of $name" {
                    Get-Item "$($path.Value.Substring(2))*" | Where-Object { $_.LastWriteTime -ge $since } |
                        Copy-Item -Destination { Join-Path $folder "${env:COMPUTERNAME}_${name}_$($_.Name)" }
                }
            }
        }
        Add-Type -AssemblyName System.IO.Compression.FileSystem
        [IO.Compression.ZipFile]::CreateFromDirectory($folder, "$folder.zip")
        "$folder.zip"
    } catch {
        Remove-Item -LiteralPath "$folder.zip" -ErrorAction Ignore
        throw
    } finally {
        Remove-Item -LiteralPath $folder -Recurse -Force -ErrorAction Ignore
    }
}
