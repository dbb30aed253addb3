#!/bin/sh
# Runs the Windows profile and the SPC cases against `looksalive target`, and against tgt where that
# is installed: ours must pass all of it, tgt's known deviations must be found, and every LUN must
# be left as it was.
#
#   conformance/suites/storage/storage.sh [PROGRAM]
#
# Needs libiscsi (Debian: apt install libiscsi7) and Python; tgtd and tgtadm (Debian: tgt) for the
# last part. Exit code: 0 when all is as it must be, 1 otherwise, 77 when it cannot run.
set -eu

program=${1:-target/release/looksalive}
port=${PORT:-13560}
control=${TGT_CONTROL:-29}
name=iqn.2024-01.example:suite
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"
needs python3 python3
# tgtd takes no notice of a polite request.
signal=KILL
export LOOKSALIVE_STATE="$folder/labs"

# fail WHY: parts of the suite run side by side, so a failure is noted in a file.
fail() {
    echo "FAILED: $1" | tee -a "$folder/failed"
}

# at OFFSET LUN: the address of a LUN at a port of this suite.
at() {
    echo "iscsi://127.0.0.1:$((port + $1))/$name/$2"
}

# serve OFFSET FLAG...: starts our target, with its state in a folder named after the offset.
serve() {
    offset=$1
    shift
    "$program" target --listen "127.0.0.1:$((port + offset))" --iqn "$name" \
        --state "$folder/$offset" "$@" 2>"$folder/$offset.log" &
    running="$running $!"
    ready "$!" "$folder/$offset.log"
}

# expect PART CODE TEXT ARGUMENT...: a run ends with this code and prints this text.
expect() {
    part=$1 wanted=$2 text=$3 code=0
    shift 3
    timeout 600 "$program" conformance run "$@" >"$folder/$part.out" 2>&1 || code=$?
    [ "$code" = "$wanted" ] && grep -q -e "$text" "$folder/$part.out" && return
    cat "$folder/$part.out"
    fail "$part: exit code $code; expected $wanted and \"$text\""
}

# fill FILE: a disk with data of no known format, and a copy of it.
fill() {
    seq 1000000 | head -c 4M >"$1"
    cp "$1" "$1.before"
}

# serial OFFSET LUN: the serial number of a LUN with data, which its refusal tells.
serial() {
    expect "serial-$1" 2 'data of an unknown format' storage/access --destructive \
        --subject "$(at "$1" "$2")" >&2
    sed -n 's/.* add --serial //p' "$folder/serial-$1.out"
}

unchanged() {
    cmp "$1" "$1.before" || fail "$1 was changed"
}

# whole OFFSET FLAG...: our target passes everything on LUN 0.
whole() {
    offset=$1
    shift
    expect "whole-$offset" 0 ' 0 failed, 0 inconclusive' storage --destructive --reset-target \
        --subject "$(at "$offset" 0)" --serial "$(serial "$offset" 0)" "$@"
    grep -q 'clustering: fit$' "$folder/whole-$offset.out" || fail "our target is not fit"
    echo "ours: $(grep '^SPC cases' "$folder/whole-$offset.out")"
    unchanged "$folder/$offset.disk"
}

logins() {
    secret='a@b%c/d-secret'
    one="storage/clustering/validation-with-two --destructive"
    address="127.0.0.1:$((port + 3))/$name/0"
    printf '%s\n' "$secret" >"$folder/secret"
    export RIGHT="$secret"
    # shellcheck disable=SC2086
    {
        expect chap-url 0 ': passed$' $one --subject "iscsi://node%$secret@$address" \
            --report "$folder/chap-report"
        expect chap-file 0 ': passed$' $one --subject "iscsi://$address" --chap-user node \
            --secret-file "$folder/secret"
        expect chap-env 0 ': passed$' $one --subject "iscsi://$address" --chap-user node \
            --secret-env RIGHT --initiator iqn.2024-01.example:a --initiator iqn.2024-01.example:b
        for wrong in "" "node%x$secret@" "other%$secret@"; do
            expect "chap-wrong-${#wrong}" 3 'cannot log in' $one --subject "iscsi://$wrong$address"
        done
        expect chap-typo 64 'not the address' $one --subject "iscsi://node%$secret@$address/1"
        expect chap-flag 64 'unexpected argument' $one "iscsi://node%$secret@$address"
    }
    grep -q 'RESERVE, type 5.* -> GOOD' "$folder/chap-report/commands.log" ||
        fail "the report lacks the commands"
    grep -q 'example:b' "$folder/3.log" || fail "--initiator was not used"
    ! grep -r -e d-secret "$folder"/chap-* || fail "a secret was printed"
}

resets() {
    case=storage/survival/reservations-survive-target-cold-reset
    expect reset 2 'allow that with --reset-target' "$case" --destructive --subject "$(at 6 0)" \
        --serial "$fifth"
    ! grep -q refused "$folder/proxy.log" || fail "the target was reset without the flag"
    expect reset 0 ': passed$' "$case" --destructive --reset-target --subject "$(at 6 0)" \
        --serial "$fifth"
    grep -q refused "$folder/proxy.log" || fail "the proxy refused no login"
}

refusals() {
    expect plain 2 'no reservation was tested' storage --subject "$(at 5 0)"
    expect none 1 'clustering: not fit' storage --destructive --subject "$(at 5 1)"
    expect dry 0 'nothing was sent' storage --destructive --dry-run --subject "$(at 9 0)"
    expect raw 2 'data of an unknown format' storage --profile windows --subject "$(at 5 0)"
    expect used 2 'MBR partition table' storage --profile windows --subject "$(at 5 2)"
    serial=$(sed -n 's/.* add --serial //p' "$folder/used.out")
    expect named 0 ': passed$' storage/access --destructive --serial "$serial" \
        --subject "$(at 5 2)"
    unchanged "$folder/used.disk"
}

# stopped SIGNAL: starts the profile, and stops it when it has overwritten its block.
stopped() {
    "$program" conformance run storage --profile windows --subject "$(at 5 0)" --serial "$fifth" \
        >"$folder/stopped.out" 2>&1 &
    within 60 grep -q 'looksalive scratch' "$folder/5.disk" || fail "the profile wrote nothing"
    kill -"$1" "$!"
    code=0
    wait "$!" 2>/dev/null || code=$?
}

interrupts() {
    stopped TERM
    [ "$code" = 130 ] || fail "an interrupted run ends with $code"
    unchanged "$folder/5.disk"
    stopped KILL
    expect recovery 0 'restoring block' storage/clustering --destructive --subject "$(at 5 0)" \
        --serial "$fifth"
    unchanged "$folder/5.disk"
}

# tgt ties registrations to sessions, has no PREEMPT AND ABORT, answers a preempt with the wrong
# unit attention, and lets outsiders reserve by SPC-2 beside registrants. Windows needs none of it.
on_tgt() {
    expect tgt 1 'clustering: fit$' storage --destructive --subject "$(at 2 1)" \
        --serial "$(serial 2 1)" --report "$folder/tgt-report"
    echo "tgt: $(grep '^SPC cases' "$folder/tgt.out")"
    python3 -c 'import json, sys
for cause in json.load(sys.stdin)["causes"]:
    print(*(cause["verdict"] + " " + case for case in cause["cases"]), sep="\n")
' <"$folder/tgt-report/report.json" >"$folder/tgt-cases"
    for known in survival/a-nexus-that-logs-in-again-owns-its-registration \
        type-5/preempt-and-abort-the-holder-by-the-registrant \
        type-5/preempt-the-holder-by-the-registrant \
        spc-2/no-reservation-while-anybody-is-registered; do
        grep -qx "failed storage/$known" "$folder/tgt-cases" ||
            fail "tgt passes $known, which it is known to fail"
    done
    [ "$(grep -c '^failed, ' "$folder/tgt.out")" -le 30 ] || fail "findings are not grouped"
    grep -q 'until it registers again' "$folder/tgt.out" || fail "tgt passes the reconnect"
    unchanged "$folder/2.disk"
}

for disk in 0 2 4 5; do
    fill "$folder/$disk.disk"
done
{ head -c 510 /dev/zero && printf '\125\252' && head -c 1048064 /dev/zero; } >"$folder/used.disk"
cp "$folder/used.disk" "$folder/used.disk.before"
serve 0 --listen "127.0.0.1:$((port + 1))" --lun "0=,thin,file=$folder/0.disk" --lun 1=4MiB
serve 3 --lun 0=1MiB --chap 'node:a@b%c/d-secret'
serve 4 --lun "0=,block=4096,thin,file=$folder/4.disk"
serve 5 --lun "0=,file=$folder/5.disk" --lun 1=1MiB,no-reservations \
    --lun "2=,file=$folder/used.disk"
python3 "$(dirname "$0")/slow-restart.py" "$((port + 6))" "$((port + 5))" >"$folder/proxy.log" &
running="$running $!"
ready "$!" "$folder/proxy.log"
if "$program" conformance run storage --subject "$(at 5 0)" | grep 'libiscsi is not installed'; then
    skip "libiscsi is not installed (Debian: apt install libiscsi7)"
fi

# The profile mostly waits for the arbitration clock, so the long runs go side by side.
whole 0 --subject "$(at 1 0)" --subject "$(at 0 1)" &
parts=$!
whole 4 &
parts="$parts $!"
if has_optional tgtd tgt; then
    # tgtd takes its sockets' folder from the environment.
    export TGT_IPC_SOCKET="$folder/tgtd"
    tgtd -f -C "$control" --iscsi "portal=127.0.0.1:$((port + 2))" >"$folder/tgt.log" 2>&1 &
    running="$running $!"
    listens "$((port + 2))"
    admin --mode target --op new --tid 1 -T "$name"
    admin --mode logicalunit --op new --tid 1 --lun 1 -b "$folder/2.disk"
    admin --mode target --op bind --tid 1 -I ALL
    on_tgt &
    parts="$parts $!"
fi
fifth=$(serial 5 0)
logins
resets
refusals
interrupts
for part in $parts; do
    wait "$part" || fail "a part of the suite ended early"
done
[ ! -e "$folder/failed" ] || exit 1
finish 0
