#!/bin/sh
# Runs every test of libiscsi's iscsi-test-cu 1.19 against `looksalive target`, each in a process
# of its own, over four shapes of unit, and prints one line a test and the count.
#
#   conformance/suites/storage/libiscsi.sh [PROGRAM] [FILTER]
#
# Needs iscsi-test-cu (Debian: libiscsi-bin). Exit code: 0 when every test passes unskipped on at
# least one shape and fails on none that it is run on, 1 otherwise, 77 when it cannot run.
set -eu

program=${1:-target/release/looksalive}
filter=${2:-}
port=${PORT:-13260}
# A test of an earlier run that was cut off tries for up to two minutes to come back to its target,
# and would write to this one if it had the same name.
name=iqn.2024-01.looksalive:suite-$$
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"

needs iscsi-test-cu libiscsi-bin

# Another version has other tests, of which nobody has said what they prove.
known=230
listed=$(iscsi-test-cu --list 2>/dev/null | grep -cE '^ALL\.[^.]+\.[^.]+$' || true)
[ "$listed" = "$known" ] || skip "iscsi-test-cu has $listed tests, where version 1.19 has $known"

# Shapes: A and B run everything, C what needs a removable medium, D what needs a read-only one.
# Each has a target of its own, so that a test runs on all of them at once and resets nobody else's.
for unit in 0 1 2 3; do
    first=$((port + 2 * unit))
    "$program" target --listen "127.0.0.1:$first" --listen "127.0.0.1:$((first + 1))" \
        --iqn "$name" --state "$folder/state.$unit" \
        --lun 0=64MiB,physical=8,thin \
        --lun 1=64MiB,block=4096,thin \
        --lun 2=64MiB,thin,removable \
        --lun 3=64MiB,read-only,thin 2>"$folder/log.$unit" &
    running="$running $!"
    ready "$!" "$folder/log.$unit"
done

# Prints passed, failed or skipped.
run() {
    first=$((port + 2 * $2))
    one="iscsi://127.0.0.1:$first/$name/$2"
    two="iscsi://127.0.0.1:$((first + 1))/$name/$2"
    out="$folder/out.$2"
    timeout 120 iscsi-test-cu -d -S -t "$1" "$one" "$two" >"$out" 2>&1 || true
    # The summary counts total, ran, passed and failed tests; a skipped one counts as passed.
    summary=$(awk '$1 == "tests" { print $2, $3, $4, $5 }' "$out")
    if [ "$summary" != "1 1 1 0" ]; then
        outcome=failed
    elif grep -q 'SKIPPED' "$out"; then
        outcome=skipped
    else
        outcome=passed
    fi
    if [ -n "${LOGS:-}" ] && [ "$outcome" != passed ]; then
        cp "$out" "$LOGS/$1.$2.log"
    fi
    echo "$outcome"
}

# Whether a test is run on a shape.
applies() {
    case "$2:$1" in
    # On A a single block is less than what can be unmapped at once.
    0:ALL.GetLBAStatus.UnmapSingle) return 1 ;;
    0:* | 1:*) return 0 ;;
    2:ALL.PreventAllow.* | 2:ALL.StartStopUnit.* | 2:ALL.NoMedia.*) return 0 ;;
    3:ALL.ReadOnly.*) return 0 ;;
    *) return 1 ;;
    esac
}

good=0
total=0
for test in $(iscsi-test-cu --list 2>/dev/null | grep -E '^ALL\.[^.]+\.[^.]+$'); do
    case "$test" in
    # The tool asserts before it sends, so that no target can pass.
    ALL.iSCSITMF.LUNResetSimpleAsync) continue ;;
    # It has a block of FFh written, with leave to unmap, and expects zeros.
    ALL.WriteSame10.UnmapUntilEnd) continue ;;
    *"$filter"*) ;;
    *) continue ;;
    esac
    line=$test
    passed=no
    failed=no
    runs=
    for unit in 0 1 2 3; do
        echo - >"$folder/outcome.$unit"
        if applies "$test" "$unit"; then
            run "$test" "$unit" >"$folder/outcome.$unit" &
            runs="$runs $!"
        fi
    done
    # shellcheck disable=SC2086
    wait $runs
    for unit in 0 1 2 3; do
        outcome=$(cat "$folder/outcome.$unit")
        line="$line $outcome"
        case "$outcome" in
        passed) passed=yes ;;
        failed) failed=yes ;;
        esac
    done
    total=$((total + 1))
    if [ "$passed" = yes ] && [ "$failed" = no ]; then
        good=$((good + 1))
    else
        line="$line  <--"
    fi
    # shellcheck disable=SC2086
    printf '%-45s %-8s %-8s %-8s %-8s %s\n' $line
done
echo "$good of $total"
[ "$total" -gt 0 ] && [ "$good" -eq "$total" ]
