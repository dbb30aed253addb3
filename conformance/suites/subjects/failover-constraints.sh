#!/bin/sh
# The failover test on real Pacemaker, with what a lab file does not have: constraints, a promotable
# clone, fail counts, maintenance mode and a second operator.
#
#   conformance/suites/subjects/failover-constraints.sh [PROGRAM]
#
# Needs root, and what with-pacemaker.sh and with-sshd.sh say.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
nodes="p1 p2" two_node=1 token=10000
. "$here/../common/common.sh"
. "$here/../common/with-pacemaker.sh"
. "$here/../common/with-sshd.sh"
. "$here/../common/with-plans.sh"
form_pair

on p1 crm_attribute --node p2 --name standby --update on
add resources "$(primitive web pacemaker:Dummy)"
add resources "$(primitive reports pacemaker:Dummy)"
add resources "$(clone ping-clone "$(primitive ping pacemaker:Dummy)")"
add resources "$(clone db-clone "$(primitive db pacemaker:Stateful)" promotable=true)"
colocate reports web
on p1 crm_attribute --node p2 --name standby --delete >/dev/null
on p1 crm_resource --wait

state() {
    for role in web reports db-clone; do on p1 crm_resource --locate --resource "$role" | sort; done
    on p1 cibadmin --query --xpath "//rsc_location[starts-with(@id, 'la-')]" 2>/dev/null || true
    for node in $nodes; do on "$node" find /var/lib/pacemaker -name la-lock; done
    on p1 crm_mon -1 | grep Online
}

# ends CODE PATTERN WORDS...
ends() {
    code=$1 pattern=$2 ended=0
    shift 2
    "$program" "$@" --subject cluster.yaml >printed 2>&1 </dev/null || ended=$?
    cat printed
    [ "$ended" = "$code" ] && grep -q "$pattern" printed
}
# plays CODE PATTERN ROLES WORDS...: and leaves the cluster as it was.
plays() {
    code=$1 pattern=$2 roles=$3
    shift 3
    ends "$code" "$pattern" run plan.yaml --yes --stay 1s --allow "$roles" "$@" &&
        state | diff before -
}
as_another() (export LOOKSALIVE_STATE="$folder/another" && "$@")

state >before
plan web "$(move web p2)"
check "a colocated role must be in the file" plays 3 'interrupt reports, which the file lacks' web
plan 'web reports' "$(move web p2)"
check "it needs consent" plays 64 'does not name: reports' web
check "it is announced" grep 'line [0-9]*: .*stops reports on p1' printed
check "it moves along, and back" plays 0 '^passed' web,reports

plan db-clone "$(move db-clone p2)"
check "a primary is switched, and back" plays 0 'demotes db on p1' db-clone
plan ping-clone "$(move ping-clone p2)"
check "another clone is not moved" plays 3 'runs on several nodes' ping-clone
plan 'web reports db-clone' '{ do: drain, node: p1, expect: { role: all, is: online, node: p2 } }' \
    '{ do: resume, node: p1 }'
check "a drain takes all roles away" plays 0 'stops ping on p1' web,reports,db-clone

plan 'web reports db-clone' '{ fault: { node: p1, do: stop-service, for: 1m } }'
check "the roles of a lost node are announced" plays 0 'loses db on p1' db-clone --dry-run

plan 'web reports' "$(move web p2)" 'run: 10m'
"$program" run plan.yaml --subject cluster.yaml --yes --allow web,reports >first 2>&1 &
running="$running $!" first=$!
within 60 is_on web p2
check "a second operator is refused" \
    as_another ends 3 'is running a failover test' run plan.yaml --dry-run
kill -KILL $first
on p1 touch -d '6 minutes ago' /var/lib/pacemaker/la-lock
check "by the lock of any node" as_another ends 3 'is running a failover test' doctor
on p2 touch -d '6 minutes ago' /var/lib/pacemaker/la-lock
check "until the locks have expired" as_another ends 0 'Broken now: nothing' doctor
check "gc rolls back" ends 0 'rolled back' gc
state >after
check "and unlocks" diff before after

# Prints the holder that each of four operators is told, for free and for expired locks.
race() (
    . "$here/../../real-cluster/src/pacemaker/agent.sh" >/dev/null
    for round in $(seq 40); do
        lock=$PWD/lock-$round
        [ "$round" -gt 20 ] || { echo earlier >"$lock" && touch -d '6 minutes ago' "$lock"; }
        for operator in a b c d; do echo "$round $(lock "$operator" 300)" & done
        wait
    done
)
check "operators at the same moment agree on a holder" \
    test "$(race | sort | uniq -c | grep -c '4 [0-9]* [a-d]$')" = 40

plan 'web reports' "$(move web p2)"
add constraints "<rsc_location id='never' rsc='web' node='p2' score='-INFINITY'/>"
check "a ban is named" plays 1 'the constraint never bans web from p2' web,reports
plan 'web reports db-clone' '{ do: drain, node: p1, expect: { role: all, is: online } }'
check "a drain that would strand a role is refused" \
    plays 3 'web would not start on any node; the constraint never bans' web,reports,db-clone
on p1 cibadmin --delete --xml-text "<rsc_location id='never'/>"
plan 'web reports' "$(move web p2)"
add constraints "<rsc_location id='cli-prefer-web' rsc='web' node='p1' score='INFINITY'/>"
check "so is an earlier move" plays 1 'cli-prefer-web holds web on p1' web,reports
on p1 cibadmin --delete --xml-text "<rsc_location id='cli-prefer-web'/>"
on p1 crm_attribute --type crm_config --name maintenance-mode --update true
check "maintenance mode is refused" \
    ends 3 'the cluster is in maintenance mode' run plan.yaml --dry-run
on p1 crm_attribute --type crm_config --name maintenance-mode --delete >/dev/null
# shellcheck disable=SC2016 # The agent expands it.
on p2 sed -i '2i [ "$1" != start ] || { echo "ocf-exit-reason:no licence" >&2; exit 1; }' \
    /usr/lib/ocf/resource.d/pacemaker/Dummy
check "a failed start is quoted" plays 1 'the start of web failed on p2 .*no licence' web,reports
check "doctor names its fail count" ends 0 'web is barred from p2 by a fail count' doctor
on p1 crm_resource --cleanup >/dev/null && on p1 crm_resource --wait
plan 'web reports db-clone' '{ do: drain, node: p1, expect: { role: all, is: online } }'
check "a failed start ends a drain" plays 1 'web .*has failed on p2' web,reports,db-clone
check "without waiting for the longest outage" test -z "$(grep 'did not end\|ended before' printed)"
[ "$failed" = 0 ]
