# Checks of what a command prints: read with `.` after common.sh. `failures` is 1 once one fails.
# shellcheck shell=sh

: "${folder:?}"
failures=0

# shows NAME PATTERN COMMAND...: the command succeeds and prints a line that matches the pattern.
shows() {
    check 0 "$@"
}

# fails NAME PATTERN COMMAND...: the command fails and prints such a line.
fails() {
    check 1 "$@"
}

# An empty pattern matches no output too.
check() {
    wanted=$1 name=$2 pattern=$3 failed=0
    shift 3
    "$@" >"$folder/output" 2>&1 || failed=1
    echo >>"$folder/output"
    if [ "$failed" = "$wanted" ] && grep -Eq -- "$pattern" "$folder/output"; then
        echo "passed: $name"
    else
        # shellcheck disable=SC2034 # The suite reads it.
        failures=1
        echo "failed: $name"
        grep -E '^ +(failed|inconclusive) ' "$folder/output" | head -n 5 || true
        tail -n 12 "$folder/output" | sed 's/^/    /'
    fi
}
