#!/bin/sh
# A lab is found, audited and tested by PowerShell remoting, without a subject file: from a
# workstation and from one of its nodes.
#
#   conformance/suites/subjects/subject-remoting.sh [PROGRAM [CLIENT]]
#
# CLIENT is the looksalive that is tested, if that is the one for Windows; see windows.sh. CASES is
# a filter for the safe profile. Needs what
# subjects/stand-in.sh says. Exit code: 0 when all is as it should be, 1 otherwise, 77 when it
# cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
# Without a subject file, nothing tells the program that clocks run fast.
speed=1
. "$here/stand-in.sh"
stand_in 2 share 1

workstation "${2:-$program}"
on_node=--cluster=.
[ $# -lt 2 ] || on_node=--subject=local

# diagnoses FAULT PATTERN
diagnoses() {
    plant "$1"
    check "doctor has the fix for $1" prints 3 "$2" doctor --cluster srv1
    plant
}
is_untouched() {
    ! "$program" events | grep la-
}
# answers WORD CODE: types a word at the question.
answers() {
    python3 "$here/answer.py" "$1" "$2" \
        "$client" conformance run state-follows --cluster srv1
}
# A shell starts background jobs with SIGINT ignored, and Wine starts a second process.
is_interrupted() {
    setsid env --default-signal=INT "$client" conformance run a-script-that-hangs-is-failed \
        --cluster srv1 --yes --report "$folder/interrupted" &
    soon grep -qs 'Alive hang;' "$folder/interrupted/transcript.ndjson" && kill -INT "-$!" &&
        { wait $! && false || [ $? = 130 ]; } &&
        grep -q Uninstall-Recorder "$folder/interrupted/transcript.ndjson"
}
is_killed() {
    ! LOOKSALIVE_DIE_AT_DEED=2+ "$client" conformance run state-follows --cluster srv1 --yes &&
        "$program" cluster list group | grep la-
}

check "a workstation is no node" prints 3 'name a cluster with --cluster' doctor "$on_node"
check "an unknown name has its fix" prints 3 'give that of a' doctor --cluster CLU7
diagnoses winrm-AccessDenied@srv2 'Run as administrator'
diagnoses winrm-WinRMOperationTimeout@srv2 'TCP port 5985'
diagnoses constrained-session@srv2 AppLocker
diagnoses all-signed@srv2 RemoteSigned
check "the audit passes" prints 0 '^passed' audit --cluster srv1
check "without a console a run needs --yes" \
    prints 64 'add --yes' conformance run --cluster srv1 --profile safe
check "the answer no ends a run" answers n 2
check "nothing was changed so far" is_untouched
check "the answer yes starts it" answers y 0
check "Ctrl-C rolls back" is_interrupted
check "it has left nothing" is_clean
check "a run is killed" is_killed

echo srv1 >"$STAND_IN/here"
check "gc on a node rolls back" prints 0 Remove-ClusterGroup gc "$on_node"
check "the audit passes on a node" prints 0 '^passed' audit "$on_node"
check "the safe profile passes on a node" prints 0 '^test result: ok' \
    conformance run ${CASES:+"$CASES"} "$on_node" --profile safe --yes --format text
grep '^test result' "$folder/said" || true
check "it has left nothing" is_clean

rm "$STAND_IN/here"
cat >"$folder/cluster.yaml" <<EOF
subject: windows
cluster: CLU7
transport: remoting
nodes: { srv1: srv1, srv2: srv2 }
may: [$everything]
hooks:
  power-off: "${2:+& }'$machine' off {node}"
  power-on: "${2:+& }'$machine' on {node}"
EOF
check "a node loses its power by the hooks of a subject file" \
    prints 0 '^test result: ok. 1 passed' conformance run a-silent-node-is-removed-in-time \
    --subject "$folder/cluster.yaml" --format text
check "it has left nothing" is_clean
[ "$failed" = 0 ]
