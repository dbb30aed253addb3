#!/bin/sh
# The same failure on corosync with pacemaker and on looksalive: three nodes, one dummy resource,
# everything on the owner's node killed at once, detection set to one second. Prints how long until
# the resource runs elsewhere, and the ratio. Figures, no verdict: they belong to a machine.
#
# Six runs take three minutes.
#
# Usage: pacemaker.sh LOOKSALIVE [RUNS]. Needs root, corosync and pacemaker; each of their nodes is
# a set of namespaces of its own, and nothing is left of them.
set -eu
program=$1
runs=${2:-6}
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../common/common.sh"
. "$here/measured.sh"
nodes="p1 p2 p3"
. "$here/../common/with-pacemaker.sh"
state=/run/resource-agents/Dummy-dummy.state

runs_dummy() {
    [ -s "$folder/$1.pid" ] && [ -e "/proc/$(cat "$folder/$1.pid")/root$state" ]
}

# owner_within SECONDS: prints the node that runs the resource.
owner_within() {
    left=$(($1 * 200))
    while [ "$left" -gt 0 ]; do
        for node in $nodes; do
            if runs_dummy "$node"; then
                echo "$node"
                return
            fi
        done
        left=$((left - 1))
        sleep 0.005
    done
    echo "the resource runs nowhere after $1 s" >&2
    tail -n 20 "$folder"/p?.log >&2
    exit 1
}

: >"$folder/theirs"
run=0
while [ "$run" -lt "$runs" ]; do
    run=$((run + 1))
    form >/dev/null
    on p1 cibadmin --create --scope resources --xml-text \
        '<primitive id="dummy" class="ocf" provider="heartbeat" type="Dummy"/>'
    owner=$(owner_within 30)
    sleep 3
    began=$(now)
    kill_node "$owner"
    owner_within 60 >"$folder/owner"
    echo $(($(now) - began)) | tee -a "$folder/theirs" | sed "s/^/pacemaker run $run: /; s/$/ ms/"
    take_down
done
theirs=$(median <"$folder/theirs")

"$program" bench failover "$lab" --runs "$runs" >"$folder/ours"
cat "$folder/ours"
total() {
    awk -v group="$1" '$1 == group && $2 == "total" { print $5 }' "$folder/ours"
}
for group in app fs1; do
    awk -v group="$group" -v ours="$(total "$group")" -v theirs="$theirs" 'BEGIN {
        printf "%s: looksalive %.0f ms, pacemaker %.0f ms, ratio %.2f; ", group, ours, theirs,
            ours / theirs
        printf "beyond a detection of one second %.0f ms and %.0f ms\n", ours - 1000, theirs - 1000
    }'
done
