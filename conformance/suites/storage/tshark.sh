#!/bin/sh
# Captures a session with `looksalive target` and has tshark decode it: nothing malformed, nothing
# left unread, no digest wrong.
#
#   conformance/suites/storage/tshark.sh [PROGRAM]
#
# Needs tshark, the right to capture on the loopback interface, and libiscsi7 for the traffic.
# Exit code: 0 when it has nothing to complain about, 1 otherwise, 77 when it cannot run.
set -eu

program=${1:-target/release/looksalive}
port=${PORT:-13760}
name=iqn.2024-01.example:captured
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"

needs tshark tshark

"$program" target --listen "127.0.0.1:$port" --iqn "$name" --state "$folder/state" \
    --lun 0=64MiB,thin 2>"$folder/log" &
running="$running $!"
ready "$!" "$folder/log"
tshark -q -i lo -f "tcp port $port" -w "$folder/capture" >"$folder/tshark.log" 2>&1 &
capture=$!
running="$running $capture"
waited=0
until grep -q 'Capturing' "$folder/tshark.log"; do
    waited=$((waited + 1))
    if [ "$waited" -ge 100 ] || ! kill -0 "$capture" 2>/dev/null; then
        cat "$folder/tshark.log" >&2
        skip "tshark cannot capture on the loopback interface"
    fi
    sleep 0.1
done
sleep 1

LOOKSALIVE_STATE=$folder timeout 300 "$program" conformance run storage/type-5 --destructive \
    --subject "iscsi://127.0.0.1:$port/$name/0" >"$folder/report" 2>&1 || true
grep -q 'passed$' "$folder/report" || {
    ! grep -q 'libiscsi is not installed' "$folder/report" ||
        skip "libiscsi is not installed (Debian: apt install libiscsi7)"
    tail -n 3 "$folder/report" >&2
    echo "there is no traffic to look at" >&2
    exit 1
}
sleep 1
kill -INT "$capture"
wait "$capture" 2>/dev/null || true

decode() {
    tshark -r "$folder/capture" -d "tcp.port==$port,iscsi" "$@" 2>>"$folder/decode.log"
}
pdus=$(decode -Y iscsi -T fields -e iscsi.opcode | tr ',' '\n' | grep -c . || true)
# From warnings (6291456) on; what TCP itself remarks is not ours.
decode -Y '_ws.malformed || (iscsi && _ws.expert.severity >= 6291456)' >"$folder/complaints" || {
    cat "$folder/decode.log" >&2
    exit 1
}
complaints=$(wc -l <"$folder/complaints")
echo "$pdus PDUs, $complaints complaints"
[ "$pdus" -gt 1000 ] || {
    echo "far fewer PDUs than were sent" >&2
    exit 1
}
if [ "$complaints" -gt 0 ]; then
    head -n 20 "$folder/complaints"
    exit 1
fi
