#!/bin/sh
# A cluster shared volume as a folder on every node, judged by the kernel, coreutils and SQLite.
# Needs root, FUSE and loop devices.
#
# Usage: shared-volumes.sh LOOKSALIVE BACKEND PART...
#   files      what programs see, also while the coordinator moves and fails
#   timeout    I/O fails when no coordinator comes
#   sqlite     the shipped lab in ROUNDS (default 5) rounds of four failovers, and its control
#   benchmark  sequential writes of another node against those of the coordinator
#   small      small files with syncs against the same on a plain mounted disk
# shellcheck disable=SC2317,SC2016 # Parts are called by name; nodes expand their own commands.
set -eu
program=$1
backend=$2
shift 2
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
if [ "$backend" = docker ]; then
    # shellcheck source=conformance/suites/common/with-docker.sh
    . "$here/../common/with-docker.sh"
fi

on() { "$program" exec "$1" -- sh -ec "cd /srv/shared; $2"; }
not() { ! "$@"; }

start() {
    "$program" up --wait --backend "$backend" "$here/shared-volume.lab.yaml"
    "$program" expect '{ group: volume, is: online, node: n1, within: 1m }'
    for node in n1 n2 n3; do within 30 on "$node" ls; done
}

part_files() {
    start
    on n2 'mkdir d; cd d; seq 200 | xargs touch; seq 99999 >new; mv new 1; ln -s d/1 ../link
        chmod 604 1; touch -d @1000 1'
    # From outside, because containers lack the capability for it.
    chown 7:8 "$LOOKSALIVE_STATE"/*/mounts/n2/ClusterStorage/Volume1/d/1
    check "another node sees content, names and attributes" on n3 'seq 99999 | cmp - link
        test "$(ls d | wc -l) $(stat -c "%a %u %g %Y" d/1)" = "200 604 7 8 1000"'
    check "a directory with files stays" not on n1 'rmdir d'
    check "a tree is removed" on n1 'rm -r d link; test -z "$(ls)"'
    append='for n in $(seq 50); do echo $n >>log; done'
    on n2 "$append" &
    on n3 "$append"
    wait $!
    check "appends of two nodes do not overwrite each other" on n1 'test "$(wc -l <log)" = 100'

    on n2 'exec 8>open; flock 8; echo before >&8
        until [ -e go ]; do sleep 0.2; done; echo after >&8; sync open' &
    holder=$!
    within 30 on n3 'test -s open'
    check "a lock holds on another node" not on n3 'flock -w 0.3 open true'
    "$program" cluster move volume n3 --wait 60
    "$program" cluster move volume n1 --wait 60
    on n3 'echo kept >survivor'
    on n1 'echo kept >synced; sync synced; echo lost >unsynced'
    "$program" fault '{ node: n1, do: power-off }'
    check "I/O waits for the next coordinator" on n3 'grep kept synced'
    check "what a surviving node had not synced is there" on n2 'grep kept survivor'
    check "what the lost node had not synced is gone" on n2 'test -e unsynced -a ! -s unsynced'
    check "the lock still holds" not on n3 'flock -n open true'
    check "the open file stayed valid, and a waiter gets its lock" on n3 'touch go
        test "$(flock open xargs -a open)" = "before after"'
    wait "$holder"
    "$program" heal
    check "a node that returns has the folder" within 60 on n1 'grep after open'
    kill -KILL "$(cat "$LOOKSALIVE_STATE"/*/lock)"
    "$program" gc
    check "gc unmounts it" test "$(grep -c " $LOOKSALIVE_STATE/" /proc/mounts)" = 0
    "$program" down --all
}

part_timeout() {
    start
    "$program" fault '{ array: san, do: power-off }'
    check "I/O fails without a coordinator" not on n2 'mkdir never'
    "$program" events >"$folder/events"
    check "the node has logged event 5120" grep 'n2 .*\[5120\]' "$folder/events"
    "$program" down
}

part_sqlite() {
    needs curl curl
    needs python3 python3
    check "SQLite loses nothing and stays intact" \
        play 0 sqlite "rounds=${ROUNDS:-5}" synchronous=full
    grep '^workload .* acknowledged, ' "$folder/run.log" || true
    check "without syncs it fails" play 1 sqlite "rounds=${ROUNDS:-5}" synchronous=off
    check "and names the lost rows" grep -E '^  lost [0-9].* acknowledged at ' "$folder/run.log"
    grep '^workload .* acknowledged, ' "$folder/run.log" || true
}

part_benchmark() {
    start
    for node in n1 n2 n1 n2 n1 n2; do
        on "$node" 'LC_ALL=C dd if=/dev/zero of=big bs=1M count=256 conv=fsync 2>&1; rm big' |
            sed -n "s/.* copied, \([0-9.]*\) s.*/$node \1/p"
    done | awk '{ s[$1] += $2 } END {
        printf "coordinator %.0f MiB/s, other node %.0f MiB/s, ratio %.2f\n",
            768 / s["n1"], 768 / s["n2"], s["n1"] / s["n2"] }'
    "$program" down
}

part_small() {
    needs /usr/bin/python3 python3
    start
    "$program" expect '{ group: plain, is: online, node: n2, within: 1m }'
    cp "$here/small-files.py" "$LOOKSALIVE_STATE"/*/mounts/n2/ClusterStorage/Volume1
    for _ in 1 2 3; do
        echo "$(on n2 './small-files.py /srv/plain') $(on n2 './small-files.py .')"
    done | awk '{ plain += $1 / 3; shared += $2 / 3 } END {
        printf "plain disk %.0f files/s, shared volume %.0f, ratio %.2f; the limit is 0.2\n",
            plain, shared, shared / plain
        exit shared / plain < 0.2 }' || failed=1
    "$program" down
}

for part; do "part_$part"; done
nothing_is_left
finish "$failed"
