#!/bin/sh
# The commands that `why` prints for a broken ticket, from only its logs and its listing, bring the
# service back when they are run as printed.
#
# Usage: recovery.sh LOOKSALIVE
# shellcheck disable=SC2016 # PowerShell expands these.
set -eu
program=$1
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"
needs pwsh 'PowerShell 7'
export LOOKSALIVE_STATE="$folder/labs"
trap '"$program" down --all; cleanup' EXIT

# recovers TICKET EXPECTATION. The nodes of a ticket stay off, so the steps that start them fail,
# and the alternatives have to do it.
recovers() {
    files=$folder/$1
    mkdir "$files"
    "$program" up "$1" --speed 20
    "$program" cluster snapshot >"$files/cluster.json" || rm "$files/cluster.json"
    FILES=$files "$program" pwsh -- -Command \
        'Get-ClusterLog -Destination $env:FILES -ErrorAction Continue | Out-Null; exit 0'
    "$program" why "$files" --format json >"$files.json"
    FILES=$files "$program" pwsh -- -Command '
        $steps = (Get-Content -Raw "$env:FILES.json" | ConvertFrom-Json).recovery.steps
        foreach ($line in $steps.commands) {
            Write-Host "> $line"
            try { Invoke-Expression $line | Out-Null } catch { Write-Host $_ }
        }
        exit 0'
    "$program" expect "$2"
    "$program" down
}

for ticket in ticket-1 ticket-2 ticket-7 ticket-12; do
    recovers $ticket '{ role: FS1, is: online, within: 5m }'
done
recovers ticket-4 '{ witness: online, within: 2m }'
recovers ticket-6 '{ node: all, is: up, within: 2m }'
recovers ticket-10 '{ replica: AG1/ag, node: SQL1, is: synchronized, within: 2m }'
recovers ticket-13 '{ node: n2, is: paused, within: 2m }'
