#!/bin/sh
# Checks the types of JavaScript files with tsc.
#
#   check-types.sh NODE_MODULES FILE...
#
# The scripts of a page share their globals, so each file is checked together with the scripts of
# its folder. Errors in those are not this file's, and are left out.
set -eu

modules=$1
shift

# check FILE: prints the errors of the file and those of tsc itself; fails if there are any.
check() {
    file=$1 code=0
    for script in "$(dirname "$file")"/*.js; do
        [ ! -f "$script" ] || set -- "$@" "$script"
    done
    output=$(tsc --allowJs --checkJs --noEmit --pretty false --skipLibCheck --baseUrl "$modules" \
        --target es2023 --module preserve --lib es2023,dom,dom.iterable "$@" 2>&1) || code=$?
    echo "$output" | awk -v file="$file(" -v code="$code" '
        /^[^ ]+\([0-9]+,[0-9]+\): error / { foreign = index($0, file) != 1; others += foreign }
        /^error / { foreign = 0 }
        NF && !foreign { print; own = 1 }
        END { exit own || (code != 0 && !others) }'
}

failed=0
for file; do
    check "$file" || failed=1
done
exit "$failed"
