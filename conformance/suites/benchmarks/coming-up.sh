#!/bin/sh
# How long a lab of three nodes and an array takes from the command to quorum, on processes and on
# containers with virtual NICs, beside as many containers of the same image that do nothing.
# Figures, no verdict: they belong to a machine. Ten runs take two minutes.
#
# Usage: coming-up.sh LOOKSALIVE [RUNS]. The last comparison needs docker, and docker-compose for
# what people would use instead.
set -eu
program=$1
runs=${2:-10}
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../common/common.sh"
. "$here/measured.sh"

# timed COMMAND...: its milliseconds.
timed() {
    began=$(now)
    "$@" >"$folder/said" 2>&1 || {
        cat "$folder/said" >&2
        exit 1
    }
    echo $(($(now) - began))
}

# median_of UP DOWN: of so many runs, the first on the machine left out.
median_of() {
    $1 >/dev/null
    $2
    count=0
    while [ "$count" -lt "$runs" ]; do
        $1
        $2
        count=$((count + 1))
    done | median
}

lab_up() {
    [ "$backend" = local ] || set -- --expose tun
    timed "$program" up --backend "$backend" "$@" "$lab"
}
lab_down() { "$program" down; }

run_idle() {
    for number in 1 2 3 4; do
        docker run --detach --rm --network none --volume /usr:/usr:ro --volume /lib:/lib:ro \
            --volume /lib64:/lib64:ro --name "la-idle-$number" --entrypoint /usr/bin/sleep \
            "$image" 600 &
    done
    wait
}
idle_up() { timed run_idle; }
idle_down() { docker rm --force la-idle-1 la-idle-2 la-idle-3 la-idle-4 >/dev/null; }

composition() {
    printf 'version: "3"\nservices:\n'
    for number in 1 2 3 4; do
        printf '  idle%s:\n    image: %s\n    network_mode: none\n' "$number" "$image"
        printf '    entrypoint: [/usr/bin/sleep, "600"]\n'
        printf '    volumes: ["/usr:/usr:ro", "/lib:/lib:ro", "/lib64:/lib64:ro"]\n'
    done
}
compose() { docker-compose --project-name la-idle --file "$folder/idle.yaml" "$@"; }
compose_up() { timed compose up --detach; }
compose_down() { compose down --timeout 0 >/dev/null 2>&1; }

# beside WHAT MILLISECONDS: with the ratio of `up` on docker to it.
beside() {
    awk -v what="$1" -v took="$2" -v up="$up" \
        'BEGIN { printf "%-58s %6d ms, ratio %.2f\n", what, took, up / took }'
}

for backend in $backends; do
    up=$(median_of lab_up lab_down)
    printf '%-58s %6.0f ms\n' "up on $backend, three nodes and an array" "$up"
done
if [ "$backends" = local ] || ! command -v docker >/dev/null; then
    exit 0
fi
image=$(docker image ls --format '{{.Repository}}:{{.Tag}}' looksalive | head -n 1)
beside "four containers that do nothing, by docker run" "$(median_of idle_up idle_down)"
if command -v docker-compose >/dev/null; then
    composition >"$folder/idle.yaml"
    beside "the same by docker-compose up" "$(median_of compose_up compose_down)"
else
    echo "docker-compose is not installed (Debian: apt install docker-compose)" >&2
fi
