#!/bin/sh
# Machines as users of containerlab and Compose expect them.
#
# Usage: machines.sh LOOKSALIVE root|member PART...
#   containers  images, commands and ports; exec, logs and capture in a running lab
#   domain      kinit and smbclient; as root on both backends
#   demo        the lab web-server is reached from this computer through a failover
#   kept        a lab is whole after stop, SIGTERM, kill -9, a restart of the engine and a restore
#   updates     a database keeps its rows through ten updates, also killed and failed ones
#   images      small images see the same under `docker run` and in a lab
#   egress      a way out of the lab, to a server in a namespace of the suite's own
#   share       a clustered share under load, after a power-off and without its reservation
#   write-back  own and clustered disks keep what is older than 30 s at a power-off
#
# A member is only in the engine's group. It gets what distributions have by default, shared mounts
# and devices for everybody, in namespaces with an engine of the suite's own. That engine would
# otherwise delete the bridge of this computer's. The part `egress` has such namespaces too.
# shellcheck disable=SC2317 # Parts are called by name.
set -eu
case "$(id -u) ${IS_UNSHARED:-no} $* " in
'0 no '*' member '* | '0 no '*' egress '*)
    IS_UNSHARED=yes DOCKER_HOST=unix:///nonexistent exec unshare --mount --net "$0" "$@"
    ;;
esac
program=$1 user=$2
shift 2
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
needs busybox busybox-static
needs tcpdump tcpdump
needs kinit krb5-user
needs smbclient smbclient
needs fuse2fs fuse2fs
if [ "$user" = member ]; then
    mount -t tmpfs tmpfs /dev/net
    mknod -m 666 /dev/net/tun c 10 200
    mknod -m 666 /dev/net/fuse c 10 229
    mount --bind /dev/net/fuse /dev/fuse
fi
if [ -n "${IS_UNSHARED:-}" ]; then
    mount --make-rshared /
    ip link set lo up
fi
# shellcheck source=conformance/suites/common/with-docker.sh
. "$here/../common/with-docker.sh"
files=$folder/files port=${PORT:-18080} backends=${BACKENDS:-local docker}
cp -r "$here/machines" "$files"
cp "$(command -v busybox)" "$files"
mkdir "$files/bin"
for tool in sh httpd wget ping grep wc; do ln -s busybox "$files/bin/$tool"; done
printf '# saved on Windows\r\nCOLOUR="dark red"\r\n' >"$files/app.env"
if [ "$user" = member ]; then
    chmod 1777 "$folder"
    cp "$program" "$folder/looksalive"
    program=$folder/as-member backends=docker
    printf '#!/bin/sh\nHOME=%s exec setpriv --reuid nobody --regid nogroup --groups %s %s "$@"\n' \
        "$folder" "$(stat -c %g "${DOCKER_HOST#unix://}")" "$folder/looksalive" >"$program"
    chmod +x "$program"
fi

# published PORT: prints the port of this computer that the table of `up` shows for it.
published() { sed -n "s|.*127.0.0.1:\([0-9]*\)->$1.*|\1|p" "$folder/run.log" | tail -n 1; }
serves() { [ "$(curl -sm 2 --noproxy '*' "127.0.0.1:$1" | grep -c "$2")" = "$3" ]; }
containers() { docker ps -aq --filter "label=looksalive.root=$LOOKSALIVE_STATE" "$@"; }
has_log() { docker logs "$(containers --filter name=-front)" 2>&1 | grep response:200; }
has_frames() { tcpdump -nr - <"$folder/frames" | grep 'ICMP echo reply'; }

interrupts_command() {
    (sleep 3 && printf '\003' && sleep 2) | script -qec "exec $program exec 'owner-of(echo)' -- \
        sh -c 'trap \"exit 42\" INT; test -t 0 && sleep 20'" /dev/null
    [ $? = 42 ]
}

part_containers() {
    check "the keys of machines work" exits 0 '^verdict' run "$files/containers.lab.yaml"
    check "up prints the machines" exits 0 'front .*10.20.1' up --wait "$files/containers.lab.yaml"
    "$program" logs --follow front >"$folder/followed" &
    follower=$!
    "$program" capture >"$folder/frames" 2>/dev/null &
    check "a free port is published" serves "$(published 80)" COLOUR 1
    check "and a role's UDP port" python3 -c "import socket
s = socket.socket(type=socket.SOCK_DGRAM); s.settimeout(5)
s.sendto(b'x', ('127.0.0.1', $(published 7007/udp))); assert s.recv(9) == b'x'"
    check "Ctrl-C reaches a command on a terminal" interrupts_command
    check "docker logs has the output" within 10 has_log
    check "machines reach each other" "$program" exec front -- ping -c 2 10.20.1.1
    check "capture streams that" within 10 has_frames
    check "down takes --all" "$program" down --all
    wait "$follower" $!
    check "logs has followed" grep response:200 "$folder/followed"
    docker rmi looksalive-test-front >/dev/null
}

part_domain() {
    for backend in $backends; do
        check "a user of the domain logs on, on $backend" \
            exits 0 '^verdict' run --backend "$backend" "$files/domain.lab.yaml"
    done
}

part_share() {
    for backend in $backends; do
        check "a share is sound under load and faults, on $backend" \
            exits 0 '^verdict' run --backend "$backend" "$files/share.lab.yaml"
    done
}

part_write_back() {
    # Only root has own disks.
    [ "$user" = root ] || return 0
    check "old files survive a power-off, and new ones do not" \
        exits 0 '^verdict' run --backend local --speed 5 "$files/write-back.lab.yaml"
}

part_demo() {
    for way in 0 INT KILL; do
        env --default-signal=INT "$program" run web-server --var "port=$port" >"$folder/demo" &
        check "this computer gets the page" within 60 serves "$port" started 1
        if [ "$way" = 0 ]; then
            check "and from the next owner" within 60 serves "$port" started 2
            check "the demo passes" wait $!
            tail -n 8 "$folder/demo"
        else
            kill "-$way" $!
            wait $! || true
            [ "$way" = INT ] || "$program" gc
        fi
        check "no container is left" test -z "$(containers)"
        nothing_is_left
    done
}

# shellcheck source=conformance/suites/backends/machines/kept.sh
. "$here/machines/kept.sh"
# shellcheck source=conformance/suites/backends/machines/updates.sh
. "$here/machines/updates.sh"
# shellcheck source=conformance/suites/backends/machines/images.sh
. "$here/machines/images.sh"
# shellcheck source=conformance/suites/backends/machines/egress.sh
. "$here/machines/egress.sh"

for part; do "part_$(echo "$part" | tr - _)"; done
nothing_is_left
finish "$failed"
