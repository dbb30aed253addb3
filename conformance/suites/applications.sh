#!/bin/sh
# The shipped PostgreSQL and Redis labs lose no acknowledged write in ROUNDS (default 5) rounds of
# four failovers, and their negative controls fail and name the lost writes.
#
# Usage: applications.sh LOOKSALIVE BACKEND
set -eu
program=$1
backend=$2
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common.sh
. "$here/common.sh"
# shellcheck source=conformance/suites/with-mounts.sh
. "$here/with-mounts.sh"
needs redis-server redis-server
needs pg_isready postgresql
[ -e /dev/net/tun ] || skip "/dev/net/tun is not there (modprobe tun)"

image=looksalive-test-applications-$$
if [ "$backend" = docker ]; then
    # shellcheck source=conformance/suites/with-docker.sh
    . "$here/with-docker.sh"
    "$here/applications/build-image" "$image" >/dev/null
    trap 'docker rmi "$image" >/dev/null; remove_labs' EXIT
fi

# The line with the numbers of acknowledged and lost writes.
summary() { grep '^workload .* acknowledged, ' "$folder/run.log" || true; }

for lab in postgres redis; do
    check "$lab loses nothing" play 0 "$lab" "image=$image" "rounds=${ROUNDS:-5}"
    summary
done

# control LAB VARIABLE=VALUE
control() {
    check "$1 with $2 fails" play 1 "$1" "image=$image" "$2"
    check "it names the lost writes" grep -E '^  lost [0-9].* acknowledged at ' "$folder/run.log"
    summary
}
control postgres 'options=--synchronous_commit=off --wal_writer_delay=10s'
control redis appendfsync=no
control redis data=/tmp
nothing_is_left
finish "$failed"
