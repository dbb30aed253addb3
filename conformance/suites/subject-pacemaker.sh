#!/bin/sh
# Two nodes of Pacemaker without fencing, each behind a real OpenSSH server, are judged as a real
# cluster. When their network is cut both run the resource, and the suite has to find that.
#
#   conformance/suites/subject-pacemaker.sh [PROGRAM]
#
# Needs root, nft, and what with-pacemaker.sh and with-sshd.sh say.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
nodes="p1 p2" two_node=1 token=5000
. "$here/common.sh"
. "$here/with-pacemaker.sh"
needs nft nftables
. "$here/with-sshd.sh"
export LOOKSALIVE_STATE="$folder/state"

form >/dev/null
for node in $nodes; do
    inside="nsenter --target $(cat "$folder/$node.pid") --mount --uts --ipc --pid --net"
    printf 'Host %s\nProxyCommand %s %s -i\n' "$node" "$inside" "$folder/sshd"
done >>"$folder/ssh.conf"
cat >"$folder/cluster.yaml" <<EOF
subject: pacemaker
cluster: peers
nodes: { p1: p1, p2: p2 }
may: [read, own-groups, partition]
EOF

is_clean() {
    for node in $nodes; do
        on "$node" sh -c 'cibadmin --query --scope configuration && nft list tables && ls /run' \
            >"$folder/said" || return 1
        ! grep 'la-' "$folder/said" || return 1
    done
}

on p1 crm_resource --wait --timeout 60s
check "the doctor misses nothing" says 0 'firewall.* ok' doctor
check "both nodes are found to run the resource" \
    says 1 'prog runs on n1, n2' conformance run never-two-owners
check "nothing is left of the case" is_clean
check "the simulator has one owner at most" "$program" conformance run never-two-owners
exit "$failed"
