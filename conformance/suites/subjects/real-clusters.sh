#!/bin/sh
# A lab behind a real OpenSSH server on loopback is audited, and becomes a lab file. Its sessions
# cannot log on to other nodes, as those of Windows cannot after a login by key.
#
#   conformance/suites/subjects/real-clusters.sh [PROGRAM]
#
# Needs what with-powershell.sh and with-sshd.sh say.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
. "$here/../common/with-powershell.sh"
. "$here/../common/with-sshd.sh"
trap '"$program" down >/dev/null 2>&1 || true; cleanup' EXIT
serve

cat >"$folder/one-hop.ps1" <<'EOF'
function Deny($name) { if ($name -and $name -ne $env:COMPUTERNAME) { throw 'Access is denied.' } }
function Get-CimInstance($ClassName, $ComputerName) {
    Deny $ComputerName; LabWindows\Get-CimInstance $ClassName
}
function Get-VM($ComputerName) { Deny $ComputerName; LabWindows\Get-VM }
function Get-LabAvailabilityReplica($Path) {
    Deny $Path.Split('\')[2]; LabWindows\Get-LabAvailabilityReplica $Path
}
EOF
cat >"$folder/server/powershell" <<EOF
#!/bin/sh
export LOOKSALIVE_STATE="$LOOKSALIVE_STATE" XDG_CACHE_HOME="$XDG_CACHE_HOME" PATH="$PATH"
$powershell_settings
for text; do :; done
tee -a "$folder/commands" | "$program" pwsh --node "\$STANDS_FOR" -- -NoProfile -NonInteractive \\
    -InputFormat None -Command ". '$folder/one-hop.ps1'; \$text"
EOF
chmod +x "$folder/server/powershell"
for node in n1 n2; do
    printf 'Host %s\nPort %s\nSetEnv STANDS_FOR=%s\n' "$node" "$port" "$node"
done >>"$folder/ssh.conf"

cat >"$folder/two.lab.yaml" <<'EOF'
lab: 6
name: two
networks: { lan: { subnet: 10.82.1.0/24 } }
nodes: { "n[1-2]": { networks: [lan], memory: 16GiB } }
storage: { san: { kind: iscsi, luns: { vote: 512MiB, vms: 4GiB } } }
cluster:
  name: CLU7
  address: 10.82.1.100
  witness: { disk: san/vote }
  roles:
    vol: { resources: { csv: { type: cluster-shared-volume, lun: san/vms } } }
    web:
      resources: { vm: { type: virtual-machine, memory: 4GiB, volume: vol/csv } }
    orders:
      resources:
        ip: { type: ip-address, address: 10.82.1.101 }
        listener: { type: network-name, name: ORDERS, depends: ip }
        ag: { type: SQL Server Availability Group, depends: listener }
EOF
"$program" up "$folder/two.lab.yaml" --backend local --wait >/dev/null
for role in web orders; do
    "$program" expect "{ role: $role, is: online, node: n2 }" >/dev/null 2>&1 ||
        "$program" cluster move "$role" n2 --wait 60 >/dev/null
done
# Compiled once, and not by both nodes at the same time.
"$program" pwsh -- -NoProfile -Command exit

# subject NAME NODES
subject() {
    printf 'subject: windows\ncluster: %s\nnodes: { %s }\n' "$1" "$2" >"$folder/cluster.yaml"
}
import() {
    timeout 120 "$program" import --subject "$folder/cluster.yaml" >"$folder/real.lab.yaml"
}
# is_repeated COMMAND
is_repeated() {
    "$program" "$1" "$folder/$1/looksalive-$1.zip" --format json | diff - "$folder/$1/$1.json"
}
is_collected_when_constrained() (
    cd "$folder" && "$program" import --commands >collect.ps1 &&
        "$program" pwsh -- -NoProfile -Command \
            "\$ExecutionContext.SessionState.LanguageMode = 'ConstrainedLanguage'; ./collect.ps1" &&
        "$program" audit cluster.json
)
# The agent defines commands that change a cluster, so only requests count.
only_reads() {
    grep '^{"run"' "$folder/commands" >"$folder/requests"
    grep -q Get-ClusterNode "$folder/requests" &&
        ! sed 's/Get-Cluster//g' "$folder/requests" | grep -E '[A-Z][a-z]+-Cluster'
}

subject clu7 'gone: gone, n1: n1, n2: n2'
check "the cluster becomes a lab" import
check "it has what only the second node knows" grep -q 'memory: 4' "$folder/real.lab.yaml"
check "the lab loses each node" timeout 120 "$program" run "$folder/real.lab.yaml"
check "the audit passes" says 0 '^passed' audit --report "$folder/audit"
check "its zip gives the same audit" is_repeated audit
check "the logs of each node are gathered" \
    says 0 '"name": "n2/n2_cluster.log"' why --format json --report "$folder/why"
check "their zip gives the same answer" is_repeated why
check "the collector works in constrained language" is_collected_when_constrained
subject clu7 'n1: n1, n2: gone'
check "without the second node it does not" says 2 'n2: ssh failed' audit
check "that contact is kept" test -s "$LOOKSALIVE_STATE/clusters/looksalive-audit.zip"
check "nothing but reading was sent" only_reads
subject other 'n1: n1'
check "another cluster is left alone" says 64 'belongs to the cluster CLU7' import
exit "$failed"
