# Programs that stop services and machines. The suite has put recording stand-ins of the host's
# programs on the PATH, and fails if one of them is called.
. "$PSScriptRoot/common.ps1"
'Power'
if (-not (guarded)) { '  FAILED  a command that stops a machine is not ours'; exit 1 }
function booted([string]$Node) {
    (Get-CimInstance Win32_OperatingSystem -ComputerName $Node -ErrorAction Ignore).LastBootUpTime
}
function restarts([string]$Node, [scriptblock]$Does) {
    $before = booted $Node
    $null = & $Does
    soon { (booted $Node) -gt $before -and (Get-Cluster $Node -ErrorAction Ignore) } 60
}

it 'stops and starts the service with net and sc' {
    $null = sc.exe \\n3 stop clussvc
    $query = sc \\n3 query clussvc
    $again = Invoke-Command n3 { net stop clussvc 2>$null; $LASTEXITCODE }
    $null = Invoke-Command n3 { net start clussvc /pq }
    "$query" -match '1  STOPPED' -and $again -eq 2 -and
    (soon { (Get-ClusterNode n3).State -eq 'Up' } 120)
}
it 'does nothing for options that it does not know, or with WhatIf' {
    $before = booted n1
    $codes = { shutdown /? }, { shutdown /a }, { shutdown /r /m \\n9 }, { systemctl stop x } |
        ForEach-Object { & $_ 2>$null; [bool]$LASTEXITCODE }
    $WhatIfPreference = $true
    Restart-Computer
    (booted n1) -eq $before -and (same "$codes" 'True True True True')
}
it 'restarts a node with shutdown.exe, which breaks its sessions' {
    $session = New-PSSession n2
    (restarts n2 { shutdown.exe /r /t 0 /f /m \\n2 }) -and $session.State -eq 'Broken'
}
it 'restarts the node of a shell that reads its commands from standard input' {
    restarts n3 {
        'if ((Get-Command reboot).Source -eq "LabWindows") { reboot }' |
            & $env:LOOKSALIVE pwsh --node n3 -- -NoProfile -Command -
    }
}
it 'restarts a node when another program starts shutdown' {
    restarts n2 { Invoke-Command n2 { sh -c 'shutdown -r now' } }
}
it 'has the stand-in in place of every program that stops this computer' {
    $standIn = Get-Content -Raw "$env:LOOKSALIVE_MODULES/LabWindows/program.sh"
    $names = 'shutdown', 'reboot', 'poweroff', 'halt', 'systemctl', 'init', 'telinit'
    $real = '/sbin', '/usr/sbin', '/bin', '/usr/bin' | ForEach-Object -Parallel {
        foreach ($name in $using:names) {
            if ((Test-Path "$_/$name") -and (Get-Content -Raw "$_/$name") -ne $using:standIn) {
                "$_/$name"
            }
        }
    }
    same "$real" ''
}
it 'does not start a shell that it cannot protect, unless it is told to' {
    $without = 'echo 0 >/proc/sys/user/max_user_namespaces; ' +
        'exec setpriv --bounding-set=-all --inh-caps=-all "$LOOKSALIVE" pwsh "$@" -- -c "exit 7"'
    $codes = foreach ($flag in '--node=n1', '--unprotected') {
        unshare --user --map-root-user sh -c $without sh $flag 2>$null
        $LASTEXITCODE
    }
    same "$codes" '3 7'
}
it 'has our Restart-Computer in a job' {
    same (Start-Job { (Get-Command Restart-Computer).Source } | Receive-Job -Wait) LabWindows
}
done
