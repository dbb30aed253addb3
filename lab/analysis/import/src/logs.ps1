# Gathers the logs of the last $hours of these nodes for `looksalive why`, and returns the path of a
# temporary zip: cluster.log, events as XML, and the ERRORLOG of each SQL Server on this machine.
function Get-LooksaliveLog([double]$hours, [string[]]$nodes, [scriptblock]$onError) {
    $ErrorActionPreference = 'Stop'
    $ProgressPreference = 'SilentlyContinue'
    $since = (Get-Date).AddHours(-$hours)
    $folder = Join-Path ([IO.Path]::GetTempPath()) "looksalive-$([guid]::NewGuid())"
    $null = New-Item -ItemType Directory $folder
    function Attempt($what, $get) { try { $null = & $get } catch { & $onError "${what}: $_" } }
    try {
        foreach ($node in $nodes) {
            Attempt "the cluster log of $node" {
                Get-ClusterLog -Node $node -TimeSpan ([Math]::Ceiling($hours * 60)) -Destination $folder
            }
            $at = @{}
            if ($node -ne $env:COMPUTERNAME) { $at.ComputerName = $node }
            Attempt "the System log of $node" {
                $wanted = 'FailoverClustering|Service Control Manager|Kernel-Power|^(EventLog|User32|disk)$'
                try {
                    Get-WinEvent @at -FilterHashtable @{ LogName = 'System'; StartTime = $since } |
                        Where-Object { $_.ProviderName -match $wanted } | ForEach-Object { $_.ToXml() } |
                        Set-Content (Join-Path $folder "${node}_System.xml") -Encoding UTF8
                } catch { if ($_.FullyQualifiedErrorId -notlike 'NoMatchingEventsFound*') { throw } }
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
    } finally {
        Remove-Item $folder -Recurse -Force -ErrorAction Ignore
    }
}
