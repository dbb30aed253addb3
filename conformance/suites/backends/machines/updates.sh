# The part `updates` of machines.sh: a kept lab follows its file and its images, and loses no row.
# SEED draws the moments at which `up` is killed.
# shellcheck shell=sh disable=SC2317 # The checks are called by name.

: "${program:?}" "${folder:?}" "${files:?}" "${port:?}" "${checkout:?}"

option='' colour=red update_port=$port

# The image has this computer's PostgreSQL, so that nothing is pulled.
import_database() {
    bin=$(dirname "$(find /usr/lib/postgresql -name initdb | sort | tail -n 1)")
    root=$folder/root
    mkdir -p "$root/bin" "$root/etc" "$root/tmp" "$files/database"
    chmod 1777 "$root/tmp"
    set -- "$bin/postgres" "$bin/initdb" "$bin/pg_isready" "$bin/../lib/plpgsql.so" \
        "$bin/../lib/dict_snowball.so"
    { realpath "$@" && ldd "$@" | grep -o '/lib[^ :]*\.so[^ :]*' | grep -v postgresql; } | sort -u |
        xargs cp -L --parents -t "$root"
    cp -rL --parents /usr/share/postgresql /usr/share/zoneinfo/UTC "$root"
    cp "$files/busybox" "$root/bin"
    chroot "$root" /bin/busybox --install -s /bin
    ln -s "$bin/pg_isready" "$root/bin"
    cp "$checkout/topologies/applications/start-postgres" "$root"
    printf 'root:x:0:0::/:/bin/sh\npostgres:x:70:70::/tmp:/bin/sh\n' >"$root/etc/passwd"
    printf 'root:x:0:\npostgres:x:70:\n' >"$root/etc/group"
    tar -C "$root" -c . | docker import - looksalive-test-database
}

# database VERSION [LINE]: writes the Dockerfile of the nodes.
database() {
    printf 'FROM looksalive-test-database\nENV PATH=/bin VERSION=%s\n%s\n' "$1" "${2:-}" \
        >"$files/database/Dockerfile"
}

# app VERSION [COMMAND]: builds the client's image under its one tag.
app() {
    printf 'FROM looksalive-test-database\nENV VERSION=%s\nVOLUME /kept\nCMD %s\n' \
        "$1" "${2:-exec sleep 6000}" | docker build -q -t looksalive-test-app - 2>&1
}

# with_lab COMMAND... runs it with the arguments of `up`.
with_lab() {
    "$@" up "$files/updates.lab.yaml" --wait --var "option=$option" --var "colour=$colour" \
        --var "port=$update_port"
}
ups() { with_lab exits "$1" "$2"; }
with_flag() { flag=$1 && shift && "$@" "$flag"; }
has() { [ "$("$program" exec "$1" -- sh -c "$2")" = "$3" ]; }
query() { PGCONNECT_TIMEOUT=2 /usr/bin/psql -h 127.0.0.1 -p "$1" -U postgres -Atc "$2"; }

# Inserts rows all the time, at either port, and notes those that were acknowledged.
write_rows() {
    row=0
    while :; do
        row=$((row + 1))
        query $((port + row % 2)) "insert into t values ($row)" && echo "$row" >>"$folder/acked"
        sleep 0.05
    done >/dev/null 2>&1
}

has_every_row() {
    count=$(($(wc -l <"$folder/acked") + 10))
    within 30 sh -c "[ \$(wc -l <'$folder/acked') -gt $count ]" || return
    sort "$folder/acked" >"$folder/expected"
    query "$update_port" 'select n from t' | sort >"$folder/found"
    [ -z "$(comm -23 "$folder/expected" "$folder/found")" ]
}

# The lock of a stopped lab has the id of a process that has ended.
kills_daemon() { grep -qs "$(lab_id)" "/proc/$(daemon)/cmdline" && kill -9 "$(daemon)"; }

# kills_up ROUND: kills `up` at a drawn moment, in some rounds with the lab's daemon.
kills_up() {
    moment=$(awk "BEGIN { srand(${SEED:-1} * 100 + $1); print rand() * $update_seconds }")
    with_lab exec "$program" >/dev/null 2>&1 &
    sleep "$moment"
    kill -9 $! 2>/dev/null || true
    [ $(($1 % 4)) = 0 ] || kills_daemon || true
    wait $! 2>/dev/null || true
    echo "    killed after $moment of $update_seconds s"
}

edit() {
    case $1 in
    1 | 4 | 10) database "$1" ;;
    2 | 9) app "$1" ;;
    3 | 8) option="--work_mem=$1MB" colour="colour$1" ;;
    5) update_port=$((port + 1)) ;;
    6) database 6 'COPY Dockerfile /start-postgres' ;;
    7) database 7 && echo SHAPE=round >"$files/app.env" ;;
    esac >/dev/null
}

goes_through_ten_updates() {
    write_rows &
    writer=$! running="$running $!"
    for round in 1 2 3 4 5 6 7 8 9 10; do
        edit "$round"
        [ $((round % 2)) = 1 ] || kills_up "$round"
        began=$(date +%s)
        if [ "$round" = 6 ]; then
            check "an image that does not start is refused" \
                with_lab with_flag --timeout=30s exits 3 'was not updated'
            check "and the one before runs" exits 0 . start --wait
            check "again" has n1 "echo \$VERSION" 4
        else
            check "update $round" ups 0 'is up|already up'
        fi
        [ "$round" != 1 ] || update_seconds=$(($(date +%s) - began))
        check "every acknowledged row is there after $round" has_every_row
    done
    kill "$writer"
    echo "    $(wc -l <"$folder/acked") rows"
}

undoes_a_killed_update() {
    colour=blue
    with_lab exec "$program" >"$folder/killed" 2>&1 &
    timeout 60 sh -c "until grep -q 'containers started' '$folder/killed'; do sleep 0.01; done"
    kill -9 $!
    colour=red
    timeout 100 "$program" start
}

# Without a network namespace of its own, that engine would delete the bridge of this computer's.
refuses_another_engine() {
    unshare --net dockerd --host "unix://$folder/other.sock" --data-root "$folder/other" \
        --exec-root "$folder/other-exec" --pidfile "$folder/other.pid" --iptables=false \
        --bridge none --ip-masq=false >/dev/null 2>&1 &
    other=$! running="$running $!"
    (
        export DOCKER_HOST="unix://$folder/other.sock"
        within 60 docker info && exits 3 'are in the engine at' down updates &&
            exits 3 'are in the engine at' start
    )
    code=$?
    kill "$other" && wait "$other"
    return "$code"
}

# seconds COMMAND...: prints how long it takes.
seconds() {
    began=$(date +%s%N)
    "$@" >/dev/null 2>&1 || echo "    failed: $*" >&2
    echo "$((($(date +%s%N) - began) / 1000000))" | awk '{ print $1 / 1000 }'
}
by_hand() { "$program" stop && "$program" snapshot save by-hand && "$program" start --wait; }

# Prints figures and judges none: a busy machine is no defect.
times_an_update() {
    "$program" exec 'owner-of(db)' -- sh -c 'head -c 1073741824 /dev/urandom >/srv/data/big; sync'
    hand=$(seconds by_hand)
    "$program" snapshot delete by-hand
    database 11
    echo "    with 1 GiB: stop, save and start $hand s; update $(seconds with_lab "$program") s"
}

# shellcheck disable=SC2016 # The machines expand the variables.
part_updates() {
    needs psql postgresql
    : >"$folder/acked"
    import_database >/dev/null && database 0 && app 0 >/dev/null
    check "the lab is built" ups 0 'is up'
    "$program" exec app -- sh -c 'echo mine >/kept/note; echo mine >/note'
    "$program" exec n1 -- sh -c 'echo mine >/note'
    check "a snapshot is saved" exits 0 'is up' snapshot save first --wait
    check "without a change it is left alone" ups 0 'already up'
    app 1 >/dev/null
    check "a dry run names the image" \
        with_lab with_flag --dry-run exits 0 'looksalive-test-app is new'
    check "and changes nothing" has app 'echo $VERSION' 0
    check "a rebuilt image is applied" ups 0 'container of app will be replaced'
    check "with its volume, and without its other files" \
        has app 'echo $VERSION; cat /kept/note; test ! -e /note' "$(printf '1\nmine')"
    sed -i 's|{ build: database }|{ build: database, binds: "bin:/extra:ro" }|' \
        "$files/updates.lab.yaml"
    check "a bind is applied" ups 0 'binds of n1, n2, n3'
    check "and its containers keep their files" has n1 'test -L /extra/wc && cat /note' mine
    app 2 'exit 7' >/dev/null
    check "a command that fails undoes the update, also without --wait" \
        exits 3 'as it was before, and runs again' up "$files/updates.lab.yaml" --var "port=$port"
    app 1 >/dev/null
    check "an update that is killed as its lab starts is undone at once" undoes_a_killed_update
    goes_through_ten_updates
    check "the last edits are in effect" has app 'echo $VERSION $COLOUR $SHAPE' '9 colour8 round'
    check "also in the cluster database" test "$(query "$update_port" 'show work_mem')" = 8MB
    [ -z "${TIMES:-}" ] || times_an_update
    database 12 'COPY missing /'
    check "--replace deletes nothing if the build fails" \
        with_lab with_flag --replace exits 3 'cannot build'
    check "a snapshot from before all updates restores" exits 0 'is up' restore first --wait
    check "with its image and files" has app 'echo $VERSION $COLOUR $(cat /note)' '0 red mine'
    volume=$(docker inspect -f '{{range .Mounts}}{{.Name}}{{end}}' "$(containers -f name=-app)")
    docker rm -f "$(containers -f name=-app)" >/dev/null
    check "stop names a container that was removed by hand" \
        exits 0 'no longer has the container of app' stop
    check "start refuses it" exits 3 'no longer has the container of app' start
    check "until the loss is accepted" exits 0 'is up' start --accept-loss --wait
    check "which keeps its volume" has app 'cat /kept/note' mine
    "$program" stop
    id=$(lab_id)
    check "another engine is refused" refuses_another_engine
    check "down" exits 0 'is down' down updates
    check "no container is left" test -z "$(containers)"
    check "nor the volume of one that was removed by hand" \
        test -z "$(docker volume ls -qf "name=$volume")"
    check "no image is left" no_image_is_left "$id"
    docker rmi looksalive-test-app looksalive-test-database >/dev/null || true
}
