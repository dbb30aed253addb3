#!/bin/sh
# Two nodes of Pacemaker without fencing, each behind a real OpenSSH server, are judged as a real
# cluster. When their network is cut both run the resource, and the suite has to find that.
# Their monitors are tested as health checks, and a partition must act, spare other traffic and
# expire.
#
#   conformance/suites/subjects/subject-pacemaker.sh [PROGRAM]
#
# Needs root, nft, and what with-pacemaker.sh and with-sshd.sh say.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
nodes="p1 p2" two_node=1 token=5000
. "$here/../common/common.sh"
. "$here/../common/with-pacemaker.sh"
needs nft nftables
needs python3 python3
. "$here/../common/with-sshd.sh"
form_subject 'read, own-groups, partition'

is_clean() {
    for node in $nodes; do
        on "$node" sh -c 'cibadmin --query --scope configuration && nft list tables &&
            ls /run /usr/lib/ocf/resource.d' \
            >"$folder/said" || return 1
        ! grep 'la-' "$folder/said" || return 1
    done
}

# wrap PROGRAM LINE: for the agents, the line runs before the program.
wrap() {
    printf '#!/bin/sh\n%s\nexec %s "$@"\n' "$2" "$(command -v "$1")" >"$folder/server/$1"
    chmod +x "$folder/server/$1"
}

# Its sixth change is the rule that cuts the network.
is_killed() {
    ! LOOKSALIVE_DIE_AT_DEED=6+ "$program" conformance run never-two-owners \
        --subject "$folder/cluster.yaml" && within 30 sees_online p1 p1
}

sees_online() {
    on "$1" crm_mon -1 | grep -q "Online: \[ $2 \]"
}

# A datagram to another port than corosync's.
other_traffic_passes() {
    on p2 timeout 20 python3 -c 'import socket
it = socket.socket(type=socket.SOCK_DGRAM); it.bind(("10.95.0.2", 5000)); it.recv(1)' &
    for _ in $(seq 20); do
        on p1 bash -c 'echo >/dev/udp/10.95.0.2/5000' && sleep 0.1
    done
    wait $!
}

on p1 crm_resource --wait --timeout 60s
check "the doctor misses nothing" says 0 'firewall.* ok' doctor
check "the safe profile passes" \
    says 0 'Health checks: [5-9] passed' conformance run --profile safe --format summary
cat "$folder/said"
check "nothing is left of the profile" is_clean
check "both nodes are found to run the resource" \
    says 1 'prog runs on p1, p2' conformance run never-two-owners --subject sim \
    --report "$folder/report"
check "nothing is left of the case" is_clean
check "the report has the simulator's pass, the patch level and both owners in a timeline" \
    grep -qz 'Pacemaker, [0-9.]* with corosync [0-9].*<td class=good>.*runs on p1 and p2' \
    "$folder/report/report.html"

wrap crm_mon 'while nft list ruleset | grep -q la-cut; do sleep 1; done'
check "also while the status tools of a node block" \
    says 1 'prog runs on p1, p2' conformance run never-two-owners
rm "$folder/server/crm_mon"

check "eight cases on health checks pass" \
    says 0 '^test result: ok. 8 passed' conformance run a-script --format text
check "nothing is left of them" is_clean
# The cluster is told to ignore the failures of monitors.
wrap cibadmin 'for it; do set -- "$@" "$(echo "$it" | sed s/=.stop./=\"ignore\"/)"; shift; done'
check "a failed IsAlive that is ignored is found" \
    says 1 'expected that the script is failed' conformance run a-script-that-fails-it-is-failed
rm "$folder/server/cibadmin"

# The rules are for a port that corosync does not use.
wrap nft '[ "$1" != -f ] || { sed "s/dport {[^}]*}/dport 9/" | '"$(command -v nft)"' -f -; exit; }'
check "rules that do not act make a case inconclusive" \
    says 2 'has dropped no packet' conformance run never-two-owners
rm "$folder/server/nft"

echo 'partition-timeout: 45s' >>"$folder/cluster.yaml"
check "a run is killed while the network is cut" is_killed
check "other traffic passes the rules" other_traffic_passes
check "the partition ends by itself" within 120 sees_online p1 "p1 p2"
check "gc removes the rest" says 0 'nft delete table' gc
check "the killed run has left nothing" is_clean
exit "$failed"
