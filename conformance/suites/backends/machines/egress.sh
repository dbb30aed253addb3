# The part `egress` of machines.sh: a way out of the lab, which its own traffic does not take.
# shellcheck shell=sh disable=SC2317 # The checks are called by name.

: "${program:?}" "${folder:?}" "${files:?}"

# Both are on the network between this namespace and the one that stands for the outside.
near=192.0.2.1 far=192.0.2.2

in_outside() { nsenter --net="/proc/$outside/ns/net" "$@"; }
has_namespace() { [ "$(readlink "/proc/$outside/ns/net")" != "$(readlink /proc/$$/ns/net)" ]; }

# The outside also has addresses and names of the lab, as the network that a lab models would.
make_outside() {
    mkdir "$folder/pages" && echo outside >"$folder/pages/index.html"
    unshare --net busybox httpd -f -h "$folder/pages" &
    outside=$!
    running="$running $outside"
    within 10 has_namespace
    ip link add out type veth peer name in netns "$outside"
    ip address add "$near/24" dev out
    ip link set out up
    ip route add default via "$far"
    for address in "$far/24" 10.20.1.2/32 10.20.2.1/32; do
        in_outside ip address add "$address" dev in
    done
    in_outside ip link set in up
    in_outside ip route add default via "$near"
    nsenter --net="/proc/$outside/ns/net" dnsmasq --no-daemon --conf-file=/dev/null --no-resolv \
        --no-hosts --log-queries --address="/example/$far" 2>"$folder/queries" &
    running="$running $!"
    busybox httpd -f -p 8080 -h "$folder/pages" &
    running="$running $!"
}

on() {
    machine=$1
    shift
    "$program" exec "$machine" -- "$@"
}
gets() { on "$1" curl -sSm 3 --noproxy '*' "$2" | grep "$3"; }
gets_nothing() { on "$1" sh -c "! curl -sSm 3 --noproxy '*' $2"; }
engine_address() { on "$1" ip -4 -o address show eth0 | sed 's|.* inet \([^/]*\)/.*|\1|'; }
asks_by_tcp() { on a dig +tcp +short @127.0.0.54 "$1" | grep -x "$2"; }
was_not_asked() { grep packages.example "$folder/queries" && ! grep -i corp "$folder/queries"; }

# hears ADDRESS: `b` gets what `a` broadcasts on the adapter of that name.
hears() {
    on b python3 -c "import socket
s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('', 9999)); s.settimeout(4); s.recv(9)" &
    listener=$!
    on a python3 -c "import socket, time
s = socket.socket(type=socket.SOCK_DGRAM); s.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
s.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b'$1')
for _ in range(15): s.sendto(b'x', ('255.255.255.255', 9999)); time.sleep(0.2)" || return 2
    wait "$listener"
}
hears_nothing() {
    hears "$1"
    [ $? = 1 ]
}

has_way_out() {
    check "a name outside is reached $1" within 20 gets a packages.example outside
    check "but no address of the lab" gets_nothing a 10.20.2.1
}

part_egress() {
    needs dnsmasq dnsmasq-base
    needs dig bind9-dnsutils
    set -- "$files/egress.lab.yaml"
    check "an engine without a network is named" exits 3 'no default route' up "$1"
    make_outside
    # shellcheck disable=SC2034 # with-docker.sh reads it.
    engine_flags="--iptables=false --ip-masq=false --bip 172.30.0.1/24 --dns $far"
    check "the engine restarts with a network" restarts_engine
    check "an overlap is named" exits 3 "\`back\` overlaps" up "$1" --var subnet=172.30.0.0/16
    check "up" exits 0 'is up' up --wait "$1"
    has_way_out "with the key"
    check "also by TCP" asks_by_tcp packages.example "$far"
    check "and a service of the host" gets a host.docker.internal:8080 outside
    check "nothing is reached without the key" gets_nothing closed "$far"
    check "machines reach each other" within 20 gets a b 'Directory listing'
    check "and hear each other's broadcasts" hears lan
    check "but not through the engine" gets_nothing a "$(engine_address b)"
    check "nor its broadcasts" hears_nothing eth0
    check "a cable is pulled" "$program" fault '{ nic: a/lan, do: unplug }'
    check "it cuts the machines off" gets_nothing a 10.20.1.2
    check "and the names of the lab" gets_nothing a b.corp.example
    has_way_out "without that cable"
    check "the outside was never asked for a name of the lab" was_not_asked
    # The negative control: the checks above would see a leak.
    docker exec -u 0 "$(containers --filter name=-a$)" ip route delete throw 10.20.2.0/24
    check "without its route the outside would answer for the lab" gets a 10.20.2.1 outside
    "$program" stop
    check "start" exits 0 'is up' start --wait
    has_way_out "after a start"
    check "down" "$program" down egress
    check "no container is left" test -z "$(containers)"
}
