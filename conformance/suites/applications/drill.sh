#!/bin/sh
# The step `drill` against a server with planted flaws, and against its sound twins.
#
# Usage: drill.sh LOOKSALIVE BACKEND PART...
#   states    crash states find a flaw, and the kept state fails again
#   rounds    rounds find a flaw, and a run that risked nothing is inconclusive
#   own       a machine's own disk loses unsynced writes, and data beside it is inconclusive
#   life      flaws of the first start and of the recovery; reports name the round
#   checks    a sound server, a register, a checkpoint, a check on crash states, and a hang
#   replicas  etcd, and a role with only a file share
#   flaws     one whole drill for each row of flaws.tsv, or for those that match ONLY; with
#             SHARD=I/N for every Nth of them
#   slow      rounds find a mishandled sync error also when each write takes 600 ms
#   stop      nothing is left of a drill after Ctrl-C, or after kill -9 and gc
# shellcheck disable=SC2317 # Parts are called by name.
set -eu
program=$1
backend=$2
shift 2
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
needs curl curl
needs /usr/bin/python3 python3
[ -e /dev/net/tun ] || skip "/dev/net/tun is not there (modprobe tun)"
if [ "$backend" = docker ]; then
    # shellcheck source=conformance/suites/common/with-docker.sh
    . "$here/../common/with-docker.sh"
fi
labs=$here/flaws

# ends CODE PATTERN COMMAND LAB DESIGN FLAW OPTION...: it exits with the code, and prints the
# pattern.
ends() {
    wanted=$1 pattern=$2 command=$3 lab=$labs/$4.lab.yaml design=$5 flaw=$6
    shift 6
    exits "$wanted" "$pattern" "$command" "$lab" --backend "$backend" \
        --var "design=$design" --var "flaw=$flaw" "$@"
}

part_states() {
    kept=$folder/report/crash-state
    check "a sound server recovers from its crash states" \
        ends 0 '9 states were tested' run short rename none
    check "one that does not sync its directory loses a write" \
        ends 1 'on crash state [0-9]+, it lacks' run short rename no-directory-sync \
        --report "$folder/report"
    check "the report has the command that replays it" \
        grep -q -e "looksalive replay .* --crash-state $kept" "$folder/run.log"
    check "and the history" grep -q '"op":"read"' "$folder/report/history-numbers.ndjson"
    check "the kept state fails again" \
        ends 1 'on crash state 1, it lacks' replay short rename no-directory-sync \
        --crash-state "$kept"
    tar -xzf "$checkout/fixtures/released/crash-state-1.tar.gz" -C "$folder"
    check "and so does one of format 1" \
        ends 1 'on crash state 1, it lacks' replay short rename no-directory-sync \
        --crash-state "$folder/crash-state"
}

part_rounds() {
    check "a sound server survives failing writes and a second crash" \
        ends 0 ' 0 lost' run last-rounds log none
    check "one that ignores a failed sync loses writes" \
        ends 1 '^  lost [0-9]' run last-rounds log ignores-sync-error
    check "a run that risked nothing is inconclusive" \
        ends 2 'no unsynced write could have been lost' run bystander log no-sync
}

part_own() {
    check "a replica that does not recover fails" exits 1 'replica is unhealthy' \
        run "$labs/replica.lab.yaml" --backend "$backend"
    check "synced writes survive on a node's own disk" ends 0 ' 0 lost' run own-disk register none
    check "unsynced ones do not" ends 1 '^  lost [0-9]' run own-disk register no-sync
    check "nor in a named directory" \
        ends 1 '^  lost [0-9]' run own-disk no-lost-ack no-sync --var data=/srv/named
    check "data elsewhere is inconclusive" \
        ends 2 '/opt/bank/bank.db on bank' run own-disk no-lost-ack no-sync --var data=/opt/bank
}

part_life() {
    check "a flaw of the first start is found" \
        ends 1 'during the first start' run bank no-lost-ack first-start
    check "the check blames the round that broke it" \
        ends 1 '^at .* round 1 .power-off.: failed' run bank no-lost-ack recovery \
        --report "$folder/life"
    check "JUnit has one case for that round" \
        test "$(grep -c '<testcase.*round 1' "$folder/life/junit.xml")" = 1
    check "a slow recovery fails, although no node was down" \
        ends 1 'recovery took longer' run one-round no-lost-ack slow-restart
}

part_checks() {
    for design in no-lost-ack register; do
        check "a sound server passes $design" ends 0 'first start. and' run bank "$design" none
    done
    check "a flaw of a checkpoint is found" ends 1 'id is damaged' run bank no-lost-ack checkpoint
    check "a split transaction fails the check" \
        ends 1 'returned error: 500' run bank no-lost-ack two-commits
    check "a server that hangs shows its output" \
        ends 1 'waiting for a lock' run bank no-lost-ack hangs
    check "a quick recovery passes" ends 0 'preempt.: passed' run one-round no-lost-ack none
    check "a slow move fails" \
        ends 1 'recovery took longer' run one-round no-lost-ack slow-restart --var round=move
    check "a server that is restarted for ever fails" \
        ends 1 'preempt.: failed' run one-round no-lost-ack no-restart
}

part_replicas() {
    needs etcd etcd-server
    needs etcdctl etcd-client
    needs smbclient smbclient
    check "etcd loses nothing" exits 0 'all-power-off.: passed' run etcd --backend "$backend"
    check "without syncs it fails" exits 1 'power-off.: failed' run etcd --backend "$backend" \
        --var options=--unsafe-no-fsync
    check "a file share loses nothing" \
        exits 0 ' 0 lost' run "$labs/share.lab.yaml" --backend "$backend"
}

part_flaws() {
    grep -v '^#' "$labs/flaws.tsv" | grep -E "${ONLY:-.}" |
        awk -v shard="${SHARD:-1/1}" 'split(shard, it, "/") && NR % it[2] == it[1] - 1' \
            >"$folder/rows"
    check "there are flaws to test" test -s "$folder/rows"
    while read -r design flaw code <&3; do
        check "$design with $flaw ends with $code" \
            ends "$code" '^verdict' run flaws "$design" "$flaw"
        grep -E '^  lost|^  at |on crash state|^verdict' "$folder/run.log" | sed -n '1p; $p' | uniq
    done 3<"$folder/rows"
}

part_slow() {
    for flaw in ignores-sync-error retries-sync; do
        check "a slow client finds $flaw" \
            ends 1 '^  lost [0-9]' run last-rounds log "$flaw" --var 'delay=sleep 0.6'
    done
}

# Prints the loop devices that have a file of this suite's labs.
loops() { grep -l "$LOOKSALIVE_STATE/" /sys/block/loop*/loop/backing_file 2>/dev/null; }
has_state() { loops | xargs grep -q '\.state'; }
has_no_loop() { ! loops; }

part_stop() {
    for way in INT KILL; do
        # A shell starts its background commands with SIGINT ignored.
        env --default-signal=INT "$program" run --backend "$backend" "$labs/short.lab.yaml" \
            >"$folder/run.log" 2>&1 &
        check "a crash state is mounted" within 120 has_state
        kill "-$way" $!
        wait $! || true
        [ "$way" = INT ] || "$program" gc
        check "no loop device is left after SIG$way" within 10 has_no_loop
        nothing_is_left
    done
}

for part; do "part_$part"; done
nothing_is_left
finish "$failed"
