#!/bin/sh
# The first pytest example of docs/guides/ci.md passes, fails when its expectation is false, and
# leaves no lab behind either way.
#
#   conformance/suites/applications/pytest.sh PROGRAM
#
# Exit code: 0 when all passed, 1 when not, 77 when it cannot run.
set -eu

program=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
needs pytest-3 python3-pytest

mkdir "$folder/bin"
ln -s "$program" "$folder/bin/looksalive"
export PATH="$folder/bin:$PATH" LOOKSALIVE_STATE="$folder/labs"
cp -r "$checkout/docs/examples/tests" "$folder/"
cd "$folder/tests"

pytest-3 -q test_failover.py
sed -i 's/node: changed, within: 1m/failovers: 9/' test_failover.py
if pytest-3 -q -x test_failover.py >"$folder/broken.log"; then
    echo "a test with a false expectation has passed" >&2
    exit 1
fi
grep 'AssertionError: failed: ' "$folder/broken.log"
[ ! -e "$LOOKSALIVE_STATE" ]
