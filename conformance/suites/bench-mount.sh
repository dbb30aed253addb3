#!/bin/sh
# Measures pgbench on a mounted clustered disk against ext4 on a plain loop device, the two in turn,
# and prints the median ratio. Both images are on the file system of TMPDIR. Needs root.
#
#   conformance/suites/bench-mount.sh [ROUNDS [SECONDS [CLIENTS]]]
#
# PROGRAM names the program. Both servers are started from here and reached by Unix sockets, so only
# their storage differs.
set -eu
rounds=${1:-5}
seconds=${2:-10}
clients=${3:-4}
program=${PROGRAM:-target/release/looksalive}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common.sh
. "$here/common.sh"
# shellcheck source=conformance/suites/with-mounts.sh
. "$here/with-mounts.sh"
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
needs pgbench postgresql

as_postgres() { (cd / && setpriv --reuid postgres --regid postgres --init-groups "$@"); }

stop() {
    for name in plain clustered; do
        as_postgres pg_ctl -D "$folder/$name/data" -m immediate stop >/dev/null 2>&1 || true
        umount "$folder/$name" || true
    done
    remove_labs
}
trap stop EXIT

chmod 755 "$folder"
mkdir "$folder/plain" "$folder/clustered"
truncate -s 1G "$folder/plain.img"
mkfs.ext4 -q -b 4096 "$folder/plain.img"
mount -o loop "$folder/plain.img" "$folder/plain"
chmod 1777 "$folder/plain"

sed 's/64MiB/1GiB/' "$here/applications/mounted-disk.lab.yaml" >"$folder/bench.lab.yaml"
"$program" up --wait --backend local --expose tun "$folder/bench.lab.yaml" >&2
mount --bind "$LOOKSALIVE_STATE"/*/mounts/n1/disk-0 "$folder/clustered"

for name in plain clustered; do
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
    echo "plain $plain/s, clustered $clustered/s"
    awk "BEGIN { printf \"%.2f\\n\", $clustered / $plain }" >>"$folder/ratios"
done
median=$(sort -n "$folder/ratios" | sed -n "$(((rounds + 1) / 2))p")
echo "$clients clients: median ratio $median; the limit is 0.5"
awk "BEGIN { exit $median < 0.5 }"
