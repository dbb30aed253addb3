#!/bin/sh
# A cluster behind a real OpenSSH server on loopback becomes a lab file, which is then played. What
# answers there as PowerShell prints listings of a cluster that does not exist.
#
#   conformance/suites/real-clusters.sh [PROGRAM]
#
# Needs OpenSSH, see with-sshd.sh.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=${1:-target/release/looksalive}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common.sh
. "$here/common.sh"
. "$here/with-sshd.sh"
serve

cat >"$folder/server/powershell" <<EOF
#!/bin/sh
echo "\$@" >$folder/arguments
cat >$folder/commands
cat $folder/listings
EOF
chmod +x "$folder/server/powershell"

cat >"$folder/listings" <<'EOF'
> Get-Cluster

Name                   : CLU7
ClusterFunctionalLevel : 10
SameSubnetDelay        : 1000
SameSubnetThreshold    : 20

> Get-ClusterNode

Name       : n1
State      : Up
NodeWeight : 1

Name       : n2
State      : Up
NodeWeight : 1

Name       : n3
State      : Up
NodeWeight : 1

> Get-ClusterNetwork

Name        : LAN
Address     : 10.4.1.0
AddressMask : 255.255.255.0
Role        : ClusterAndClient

> Get-ClusterGroup

Name      : Cluster Group
GroupType : Cluster
OwnerNode : n1
State     : Online

Name      : web
GroupType : GenericApplication
OwnerNode : n2
State     : Online

> Get-ClusterResource

Name         : Cluster Name
OwnerGroup   : Cluster Group
ResourceType : Network Name

Name         : site
OwnerGroup   : web
ResourceType : Generic Application
EOF
cat >"$folder/cluster.yaml" <<EOF
subject: windows
cluster: clu7
nodes: { gone: gone, n1: "ssh://$(id -un)@127.0.0.1:$port" }
EOF

import() {
    timeout 60 "$program" import --subject "$folder/cluster.yaml" >"$folder/real.lab.yaml" \
        2>"$folder/said"
}
only_reads() {
    grep -q 'Get-ClusterNode' "$folder/commands" || return 1
    ! sed 's/Get-Cluster//g' "$folder/commands" | grep -E '[A-Z][a-z]+-Cluster'
}
refuses_others() {
    sed -i 's/clu7/other/' "$folder/cluster.yaml"
    ! import && grep -q "belongs to the cluster CLU7" "$folder/said"
}
check "the cluster becomes a lab" import
check "it has what was listed" grep -q 'generation: 2019' "$folder/real.lab.yaml"
check "nothing but reading was sent" only_reads
check "the lab loses each node" timeout 120 "$program" run "$folder/real.lab.yaml"
check "another cluster is left alone" refuses_others
exit "$failed"
