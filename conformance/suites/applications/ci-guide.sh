#!/bin/sh
# The files of docs/guides/ci.md pass on `docker`: four tests at once, each with a lab and logs of
# its own, and then the shell script. They fail if the database forgets, and leave nothing behind.
#
#   ci-guide.sh PROGRAM
set -eu

program=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/checks.sh
. "$here/../common/checks.sh"
# shellcheck source=conformance/suites/common/with-docker.sh
. "$here/../common/with-docker.sh"
needs jq jq
needs smbclient smbclient
needs redis-server redis-server
needs pytest-3 'python3-pytest-xdist python3-redis'

image=looksalive-test-ci-guide-$$
"$here/build-image" "$image" >/dev/null
trap 'docker rmi "$image" >/dev/null; cleanup' EXIT

mkdir "$folder/bin"
ln -s "$program" "$folder/bin/looksalive"
export PATH="$folder/bin:$PATH" LOOKSALIVE_STATE="$folder/labs"
cp -r "$checkout/docs/examples/tests" "$folder/"
cd "$folder"
sed -i "s/redis:7/$image/" tests/services.lab.yaml

shows 'four tests pass at once' '^4 passed' pytest-3 -q -n 4 tests/test_services.py
shows 'the shell script passes' '' tests/test-services.sh
shows 'five labs have left their logs' '^5$' \
    sh -c 'grep -rl "Ready to accept connections" lab-logs | cut -d/ -f2 | sort -u | wc -l'
sed -i 's|--dir /srv/data|--dir /tmp|' tests/services.lab.yaml
fails 'a database that forgets fails' "assert None == b'paid'" \
    pytest-3 -q 'tests/test_services.py::test_the_database_keeps_a_row[power-off]'
fails 'no container is left' '' sh -c "docker ps -aq --filter ancestor=$image | grep ."
shows 'no lab is left' '' test ! -e "$LOOKSALIVE_STATE"
finish "$failures"
