#!/bin/sh
# Plays every shipped lab and lesson on `local` and on `docker`, and compares each verdict with the
# simulator's, which has to be "passed". A lab that a backend refuses to build is named with the
# reason. Labs mostly sleep, so JOBS of them (default 6) run at a time on each backend. Faster
# clocks cost CPU time, so a lab gets the lowest speed, up to 10, at which it takes less than five
# minutes, and only two workers begin with the longest labs.
#
# Usage: backends.sh LOOKSALIVE [BACKEND [LAB-FILE...]]
set -eu
program=$1
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"

# Each backend is a run of its own, so that one that is missing hides no failure of the other.
if [ $# = 1 ]; then
    for backend in local docker; do
        sh "$0" "$program" "$backend" &
        running="$running $!"
    done
    failed=0
    for one in $running; do
        code=0
        wait "$one" || code=$?
        case $code in
        0) ;;
        77) skip_part "not every lab could be compared on every backend" ;;
        *) failed=1 ;;
        esac
    done
    running=
    finish "$failed"
fi

backend=$2
shift 2
[ $# -gt 0 ] || set -- "$checkout"/topologies/*.lab.yaml "$checkout"/topologies/lessons/*.lab.yaml
if [ "$backend" = docker ]; then
    # shellcheck source=conformance/suites/common/with-docker.sh
    . "$here/../common/with-docker.sh"
fi
export LOOKSALIVE_STATE="$folder/labs"

# fail NAME WHY LOG: reports a lab with the steps that did not pass and the end of its output.
fail() {
    : >"$folder/failed"
    details=$(grep -E '^  (failed|inconclusive|not applicable) ' "$3" | head -n 8; tail -n 8 "$3")
    printf 'failed: %s on %s: %s\n%s\n' "$1" "$backend" "$2" "$details"
}

# compare SECONDS LAB: plays a lab that has passed in the simulator after so many seconds.
compare() {
    name=$(basename "$2" .lab.yaml)
    log=$folder/$name.log
    code=0
    speed=$(($1 / 300 + 1))
    [ "$speed" -le 10 ] || speed=10
    timeout $(($1 * 2 / speed + 600)) \
        "$program" run --backend "$backend" --speed "$speed" "$2" >"$log" 2>&1 &
    echo $! >"$folder/$name.pid"
    wait $! || code=$?
    rm "$folder/$name.pid"
    if [ "$code" = 0 ]; then
        echo "passed: $name on $backend at speed $speed"
    elif [ "$code" = 3 ] && why=$(grep "backend \`$backend\` cannot have" "$log"); then
        echo "not played: $name on $backend: ${why#looksalive: }"
    elif [ "$code" = 3 ] && why=$(grep 'is not available here' "$log"); then
        skip_part "$name on $backend: ${why#looksalive: }"
    else
        fail "$name" "exit $code, and 0 on sim" "$log"
    fi
    : >"$folder/$name.done"
}

# work QUEUE: takes labs from it until none is left; mkdir lets one worker have each.
work() {
    while read -r seconds lab; do
        [ ! -e "$folder/stopping" ] || return 0
        if mkdir "$folder/$(basename "$lab").taken" 2>/dev/null; then
            compare "$seconds" "$lab" </dev/null
        fi
    done <"$1"
}

# Labs take themselves down on TERM, for which they need their engine.
# shellcheck disable=SC2317 # Called by a trap.
stop() {
    : >"$folder/stopping"
    cat "$folder"/*.pid 2>/dev/null | xargs -r kill -TERM || true
    for one in $workers; do wait "$one" || true; done
    exit 143
}

: >"$folder/lengths"
for lab in "$@"; do
    if "$program" run --backend sim "$lab" --format json >"$folder/sim" 2>&1; then
        millis=$(sed -n 's/^  "elapsed": \([0-9]*\).*/\1/p' "$folder/sim")
        echo "$((${millis:?the report has no time} / 1000)) $lab" >>"$folder/lengths"
    else
        "$program" run --backend sim "$lab" >"$folder/sim" 2>&1 || true
        fail "$(basename "$lab" .lab.yaml)" "it does not pass on sim" "$folder/sim"
    fi
done
sort -rn "$folder/lengths" >"$folder/longest"
sort -n "$folder/lengths" >"$folder/shortest"

workers=
trap stop INT TERM
for worker in $(seq "${JOBS:-6}"); do
    if [ "$worker" -le 2 ]; then queue=longest; else queue=shortest; fi
    work "$folder/$queue" &
    workers="$workers $!"
done
for one in $workers; do wait "$one"; done

compared=$(find "$folder" -maxdepth 1 -name '*.done' | wc -l)
echo "$backend: $compared of $# labs compared with sim"
[ "$compared" = $# ] && [ ! -e "$folder/failed" ] || exit 1
finish 0
