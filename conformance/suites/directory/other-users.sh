#!/bin/sh
# Runs real clients as the owner, as root and as another user against the services that listen on
# loopback: those of `looksalive target`, of `looksalive directory`, of the console and of a lab.
#
#   conformance/suites/directory/other-users.sh [PROGRAM]
#
# Everything happens in a network namespace of its own. Needs root, unshare, setpriv, ip, dig,
# ldapsearch, nmblookup, smbclient and iscsi-inq.
# Exit code: 0 when everybody is admitted or refused as they should be, 1 otherwise, 77 when it
# cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"

if [ -z "${INSIDE:-}" ]; then
    [ "$(id -u)" = 0 ] || skip "acting as other users needs root"
    needs setpriv util-linux
    needs ip iproute2
    needs dig bind9-dnsutils
    needs ldapsearch ldap-utils
    needs smbclient smbclient
    needs nmblookup samba-common-bin
    needs iscsi-inq libiscsi-bin
    unshare -n true 2>/dev/null || skip "network namespaces need root"
    INSIDE=yes unshare -n "$0" "$program"
    exit
fi

ip link set lo up
# nmblookup knows only the usual port. This setting belongs to the namespace.
echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start
# smbclient needs users with a name.
owner=$(id -u daemon) other=$(id -u nobody) failed=0
# The checkout may be closed to the owner.
chmod 755 "$folder"
ln "$program" "$folder/looksalive" 2>/dev/null || cp "$program" "$folder/looksalive"
program=$folder/looksalive
install -d -o "$owner" "$folder/own" "$folder/own/data"
cd "$folder/own"
export LOOKSALIVE_STATE="$folder/own/labs" HOME="$folder/own"
unset SUDO_UID LOOKSALIVE_ALL_USERS

as() {
    user=$1
    shift
    setpriv --reuid "$user" --regid "$user" --clear-groups "$@"
}

# serve USER ARGUMENT...: starts a server in place of the last one.
serve() {
    [ -z "$running" ] || { kill "$running" && wait "$running"; }
    user=$1
    shift
    rm -rf state log
    setpriv --reuid "$user" --regid "$user" --clear-groups "$program" "$@" --state state 2>log &
    running=$!
    ready "$running" log
}

# admits USERS CLIENT...: of the owner, root and the other user, the client works for exactly these.
admits() {
    wanted=$1 seen=
    shift
    for one in "$owner" 0 "$other"; do
        if as "$one" timeout 60 "$@" >/dev/null 2>&1; then seen="$seen $one"; fi
    done
    [ "$seen" = " $wanted" ] && echo "passed: $*" && return
    echo "FAILED: $*: admitted$seen, and not $wanted"
    failed=1
}

# target USERS ADDRESS USER FLAG...
target() {
    users=$1 at=$2 starter=$3
    shift 3
    serve "$starter" target --lun 0=1MiB --listen "$at:3260" "$@"
    admits "$users" iscsi-inq "iscsi://$at/iqn.2024-01.looksalive:target/0"
}

# directory USERS ADDRESS FLAG...
directory() {
    users=$1 at=$2
    shift 2
    serve "$owner" directory --listen "$at" --control control "$@"
    for order in "do: online, at: '$at'" "share: data, do: add, folder: $folder/own/data"; do
        "$program" fault --control control "{server: FS1, $order}"
    done
    for transport in +notcp +tcp; do
        admits "$users" dig "$transport" +tries=1 +time=3 "@$at" dc1.corp.example
    done
    case $at in *:*) host="[$at]" ;; *) host=$at ;; esac
    admits "$users" ldapsearch -x -H "ldap://$host" -b '' -s base
    admits "$users" smbclient -s /dev/null -N -I "$at" //FS1/data -c ls
    [ "$at" = ::1 ] || admits "$users" nmblookup -s /dev/null -U "$at" DC1
}

target "$owner 0" 127.0.0.1 "$owner"
[ "$(grep -c "refuses the clients of user $other" log)" = 1 ] || { cat log && failed=1; }
target "$owner 0" '[::1]' "$owner"
target "$owner 0 $other" 127.0.0.1 "$owner" --all-users
directory "$owner 0" 127.0.0.1
directory "$owner 0" ::1
directory "$owner 0 $other" 127.0.0.1 --all-users
target 0 127.0.0.1 0
export SUDO_UID="$owner"
target "$owner 0" 127.0.0.1 0
unset SUDO_UID

# console USERS VARIABLE...
console() {
    users=$1
    shift
    kill "$running" && { wait "$running" || true; }
    rm -f log
    setpriv --reuid "$owner" --regid "$owner" --clear-groups env "$@" "$program" open >log &
    running=$!
    within 60 grep -qs '^http' log
    admits "$users" bash -c 'exec 3<>/dev/tcp/127.0.0.1/13343 &&
        printf "GET /api/labs HTTP/1.1\r\nHost: localhost:13343\r\n\r\n" >&3 &&
        grep -q "200 OK" <&3'
}

console "$owner 0"
console "$owner 0 $other" LOOKSALIVE_ALL_USERS=1

cat >fs.lab.yaml <<'END'
lab: 6
name: fs
backend: { default: local }
networks: { lan: { subnet: 10.20.1.0/24 } }
defaults: { networks: [lan] }
nodes: { n1: {} }
storage: { san: { kind: iscsi, chap: false, luns: { data: 64MiB } } }
cluster:
  name: CLU1
  address: 10.20.1.100
  roles:
    fs1:
      resources:
        ip: { type: ip-address, address: 10.20.1.101 }
        name: { type: network-name, name: FS1, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        data: { type: file-share, path: 'D:\data', depends: name and disk }
END
trap 'as "$owner" "$program" down --all >/dev/null 2>&1; cleanup' EXIT

port_of() { as "$owner" "$program" "$@" | sed -n 's/.*127\.0\.0\.1:\([0-9]*\).*/\1/p' | head -1; }

# lab USERS VARIABLE...
lab() {
    users=$1
    shift
    as "$owner" env "$@" "$program" up --wait fs.lab.yaml >/dev/null
    admits "$users" smbclient -s /dev/null -N -p "$(port_of shares n1)" //127.0.0.1/data -c ls
    admits "$users" iscsi-ls "iscsi://127.0.0.1:$(port_of inspect)"
    as "$owner" "$program" down --all >/dev/null
}

lab "$owner 0"
lab "$owner 0 $other" LOOKSALIVE_ALL_USERS=1
finish "$failed"
