#!/bin/sh
# The cases on built-in types, with a spare address, name and disk of a lab that stands in for a
# cluster of Windows.
#
#   conformance/suites/subjects/subject-spare.sh PROGRAM
#
# Needs what stand-in.sh says.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
speed=2 size=2
. "$here/stand-in.sh"
bring_up "$here/roles/spare.yaml"

ask() { "$program" pwsh -- -NoProfile -Command "$1"; }
state() { ask 'Get-ClusterResource | Sort-Object Name | Format-Table Name, State, OwnerGroup'; }
is_as_before() { state | diff "$folder/before" - && is_clean; }
# spare ADDRESS NAME
spare() {
    may 'read, own-groups'
    echo "spare: { address: $1, name: $2, disk: $disk }" >>"$folder/cluster.yaml"
}

check "without spares no case applies" says 2 'in .spare.' conformance run built-in/
disk=$(ask '(Get-ClusterAvailableDisk | Add-ClusterDisk | Start-ClusterResource).Name')
state >"$folder/before"
spare 10.93.1.150 LATEST
check "all four pass" says 0 'ok. 4 passed' conformance run built-in/ --format text
cat "$folder/said"
check "they have left nothing" is_as_before
plant damage-unnoticed@srv2 used-disk
check "damage that one node misses" says 1 'srv2.*not found damaged' conformance run built-in/ip
check "a disk with a file" says 2 'has orders.mdf' conformance run built-in/physical-disk
plant
spare 10.93.1.100 LATEST
check "an address in use" says 2 'is in use' conformance run built-in/ip
spare 10.93.1.150 srv2
check "a name in use" says 2 'is in use' conformance run built-in/network-name
"$program" fault '{ lun: san/data, do: unreachable, from: srv2 }'
check "a disk that one node lacks" says 1 'srv2.*not online' conformance run built-in/physical-disk
check "nothing is left" is_as_before
[ "$failed" = 0 ]
