# The part `kept` of machines.sh: a lab is whole after each way of ending and resuming it.
# shellcheck shell=sh disable=SC2317 # The checks are called by name.

: "${program:?}" "${folder:?}" "${files:?}" "${user:?}" "${backends:?}" "${checkout:?}"

sql() { /usr/bin/psql -h 127.0.0.1 -p "$db_port" -U postgres -Atc "$1"; }
on_client() { "$program" exec cli -- sh -c "$1"; }

# mark NUMBER: stores the number in every place that the lab keeps.
mark() {
    sql "insert into t values ($1)" &&
        on_client "echo $1 >/srv/own/mark && sync /srv/own/mark /srv/own && echo $1 >mark &&
            smbclient -N //FS1/data -c 'put mark'" &&
        "$program" cluster create "added$1" &&
        "$program" exec n2 -- sh -c "echo $1 >/mark"
}

# has_mark NUMBER: each place has this number as its latest.
has_mark() {
    [ "$(sql 'select max(n) from t')" = "$1" ] &&
        on_client "grep -x $1 /srv/own/mark &&
            smbclient -N //FS1/data -c 'get mark -' | grep -x $1" &&
        [ "$("$program" inspect | grep -o 'added[0-9]' | sort | tail -n 1)" = "added$1" ] &&
        "$program" exec n2 -- grep -x "$1" /mark
}

# no_image_is_left ID: the lab with that id has no snapshot image and no tag.
no_image_is_left() {
    [ -z "$(docker images -q --filter "label=looksalive.root=$LOOKSALIVE_STATE")" ] &&
        ! docker images | grep "looksalive-kept .*$1"
}
lab_id() { basename "$LOOKSALIVE_STATE"/*; }
daemon() { cat "$LOOKSALIVE_STATE"/*/lock; }
is_listed() { "$program" ps | grep "$1"; }
has_only_data() {
    [ "$(grep -c " $LOOKSALIVE_STATE/" /proc/mounts)" = 0 ] &&
        ! pgrep -f "$LOOKSALIVE_STATE/" && [ -z "$(containers --filter status=running)" ]
}

# timed NAME ARGUMENT...: the program succeeds; prints how long it took.
timed() {
    title=$1 began=$(date +%s%N)
    shift
    check "$title" exits 0 'is up' "$@"
    echo "    $((($(date +%s%N) - began) / 1000000)) ms"
}

# resumes WHAT NUMBER: `start` brings the last mark back, and the lab takes the next.
resumes() {
    timed "start after $1" start --wait
    check "the lab is whole after $1" has_mark "$(($2 - 1))"
    check "and goes on" mark "$2"
}

survives_a_full_disk() {
    "$program" up --wait real-time && "$program" cluster create first &&
        "$program" snapshot save one && "$program" cluster create second &&
        "$program" stop || return
    cat /dev/zero >"$folder/small/ballast"
    exits 3 'No space' snapshot save two && exits 3 'No space' restore one || return
    rm "$folder/small/ballast"
    "$program" start && "$program" inspect | grep second &&
        "$program" restore one && "$program" inspect | grep first || return
    # The stop cannot be recorded, and that is when people run gc.
    cat /dev/zero >"$folder/small/ballast"
    "$program" stop
    "$program" gc
    rm "$folder/small/ballast"
    "$program" start && "$program" inspect | grep first
}

# on_a_small_disk COMMAND: runs it with labs in a file system that it can fill.
on_a_small_disk() {
    mkdir "$folder/small" && mount -t tmpfs -o size=1g tmpfs "$folder/small" || return
    usual_state=$LOOKSALIVE_STATE
    LOOKSALIVE_STATE=$folder/small/labs
    "$1"
    code=$?
    "$program" down --all
    LOOKSALIVE_STATE=$usual_state
    umount "$folder/small"
    return "$code"
}

builds_one_lab_for_two_commands() {
    "$program" up real-time &
    "$program" up real-time && wait $! && [ "$("$program" ps | grep -c real-time)" = 1 ]
    code=$?
    "$program" down --all
    return "$code"
}

keep_on() {
    backend=$1
    # PostgreSQL takes minutes to create its database through fuse2fs.
    set -- "$files/kept.lab.yaml" --backend "$backend" --expose tun --var "user=$db_user" \
        --wait --timeout 5m
    timed "up on $backend" up "$@"
    db_port=$(published 5432)
    check "the lab takes data" mark 1
    check "up recognises it" exits 0 'already up' up "$@"
    "$program" fault n3 power-off
    check "but not as ready without a node" exits 3 'node n3 is not up' \
        start --wait --timeout 1s
    "$program" fault n3 power-on
    check "until that is back" exits 0 'already up' start --wait --timeout 5m
    check "up names a change" exits 0 'the speed' up "$@" --speed 2 --dry-run
    check "stop" exits 0 'is stopped' stop
    check "PostgreSQL has shut down" grep -r 'database system is shut down' \
        "$LOOKSALIVE_STATE"/*/logs
    check "its logs can be read" exits 0 'database system' logs kept n1
    check "only its data is left" has_only_data
    check "ps lists it" is_listed 'MiB, stopped'
    check "gc leaves it" exits 0 . gc
    check "down needs its name" exits 64 'stopped: kept' down
    resumes stop 2
    # An open file keeps the old mount of the own disk, which the next start must not get again.
    [ "$user" = member ] || exec 7<"$(echo "$LOOKSALIVE_STATE"/*/mounts/cli/own-0)"
    kill "$(daemon)"
    check "SIGTERM stops it" within 60 is_listed stopped
    resumes SIGTERM 3
    exec 7<&-
    timed "snapshot save" snapshot save three --wait
    kill -9 "$(daemon)"
    check "kill -9 ends it" within 30 is_listed dead
    resumes "kill -9" 4
    if [ "$backend" = docker ] && [ -n "${engine:-}" ]; then
        check "the engine restarts" restarts_engine
        resumes "a restart of the engine" 5
    elif [ "$backend" = docker ]; then
        skip_part "an engine that the suite has not started is not restarted"
    fi
    timed restore restore three --wait
    check "the lab is as it was saved" has_mark 3
    kill -9 "$(daemon)"
    check "gc keeps the data of a saved lab" exits 0 'data stays' gc
    check "only its data is left" has_only_data
    id=$(lab_id)
    check "down deletes a stopped lab" exits 0 'is down' down kept
    check "no container is left" test -z "$(containers)"
    check "no image is left" no_image_is_left "$id"
}

part_kept() {
    needs psql postgresql
    cp "$checkout/topologies/applications/start-postgres" "$files"
    chmod 755 "$folder"/files
    if [ "$user" = member ]; then db_user=nobody; else db_user=postgres; fi
    for each in $backends; do keep_on "$each"; done
    [ "$user" = member ] || check "two at once build one lab" builds_one_lab_for_two_commands
    [ "$user" = member ] || check "a full disk loses nothing" on_a_small_disk survives_a_full_disk
}
