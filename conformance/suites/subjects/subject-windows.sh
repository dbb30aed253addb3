#!/bin/sh
# A lab on `local`, behind a real OpenSSH server on loopback, is judged as a cluster of Windows: its
# verdicts equal those of the subject `local`, and it is not harmed.
#
#   subject-windows.sh [PROGRAM]              a sample, and the guards
#   subject-windows.sh PROGRAM all            every case that applies: hours
#   subject-windows.sh PROGRAM 3/disk/1 ...   those of nodes/witness/networks
#
# SPEED is how fast the lab's clocks run, CASES a filter. Needs what with-powershell.sh and
# with-sshd.sh say. Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
speed=${SPEED:-2}
. "$here/stand-in.sh"

if [ $# -gt 1 ]; then
    shift
    [ "$1" != all ] || set -- $(cat "$here/shapes")
    for shape; do
        echo "nodes/witness/networks $shape"
        stand_in $(echo "$shape" | tr / ' ')
        agree "${CASES:-/}" || failed=1
        "$program" down stand-in
    done
    exit "$failed"
fi

state() {
    "$program" cluster list group | awk '{ print $1, $2 }'
    "$program" cluster show cluster | grep DynamicQuorum
    leftovers
}
is_as_before() {
    state | diff "$folder/before" - && soon all_up
}
# Its sixth change is the rule that cuts the network.
is_killed() {
    ! LOOKSALIVE_DIE_AT_DEED=6+ "$program" conformance run never-two-owners \
        --subject "$folder/cluster.yaml" && ls "$STAND_IN"/rules-*
}
is_interrupted() {
    "$program" conformance run a-script-that-hangs-is-failed --subject "$folder/cluster.yaml" \
        --report "$folder/interrupted" &
    soon grep -qs 'Alive hang;' "$folder/interrupted/transcript.ndjson" && kill -TERM $! &&
        { wait $! || [ $? = 130 ]; } && is_as_before
}

stand_in 2 none 1
check "a dry run prints the commands" \
    says 0 'srv2: .*New-NetFirewallRule.*-LocalPort 3343' conformance run never-two-owners --dry-run
may read
check "without leave a case does not apply" \
    says 2 'needs `own-groups`' conformance run never-two-owners
may "$everything"
"$program" cluster create payroll >/dev/null
check "a cluster with a role is refused" says 3 'it has payroll' conformance run never-two-owners
check "nothing was made so far" test -z "$("$program" events | grep la-app)"
may "$everything, disturb-roles"
state >"$folder/before"
for case in groups/state-follows restart/one-restart-by-default quorum/never-two-owners; do
    check "$case as on local" agree "$case"
done
check "the cases have left nothing" is_as_before
check "an interrupted run takes all back" is_interrupted
check "its transcript ends with the rollback" \
    grep -q Uninstall-Recorder "$folder/interrupted/transcript.ndjson"
check "a run is killed while the network is cut" is_killed
check "gc takes it back" says 0 Remove-NetFirewallRule gc
check "the killed run has left nothing" is_as_before
exit "$failed"
