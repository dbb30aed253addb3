#!/bin/sh
# Checks the types of JavaScript files with tsc.
#
#   check-types.sh NODE_MODULES FILE...
#
# ES modules are checked together, and strictly. Scripts would share their globals, so each is
# checked alone.
set -eu

libraries=$1
shift

check() {
    tsc --allowJs --checkJs --noEmit --pretty false --skipLibCheck --baseUrl "$libraries" \
        --target es2024 --module preserve --lib es2024,dom,dom.iterable "$@"
}

failed=0
for file; do
    shift
    case $file in
    *.mjs) set -- "$@" "$file" ;;
    *) check "$file" || failed=1 ;;
    esac
done
[ $# = 0 ] || check --strict "$@" || failed=1
exit "$failed"
