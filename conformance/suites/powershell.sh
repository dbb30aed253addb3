#!/bin/sh
# Runs scripts as administrators write them against a lab on `local`, in PowerShell, through the
# module that `looksalive pwsh` brings along.
#
#   conformance/suites/powershell.sh [PROGRAM]
#
# Needs PowerShell 7, see with-powershell.sh.
# Exit code: 0 when every script went as it should, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common.sh
. "$here/common.sh"
. "$here/with-powershell.sh"

down() {
    "$program" down >/dev/null 2>&1 || true
    cleanup
}
trap down EXIT

"$program" up "$here/powershell/lab.yaml" --backend local >/dev/null
outcome=0
# By their bare names, as people start scripts.
cd "$here/powershell"
for script in [0-9]*.ps1; do
    timeout 300 "$program" pwsh -- -NoProfile -NonInteractive -File "$script" || outcome=1
done
exit "$outcome"
