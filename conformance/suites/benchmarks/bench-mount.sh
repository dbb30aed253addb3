#!/bin/sh
# Measures pgbench on a mounted clustered disk against ext4 on a plain loop device, and on a disk
# that is recorded for crash states against that, all in turn, and prints the median ratios. The
# images are on the file system of TMPDIR. Needs root.
#
#   conformance/suites/benchmarks/bench-mount.sh [ROUNDS [SECONDS [CLIENTS]]]
#
# PROGRAM names the program. The servers are started from here and reached by Unix sockets, so only
# their storage differs.
set -eu
rounds=${1:-5}
seconds=${2:-10}
clients=${3:-4}
program=${PROGRAM:-target/release/looksalive}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
needs pgbench postgresql

as_postgres() { (cd / && setpriv --reuid postgres --regid postgres --init-groups "$@"); }

stop() {
    for name in plain clustered recorded; do
        as_postgres pg_ctl -D "$folder/$name/data" -m immediate stop >/dev/null 2>&1 || true
        umount "$folder/$name" || true
    done
    remove_labs
}
trap stop EXIT

chmod 755 "$folder"
mkdir "$folder/plain" "$folder/clustered" "$folder/recorded"
truncate -s 1G "$folder/plain.img"
mkfs.ext4 -q -b 4096 "$folder/plain.img"
mount -o loop "$folder/plain.img" "$folder/plain"
chmod 1777 "$folder/plain"

# clustered NAME CRASH-STATES: mounts the disk of a new lab, which is recorded for crash states.
clustered() {
    sed "s/^name: .*/name: $1/; s/128MiB/1GiB/; s/within: 40s/crash-states: $2/
        s|\./server.py|$here/../applications/flaws/server.py|" \
        "$here/../applications/flaws/flaws.lab.yaml" >"$folder/$1.lab.yaml"
    "$program" up --wait "$folder/$1.lab.yaml" >&2
    lab=$(dirname "$(grep -l "^name: $1" "$LOOKSALIVE_STATE"/*/lab.yaml)")
    within 60 grep " $lab/mounts/.* ext4 " /proc/mounts
    mount --bind "$(grep " $lab/mounts/.* ext4 " /proc/mounts | cut -d ' ' -f 2)" "$folder/$1"
}
clustered clustered 0
clustered recorded 1

for name in plain clustered recorded; do
    at=$folder/$name
    as_postgres initdb -N -A trust "$at/data" >/dev/null
    as_postgres pg_ctl -D "$at/data" -o "-h '' -k $at" -l "$at/log" start >/dev/null
    as_postgres pgbench -h "$at" -i -s 10 -q 2>/dev/null
done
sync

rate() {
    as_postgres pgbench -h "$folder/$1" -c "$clients" -T "$seconds" 2>/dev/null |
        sed -n 's/^tps = \([0-9]*\).*/\1/p' | grep .
}

for _ in $(seq "$rounds"); do
    plain=$(rate plain)
    clustered=$(rate clustered)
    recorded=$(rate recorded)
    echo "plain $plain/s, clustered $clustered/s, recorded $recorded/s"
    awk "BEGIN { printf \"%.2f\\n\", $clustered / $plain }" >>"$folder/mounting"
    awk "BEGIN { printf \"%.2f\\n\", $recorded / $clustered }" >>"$folder/recording"
done
# A recording ends at 1 GiB, and costs nothing after that.
[ "$(cat "$LOOKSALIVE_STATE"/*/mounts/*.log | wc -c)" -lt 1000000000 ] ||
    skip "the recording is full; measure fewer seconds"
median() { sort -n "$folder/$1" | sed -n "$(((rounds + 1) / 2))p"; }
echo "$clients clients: median ratio $(median mounting); the limit is 0.5"
echo "with recording: median ratio $(median recording); the limit is 0.8"
awk "BEGIN { exit $(median mounting) < 0.5 || $(median recording) < 0.8 }"
