#!/bin/sh
# What a user meets at first, on stand-ins for Windows.
#
#   conformance/suites/subjects/first-contact.sh PROGRAM PART
#
#   one-node     the checks of the script for real Windows, and its refusal
#   damaged      reports open with what is broken, and blame only the node that has a defect
#   down         `why` gathers logs with a failed witness, and after a loss of quorum
#   slow         the safe profile passes on a cluster with slow cmdlets; prints its duration
#
# Needs what subjects/stand-in.sh says.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
speed=1
. "$here/stand-in.sh"
script=$here/../windows/one-node-cluster.ps1

on_node() {
    "$machine" powershell srv1 -Command "$1" </dev/null
}

case $2 in
one-node)
    stand_in 1 none 1
    workstation "$program"
    echo srv1 >"$STAND_IN/here"
    # The shell of a node has a powershell.exe of its own on its PATH.
    printf '#!/bin/sh\nPATH="%s" exec "%s" "$@"\n' "$PATH" "$program" >"$folder/looksalive"
    chmod +x "$folder/looksalive"
    check "a machine with a cluster is refused" on_node "& '$script'; exit \$LASTEXITCODE - 64"
    check "the checks hold" on_node ". '$script' '$folder/looksalive' '$folder/reports'
        \$complaints = @(Test-Program called-at-its-own); \$complaints; exit \$complaints.Count"
    ;;
damaged)
    stand_in 2 share 2
    may own-groups
    plant no-scripts@srv2
    for case in every-node-calls every-node-restarts on-its-owner-only; do
        check "$case names the node that starts no script" \
            says 1 'srv2 cannot start a resource that srv1 can' conformance run "$case"
    done
    cp "$folder/said" "$folder/report"
    check "the cluster's own words are quoted" \
        grep 'srv2 logged event 1069: .*script' "$folder/report"
    plant stop-hangs@srv2
    check "a stop that hangs is blamed on its node alone" \
        says 1 'script runs on srv2, and the cluster shows it Failed on srv2$' \
        conformance run every-node-restarts
    plant
    "$program" fault '{ nic: srv2/back, do: down }' >/dev/null
    "$program" fault '{ witness: share, do: unreachable }' >/dev/null
    "$program" expect '{ witness: failed, within: 3m }' >/dev/null
    "$program" expect '{ nic: srv2/back, is: failed, within: 1m }' >/dev/null
    check "doctor names the witness" says 0 '^  the witness is Failed' doctor
    check "a run names the adapter" \
        says 0 '^  the adapter of srv2 on back is Failed' conformance run state-follows
    ;;
down)
    stand_in 2 share 1
    workstation "$program"
    "$program" fault '{ node: srv2, do: power-off }' >/dev/null
    "$program" expect '{ node: srv2, is: down, within: 3m }' >/dev/null
    "$program" fault '{ node: srv2, do: power-on }' >/dev/null
    "$program" expect '{ node: all, is: up, within: 3m }' >/dev/null
    "$program" fault '{ witness: share, do: unreachable }' >/dev/null
    # The cluster has then given up restarting it.
    "$program" expect '{ event: 1205, within: 3m }' >/dev/null
    check "with quorum the listing decides" \
        prints 0 '"evidence": *"listing"' why --cluster srv1 --format json --report "$folder/why"
    cp "$folder/said" "$folder/report"
    check "only the witness is down, and its steps work on the copy" python3 -c '
import json, sys
said = open(sys.argv[1]).read()
report = json.JSONDecoder().raw_decode(said[said.index("{"):])[0]
assert [it["kind"] for it in report["down"]] == ["witness"], report["down"]
assert [it["trial"] for it in report["recovery"]["steps"]] == ["worked"] * 2, report["recovery"]
' "$folder/report"
    check "and so it does in the bundle" prints 0 'as the listing shows' why "$folder"/why/*.zip
    "$program" heal >/dev/null
    "$program" expect '{ witness: online, within: 3m }' >/dev/null
    "$program" fault '{ witness: share, do: unreachable }' >/dev/null
    "$program" fault '{ node: srv2, do: power-off }' >/dev/null
    "$program" expect '{ cluster: not-quorate, within: 3m }' >/dev/null
    check "from a workstation" prints 0 'srv1 lost quorum' why --cluster srv1 --format json
    echo srv1 >"$STAND_IN/here"
    check "on a node" prints 0 'logs are those of' why --cluster . --format json
    ;;
slow)
    stand_in 2 share 1
    plant slow-cmdlets
    seconds_max=1800
    check "the safe profile passes" \
        says 0 'Not tested: your own roles, disks, addresses, quorum' conformance run --profile safe
    grep -e 'expected duration' -e '^test result' "$folder/said"
    ;;
esac
[ "$failed" = 0 ]
