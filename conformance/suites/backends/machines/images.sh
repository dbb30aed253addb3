# The part `images` of machines.sh: small images see the same under `docker run` and in a lab.
# shellcheck shell=sh disable=SC2317 # The checks are called by name.

: "${program:?}" "${folder:?}" "${files:?}"

image=looksalive-test-image

# build DOCKERFILE-LINE...: builds an image of busybox that runs the script in `$script`.
build() {
    printf '#!/bin/sh\n%s\n' "$script" >"$files/script"
    chmod 755 "$files/script"
    printf '%s\n' 'FROM scratch' 'COPY bin busybox script /bin/' \
        'RUN ["/bin/busybox", "--install", "-s", "/bin"]' 'RUN mkdir -m 1777 /tmp' \
        'CMD ["/bin/script"]' "$@" >"$files/Imagefile"
    docker build -q --network none -t "$image" -f "$files/Imagefile" "$files"
}

# lab KEYS [STEP...]: writes a lab with one machine of the image.
lab() {
    printf 'lab: 6\nname: image\nbackend: { default: docker }\n%s\nnodes:\n  a: { %s }\n' \
        'networks: { lan: { subnet: 10.20.1.0/24 } }' "networks: [lan], image: $image, $1" \
        >"$files/image.lab.yaml"
}

seen() { grep '^seen ' | head -n "$1"; }
has_seen() { [ "$("$@" 2>&1 | seen "$lines" | wc -l)" = "$lines" ]; }

# agree LINES KEYS FLAG...: the first lines that begin with `seen` are the same in both. The
# script is stopped and started again once it has printed `ready`.
agree() {
    lines=$1
    lab "$2"
    shift 2
    container=$(docker run -d --network none "$@" "$image") || return
    within 30 sh -c "docker logs $container 2>&1 | grep -x ready" && docker restart "$container" &&
        within 30 has_seen docker logs "$container"
    docker logs "$container" 2>&1 | seen "$lines" | sort >"$folder/docker"
    docker rm -fv "$container"
    "$program" up "$files/image.lab.yaml" || return
    within 30 sh -c "$program logs a | grep -x ready" &&
        "$program" fault a shut-down && "$program" fault a power-on &&
        within 30 has_seen "$program" logs a
    "$program" logs a | seen "$lines" | sort >"$folder/lab"
    "$program" down image
    [ "$(wc -l <"$folder/docker")" = "$lines" ] && diff "$folder/docker" "$folder/lab"
}

# The engine would fill the new volume from the image.
restores_a_volume_exactly() {
    script='exec sleep 600'
    build 'RUN mkdir /site && touch /site/lock /site/page' 'VOLUME /site' && lab '' &&
        "$program" up "$files/image.lab.yaml" && "$program" exec a -- rm /site/lock &&
        "$program" snapshot save one && "$program" exec a -- touch /site/later &&
        "$program" restore one && [ "$("$program" exec a -- ls /site)" = page ]
    code=$?
    "$program" down image
    return "$code"
}

is_writable_after_a_stop() {
    "$program" up "$files/image.lab.yaml" && "$program" stop && "$program" start &&
        "$program" exec a -- touch /scratch/new
    code=$?
    "$program" down image
    return "$code"
}

keeps_its_files() {
    lab 'env: {}'
    "$program" up "$files/image.lab.yaml" &&
        "$program" exec a -- sh -c 'echo old | tee /data/file /file; chown 7 /data/file
            rm /bin/vi' &&
        "$program" snapshot save old &&
        "$program" exec a -- sh -c 'echo new | tee /data/file /file /data/later /bin/vi' &&
        "$program" restore old &&
        [ "$("$program" exec a -- sh -c 'cat /data/* /file; stat -c %u /data/file; ls /bin/vi' |
            xargs)" = 'old old 7' ]
    code=$?
    "$program" down image
    return "$code"
}

# shellcheck disable=SC2016 # The scripts run in containers.
part_images() {
    stay='echo ready; while :; do sleep 0.1; done'
    script='trap "sleep 1; echo seen the signal; exit" USR1
        echo "seen user $(id -u) in $PWD"
        echo seen errors >/dev/stderr; echo seen output >/dev/stdout
        echo "seen $(ls /scratch | wc -l) files in $(stat -fc %T /scratch)"
        : >/scratch/file; '$stay
    check "an image builds" build 'USER 1000' 'WORKDIR /tmp' 'STOPSIGNAL SIGUSR1'
    check "user, streams, stop signal and tmpfs agree" agree 9 'tmpfs: /scratch' --tmpfs /scratch
    lab 'tmpfs: /scratch'
    check "tmpfs stays writable after a stop" is_writable_after_a_stop
    script='trap exit TERM; echo x >>/runs
        echo "seen run $(wc -l </runs), $(pidof httpd | wc -w)"
        httpd -p 8080
        [ "$(wc -l </runs)" -gt 2 ] || exit 1; '$stay
    check "an image builds" build
    check "restarts agree, and leave no daemon" \
        agree 4 'restart-policy: on-failure' --restart on-failure
    script='echo no such setting >&2; exit 7'
    check "an image builds" build
    lab 'env: {}'
    check "a dead command ends the wait" exits 3 'a: no such setting' \
        up --wait "$files/image.lab.yaml"
    lab 'aliases: [web, api.shop.test],
        cmd: "sh -c '\''echo seen $${NAME:-default}; ping -c 1 web &&
        ping -c 1 api.shop.test && sleep 99'\''"'
    check "an alias resolves" exits 0 'is up' up --wait "$files/image.lab.yaml"
    check "a shell gets its own variables" exits 0 'seen default' logs a
    "$program" down --all
    script=$stay
    check "an image builds" build 'VOLUME /data'
    check "a snapshot has the container's files and volumes" keeps_its_files
    check "a restore brings no deleted file back" restores_a_volume_exactly
    docker rmi "$image" >/dev/null
}
