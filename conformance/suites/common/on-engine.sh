#!/bin/sh
# Runs a command while a container engine answers.
#
#   conformance/suites/common/on-engine.sh PROGRAM COMMAND...
#
# Needs what with-docker.sh says. Exit code: that of the command, or 77 when it cannot run.
set -eu

program=$1
shift
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/common.sh"
# shellcheck source=conformance/suites/common/with-docker.sh
. "$here/with-docker.sh"

"$@"
