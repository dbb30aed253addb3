#!/bin/sh
# The shipped PostgreSQL, Redis and SQLite labs lose no acknowledged write in ROUNDS (default 1)
# drills, and their negative controls fail and name the lost writes.
#
# Usage: applications.sh LOOKSALIVE BACKEND
set -eu
program=$1
backend=$2
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
needs redis-server redis-server
needs pg_isready postgresql
needs curl curl
needs /usr/bin/python3 python3
[ -e /dev/net/tun ] || skip "/dev/net/tun is not there (modprobe tun)"

image=looksalive-test-applications-$$
if [ "$backend" = docker ]; then
    # shellcheck source=conformance/suites/common/with-docker.sh
    . "$here/../common/with-docker.sh"
    "$here/build-image" "$image" >/dev/null
    trap 'docker rmi "$image" >/dev/null; remove_labs' EXIT
fi

# The lines with the numbers of writes, and with the times of the crash states and of the run.
summary() {
    grep -E '^workload .* acknowledged, |crash states after|^verdict' "$folder/run.log" || true
}

for lab in postgres redis sqlite-disk; do
    check "$lab loses nothing" play 0 "$lab" "image=$image" "rounds=${ROUNDS:-1}"
    summary
done

# The PostgreSQL lab, with a pause of its array in place of the drill.
mkdir -m 755 "$folder/pause"
cp "$checkout/topologies/applications/start-postgres" "$folder/pause"
sed '/^scenario:/q' "$checkout/topologies/applications/postgres.lab.yaml" |
    cat - "$here/array-pause.steps.yaml" >"$folder/pause/postgres.lab.yaml"
check "postgres waits through a pause of its array" exits 0 '^verdict' \
    run --backend "$backend" --var "image=$image" "$folder/pause/postgres.lab.yaml"
check "no resource fails in it" test "$(grep -c " is Failed" "$folder/run.log")" = 0
summary

# control LAB VARIABLE=VALUE
control() {
    check "$1 with $2 fails" play 1 "$1" "image=$image" "$2"
    check "it names the lost writes" grep -E '^  lost [0-9].* acknowledged at ' "$folder/run.log"
    summary
}
control postgres 'options=--synchronous_commit=off --wal_writer_delay=10s'
control redis appendfsync=no
control redis data=/tmp
control sqlite-disk synchronous=full
nothing_is_left
finish "$failed"
