# Read with `.` after common.sh: a container engine for `program`. Where none answers, root gets a
# daemon of its own, which ends with the suite.
# shellcheck shell=sh

: "${program:?}" "${folder:?}"

engine_is_usable() {
    "$program" doctor --backend docker >"$folder/doctor" 2>&1
}

# Most labs need no network of the engine's, so it leaves those of this computer alone.
engine_flags='--bridge none --iptables=false --ip-masq=false'

start_engine() {
    export DOCKER_HOST="unix://$folder/engine.sock"
    # shellcheck disable=SC2086 # The flags are words.
    setsid dockerd --host "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/exec" \
        --pidfile "$folder/engine.pid" $engine_flags >"$folder/engine.log" 2>&1 &
    engine=$!
    running="$running $engine"
}

restarts_engine() {
    kill "$engine" && wait "$engine"
    start_engine
    within 60 docker info
}

engine_has_settled() {
    engine_is_usable || ! kill -0 "$engine"
}

if ! engine_is_usable; then
    [ -e /dev/net/tun ] || skip "/dev/net/tun is not there (modprobe tun)"
    [ "$(id -u)" = 0 ] || skip "no container engine answers, and only root can start one"
    needs dockerd 'docker.io iptables'
    start_engine
    within 60 engine_has_settled || true
    engine_is_usable || {
        tail -n 5 "$folder/engine.log" "$folder/doctor" >&2
        # A daemon that runs and is refused is a defect of ours.
        kill -0 "$engine" 2>/dev/null || skip "dockerd does not start here (see its log above)"
        exit 1
    }
fi
