# Read with `.` after common.sh: what suites with mounted disks share.
# shellcheck shell=sh

: "${program:?}" "${folder:?}"

[ "$(id -u)" = 0 ] || skip "only root can use loop devices"
[ -e /dev/fuse ] || skip "/dev/fuse is not there (modprobe fuse)"
[ -e /dev/loop-control ] || skip "/dev/loop-control is not there (modprobe loop)"
needs mkfs.ext4 e2fsprogs

export LOOKSALIVE_STATE="$folder/labs"
failed=0

# Mounts have to go before the folder does.
remove_labs() {
    for left in "$LOOKSALIVE_STATE"/*/lock; do
        [ ! -e "$left" ] || "$program" down "$(basename "${left%/lock}")" || true
    done
    [ ! -e "$LOOKSALIVE_STATE" ] || "$program" gc || true
    cleanup
}
trap remove_labs EXIT

# check NAME COMMAND...: the command has to succeed; otherwise the end of its output is shown.
check() {
    name=$1
    shift
    if "$@" >"$folder/check.log" 2>&1; then
        echo "passed: $name"
    else
        echo "failed: $name"
        tail -n 40 "$folder/check.log"
        # shellcheck disable=SC2034 # The suite ends with it.
        failed=1
    fi
}

nothing_is_left() {
    check "no mount is left" test "$(grep -c " $LOOKSALIVE_STATE/" /proc/mounts)" = 0
    check "no folder is left" test ! -e "$LOOKSALIVE_STATE"
}

# exits CODE PATTERN ARGUMENT...: the program has to exit with that code, and print the pattern.
exits() {
    wanted=$1 pattern=$2 ended=0
    shift 2
    "$program" "$@" >"$folder/run.log" 2>&1 || ended=$?
    cat "$folder/run.log"
    [ "$ended" = "$wanted" ] && grep -Eq "$pattern" "$folder/run.log"
}

# play CODE LAB VARIABLE VARIABLE: a lab of topologies/applications has to end with that code.
play() {
    exits "$1" '^verdict' run --backend "${backend:?}" --var "$3" --var "$4" \
        "${checkout:?}/topologies/applications/$2.lab.yaml"
}
