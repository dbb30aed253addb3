#!/bin/sh
# The failover test on real Pacemaker, with Debian's agents and servers. Sound plans pass. With a
# bad configuration on the standby the test fails, and the service answers again within the limit.
# Each outage, also of the rollback, agrees with that of a client that is not ours.
#
#   conformance/suites/subjects/failover-services.sh PROGRAM apache|postgres
#
# Needs root, and what with-pacemaker.sh and with-sshd.sh say.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "$1") part=$2
here=$(cd "$(dirname "$0")" && pwd)
nodes="p1 p2" two_node=1 token=10000
. "$here/../common/common.sh"
. "$here/../common/with-pacemaker.sh"
. "$here/../common/with-sshd.sh"
. "$here/../common/with-plans.sh"
agents=/usr/lib/ocf/resource.d/heartbeat address=10.95.0.100 limit=25
needs python3 python3
needs $agents/IPaddr2 resource-agents

ip_address() { primitive ip heartbeat:IPaddr2 3s ip=$address; }

# Each part sets the `role` that moves, all `roles`, and the `configuration` file of a node.
apache() {
    needs apache2 apache2
    needs curl curl
    form_pair
    role=web roles=web configuration=/etc/apache2/apache2.conf promoted=
    for node in $nodes; do
        # Only with the default paths does the agent test the configuration before a start.
        on "$node" sh -ec 'mkdir -p /run/lock /var/log/apache2 && cp -a /etc/apache2 /run/etc
            mount --bind /run/etc /etc/apache2 && mount -t tmpfs tmpfs /var/lib/apache2'
    done
    on p1 crm_attribute --node p2 --name standby --update on
    add resources "<group id='web'>$(ip_address)
        $(primitive site heartbeat:apache 3s statusurl=http://127.0.0.1/server-status)</group>"
    members="ip: { type: ip-address, address: $address },
        site: { type: generic-application, command: x, depends: ip }"
    workload='name: tcp, kind: connect, target: web, port: 80'
    keep_asking curl -fsm 0.5 $address
}

postgres() {
    needs $agents/pgsqlms resource-agents-paf
    needs pg_ctlcluster postgresql
    # Debian's wrapper of psql takes longer to start than a write does.
    bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1) data=/run/postgresql/data
    form_pair
    role=db-clone roles='db-clone ip' configuration=$data/postgresql.conf promoted=--promoted
    for node in $nodes; do on "$node" install -d -o postgres /run/postgresql; done
    as_postgres p1 "initdb -N -A trust $data && cd $data
        echo \"listen_addresses = '*'\" >>postgresql.conf
        echo 'wal_retrieve_retry_interval = 500ms' >>postgresql.conf
        echo 'wal_keep_size = 128MB' >>postgresql.conf
        echo 'host all all 10.95.0.0/24 trust' >>pg_hba.conf
        pg_ctl -D . -l ../log start
        psql -c 'create table numbers (n int)' -c 'create table others (n int)'
        pg_ctl -D . stop"
    on p1 tar -C /run/postgresql -c data | on p2 tar -C /run/postgresql -x
    number=0
    for node in $nodes; do
        number=$((number + 1))
        # As PAF's guide says: a node follows the address, and never itself.
        as_postgres "$node" "cd $data
            echo \"primary_conninfo = 'host=$address application_name=$node'\" >>postgresql.conf
            for own in $address 10.95.0.$number; do
                echo host replication all \$own/32 reject
            done >>pg_hba.conf
            echo 'host replication all 10.95.0.0/24 trust' >>pg_hba.conf"
    done
    # The agent takes the one that was not shut down as a standby for the first primary.
    as_postgres p2 "cd $data && touch standby.signal && pg_ctl -D . -l ../log start
        pg_ctl -D . stop"
    on p1 crm_attribute --name maintenance-mode --update true
    add resources "$(clone db-clone "$(primitive db heartbeat:pgsqlms '3s:Promoted 4s:Unpromoted' \
        bindir="$bin" pgdata=$data pghost=/run/postgresql)" promotable=true notify=true)"
    add resources "$(ip_address)"
    colocate ip db-clone Promoted
    add constraints "<rsc_order id='up' first='db-clone' first-action='promote'
        then='ip' then-action='start' symmetrical='false'/>"
    add constraints "<rsc_order id='down' first='db-clone' first-action='demote'
        then='ip' then-action='stop' symmetrical='false'/>"
    on p1 crm_attribute --name maintenance-mode --delete >/dev/null
    sql="$bin/psql -XAt -h $address -U postgres -c"
    workload="name: rows, kind: command, verify: no-lost-ack, every: 200ms, timeout: 700ms,
        write: \"$sql 'insert into numbers values ({n})'\", read: \"$sql 'table numbers'\""
    # shellcheck disable=SC2086 # The command is split on purpose.
    keep_asking timeout 0.5 $sql 'insert into others values (1)'
}
# as_postgres NODE SCRIPT
as_postgres() {
    on "$1" setpriv --reuid postgres --regid postgres --init-groups \
        env -i PATH="$bin:/usr/bin:/bin" sh -ec "$2" >/dev/null
}

has_grown() { [ "$(wc -l <answers)" -gt "$1" ]; }
can_take_over() {
    [ -z "$promoted" ] ||
        [ "$(on p1 crm_attribute --name master-db --node "$1" --query --quiet)" -gt 0 ]
}
# Brings the service to p1 with a standby on p2, so that a failed run does not spoil the next.
repair() {
    for node in $nodes; do on p1 crm_attribute --node "$node" --name standby --delete; done
    on p1 crm_resource --cleanup && settle && within 30 can_take_over p1 &&
        put "$role" p1 "$promoted" && within 30 can_take_over p2 &&
        : >answers && within 30 has_grown 0
}
# A primary is called Promoted or Master.
is_back() { is_on "$role" "p1${promoted:+ [PM]}"; }
ends_well() { tail -n 1 printed | grep '^all services answer'; }
outages() { python3 "$here/roles/outages.py" "$1" answers "$2"; }

# plays NAME CODE STEP...
plays() {
    name=$1 code=$2 ended=0
    shift 2
    plan "$roles" "$@"
    rm -rf record
    operator timeout 150 "$program" run plan.yaml --subject cluster.yaml --yes --stay 1s \
        --allow "$(echo "$roles" | tr ' ' ,)" --max-outage ${limit}s --report record \
        >printed 2>errors </dev/null || ended=$?
    cat errors printed
    check "$name: the exit code is $code" test "$ended" = "$code"
    check "$name: the last line says that all answer" ends_well
    check "$name: the outages agree" outages clients record/report.json
    cat out
    # An outage that still lasts gets the time to end, or to exceed the limit.
    within $limit has_grown "$(wc -l <answers)" || true
    check "$name: it answers within the limit" outages within $limit
    check "$name: it is on p1 again" is_back
}
prepare() {
    repair >out 2>&1 && return
    echo "the cluster is not ready for the next plan" && cat out && on p1 crm_mon -1rfA
    exit 1
}

case $part in
apache) apache ;;
postgres) postgres ;;
*) echo "unknown part $part" >&2 && exit 64 ;;
esac

prepare
plays "there and back" 0 "$(move "$role" p2)" "$(move "$role" p1)"
prepare
plays "drains in turn" 0 "$(drain p1 "$role" p2)" "$(resume p1)" \
    "$(drain p2 "$role" p1)" "$(resume p2)"
prepare
plays "back by the rollback" 0 "$(move "$role" p2)"
prepare
# Neither server starts with this line, and neither agent notices it earlier.
on p2 sh -c "echo 'shared_preload_libraries = missing' >>$configuration"
plays "a bad configuration" 1 "$(drain p2 "$role" p1)" "$(resume p2)" \
    "$(drain p1 "$role" p2)" "$(resume p1)"
[ "$failed" = 0 ] || on p1 crm_mon -1rfA
[ "$failed" = 0 ]
