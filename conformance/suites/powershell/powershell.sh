#!/bin/sh
# Runs scripts as administrators write them against a lab on `local`, in PowerShell, through the
# module that `looksalive pwsh` brings along.
#
#   conformance/suites/powershell/powershell.sh [PROGRAM]
#
# Needs PowerShell 7, see with-powershell.sh.
# Exit code: 0 when every script went as it should, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
. "$here/../common/with-powershell.sh"

down() {
    "$program" down >/dev/null 2>&1 || true
    cleanup
}
trap down EXIT

# If a command that should stop a node ever reaches for the host's program, it finds these.
mkdir "$folder/host"
for name in shutdown reboot poweroff halt systemctl; do
    printf '#!/bin/sh\necho "%s $*" >>"%s"\n' "$name" "$folder/called" >"$folder/host/$name"
    chmod +x "$folder/host/$name"
done
PATH=$folder/host:$PATH

"$program" up "$here/lab.yaml" --backend local >/dev/null
outcome=0
# By their bare names, as people start scripts.
cd "$here"
audit() { timeout 300 "$program" pwsh -- -NoProfile -NonInteractive -File audit.ps1 "$program"; }
audit || outcome=1
for script in [0-9]*.ps1; do
    timeout 300 "$program" pwsh -- -NoProfile -NonInteractive -File "$script" || outcome=1
done
# The last script has removed the cluster.
"$program" down --all 2>&1 | grep -q 'is down' || {
    echo "FAILED: Remove-Cluster has deleted a lab of \`up\`"
    outcome=1
}
"$program" up real-time --wait >/dev/null
"$program" snapshot save prepared --wait >/dev/null
timeout 300 "$program" pwsh -- -NoProfile -Command 'Remove-Cluster -Force' || outcome=1
"$program" restore prepared >/dev/null || outcome=1
"$program" down >/dev/null 2>&1 || true
"$program" up products.lab.yaml --backend local >/dev/null
audit || outcome=1
timeout 300 "$program" pwsh -- -NoProfile -NonInteractive -File products.ps1 || outcome=1
timeout 300 "$program" pwsh -- -NoProfile -NonInteractive -File patching.ps1 || outcome=1
./arguments.sh "$program" "$folder" || outcome=1
"$program" down >/dev/null 2>&1 || true
"$program" up weak.lab.yaml --backend local >/dev/null
timeout 300 "$program" pwsh -- -NoProfile -NonInteractive -File fixes.ps1 "$program" || outcome=1
"$program" down >/dev/null 2>&1 || true
"$program" up --wait subnets.lab.yaml --backend sim >/dev/null
timeout 300 "$program" pwsh -- -NoProfile -NonInteractive -File subnets.ps1 || outcome=1
if [ -e "$folder/called" ]; then
    echo "FAILED: programs of the host were called: $(cat "$folder/called")"
    outcome=1
fi
exit "$outcome"
