#!/bin/sh
# A ticket in a simulated lab is solved with cmdlets, and a course builds its cluster.
#
# Usage: ticket.sh LOOKSALIVE [WINDOWS-PROGRAM ITS-LABS-FOLDER]
# With those, the lab runs in looksalive.exe, and the shell is limited as on Windows.
# shellcheck disable=SC2016 # PowerShell expands these.
set -eu
program=$1 keeper=${2:-$1}
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"
needs pwsh 'PowerShell 7'
export LOOKSALIVE_STATE="${3:-$folder/labs}"
trap '"$keeper" down --all; cleanup' EXIT

repair='$ErrorActionPreference = "Stop"
    if ((Get-ClusterOwnerNode -Resource data).OwnerNodes.Count -ne 1) { exit 1 }
    Set-ClusterOwnerNode -Resource data -Owners n1, n2
    Start-ClusterGroup FS1'
"$keeper" up ticket-1 --speed 10
"$keeper" lessons check | grep '^not solved'
if [ $# = 1 ]; then
    "$program" pwsh -- -Command "$repair"
else
    read -r port secret <"$(echo "$LOOKSALIVE_STATE"/*/lab.sock)" || true
    echo "a client without the secret gets no answer"
    answer=$(bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0"; printf "%s\n{}\n" "$1" >&3; cat <&3' \
        "$port" "x${secret#?}" 2>/dev/null) || true
    [ -z "$answer" ]
    mkdir -p "$folder/real/FailoverClusters"
    echo 'function Get-RealCluster {}' >"$folder/real/FailoverClusters/FailoverClusters.psm1"
    COMPUTERNAME=n2 LOOKSALIVE_CLUSTER_ONLY=1 PSModulePath=$folder/real pwsh -NoProfile -Command \
        ". '$("$program" pwsh --path)/../LabWindows/import.ps1'; $repair
        if (Get-Command Get-RealCluster -ErrorAction Ignore) { exit 1 }; exit 0"
fi
"$keeper" lessons check
"$keeper" down

# solves TICKET SCRIPT
solves() {
    "$program" pwsh -- -Command "\$ErrorActionPreference = 'Stop'; $2"
    "$keeper" lessons check "$1"
    "$keeper" down
}
if [ $# = 1 ]; then
    "$keeper" up ticket-4 --speed 10
    solves ticket-4 'Set-ClusterQuorum -CloudWitness -AccountName any
        Set-ClusterQuorum -FileShareWitness \\dc\witness'
    "$keeper" up ticket-11 --speed 10
    solves ticket-11 'Repair-ClusterNameAccount; Start-ClusterResource "Cluster Name"
        Resume-ClusterNode HV1'
    "$keeper" up ticket-7 --speed 10
    LOOKSALIVE_CLUSTER_ONLY=1 pwsh -NoProfile -Command \
        ". '$("$program" pwsh --path)/../LabWindows/import.ps1'
        exit [int]((Get-ADComputer FS1 | Disable-ADAccount -PassThru).Enabled -ne \$false)"
    solves ticket-7 'Update-ClusterNetworkNameResource fs-name -ErrorAction Ignore
        if ((Get-ADComputer FS1).Enabled) { exit 1 }
        Get-ADComputer FS1 | Enable-ADAccount; Start-ClusterGroup FS1'
fi

if [ $# != 1 ]; then
    "$program" import "$(dirname "$0")/../../../fixtures/listings/one-possible-owner.txt" \
        >"$folder/real.lab.yaml"
    "$keeper" up "$folder/real.lab.yaml"
    "$keeper" pwsh 2>&1 | grep 'this lab was imported'
    "$keeper" down
fi

"$keeper" up two-node-disk-witness --backend sim --speed 50
"$keeper" cluster move fs1 --to n2
"$keeper" fault n2 power-off
"$keeper" expect '{ role: fs1, is: online, node: n1, within: 3m }'
"$keeper" heal
"$keeper" expect '{ node: all, is: up, within: 5m }'
"$keeper" down
[ ! -e "$LOOKSALIVE_STATE" ]

[ $# != 1 ] || "$program" pwsh -- -Command '$ErrorActionPreference = "Stop"
    New-Cluster -Name CLASS -Node srv2 -StaticAddress 10.7.0.125
    Add-ClusterNode -Name srv1
    Set-ClusterQuorum -DiskWitness "Cluster Disk 3"
    if (@(Get-ClusterNode).Count -ne 2) { exit 1 }'
