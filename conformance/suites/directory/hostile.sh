#!/bin/sh
# Runs clients that mean harm against `looksalive directory`, and prints whether others were served
# meanwhile and memory stayed within bounds.
#
#   conformance/suites/directory/hostile.sh [PROGRAM]
#
# Everything happens in a network namespace of its own, on loopback. Needs unshare, ip and python3.
# Exit code: 0 when nothing has come of it, 1 otherwise, 77 when it cannot run.
set -eu

program=${1:-target/release/looksalive}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/beside.sh
. "$here/../common/beside.sh"

if [ -z "${INSIDE:-}" ]; then
    needs python3 python3
    beside "$0" ours && outcome=0 || outcome=$?
    exit "$outcome"
fi

ip link set lo up
"$program" directory --state "$folder/state" --port-base 1000 --control "$folder/control" \
    >"$folder/log" 2>&1 &
server=$!
running="$running $server"
ready "$server" "$folder/log"
"$program" fault --control "$folder/control" '{server: FS1, do: online, at: 127.0.0.2}'
python3 "$here/hostile.py" "$server" 127.0.0.1 127.0.0.2 1000 7 >>"$RESULTS"
kill -0 "$server" 2>/dev/null || {
    note "the directory goes on" failed
    tail -20 "$folder/log" >&2
}
