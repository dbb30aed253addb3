#!/bin/sh
# The workload `command` with a real Redis: what it passes, what it fails and what it cannot decide.
#
#   conformance/suites/applications/clients.sh PROGRAM
#
# Needs root for virtual NICs. Exit code: 0 when all passed, 1 when not, 77 when it cannot run.
set -eu

program=$1
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
needs redis-server redis-server
[ "$(id -u)" = 0 ] || skip "only root can create virtual NICs"
[ -e /dev/net/tun ] || skip "/dev/net/tun is not there (modprobe tun)"

export LOOKSALIVE_STATE="$folder/labs"
lab=$checkout/fixtures/labs/good/redis-client.lab.yaml
shared=--var=shared=$folder/data
mkdir "$folder/data" "$folder/report"
failed=0

# ends WHAT CODE PATTERN OPTION...: a run exits with the code, and each format has the pattern.
ends() {
    what=$1 wanted=$2 pattern=$3
    shift 3
    code=0
    "$program" run "$lab" --format text --report "$folder/report" "$@" >"$folder/report/text" ||
        code=$?
    lacking=$(cd "$folder/report" && grep -LE "$pattern" text junit.xml report.tap libtest.json) ||
        true
    if [ "$code" = "$wanted" ] && [ -z "$lacking" ] && [ ! -e "$LOOKSALIVE_STATE" ]; then
        echo "ok: $what"
    else
        echo "FAILED: $what: exit code $code; '$pattern' is missing in: $lacking"
        sed -n '/^steps/,$p' "$folder/report/text"
        failed=1
    fi
}

ends "shared and synced data survives" 0 \
    '[0-9]+ acknowledged, 0 lost, [0-9]+ indeterminate.*longest outage' "$shared" --var data=/mnt
loss='lost [0-9]+-[0-9]+: acknowledged at .* before .fault: '
ends "data in the node's own directory is lost" 1 "$loss"
ends "so it is when the owner freezes" 1 "$loss" --var fault=pause

# A snapshot with the numbers 1 to 1000, which each owner loads and none updates.
redis-server --port 0 --unixsocket "$folder/redis" --dir "$folder/data" >"$folder/redis.log" &
running=$!
within 10 redis-cli -e -s "$folder/redis" ping
seq 1000 | xargs redis-cli -e -s "$folder/redis" rpush rows >/dev/null
redis-cli -s "$folder/redis" shutdown save
ends "numbers of an earlier run hide no loss" 1 'lost 10[0-9]+-10[0-9]+: ' \
    "$shared" --var data=/mnt --var "options=--appendonly no"

full="options=--maxmemory 1"
ends "a server that refuses writes is inconclusive" 2 'no write was acknowledged' --var "$full"
ends "without -e its errors show in the lost writes" 1 'printed .OOM command not allowed' \
    --var "$full" --var "client=redis-cli -h 10.10.1.101"
ends "a read that prints no numbers is inconclusive" 2 'which is not a number' \
    --var "client=redis-cli -e --no-raw -h 10.10.1.101"
finish "$failed"
