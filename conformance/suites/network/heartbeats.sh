#!/bin/sh
# tshark judges port 3343 in the capture of a lab with virtual NICs. Needs root.
#
# Usage: heartbeats.sh LOOKSALIVE
set -eu
program=$1
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/checks.sh
. "$here/../common/checks.sh"
needs pgrep procps
needs tshark tshark
[ -c /dev/net/tun ] || skip "/dev/net/tun is not there (modprobe tun)"
unshare -n true 2>/dev/null || skip "network namespaces need root"
export LOOKSALIVE_STATE="$folder/labs"

# count FILTER: prints how many frames match. Only a second pass knows the reply to a request.
# shellcheck disable=SC2317 # Called by `shows`.
count() {
    tshark -2 -r "$folder/run/capture.pcapng" -Y "$1" >"$folder/frames" && wc -l <"$folder/frames"
}

shows "a node whose service is stopped stays up until its watchdog acts" 'verdict: passed' \
    "$program" run --backend local --var "marks=$folder" --report "$folder/run" \
    "$here/labs/heartbeats.lab.yaml"
[ "$failures" = 0 ] || finish 1
healthy=$(cat "$folder/healthy")
stopped=$(cat "$folder/stopped")
before_end="frame.time_epoch < $stopped"
many='^[1-9][0-9]+$'

shows "joins use TCP" '^[1-9]' count 'tcp.dstport == 3343 && tcp.len > 0'
shows "heartbeats have 134 bytes" '^0$' count 'msrcp.seq && !icmp && frame.len != 134'
shows "each one is paired with its reply" '^0$' \
    count "msrcp.no_resp && frame.time_epoch > $((${healthy%.*} - 1)) && $before_end"
shows "the node whose service is stopped sends its own" "$many" \
    count "msrcp.response_in && ip.src == 10.10.1.2 && frame.time_epoch > $healthy && $before_end"
shows "those to a node without power lack it" '^([3-9]|[1-9][0-9]+)$' \
    count "msrcp.no_resp && ip.dst == 10.10.1.3 && frame.time_epoch > $stopped"
shows "no frame is malformed" '^0$' count _ws.malformed
finish "$failures"
