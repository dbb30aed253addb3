#!/bin/sh
# Labs on containers: four of them played to their verdicts, two side by side, the order of main
# events compared with the simulator's, and nothing left behind. Needs what with-docker.sh says.
#
# Usage: docker.sh LOOKSALIVE
set -eu
program=$1
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../common/common.sh"
. "$here/../common/with-docker.sh"

export LOOKSALIVE_STATE="$folder/labs"
# Otherwise `gc` would also find the images that other builds have left in the engine.
export XDG_STATE_HOME="$folder/state"
failed=0
for lab in "$(patient "$here/../../../topologies/real-time.lab.yaml")" \
    "$here"/../../parity/node-lost.lab.yaml \
    "$here"/../../parity/networks-lost.lab.yaml \
    "$here"/../../parity/witness-disk.lab.yaml; do
    if timeout 600 "$program" run --backend docker "$lab" >"$folder/run.log" 2>&1; then
        echo "passed: $(basename "$lab")"
    else
        echo "failed: $(basename "$lab")"
        tail -n 40 "$folder/run.log"
        failed=1
    fi
done

# Two labs at once.
timeout 300 "$program" up --backend docker "$here/../../parity/node-lost.lab.yaml" || failed=1
timeout 300 "$program" up --backend docker "$here/../../parity/networks-lost.lab.yaml" || failed=1
both() { [ "$("$program" ps | grep -v 'not quorate' | grep -c ' quorate')" = 2 ]; }
within 60 both || {
    echo "failed: two labs are not quorate side by side"
    "$program" ps
    failed=1
}
timeout 60 "$program" exec networks-lost n2 -- ls || failed=1
timeout 120 "$program" down node-lost || failed=1
timeout 120 "$program" down networks-lost || failed=1

timeout 600 "$program" parity --backend docker "$here/../../parity/node-lost.lab.yaml" || failed=1
timeout 120 "$program" gc >"$folder/gc"
grep -q '^nothing was left behind' "$folder/gc" || {
    echo "failed: something was left behind"
    cat "$folder/gc"
    failed=1
}
[ ! -e "$LOOKSALIVE_STATE" ] || {
    echo "failed: $LOOKSALIVE_STATE is still there"
    failed=1
}
exit "$failed"
