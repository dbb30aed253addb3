#!/bin/sh
# Runs smbclient against the shares of `looksalive directory` and, where Samba's file server can
# run, against it in the same way, and prints the outcomes side by side. Then smbclient and three
# libraries of Python log on to a clustered share with a password.
#
#   conformance/suites/directory/shares.sh [PROGRAM]
#
# Everything happens in network namespaces of its own, on loopback. Needs unshare, ip and smbclient
# (Debian: smbclient), for tickets kinit and kvno (krb5-user); Samba's side needs smbd (Debian:
# samba) and root. The clustered share needs root, /dev/net/tun and the tool smb-python.
# Exit code: 0 when everything that ran against ours went as it should, 1 otherwise, 77 when it
# cannot run.
# shellcheck disable=SC2086 # $subjects is a list.
set -eu

program=${1:-target/release/looksalive}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/beside.sh
. "$here/../common/beside.sh"

# --------------------------------------------------------------------- outside: the table

if [ -z "${INSIDE:-}" ]; then
    needs smbclient smbclient
    # Inside, every user is root.
    export REAL_USER
    REAL_USER=$(id -u)
    subjects=ours
    [ "${SAMBA:-yes}" = yes ] && command -v smbd >/dev/null && [ "$(id -u)" = 0 ] &&
        subjects="ours samba"
    beside "$0" $subjects && outcome=0 || outcome=$?
    echo "Where the two cannot be compared: what stands on the volume of a clustered disk, and what"
    echo "comes and goes with a virtual server, has no like in a server of Samba alone; tickets"
    echo "need a domain, which it is not in here."
    exit "$outcome"
fi

# ---------------------------------------------------------------- inside: the server, its clients

ip link set lo up
# Samba works as the user who logs on.
chmod 755 "$folder"

# same TITLE FILE FILE
same() {
    if cmp -s "$2" "$3"; then note "$1" passed; else note "$1" failed; fi
}

# smb SHARE COMMANDS: as the user whom both servers know. Configuration of this machine is left out.
smb() {
    smbclient -s "$folder/client.conf" -p "$port" -U 'anna%Geheim-1' -t 120 "//$at/$1" -c "$2"
}

list() { smbclient -s "$folder/client.conf" -p "$port" -U 'anna%Geheim-1' -L "//$at"; }

printf '[global]\n    workgroup = CORP\n' >"$folder/client.conf"
mkdir "$folder/data"
chmod 755 "$folder/data"
head -c 3000001 /dev/urandom >"$folder/sent"
printf 'seen\n' >"$folder/data/seen.txt"
printf 'hidden\n' >"$folder/data/hidden.txt"
chmod 644 "$folder/data/seen.txt"
chmod 600 "$folder/data/hidden.txt"

order() { "$program" fault --control "$folder/control" "$1"; }

start_ours() {
    at=127.0.0.2 port=1445
    "$program" directory --state "$folder/state" --port-base 1000 --control "$folder/control" \
        --user 'anna:Geheim-1' --user 'bea:Geheim-2' >"$folder/log" 2>&1 &
    server=$!
    running="$running $server"
    ready "$server" "$folder/log"
    order '{server: FS1, do: online, at: 127.0.0.2}'
    order "{server: FS1, share: data, do: add, folder: $folder/data, remark: Of the suite}"
}

# Samba as a server of files alone. The owner of hidden files is root, who is not anna.
start_samba() {
    at=127.0.0.1 port=445
    cat >"$folder/smb.conf" <<CONF
[global]
    workgroup = CORP
    server role = standalone server
    lock directory = $folder/lock
    state directory = $folder/lock
    cache directory = $folder/lock
    pid directory = $folder/lock
    private dir = $folder/lock
    ncalrpc dir = $folder/lock/rpc
    log file = $folder/log
    passdb backend = tdbsam:$folder/lock/passdb.tdb
    username map = $folder/users
    load printers = no
    disable spoolss = yes
[data]
    path = $folder/data
    comment = Of the suite
    read only = no
[abe]
    path = $folder/data
    read only = no
    access based share enum = yes
    hide unreadable = yes
CONF
    mkdir -p "$folder/lock"
    echo 'nobody = anna' >"$folder/users"
    printf 'Geheim-1\nGeheim-1\n' | smbpasswd -c "$folder/smb.conf" -s -a nobody >/dev/null
    chown nobody "$folder/data" "$folder/data/seen.txt"
    smbd --foreground -s "$folder/smb.conf" >"$folder/log" 2>&1 &
    running="$running $!"
    for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
        list >/dev/null 2>&1 && break
        sleep 0.2
    done
}

files() {
    expect "the list of shares has the share and its remark" 'data +Disk +Of the suite' list
    expect "a wrong password is refused" 'NT_STATUS_LOGON_FAILURE' smbclient \
        -s "$folder/client.conf" -p "$port" -U 'anna%wrong' "//$at/data" -c ls
    expect "a share that is not there is no network name" 'NT_STATUS_BAD_NETWORK_NAME' smb none ls
    expect "a file is put" 'putting file' smb data "put $folder/sent here"
    smb data "get here $folder/got" >/dev/null 2>&1 || true
    same "the file is got as it was put" "$folder/sent" "$folder/got"
    expect "a folder is made, and a file in it" 'putting file' \
        smb data "mkdir sub; put $folder/sent sub/inside"
    expect "a file is found by a pattern" ' inside .* 3000001 ' smb data 'ls sub/*ns*'
    expect "a folder with a file in it stays" 'NT_STATUS_DIRECTORY_NOT_EMPTY' smb data 'rmdir sub'
    lacks "a file is moved and deleted, its folder goes" 'NT_STATUS' \
        smb data 'rename sub/inside moved; rm moved; rmdir sub'
    expect "a file that is not there is not found" 'NT_STATUS_OBJECT_NAME_NOT_FOUND' \
        smb data 'get moved -'
    for dialect in SMB2_02 SMB2_10 SMB3_00 SMB3_11; do
        expect "listing with $dialect" 'seen.txt' smbclient -s "$folder/client.conf" -p "$port" \
            -U 'anna%Geheim-1' -m "$dialect" "//$at/data" -c ls
    done
    expect "signed traffic" 'seen.txt' smbclient -s "$folder/client.conf" -p "$port" \
        -U 'anna%Geheim-1' --client-protection=sign "//$at/data" -c ls
    expect "encrypted traffic" 'seen.txt' smbclient -s "$folder/client.conf" -p "$port" \
        -U 'anna%Geheim-1' --client-protection=encrypt "//$at/data" -c ls
    expect "what may not be read is seen without the flag" 'hidden.txt' smb data ls
    expect "what may not be read is refused" 'NT_STATUS_ACCESS_DENIED' smb data 'get hidden.txt -'
}

# keeps SHARE: what fails changes nothing, and what succeeds is stored.
keeps() {
    LC_ALL=C.UTF-8 smb "$1" "put $folder/sent party.jpg; rename party.jpg \"party 🎉.jpg\"" \
        >/dev/null 2>&1 || true
    expect "$1: a rename to an odd name keeps the file" '\.jpg .* 3000001 ' smb "$1" 'ls party*'
    expect "$1: a change of letter case is stored" '^  README.md ' smb "$1" \
        "put $folder/client.conf readme.md; rename readme.md README.md; ls *.md"
    expect "$1: read-only is stored" ' README.md +A?R ' smb "$1" 'setmode README.md +r; ls *.md'
    expect "$1: the time of a folder is stored" '10:20:30 2020' smb "$1" \
        'mkdir d; utimes d -1 -1 2020:01:17-10:20:30 -1; ls d'
    expect "$1: a folder does not move into itself" '^  d +D ' smb "$1" 'rename d d/e; ls d'
    lacks "$1: all of it is deleted" 'NT_STATUS' smb "$1" \
        'setmode README.md -r; rm *.md; rm party*; rmdir d'
}

enumeration() {
    lacks "with the flag what may not be read is not seen" 'hidden.txt' smb "$1" ls
    expect "with the flag the rest is seen" 'seen.txt' smb "$1" ls
}

# ticketed USER PASSWORD SHARE COMMANDS: as a user who has logged on to the domain.
ticketed() {
    printf '%s\n' "$2" | kinit "$1@CORP.EXAMPLE" >/dev/null
    smbclient -s "$folder/client.conf" -p "$port" --use-kerberos=required -I "$at" \
        "//FS1/$3" -c "$4"
}

# Who comes with a ticket for the virtual server, and what each user is shown.
tickets() {
    export KRB5_CONFIG="$folder/state/krb5.conf" KRB5CCNAME="$folder/tickets"
    printf '[global]\n    workgroup = CORP\n    realm = CORP.EXAMPLE\n' >"$folder/client.conf"
    expect "a ticket lets its owner in" 'seen.txt' ticketed anna 'Geheim-1' data ls
    for protection in sign encrypt; do
        expect "with a ticket, client protection $protection" 'seen.txt' smbclient \
            -s "$folder/client.conf" -p "$port" --use-kerberos=required -I "$at" //FS1/data \
            --client-protection=$protection -c ls
    done
    expect "a ticket for another server lets nobody in" 'NT_STATUS_(LOGON_FAILURE|ACCESS_DENIED)' \
        smbclient -s "$folder/client.conf" -p "$port" --use-kerberos=required -I "$at" //DC1/data \
        -c ls
    order '{server: FS1, share: data, do: readers, path: seen.txt, users: [anna]}'
    expect "with the flag a file is seen by who may read it" 'seen.txt' \
        ticketed anna 'Geheim-1' data ls
    lacks "with the flag it is not seen by others" 'seen.txt' ticketed bea 'Geheim-2' data ls
    expect "others are refused" 'NT_STATUS_ACCESS_DENIED' \
        ticketed bea 'Geheim-2' data 'get seen.txt -'
    order '{server: FS1, share: data, do: readers, path: seen.txt}'
}

# What only a virtual server of a cluster has.
virtual_server() {
    order '{server: FS1, share: data, do: flags, flags: 0}'
    expect "without the flag it is seen again" 'hidden.txt' smb data ls
    order '{server: FS2, do: online, at: 127.0.0.3}'
    order "{server: FS2, share: other, do: add, folder: $folder/data}"
    lacks "the shares of another virtual server are not listed" '^[[:space:]]*other ' list
    expect "the shares of another virtual server are not reached" 'NT_STATUS_BAD_NETWORK_NAME' \
        smb other ls
    order '{server: FS2, do: offline}'
    expect "a virtual server that is offline answers nobody" 'NT_STATUS_CONNECTION_REFUSED' \
        smbclient -s "$folder/client.conf" -p "$port" -U 'anna%Geheim-1' -L //127.0.0.3
    order '{server: FS1, share: data, do: remove}'
    expect "a share that is offline is no network name" 'NT_STATUS_BAD_NETWORK_NAME' smb data ls
    lacks "a share that is offline is not listed" '^[[:space:]]*data ' list
}

# Locks that wait, and copies that stay on the server.
torture() {
    installed smbtorture samba-testsuite || return 0
    for test in lock.async lock.cancel ioctl.copy_chunk_simple; do
        expect "smbtorture: smb2.$test" '^success: ' smbtorture -s "$folder/client.conf" \
            --basedir "$folder" -p "$port" -U 'anna%Geheim-1' "//$at/data" "smb2.$test"
    done
}

copy_volume() {
    for image in "$folder"/array/*; do
        # The disk is the one that begins with a partition table.
        [ "$(head -c 512 "$image" | tail -c 2 | od -An -tx1 | tr -d ' ')" = 55aa ] || continue
        dd if="$image" of="$folder/volume" bs=1M skip=1 status=none
    done
}

# Waits until the unmount shows in the array's file. A volume that was not unmounted keeps its dirty
# bit, which the check at the end finds.
await_unmount() {
    for _ in $(seq 100); do
        copy_volume
        fsck.vfat -n "$folder/volume" 2>&1 | grep -q 'Dirty bit' || return 0
        sleep 0.2
    done
}

# A clustered disk under two nodes, each with its reservation key.
failover() {
    target=iqn.2024-01.looksalive:target
    "$program" target --state "$folder/array" --lun 0=64MiB,thin >"$folder/array.log" 2>&1 &
    array=$!
    running="$running $array"
    ready "$array" "$folder/array.log"
    disk="portal: '127.0.0.1:3260', target: '$target', lun: 0, label: DATA"
    order "{server: FS1, share: disk, do: add, $disk, initiator: 'iqn.2024-01.example:n1', key: 1}"
    expect "a file is put on the clustered disk" 'putting file' \
        smb disk "mkdir a; put $folder/sent a/here"
    keeps disk
    order '{server: FS1, do: offline}'
    await_unmount
    order '{server: FS1, do: online, at: 127.0.0.2}'
    order "{server: FS1, share: disk, do: add, $disk, initiator: 'iqn.2024-01.example:n2', key: 2}"
    rm -f "$folder/got"
    smb disk "get a/here $folder/got" >/dev/null 2>&1 || true
    same "after a failover the other node has the file" "$folder/sent" "$folder/got"
    lacks "the other node deletes it" 'NT_STATUS' smb disk "rm a/here; put $folder/sent b; rmdir a"
    order '{server: FS1, do: offline}'
    await_unmount
    kill "$array" && wait "$array" 2>/dev/null || true
    installed fsck.vfat dosfstools || return 0
    copy_volume
    lacks "a checker finds no flaw in the volume" 'irty|differ|rphan|eclaim|rong|Bad' \
        fsck.vfat -n "$folder/volume"
}

# on_pc COMMAND...: on the client of passwords.lab.yaml.
on_pc() { "$program" exec pc -- timeout 60 "$@"; }

# as USER%PASSWORD COMMANDS [OPTION...]: by NTLM.
as() {
    user=$1 commands=$2
    shift 2
    on_pc smbclient -s /dev/null --use-kerberos=off -U "$user" //10.20.1.101/data \
        -c "$commands" "$@"
}

# library NAME write|read PASSWORD
library() { on_pc env PYTHONPATH="$modules" python3 "$here/libraries.py" "$@"; }

by_ticket() { on_pc smbclient -N --use-kerberos=required -I 10.20.1.101 //FS/data -c ls; }

# without_controller TITLE FAULT...
without_controller() {
    how=$1
    shift
    "$program" fault "$@" >/dev/null
    expect "$how: a password finds no logon server" NT_STATUS_NO_LOGON_SERVERS as 'anna%Geheim-1' ls
    expect "$how: a ticket still works" ' secret ' by_ticket
    expect "$how: an anonymous client too" ' secret ' on_pc smbclient -N //10.20.1.101/data -c ls
    "$program" heal >/dev/null
}

# A share of a cluster, whose nodes ask the lab's domain controller for each password.
passwords() {
    if [ "$REAL_USER" != 0 ] || [ ! -c /dev/net/tun ]; then
        note "cases with a clustered share" skipped
        skip_part "a clustered share needs root and /dev/net/tun"
        return
    fi
    modules=$checkout/target/tools/smb-python/wheel
    libraries="impacket pysmb smbprotocol"
    if [ ! -d "$modules" ]; then
        libraries=
        note "cases with libraries of Python" skipped
        skip_part "they are not installed (scripts/install-tools smb-python)"
    fi
    unset KRB5_CONFIG KRB5CCNAME
    export LOOKSALIVE_STATE="$folder/labs"
    trap '"$program" down --all >/dev/null 2>&1; cleanup' EXIT
    "$program" up "$here/passwords.lab.yaml" --wait >/dev/null
    echo survives >"$folder/note"
    as 'anna%Geheim-1' "put $folder/note secret" >/dev/null 2>&1
    "$program" shares n1 --set-readers FS/data/secret=anna
    for name in anna 'CORP\anna' anna@corp.example; do
        expect "$name writes with a password" 'putting file' \
            as "$name%Geheim-1" "put $folder/note note"
        expect "$name reads what only anna may read" '^survives' as "$name%Geheim-1" 'get secret -'
        expect "$name is refused with a wrong one" NT_STATUS_LOGON_FAILURE as "$name%wrong" ls
    done
    expect "another user may not read it" NT_STATUS_ACCESS_DENIED as 'bea%Geheim-2' 'get secret -'
    expect "an unknown user is refused" NT_STATUS_LOGON_FAILURE as 'carl%Geheim-1' ls
    for protection in sign encrypt; do
        expect "with a password, client protection $protection" ' secret ' \
            as 'anna%Geheim-1' ls --client-protection=$protection
    done
    for name in $libraries; do
        expect "$name writes with each form of the name" '^written written written$' \
            library "$name" write Geheim-1
        expect "$name is refused with a wrong password" '^refused refused refused$' \
            library "$name" write wrong
    done
    if installed kinit krb5-user; then
        echo Geheim-1 | on_pc kinit anna >/dev/null
        by_ticket >/dev/null
        without_controller "domain down" '{directory: ad, do: down}'
        without_controller "controller off" dc power-off
    fi
    for reason in 'anna.*wrong password' 'carl.*no such account'; do
        expect "the log has ${reason#*\*}" "FS has refused .*$reason" "$program" logs n1
    done
    "$program" fault n1 power-off >/dev/null
    "$program" expect '{role: fs, is: online, node: n2, within: 1m}' >/dev/null
    for name in anna 'CORP\anna' anna@corp.example; do
        expect "$name reads after a failover" '^survives' as "$name%Geheim-1" 'get note -'
    done
    for name in $libraries; do
        expect "$name reads after a failover" '^plain domain principal$' \
            library "$name" read Geheim-1
    done
}

case $INSIDE in
ours)
    start_ours
    files
    keeps data
    torture
    order '{server: FS1, share: data, do: flags, flags: 0x0800}'
    enumeration data
    if installed kinit krb5-user; then tickets; fi
    virtual_server
    failover
    passwords
    ;;
samba)
    start_samba
    files
    torture
    enumeration abe
    ;;
esac
