#!/bin/sh
# The cases on LooksAlive and IsAlive pass on stand-ins for Windows, whose resource hosts execute
# the recording script; and they find a cluster that treats its checks wrongly.
#
#   conformance/suites/subjects/subject-checks.sh [PROGRAM [RELEASE/NODES/WITNESS...]]
#
# SPEED is how fast the lab's clocks run. Needs what subjects/stand-in.sh says.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
speed=${SPEED:-2}
. "$here/stand-in.sh"

[ $# -gt 1 ] || set -- "$program" 2016/4/disk 2022/2/share
shift

# finds FAULT CASE PATTERN
finds() {
    plant "$1"
    check "$1 is found" says 1 "$3" conformance run "$2"
    plant
}

for shape; do
    "$program" down stand-in >/dev/null 2>&1 || true
    RELEASE=${shape%%/*} rest=${shape#*/}
    stand_in "${rest%/*}" "${rest#*/}" 2
    check "all cases pass on $shape" \
        says 0 '^test result: ok. 14 passed' conformance run a-script --format text
    check "the cases for every node pass" \
        says 0 '^test result: ok. 3 passed' conformance run every-node- --format text
    check "they have left nothing" is_clean
done
finds no-looks-alive looks-alive/a-script-is-called-at-its-own 'LooksAlive is called at least'
finds no-second-opinion a-script-that-fails-only-it 'expected that the script is online'
finds is-alive-ignored a-script-that-fails-it-is-failed 'expected that the script is failed'
finds "never-IsAlive@srv$size" every-node-calls "On srv$size, IsAlive was never called"
finds "never-LooksAlive@srv$size" every-node-calls "On srv$size, LooksAlive was never called"
finds slow-restart every-node-restarts 'a failed script was left failed'
finds orphan an-administrator-moves 'invariant single-owner violated'
check "failed cases have left nothing" is_clean
exit "$failed"
