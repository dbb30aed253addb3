#!/bin/sh
# Labs with virtual NICs as third-party tools see them: names resolve, and the capture of a report
# shows DNS, Kerberos, LDAP, NetBIOS and iSCSI from the nodes' own adapters.
#
#   conformance/suites/network/real-network.sh [PROGRAM [BACKEND]]
#
# BACKEND is `local` (the default) or `docker`. Needs root and /dev/net/tun. Takes two minutes.
# Exit code: 0 when all checks pass, 1 otherwise, 77 when it cannot run.
# shellcheck disable=SC2317 # Checks call the functions that they are given.
set -eu

program=${1:-target/release/looksalive}
backend=${2:-local}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/checks.sh
. "$here/../common/checks.sh"

needs dig bind9-dnsutils
needs iscsi-inq libiscsi-bin
needs kinit krb5-user
needs ldapsearch ldap-utils
needs nmblookup samba-common-bin
needs tshark tshark
[ -c /dev/net/tun ] || skip "/dev/net/tun is not there (modprobe tun)"
unshare -n true 2>/dev/null || skip "network namespaces need root"
if [ "$backend" = docker ]; then
    # shellcheck source=conformance/suites/common/with-docker.sh
    . "$here/../common/with-docker.sh"
fi
export LOOKSALIVE_STATE="$folder/labs"
trap '"$program" down >/dev/null 2>&1 || true; cleanup' EXIT
labs=$here/labs

# on MACHINE COMMAND...
on() {
    machine=$1
    shift
    "$program" exec "$machine" -- "$@"
}

# owned_by NODES: whether the group is online on a node that matches the pattern.
owned_by() {
    "$program" inspect | grep -Eq "^ *db +Online +owner ($1)"
}

# play LAB: on the simulator and on the backend, with a report.
play() {
    shows "$1 passes on sim" 'verdict: passed' "$program" run --backend sim "$labs/$1.lab.yaml"
    shows "$1 passes on $backend" 'verdict: passed' \
        "$program" run --backend "$backend" --report "$folder/$1" "$labs/$1.lab.yaml"
}

# frames LAB FILTER: fails if the capture has no such frames; a bad filter ends the suite.
frames() {
    tshark -r "$folder/$1/capture.pcapng" -Y "$2" 2>"$folder/tshark.log" | grep . ||
        { ! grep -q '^tshark:' "$folder/tshark.log" || exit 1; false; }
}

names_resolve_by_dns() {
    shows "the lab starts" '' "$program" up --backend "$backend" "$labs/domain.lab.yaml"
    shows "the group comes online" '' within 120 owned_by n1
    shows "a client resolves a name" '^10.10.1.101 +db.corp.example' on cli getent hosts db
    shows "a node resolves another" '^10.10.1.2 +n2.corp.example' on n1 getent hosts n2
    shows "an address has its name" 'n3.corp.example' on cli dig +short -x 10.10.1.3
    fails "no other name resolves" '' on cli getent hosts n4
    fails "hosts has no other machine" '' on cli grep -Ew 'n2|db' /etc/hosts
    shows "a virtual address has a status" 'DB +<20>' on cli nmblookup -s /dev/null -A 10.10.1.101
    shows "its name answers broadcasts" '10.10.1.101 db<00>' \
        on cli nmblookup -s /dev/null -B 10.10.1.255 db
    shows "an address without NetBIOS has none" 'No reply' \
        on cli sh -c 'nmblookup -s /dev/null -A 10.10.1.100 || true'
    lab=$(echo "$LOOKSALIVE_STATE"/*/)
    cp "$lab/directory.keytab" "$lab/nodes/cli/keytab"
    shows "kinit and ldapsearch need no options" 'dNSHostName: db.corp.example' on cli sh -c '
        export KRB5CCNAME=FILE:tickets
        kinit -k -t keytab administrator &&
            ldapsearch -N -Y GSSAPI -H ldap://dc.corp.example -b dc=corp,dc=example cn=DB'
    secret=$("$program" inspect | sed -n 's/.*CHAP user looksalive, secret //p')
    unit=$("$program" inspect | grep -o 'iscsi://[^ ]*')
    shows "the loopback portal answers" 'DIRECT_ACCESS' \
        env LIBISCSI_CHAP_USERNAME=looksalive LIBISCSI_CHAP_PASSWORD="$secret" iscsi-inq "$unit"
    "$program" fault '{ node: n1, do: power-off }' >/dev/null
    shows "it fails over" '' within 120 owned_by 'n2|n3'
    shows "the name resolves after a failover" '^10.10.1.101 ' on cli getent hosts db
    shows "and its new owner has its status" 'DB +<20>' on cli nmblookup -s /dev/null -A 10.10.1.101
    "$program" fault '{ node: dc, do: power-off }' >/dev/null
    fails "nothing resolves without the controller" '' \
        on cli env RES_OPTIONS='timeout:1 attempts:1' getent hosts db
    "$program" down >/dev/null
}

names_resolve_without_a_directory() {
    shows "the lab starts" '' "$program" up --backend "$backend" "$labs/portals.lab.yaml"
    shows "the group comes online" '' within 120 owned_by n1
    shows "hosts has the network name" '^10.10.1.101 +db' on cli getent hosts db
    shows "hosts has the machines" '^10.10.1.2 +n2' on n1 getent hosts n2
    fails "and no others" '' on cli getent hosts n4
    has_failed="'$program' events | grep -Eiq 'db/disk.*failed'"
    "$program" fault '{ network: san-a, impair: { loss: 100% } }' >/dev/null
    fails "total loss on one of two paths leaves the disk" '' within 25 sh -c "$has_failed"
    "$program" fault '{ network: san-b, impair: { loss: 100% } }' >/dev/null
    shows "on both it fails the disk" '' within 60 sh -c "$has_failed"
    "$program" down >/dev/null
}

names_register_by_packets() {
    play domain
    for owner in 'ip.src == 10.10.1.1' 'ip.src in {10.10.1.2, 10.10.1.3}'; do
        shows "$owner: a signed update" '' frames domain \
            "$owner && dns.flags.opcode == 5 && dns.a == 10.10.1.101 && dns.tsig.mac"
        shows "$owner: a logon" '' frames domain "$owner && kerberos.CNameString == \"DB\$\""
        shows "$owner: a bind" '' frames domain "$owner && ldap.mechanism == \"GSS-SPNEGO\""
    done
    shows "a NetBIOS registration" 'DB<20>' frames domain \
        'ip.src == 10.10.1.101 && nbns.flags.opcode == 5'
    shows "reservations on the storage network" '' frames domain \
        'frame.interface_name == "iscsi.lab" && scsi.persresvout.svcaction'
    fails "and none on the other" '' frames domain 'frame.interface_name == "lan" && iscsi'
    fails "the client has registered nothing" '' frames domain 'ip.src == 10.10.1.4 && dns'
    fails "no frame is malformed" '' frames domain _ws.malformed
}

iscsi_follows_its_networks() {
    play portals
    for network in san-a san-b; do
        shows "iSCSI on $network" '' frames portals "frame.interface_name == \"$network\" && iscsi"
    done
    fails "no DNS without a directory" '' frames portals dns
}

names_resolve_by_dns
names_resolve_without_a_directory
names_register_by_packets
iscsi_follows_its_networks
play faults
finish "$failures"
