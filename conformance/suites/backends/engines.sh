#!/bin/sh
# A kept lab loses no row on the engines whose storage differs from that of Debian's Docker. psql
# writes to two databases, one on a clustered disk and one in a volume, through a stop, a snapshot,
# a restore and three updates.
#
#   engines.sh PROGRAM podman|containerd
#
# `containerd` is a newer Docker with the containerd image store. Either engine is the suite's own,
# in a network namespace in which it cannot disturb that of this computer.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
# shellcheck disable=SC2317 # The checks are called by name.
set -eu
[ "$(id -u)" != 0 ] || [ -n "${IS_UNSHARED:-}" ] || IS_UNSHARED=yes exec unshare --net "$0" "$@"

program=$(realpath "$1") kind=$2
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
needs busybox busybox-static
needs psql postgresql
needs runc runc
ip link set lo up
files=$folder/files port=15432
mkdir "$files"
cp "$(command -v busybox)" "$files"
socket=unix://$folder/engine.sock
export DOCKER_HOST="$socket"
# shellcheck source=conformance/suites/backends/machines/updates.sh
. "$here/machines/updates.sh"

start_podman() {
    needs podman podman
    export CONTAINERS_CONF="$folder/containers.conf"
    printf '[containers]\ndefault_ulimits=[]\n[engine]\n%s\n%s\nruntime="runc"\ntmp_dir="%s"\n' \
        'cgroup_manager="cgroupfs"' 'events_logger="file"' "$folder/tmp" >"$CONTAINERS_CONF"
    podman --root "$folder/data" --runroot "$folder/run" system service --time 0 "$socket" \
        >"$folder/engine.log" 2>&1 &
    running="$running $!"
    # Podman leaves its storage mounted.
    trap '"$program" down engines >/dev/null 2>&1 || true; umount -l "$folder/data/overlay" || true
    remove_labs' EXIT
    docker() { podman --url "$socket" "$@"; }
}

start_containerd() {
    provide newer-docker
    newer=$checkout/target/tools/newer-docker/usr
    export PATH="$newer/sbin:$newer/bin:$PATH" DOCKER_CONFIG="$folder/client"
    mkdir "$DOCKER_CONFIG"
    echo "{ \"cliPluginsExtraDirs\": [\"$newer/libexec/docker/cli-plugins\"] }" \
        >"$DOCKER_CONFIG/config.json"
    echo '{ "features": { "containerd-snapshotter": true } }' >"$folder/daemon.json"
    printf 'version = 3\ndisabled_plugins = ["%s", "%s", "io.containerd.nri.v1.nri"]\n' \
        io.containerd.cri.v1.images io.containerd.cri.v1.runtime >"$folder/containerd.toml"
    containerd --config "$folder/containerd.toml" --address "$folder/containerd.sock" \
        --root "$folder/store" --state "$folder/run" >"$folder/containerd.log" 2>&1 &
    store=$!
    within 60 test -S "$folder/containerd.sock"
    dockerd --config-file "$folder/daemon.json" --host "$socket" --data-root "$folder/data" \
        --containerd "$folder/containerd.sock" --exec-root "$folder/exec" \
        --pidfile "$folder/engine.pid" --bridge none --iptables=false --ip6tables=false \
        --ip-masq=false --userland-proxy=false >"$folder/engine.log" 2>&1 &
    running="$running $! $store"
}

"start_$kind"
within 60 docker info || { tail "$folder/engine.log" >&2 && exit 1; }
[ "$kind" = podman ] || docker info | grep io.containerd.snapshotter

cat >"$files/engines.lab.yaml" <<END
lab: 6
name: engines
vars: { colour: { default: red } }
backend: { default: docker }
networks: { lan: { subnet: 10.20.1.0/24 } }
defaults: { networks: [lan] }
nodes:
  n[1-2]: { build: database }
  app:
    kind: client
    image: looksalive-test-app
    env: { COLOUR: "\${var.colour}" }
    ports: ["$((port + 1)):5432"]
storage: { san: { kind: iscsi, luns: { quorum: 512MiB, data: 2GiB } } }
cluster:
  name: CLU1
  members: ["n[1-2]"]
  witness: { disk: san/quorum }
  disk-arbitration: { every: 1s }
  roles:
    db:
      ports: ["$port:5432"]
      resources:
        ip: { type: IP Address, address: 10.20.1.101 }
        disk: { type: Physical Disk, lun: san/data, mount: /srv/data }
        postgres:
          type: Generic Application
          command: /start-postgres /srv/data
          user: postgres
          is-alive: pg_isready -h 127.0.0.1
          depends: ip and disk
END

# app VERSION: builds the image with the volume, under its one tag. The volume comes with a file.
app() {
    mkdir -p "$files/app"
    echo "$1" >"$files/app/version"
    cat >"$files/app/Dockerfile" <<'END'
FROM looksalive-test-database
ENV PATH=/bin
COPY version /
COPY --chown=70:70 version /kept/seed
VOLUME /kept
CMD chown 70:70 /kept && exec start-stop-daemon -S -c postgres -x /start-postgres -- /kept
END
    docker build -q -t looksalive-test-app "$files/app"
}

# inserts: both databases get 20 rows. Those that both have acknowledged are noted.
inserts() {
    for _ in $(seq 20); do
        row=$((row + 1))
        for each in "$port" $((port + 1)); do
            query "$each" "insert into t values ($row)" || return
        done
        echo "$row" >>"$folder/acked"
    done
}

has_exactly_its_rows() {
    for each in "$port" $((port + 1)); do
        within 60 query "$each" 'select 1' &&
            query "$each" 'select n from t order by n' | diff "$folder/acked" - || return
    done
}

# survives WHAT VERSIONS: nothing is lost or has come back, and the databases take more.
survives() {
    check "every acknowledged row is there after $1" has_exactly_its_rows
    check "a deleted file stays deleted" has app 'test -e /kept/seed || echo gone' gone
    # shellcheck disable=SC2016 # The machines expand the variables.
    check "the machines are $2" test "$("$program" exec n1 -- sh -c 'echo $VERSION') $(
        "$program" exec app -- sh -c 'echo $(cat /version) $COLOUR'
    )" = "$2"
    check "more rows are taken" inserts
}

up() { check "$1" exits 0 'is up' up "$files/engines.lab.yaml" --wait --var "colour=$colour"; }
images() { docker images --format '{{.Repository}}' | grep looksalive | sort -u; }

row=0
: >"$folder/acked"
import_database >/dev/null
database 0
app 0 >/dev/null
up "the lab is built"
within 60 query $((port + 1)) 'select 1' || { "$program" logs app >&2; exit 1; }
"$program" exec app -- rm /kept/seed
check "rows are taken" inserts

check "stop" exits 0 'is stopped' stop
check "start" exits 0 'is up' start --wait
survives "a stop" '0 0 red'
check "snapshot save" exits 0 'is up' snapshot save first --wait
cp "$folder/acked" "$folder/saved"
survives "a snapshot" '0 0 red'

app 1 >/dev/null
up "a rebuilt image is applied"
survives "the first update" '0 1 red'
database 2
check "a dry run builds" exits 0 'will be replaced|is new' up "$files/engines.lab.yaml" --dry-run
up "an image that the lab builds is applied"
survives "the second update" '2 1 red'
colour=blue
up "a changed key is applied"
survives "the third update" '2 1 blue'

check "restore" exits 0 'is up' restore first --wait
cp "$folder/saved" "$folder/acked"
survives "a restore" '0 0 red'

check "down" exits 0 'is down' down engines
check "no container or volume is left" test -z "$(docker ps -aq)$(docker volume ls -q)"
check "nor an image that holds the lab's data" \
    test -z "$(images | grep -Ev 'looksalive(-test-.*|-build)?$')"
nothing_is_left
finish "$failed"
