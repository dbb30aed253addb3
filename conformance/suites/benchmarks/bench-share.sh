#!/bin/sh
# Measures smbclient against a clustered share, and against Samba on a mounted clustered disk of the
# same node, in turn: 200 MiB each way, and 1,000 files of 4 KiB each way. Prints the median ratios
# of the speeds. Needs root.
#
#   conformance/suites/benchmarks/bench-share.sh [PROGRAM [ROUNDS]]
#
# The role moves before each read, so that no server has the files in its cache.
set -eu
program=${1:-target/release/looksalive}
rounds=${2:-3}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
needs smbd samba
needs smbclient smbclient

mkdir "$folder/samba" "$folder/small" "$folder/back"
head -c 200M /dev/urandom >"$folder/large"
head -c 4000K /dev/urandom | split -a 3 -b 4K - "$folder/small/document-"
cat >"$folder/smb.conf" <<END
[global]
smb ports = 4450
map to guest = bad user
guest account = root
load printers = no
log file = $folder/samba/log
$(for one in lock state cache pid; do echo "$one directory = $folder/samba"; done)
private dir = $folder/samba
ncalrpc dir = $folder/samba/rpc
[data]
path = /srv/data
guest ok = yes
read only = no
END
cat >"$folder/share.lab.yaml" <<END
lab: 6
name: bench-share
backend: { local: { expose: tun } }
networks: { lan: { subnet: 10.20.1.0/24 } }
defaults: { networks: [lan] }
nodes: { "n[1-2]": {}, cli: { kind: client } }
storage: { san: { kind: iscsi, luns: { ours: 2GiB, samba: 2GiB } } }
cluster:
  name: CLU1
  address: 10.20.1.100
  members: ["n[1-2]"]
  roles:
    fs1:
      resources:
        ip: { type: ip-address, address: 10.20.1.101 }
        name: { type: network-name, name: FS1, depends: ip }
        disk: { type: physical-disk, lun: san/ours }
        data: { type: file-share, path: 'D:\data', depends: name and disk }
        mounted: { type: physical-disk, lun: san/samba, mount: /srv/data }
        samba:
          type: generic-application
          command: $(command -v smbd) -F --no-process-group -s $folder/smb.conf
          depends: mounted
END
"$program" up --wait "$folder/share.lab.yaml" >&2

# client SUBJECT COMMANDS: runs smbclient on the lab's client.
client() {
    if [ "$1" = samba ]; then port=4450; else port=445; fi
    "$program" exec cli -- smbclient -N -p "$port" //10.20.1.101/data -c "prompt; $2" \
        >"$folder/client.log" 2>&1 && ! grep NT_STATUS "$folder/client.log" >&2
}

# measure WHAT COMMANDS: times both servers, and records the ratio of their speeds.
measure() {
    took=
    for subject in ours samba; do
        within 60 client "$subject" ls
        sync
        rm -rf "$folder/back"/*
        began=$(date +%s%N)
        client "$subject" "$2"
        took="$took $((($(date +%s%N) - began) / 1000000))"
        for copy in "$folder/back"/large "$folder/back"/small; do
            [ ! -e "$copy" ] || diff -r "$copy" "$folder/${copy##*/}"
        done
    done
    echo "$took" | awk -v what="$1" '{ printf "%s: ours %d ms, Samba %d ms\n", what, $1, $2 }'
    echo "$took" | awk '{ printf "%.2f\n", $2 / $1 }' >>"$folder/ratio-$1"
}

for round in $(seq "$rounds"); do
    for subject in ours samba; do within 60 client "$subject" "mkdir r$round"; done
    measure put-large "cd r$round; lcd $folder; put large"
    measure put-small "cd r$round; lcd $folder; recurse; mkdir small; cd small; lcd small; mput *"
    "$program" cluster move fs1 --wait 1m >&2
    measure get-large "cd r$round; lcd $folder/back; get large"
    measure get-small "cd r$round; lcd $folder/back; recurse; mget small"
done
for what in put-large get-large put-small get-small; do
    median=$(sort -n "$folder/ratio-$what" | sed -n "$(((rounds + 1) / 2))p")
    echo "$what: median ratio $median; the limit is 0.5"
    awk "BEGIN { exit $median < 0.5 }" || failed=1
done
exit "$failed"
