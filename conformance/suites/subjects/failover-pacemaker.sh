#!/bin/sh
# A lab file runs on real Pacemaker, with a real address and a real server. The outage that its
# client measures must agree with that of another client.
#
#   conformance/suites/subjects/failover-pacemaker.sh [PROGRAM]
#
# Needs root, and what with-pacemaker.sh and with-sshd.sh say.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
nodes="p1 p2" two_node=1 token=5000
. "$here/../common/common.sh"
. "$here/../common/with-pacemaker.sh"
needs python3 python3
needs curl curl
needs /usr/lib/ocf/resource.d/heartbeat/anything resource-agents
. "$here/../common/with-sshd.sh"
form_subject 'read, disturb-roles, stop-service'
ip -n "$switch" addr add 10.95.0.50/24 dev bridge
cd "$folder"

# The server stores numbers in a file of each node's own while `private` exists.
cat >server.sh <<EOF
#!/bin/sh
sleep 3
exec python3 "$here/roles/numbers_server.py" \
    "$folder/numbers\$([ ! -e "$folder/private" ] || hostname)"
EOF
chmod +x server.sh
primitive() {
    echo "<primitive id='$1' class='ocf' provider='heartbeat' type='$2'>
        <instance_attributes id='$1-all'><nvpair id='$1-$3' name='$3' value='$4'/>
        </instance_attributes></primitive>"
}
on p1 cibadmin --create --scope resources --xml-text "<group id='web'>
    $(primitive ip IPaddr2 ip 10.95.0.100) $(primitive server anything binfile "$folder/server.sh")
    </group>"

operator() { ip netns exec "$switch" env no_proxy=10.95.0.100 "$@"; }
serves() { within 60 operator curl -fsm 1 10.95.0.100:8080; }
state() {
    on p1 crm_resource --locate --resource web
    on p1 cibadmin --query --scope constraints
    on p1 crm_mon -1 | grep Online
}
# plays CODE PATTERN
plays() {
    ended=0
    serves
    operator "$program" run "$here/roles/pacemaker.yaml" --subject cluster.yaml --yes --allow web \
        --stay 1s --report record >said 2>&1 || ended=$?
    [ "$ended" = "$1" ] && grep -q "$2" said && state | diff before -
}

serves
state >before
# shellcheck disable=SC2016 # The inner shell expands it.
ip netns exec "$switch" sh -c 'while sleep 0.05; do
    curl -fsm 0.3 --noproxy "*" -o /dev/null 10.95.0.100:8080 && date +%s.%N; done' >answers &
running="$running $!"
check "the plan passes" plays 0 '^passed'
cat said
check "each outage agrees with curl's" python3 "$here/roles/outages.py" record/report.json answers
cat out
touch private
check "a server that does not share its data loses writes" \
    plays 1 'lost .* caused the failover of web'
cat said
[ "$failed" = 0 ]
