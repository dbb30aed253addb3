# Read with `.` after common.sh: corosync and pacemaker on the `nodes`, each a set of namespaces of
# its own, of which nothing is left. Needs root and Debian's packages.
# shellcheck shell=sh

[ "$(id -u)" = 0 ] || skip "only root can make namespaces for corosync"
needs corosync corosync
needs pacemakerd pacemaker
needs cibadmin pacemaker-cli-utils
needs unshare util-linux
needs ip iproute2
needs pgrep procps
unshare --net --mount --pid --fork true || skip "this machine lets nobody make namespaces"

# The switch between them has a namespace of its own, where no firewall of this computer is.
switch=la-$$-switch

# Everything of a node ends with the first process in its namespace of processes.
kill_node() {
    if [ -s "$folder/$1.pid" ]; then
        kill -KILL "$(cat "$folder/$1.pid")" 2>/dev/null || true
        rm -f "$folder/$1.pid"
    fi
}

take_down() {
    for node in $nodes; do
        kill_node "$node"
        ip netns del "la-$$-$node" 2>/dev/null || true
    done
    ip netns del "$switch" 2>/dev/null || true
}
trap 'take_down; cleanup' EXIT

settings() {
    cat <<END
totem {
    version: 2
    cluster_name: peers
    transport: udpu
    token: ${token:-1000}
    token_coefficient: 0
}
quorum {
    provider: corosync_votequorum
    two_node: ${two_node:-0}
}
logging {
    to_syslog: no
    to_stderr: yes
}
nodelist {
END
    number=0
    for node in $nodes; do
        number=$((number + 1))
        printf '    node {\n        ring0_addr: 10.95.0.%s\n' "$number"
        printf '        name: %s\n        nodeid: %s\n    }\n' "$node" "$number"
    done
    echo '}'
}

make_network() {
    ip netns add "$switch"
    ip -n "$switch" link add name bridge type bridge
    ip -n "$switch" link set bridge up
    number=0
    for node in $nodes; do
        number=$((number + 1))
        ip netns add "la-$$-$node"
        ip -n "$switch" link add "$node" type veth peer name eth0 netns "la-$$-$node"
        ip -n "$switch" link set "$node" master bridge up
        ip -n "la-$$-$node" addr add "10.95.0.$number/24" dev eth0
        ip -n "la-$$-$node" link set lo up
        ip -n "la-$$-$node" link set eth0 up
    done
}

# start_node NODE: corosync and pacemaker in namespaces of their own, with files of their own.
start_node() {
    ip netns exec "la-$$-$1" unshare --mount --uts --ipc --pid --fork --mount-proc --kill-child \
        sh -eu -c '
        hostname "$1"
        mount --make-rprivate /
        for place in /run /dev/shm /var/lib/pacemaker /var/lib/corosync /var/log /etc/corosync; do
            mkdir -p "$place"
            mount -t tmpfs tmpfs "$place"
        done
        # Resource agents that are installed on a node stay there.
        agents=/usr/lib/ocf/resource.d
        cp -a "$agents" /run/agents && mount -t tmpfs -o mode=755 tmpfs "$agents"
        mv /run/agents/* "$agents"
        cp "$2" /etc/corosync/corosync.conf
        mkdir -p /var/log/pacemaker /var/log/corosync /run/resource-agents /var/log/cluster
        for part in cib pengine blackbox cores; do mkdir -p "/var/lib/pacemaker/$part"; done
        chown -R hacluster:haclient /var/lib/pacemaker /var/log/pacemaker
        corosync -f &
        until corosync-cmapctl >/dev/null 2>&1; do sleep 0.1; done
        pacemakerd &
        # The node outlives a stop of both.
        sleep 86400 &
        wait' sh "$1" "$folder/corosync.conf" >"$folder/$1.log" 2>&1 &
    outside=$!
    # The first process inside is the only child of what was started.
    until pgrep -P "$outside" >"$folder/$1.pid"; do sleep 0.05; done
}

# on NODE COMMAND...: inside a node.
on() {
    inside=$(cat "$folder/$1.pid")
    shift
    nsenter --target "$inside" --mount --uts --ipc --pid --net -- "$@"
}

# Returns when all nodes are members of a cluster without fencing.
form() {
    settings >"$folder/corosync.conf"
    make_network
    for node in $nodes; do start_node "$node"; done
    waited=0
    until on p1 crm_mon -1 2>/dev/null | grep -q "Online: \[ $nodes \]"; do
        waited=$((waited + 1))
        [ "$waited" -lt 300 ] || {
            echo "corosync and pacemaker did not form a cluster within 60 s" >&2
            tail -n 20 "$folder"/p?.log >&2
            exit 1
        }
        sleep 0.2
    done
    on p1 crm_attribute --type crm_config --name stonith-enabled --update false
}

# form_subject MAY: also writes its subject file; needs with-sshd.sh.
form_subject() {
    export LOOKSALIVE_STATE="$folder/state"
    form >/dev/null
    for node in $nodes; do
        inside="nsenter --target $(cat "$folder/$node.pid") --mount --uts --ipc --pid --net"
        printf 'Host %s\nProxyCommand %s %s -i\n' "$node" "$inside" "$folder/sshd"
    done >>"$folder/ssh.conf"
    cat >"$folder/cluster.yaml" <<END
subject: pacemaker
cluster: peers
nodes: { $(for node in $nodes; do echo "$node: $node"; done | paste -sd, -) }
may: [$1]
END
}
