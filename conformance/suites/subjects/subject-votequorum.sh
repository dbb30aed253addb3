#!/bin/sh
# The quorum and timing cases on real Pacemaker, by the settings of its corosync.
#
#   conformance/suites/subjects/subject-votequorum.sh [PROGRAM [NODES [TOKEN]]]
#
# Three nodes by default, with a token timeout of 5000 ms; two nodes get `two_node`. Needs root,
# nft, and what with-pacemaker.sh and with-sshd.sh say.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
size=${2:-3} token=${3:-5000}
nodes=$(seq -s ' ' -f p%g "$size") two_node=$((size == 2))
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-pacemaker.sh
. "$here/../common/with-pacemaker.sh"
needs nft nftables
# shellcheck source=conformance/suites/common/with-sshd.sh
. "$here/../common/with-sshd.sh"

# The nodes have no systemd.
cat >"$folder/server/systemctl" <<'END'
#!/bin/sh
PATH=$PATH:/usr/sbin
is_up() { corosync-cmapctl >/dev/null 2>&1; }
case $1 in
is-enabled) echo enabled ;;
stop)
    pacemakerd --shutdown
    while crmadmin --pacemakerd >/dev/null 2>&1; do sleep 0.2; done
    corosync-cfgtool -H --force
    while is_up; do sleep 0.2; done
    ;;
start)
    ! is_up || exit 0
    setsid corosync -f >/dev/null 2>&1 &
    until is_up; do sleep 0.1; done
    setsid pacemakerd >/dev/null 2>&1 &
    ;;
esac
END
chmod +x "$folder/server/systemctl"

form_subject 'read, own-groups, partition, stop-service'

# passes FILTER LEAST: no case fails or is inconclusive, and at least so many pass.
# shellcheck disable=SC2317
passes() {
    says 0 . conformance run "$1" --format text || return 1
    [ "$(grep -c '^test .* ok$' "$folder/said")" -ge "$2" ]
}

# From now on the nodes report a token timeout that they do not keep to.
misreport_the_token() {
    cat >"$folder/server/corosync-cmapctl" <<END
#!/bin/sh
keys=\$($(command -v corosync-cmapctl) "\$@") || exit
echo "\$keys" | sed 's/^\(runtime.config.totem.token .*= \).*/\1$((token * 10))/'
END
    chmod +x "$folder/server/corosync-cmapctl"
}

on p1 crm_resource --wait --timeout 60s
if [ "$size" = 2 ]; then
    check "one vote is enough with two_node" passes quorum/votes-follow 1
    check "both sides of a split keep quorum" passes quorum/a-split-leaves 1
    check "a silent node is removed in time" passes failover-timing/ 1
    exit "$failed"
fi
check "the quorum cases pass" passes quorum/ 7
grep '^test .* ok$' "$folder/said" || true
check "the timing cases pass" passes failover-timing/ 3
grep -e '^measured' -e ' after .* ms' -e 'bound:' "$folder/said" || true
misreport_the_token
check "a node that is removed sooner than the settings say is found" \
    says 1 "token $((token * 10)) ms" conformance run a-silent-node-is-removed
exit "$failed"
