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
. "$here/../common/with-plans.sh"
form_pair

# The server stores numbers in a file of each node's own while `private` exists.
cat >server.sh <<EOF
#!/bin/sh
sleep 3
exec python3 "$here/roles/numbers_server.py" \
    "$folder/numbers\$([ ! -e "$folder/private" ] || hostname)"
EOF
chmod +x server.sh
add resources "<group id='web'>$(primitive ip heartbeat:IPaddr2 '' ip=10.95.0.100)
    $(primitive server heartbeat:anything '' binfile="$folder/server.sh")</group>"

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
keep_asking curl -fsm 0.3 10.95.0.100:8080
check "the plan passes" plays 0 '^passed'
cat said
check "each outage agrees with curl's" \
    python3 "$here/roles/outages.py" steps answers record/report.json
cat out
touch private
check "a server that does not share its data loses writes" \
    plays 1 'lost .* caused the failover of web'
cat said
[ "$failed" = 0 ]
