#!/bin/sh
# The built-in lab `ctdb`: Debian's CTDB survives the loss of a node, and the lab finds the address
# that two nodes have after a split.
#
#   conformance/suites/applications/ctdb.sh PROGRAM
#
# Needs root for virtual NICs. Exit code: 0 when that is so, 1 when not, 77 when it cannot run.
set -eu

program=$1
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"
needs ctdbd ctdb
needs ethtool ethtool
needs arping iputils-arping
[ "$(id -u)" = 0 ] || skip "only root can create virtual NICs"
[ -e /dev/net/tun ] || skip "/dev/net/tun is not there (modprobe tun)"

export LOOKSALIVE_STATE="$folder/labs"
touch "$folder/began"
code=0
"$program" run ctdb --format text --report "$folder/report" >"$folder/out" || code=$?
sed -n '/^steps/,$p' "$folder/out"
[ "$code" = 1 ]
# Only the last step fails.
grep -E '^  (passed|failed|inconclusive) ' "$folder/out" >"$folder/steps"
[ "$(grep -vc '^  passed' "$folder/steps")" = 1 ]
tail -n 1 "$folder/steps" | grep -q '^  failed .*for: 1m'
grep -q 'has 2 owners' "$folder/out"
grep -q 'Cluster lock taken successfully' "$folder"/report/output-n*.log
[ -z "$(find /etc/ctdb /var/lib/ctdb -newer "$folder/began")" ]
echo "ok: the split leaves an address on two nodes, although there is a cluster lock"
