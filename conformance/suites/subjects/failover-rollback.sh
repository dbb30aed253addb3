#!/bin/sh
# The failover test and its rollback on real Pacemaker, with agents that misbehave.
#
#   conformance/suites/subjects/failover-rollback.sh PROGRAM PART
#
# The parts are the functions below. Needs root, and what with-pacemaker.sh and with-sshd.sh say.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
# shellcheck disable=SC2016 # The agents expand what is put into them.
set -eu

program=$(realpath "$1") part=$2
here=$(cd "$(dirname "$0")" && pwd)
nodes="p1 p2" two_node=1 token=10000
. "$here/../common/common.sh"
. "$here/../common/with-pacemaker.sh"
. "$here/../common/with-sshd.sh"
. "$here/../common/with-plans.sh"
form_pair

agents=/usr/lib/ocf/resource.d/pacemaker
# prepend NODE LINE: lets the agent Dummy begin with that line.
prepend() { on "$1" sed -i "2i $2" $agents/Dummy; }
add_web() { add resources "$(primitive web pacemaker:Dummy "${1:-10s}")" && put web p1; }
add_db() {
    add resources "$(clone db-clone "$(primitive db pacemaker:Stateful)" promotable=true)"
    put db-clone p1 --promoted
}
play() { "$program" run plan.yaml --subject cluster.yaml --yes "$@" >printed 2>&1 </dev/null; }
gc() { "$program" gc --subject cluster.yaml >printed 2>&1 </dev/null; }
# ends CODE LINE COMMAND...: LINE is how its last line begins.
ends() {
    code=$1 line=$2 ended=0
    shift 2
    "$@" || ended=$?
    cat printed
    [ "$ended" = "$code" ] && tail -n 1 printed | grep "^$line"
}
stays() { within 60 grep -qs 'waiting for a health check' printed; }
promotions() {
    for node in $nodes; do on "$node" cat /var/log/pacemaker/pacemaker.log; done |
        grep -c 'Result of promote operation'
}
well='all services answer'

crash() {
    for node in $nodes; do
        prepend "$node" "case \$1 in start) touch $PWD/serves ;; stop) rm -f $PWD/serves ;; esac"
    done
    add_web 40s
    workload="name: user, kind: command, write: test -e $folder/serves"
    plan web "$(move web p2)" "$(move web p1)"
    play --allow web &
    stays && rm serves
    check "a client's silence during the stay fails the test" ends 1 "$well" wait $!
    check "before the next step" test -z "$(grep 'to: p1' printed)"
    check "the limit is that of the timeouts" grep 'Longest outage: 40s' printed
    check "no time is predicted" test -z "$(grep 'predicted' printed)"
}

fatal() {
    add_web
    prepend p2 '[ "$1" != start ] || exit 6'
    plan web "$(move web p2)"
    check "a fatal error fails the test" ends 1 "$well" play --allow web
    check "the record says that it was cleared" grep 'cleared a failure that kept web down' printed
    check "the role runs again" is_on web p1
    check "no constraint is left" test -z "$(on p1 cibadmin --query | grep 'id="la-')"
    prepend p1 '[ "$1" != start ] || exit 6'
    check "a role that starts nowhere is named with a command" \
        ends 1 'DOWN now: web; .* crm_resource --cleanup' play --allow web --max-outage 15s
}

clones() {
    add resources "$(clone proxy-clone "$(primitive proxy pacemaker:Dummy 10s)")"
    add_web
    colocate web proxy-clone
    prepend p2 '[ "$1 ${OCF_RESOURCE_INSTANCE%:*}" != "start proxy" ] || exit 6'
    plan web "$(drain p2 web p1)" "$(resume p2)"
    check "the failure of a clone fails the test" ends 1 "$well" play --allow web
    check "its ban stays, and is named" grep 'proxy-clone stays banned from p2' printed
    check "what depends on it runs again" is_on web p1
    "$program" doctor --subject cluster.yaml >printed 2>&1 || true
    check "doctor names the ban" grep la-ban-proxy-clone-p2 printed
}

replica() {
    add_db
    # After a start, p1 gets its score late, and only if a primary runs.
    late='(sleep 15; crm_resource -W -r db-clone \| grep -q "p2 [PM]" \&\& set_promotion_score 5)'
    on p1 sed -i "/^stateful_start/,/^}/ s|set_promotion_score .*|set_promotion_score -1000; \
        $late >/dev/null 2>\&1 \&|" $agents/Stateful
    plan db-clone "$(drain p1 db-clone p2)" "$(resume p1)" "$(drain p2 db-clone p1)" "$(resume p2)"
    check "a drain waits for the replica" ends 0 "$well" play --allow db-clone --stay 1s
    check "and says so" grep 'waiting for the replicas of db-clone' printed
    plan db-clone "$(drain p1 db-clone p2)"
    check "so does the rollback" ends 0 "$well" play --allow db-clone --stay 1s
    check "and returns the primary" is_on db-clone 'p1 [PM]'
}

scores() {
    add_db
    on p2 sed -i 's/^SCORE_\(UN\)\?PROMOTED=.*/SCORE_\1PROMOTED=1000/' $agents/Stateful
    before=$(promotions)
    plan db-clone "$(move db-clone p2)"
    check "a primary that would not stay is left" ends 2 "$well" play --allow db-clone --stay 1s
    check "without another switch" test "$(promotions)" = $((before + 1))
}

slow() {
    add_web
    prepend p1 '[ "$1" != start ] || sleep 15'
    plan web "$(move web p2)"
    check "the way back has the same limit" \
        ends 1 "$well" play --allow web --stay 1s --max-outage 8s
}

maintenance() {
    add_web 30s
    plan web "$(move web p2)"
    play --allow web &
    stays && on p1 crm_attribute --name maintenance-mode --update true
    check "maintenance mode ends the test without a verdict" ends 2 "$well" wait $!
    check "the record names it" grep '^inconclusive: the cluster is in maintenance mode' printed
    on p1 crm_attribute --name maintenance-mode --delete >/dev/null
    check "gc goes on afterwards" ends 0 "$well" gc
    check "and returns the role" is_on web p1
}

case $part in
crash | fatal | clones | replica | scores | slow | maintenance) "$part" ;;
*) echo "unknown part $part" >&2 && exit 64 ;;
esac
[ "$failed" = 0 ]
