#!/bin/sh
# A small server with planted defects: none of them passes, each report shows the cause, and
# `swarm`, `replay` and `shrink` run the real program.
#
# Usage: application-verdicts.sh LOOKSALIVE
set -eu
program=$1
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
needs curl curl
needs /usr/bin/python3 python3
[ -e /dev/net/tun ] || skip "/dev/net/tun is not there (modprobe tun)"

# ends CODE PATTERN COMMAND LAB DEFECTS OPTION...: it exits with the code and prints the pattern.
# shellcheck disable=SC2317 # Called by `check`.
ends() {
    wanted=$1 pattern=$2 command=$3 lab=$here/verdicts/$4.lab.yaml defects=$5
    shift 5
    exits "$wanted" "$pattern" "$command" "$lab" --var "defects=$defects" "$@"
}

# A new folder for the lab `bind`.
shared() { echo "--var=shared=$(mktemp -d "$folder/shared.XXXXXX")"; }

check "a sound server passes" ends 0 'failovers and restarts 2' run moved none
check "one that never syncs fails" ends 1 'power-off.* caused the failover of db' run store nosync
check "numbers that were there hide no loss" ends 1 '^  lost 10' run store 'nosync seed=1000'
check "the run waits for the failover of its last fault" ends 1 'partition.* caused the failover' \
    run cut-short nosync

check "one that refuses writes after a failover is inconclusive" \
    ends 2 'acknowledged between the failover' run moved stuck
check "so is one that refuses them after a restart" \
    ends 2 'acknowledged between the restart' run restarted stuck
check "and one that does not come up after a failover" \
    ends 2 'acknowledged between the failover' run unwatched hang

check "data in a shared bind is inconclusive" ends 2 'never wrote to the disk' \
    run bind nosync "$(shared)"
check "a lock file on the disk does not change that" ends 2 'only as it started' \
    run bind 'nosync lock=/srv/data/lock' "$(shared)"
check "nor does a client that never asks the server" ends 2 'only as it started' \
    run store nosync --var 'write=echo {n} >>numbers' --var 'read=cat numbers'
check "an unused bind does no harm" ends 0 ' 0 lost' run bind none "$(shared)" --var data=/srv/data

check "a server that exits fails, with its code" ends 1 'db/store on n. exited with 42' \
    run die die=42 --report "$folder/die" --html "$folder/die/page.html"
for file in run.log die/page.html die/report.json die/junit.xml; do
    check "$file has its last words" grep -q 'journal is torn' "$folder/$file"
done
check "its log is kept" grep -qr --include='output-*.log' 'journal is torn' "$folder/die"
check "one that never gets healthy shows its output" ends 1 '\| store: replaying' run die hang

check "a thaw does not restart the server" ends 0 'failovers and restarts 1$' run thaw none
check "its overlaps take one line" test "$(grep -c '^exempted' "$folder/run.log")" = 1

check "swarm clears a sound server" ends 0 '^2 seeds, 0 failed, 0 inconclusive' \
    swarm store none --seeds 2 --for 1m
check "swarm finds lost writes" ends 1 'no-lost-ack' swarm store nosync --seeds 1 --for 1m
check "replay runs the real server" ends 1 '^  lost ' replay random nosync --seed 1
check "shrink leaves at most two faults" ends 1 '^[12] of [4-9] acts are needed' \
    shrink random nosync --seed 1
only=$(grep -o -e '--only=.*' "$folder/run.log" || true)
check "they still lose writes" ends 1 '^  lost ' replay random nosync --seed 1 "$only"
nothing_is_left
finish "$failed"
