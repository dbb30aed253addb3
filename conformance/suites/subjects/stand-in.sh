# Read with `.`: a lab on `local` behind the SSH server, where a cluster of Windows would be.
#
# `plant FAULT` or `plant FAULT@NODE` makes it defective until `plant` is called without one:
#
#   silent-login, no-powershell, deaf, constrained, no-module, no-admin, blocked    sessions
#   all-signed, constrained-session@NODE, winrm-ERRORID@NODE     remoting
#   group-policy, profile-off, other-firewall                    firewall rules do not act
#   idle-hook, manual-sshd, slow-boot, service-stays             power and services
#   no-looks-alive, no-second-opinion, is-alive-ignored          health checks
#   never-LooksAlive@NODE, never-IsAlive@NODE                    health checks of one node
#   damage-unnoticed@NODE, used-disk                             the spare address and disk
#   no-scripts@NODE, stop-hangs@NODE                             Online fails; Terminate takes 25 s
#   slow-restart                             shows a RestartDelay 30 s shorter than is in effect
#   slow-cmdlets                             a sound cluster whose cmdlets take up to 1.5 s
#   orphan                                   a program goes on running on the node that it has left
#   ignores-threshold                        shows SameSubnetThreshold 10, whatever is in effect
#   slow-by-a-third                          shows three quarters of the SameSubnetDelay in effect
#
# With SEED it gets random settings, from the example `random-settings` beside the program.
# shellcheck shell=sh

. "$here/../common/common.sh"
. "$here/../common/with-powershell.sh"
. "$here/../common/with-sshd.sh"
needs python3 python3
needs node nodejs
# Every health check starts Node.js, which with this variable first loads all root certificates.
# That takes four times the CPU, and the checks of four nodes then miss their intervals.
unset NODE_EXTRA_CA_CERTS
export STAND_IN="$folder/stand-in" LOOKSALIVE="$program"
machine=$here/machine.sh
trap 'power_on_all; "$program" down stand-in >/dev/null 2>&1 || true; cleanup' EXIT
serve
mkdir -p "$STAND_IN/planted" "$STAND_IN/bin"
cat >"$folder/server/powershell" <<EOF
#!/bin/sh
export LOOKSALIVE_STATE="$LOOKSALIVE_STATE" XDG_CACHE_HOME="$XDG_CACHE_HOME" PATH="$PATH"
$powershell_settings
export STAND_IN="$STAND_IN" LOOKSALIVE="$program"
exec "$machine" powershell "\$STANDS_FOR" "\$@"
EOF
# The default program of test resources, without the cost of a PowerShell for each.
cat >"$STAND_IN/bin/powershell.exe" <<'EOF'
#!/bin/sh
case $* in '-NoProfile -Command Start-Sleep 86400 # '*) sleep 86400 ;; esac
exit 1
EOF
chmod +x "$folder/server/powershell" "$STAND_IN/bin/powershell.exe"
PATH=$STAND_IN/bin:$PATH
"$machine" tasks >"$folder/tasks.log" 2>&1 &
running="$running $!"
# Compiled once, and not by every node at the same time.
"$program" pwsh -- -NoProfile -Command exit
everything='read, own-groups, settings, stop-service, kill-service, partition, reboot'

# stand_in NODES WITNESS NETWORKS: brings it up as RELEASE, with other names and addresses than
# cases have.
stand_in() {
    size=$1 networks=front
    [ "$3" = 1 ] || networks='front, back'
    case $2 in
    none) witness='witness: none' ;;
    disk-only) witness='witness: { disk: san/vote }, quorum: { model: disk-only }' ;;
    disk) witness='witness: { disk: san/vote }' ;;
    *) witness="witness: { $2: $2 }" ;;
    esac
    cat >"$folder/stand-in.lab.yaml" <<EOF
lab: 6
name: stand-in
networks:
  front: { subnet: 10.93.1.0/24, role: cluster-and-client }
  $([ "$3" = 1 ] || echo 'back: { subnet: 10.93.2.0/24, role: cluster }')
nodes:
  srv[1-$size]: { networks: [$networks] }
storage: { san: { kind: iscsi, luns: { vote: 512MiB } } }
endpoints:
  share: { kind: smb-share, network: front, address: 10.93.1.8, path: votes }
  cloud: { kind: cloud-blob, network: front, address: 10.93.1.9 }
cluster: { name: CLU7, address: 10.93.1.100, generation: ${RELEASE:-2022}, $witness }
EOF
    bring_up "$folder/stand-in.lab.yaml"
}

# bring_up FILE: a lab named stand-in, with the cluster CLU7 of `size` nodes named srv1 and so on.
bring_up() {
    "$program" up "$1" --backend local --speed "$speed" \
        >"$folder/said" 2>&1 || { cat "$folder/said" >&2 && exit 1; }
    for node in $(seq -f srv%g "$size"); do
        printf 'Host %s\nPort %s\nSetEnv STANDS_FOR=%s\n' "$node" "$port" "$node"
    done >>"$folder/ssh.conf"
    may "$everything"
    soon all_up
    "$program" pwsh -- -NoProfile -File "$here/built-in.ps1" || exit 1
    [ -z "${SEED:-}" ] || tune
}

tune() {
    # shellcheck disable=SC2046 # The networks are split on purpose.
    "${program%/*}/examples/random-settings" "$SEED" "${RELEASE:-2022}" \
        $(echo "$networks" | tr -d ,) >"$folder/settings" || exit 1
    while IFS='|' read -r of object property value; do
        "$program" cluster set "$of" ${object:+"$object"} "$property" "$value" >/dev/null || exit 1
    done <"$folder/settings"
}

# workstation CLIENT: gives this machine a powershell.exe that reaches the nodes by remoting.
# Another CLIENT than the program runs under Wine.
workstation() {
    mkdir "$folder/workstation"
    printf '#!/bin/sh\nexec "%s" "$@"\n' "$here/workstation.sh" \
        >"$folder/workstation/powershell.exe"
    chmod +x "$folder/workstation/powershell.exe"
    export PATH="$folder/workstation:$PATH"
    client=$1
    [ "$client" != "$program" ] || return 0
    BRIDGE_KEY=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
    export BRIDGE_PORT=$((port + 1)) BRIDGE_KEY
    python3 "$here/../windows/bridge.py" "$here/workstation.sh" &
    running="$running $!"
    within 10 test -e "$STAND_IN/bridge-listens"
}

# prints CODE PATTERN WORDS...: the client ends so, and prints that.
prints() {
    code=$1 pattern=$2 ended=0
    shift 2
    timeout 1500 "$client" "$@" >"$folder/said" 2>&1 </dev/null || ended=$?
    [ "$ended" = "$code" ] && grep -q -e "$pattern" "$folder/said"
}

plant() {
    rm -f "$STAND_IN"/planted/*
    for fault; do touch "$STAND_IN/planted/$fault"; done
}

# What a run has left on the nodes and in its ledger.
leftovers() {
    find "$STAND_IN" "$LOOKSALIVE_STATE" -name 'rules-*' -o -name 'task-*' -o -name la-recorder \
        -o -path '*/clusters/*/ledger.ndjson'
}

is_clean() {
    ! leftovers | grep . && ! "$program" cluster list group | grep la- && soon all_up
}

# Also ends the sessions that a power-off has frozen.
power_on_all() {
    plant
    for off in "$STAND_IN"/off-*; do
        [ ! -e "$off" ] || "$machine" on "${off##*/off-}" || true
    done
}

all_up() {
    "$program" ps | grep -q "nodes up $size/$size"
}

# soon COMMAND...: succeeds within five minutes.
soon() {
    for _ in $(seq 1500); do
        if "$@"; then return; fi
        sleep 0.2
    done
    return 1
}

# may WORDS: writes the file of the cluster.
may() {
    cat >"$folder/cluster.yaml" <<EOF
subject: windows
cluster: CLU7
nodes: { $(seq "$size" | sed 's/.*/srv&: srv&/' | paste -sd, -) }
may: [$1]
hooks:
  power-off: "'$machine' off {node} --password hook-secret"
  power-on: "'$machine' on {node}"
speed: $speed
EOF
}

# agree FILTER: each such case that applies gets the verdict that it gets on `local`.
agree() {
    python3 "$here/agree.py" "$program" "$folder/cluster.yaml" "$speed" "$1"
}
