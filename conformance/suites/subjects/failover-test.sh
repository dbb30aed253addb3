#!/bin/sh
# `looksalive run --cluster` on the roles of a lab that stands in for a cluster of Windows.
#
#   failover-test.sh PROGRAM PART[/remoting] [CLIENT]
#
#   file-server, availability-group, hyper-v   the generated plan passes; the first is interrupted
#   sample     one role passes, and one that cannot move fails
#   defects    five defects are named, each with its node
#   guards     consent, refusals, the user's own steps, and the record
#   nodes      each other action and fault, once
#
# These try the scripts and the transports; the crate `failover` tests decisions in virtual time.
# With CLIENT, that looksalive is tested, by remoting instead of SSH. Needs what stand-in.sh says.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "$1") part=${2%/remoting}
[ "$part" = "$2" ] || set -- "$@" "$program"
here=$(cd "$(dirname "$0")" && pwd)
speed=1 size=2
. "$here/stand-in.sh"
case $part in
sample | defects | guards) bring_up "$here/roles/applications.yaml" ;;
nodes) bring_up "$here/roles/file-server.yaml" ;;
*) bring_up "$here/roles/$part.yaml" ;;
esac
may "$everything, disturb-roles"
client=$program cluster=--subject=cluster.yaml allow=--allow=files,db,web,orders
# The tests of the crate `failover` wait for whole health checks, in virtual time.
stay=--stay=1s
[ $# -lt 3 ] || { workstation "$(realpath "$3")" && cluster=--cluster=srv1; }
cd "$folder"

state() {
    "$program" ps --json | python3 -c 'import json, sys
for it in json.load(sys.stdin)["labs"][0]["groups"]:
    print(it["name"], it["state"], it["owner"])'
    "$program" cluster list node | awk '{ print $2, $3 }'
    leftovers
    find "$LOOKSALIVE_STATE" -name la-lock
}
is_online() { ! state | grep -v Available | grep -i 'offline\|pending\|partial'; }
is_as_before() { state | diff before -; }
import_plan() { "$client" import "$cluster" --test-plan --no-clients "$@" >plan.yaml; }

# plays CODE PATTERN WORDS...: the plan ends so, and leaves the cluster as it was.
plays() {
    code=$1 pattern=$2
    shift 2
    prints "$code" "$pattern" run plan.yaml "$cluster" --yes "$allow" "$stay" "$@" && is_as_before
}

# steps STEP...: the plan gets these steps instead of its own.
steps() {
    sed -i '/^scenario:/,$d' plan.yaml
    { echo scenario: && printf '  - %s\n' "$@"; } >>plan.yaml
}

begun() { grep -c '^looksalive: line [0-9]' "$folder/said"; }
has_begun() { [ "$(begun)" -ge "$1" ]; }

# survives SIGNAL STEP: the signal goes to the process group, because Wine starts a second process.
survives() {
    rm -rf cut-short
    setsid env --default-signal=INT "$client" run plan.yaml "$cluster" --yes "$allow" "$stay" \
        --report cut-short >said 2>&1 &
    within 300 has_begun "$2" && kill "-$1" "-$!" && ! wait $! || return 1
    case $1 in
    KILL) prints 0 . gc "$cluster" --dry-run && "$client" gc "$cluster" </dev/null ;;
    *) within 300 grep -qs 'the test was interrupted' cut-short/report.html ;;
    esac || return 1
    within 10 is_as_before || is_as_before
}

sound() {
    check "it passes in the simulator" prints 0 'verdict: passed' run plan.yaml
    check "it passes on the cluster" plays 0 '^passed'
    tee whole <said
    check "it has moves and drains" test "$(begun)" -ge 6
    [ "$part" = file-server ] || return 0
    check "Ctrl-C in a move" survives INT 1
    drain=$(grep '^looksalive: line [0-9]' whole | grep -n -m 1 drain | cut -d : -f 1)
    check "kill -9 in a drain, and gc" survives KILL "$drain"
}

is_refused_for() {
    prints 3 "$1" run plan.yaml "$cluster" --dry-run
}

sample() {
    "$program" fault '{ resource: db/engine, do: fail, entry: online, on: srv2 }'
    check "a program that does not start" plays 1 'db did not come online on srv2' --report record
    cp said printed
    check "the sound role before it has passed" grep 'passed.*role: files, to: srv2' printed
    check "the cluster's reason is quoted" grep 'why: .*program does not start' record/report.html
}

defects() {
    sample
    "$program" fault '{ lun: san/data, do: unreachable, from: srv2 }'
    check "a LUN that a node cannot reach" plays 1 'files did not come online on srv2'
    cat said
    "$program" fault '{ resource: web/site, do: fail, for: 2h }'
    "$program" fault '{ nic: srv2/back, do: down }'
    "$program" fault '{ witness: share, do: unreachable }'
    sleep 100
    check "a failed role" is_refused_for 'web is Failed on srv'
    check "a dead adapter" is_refused_for 'adapter of srv2 on back'
    check "a failed witness" is_refused_for 'witness is Failed'
}

answers() {
    python3 "$here/answer.py" "$@" "$client" run plan.yaml "$cluster" "$stay" && is_as_before
}

guards() {
    check "a dry run" plays 0 "Suspend-ClusterNode 'srv2' -Drain" --dry-run
    steps '{ do: drain, node: srv1, expect: { role: all, is: online } }'
    check "--yes needs the roles of a drain" \
        prints 64 'does not name: files' run plan.yaml "$cluster" --yes --allow db,web
    check "y is not the cluster's name" answers y 64
    check "the name is typed" answers CLU7 0
    steps '{ do: offline, role: db }'
    check "a role that would stay down" plays 3 'predicted to leave db down'
    steps '{ do: offline, role: db, run: 30s }' '{ do: online, role: db }'
    check "the time of a stopped role" plays 0 'db .*predicted 3[0-9]' --dry-run
    check "a limit below the prediction" plays 3 'outage of 3.* is predicted' --max-outage 20s
    steps '{ do: pause, node: srv2 }' '{ do: move, role: db, to: srv2 }'
    check "an action that fails in the simulator" plays 3 'predicted to fail'
    steps '{ do: move, role: db, to: srv2 }' 'fault: { nic: srv2/back, do: down }'
    check "a step that cannot be done" plays 3 'add .by.'
    steps 'expect: { role: db, is: online, node: srv2, within: 5s }' '{ do: drain, node: srv1 }'
    check "the first failure ends the run" plays 1 '^failed'
    check "nothing is begun after it" test -z "$(grep 'line.*drain' said)"
    own="PASSWORD=sesame $program cluster move db srv2"
    steps "{ do: move, role: db, to: srv2, by: { command: '$own' } }" \
        'expect: { role: db, is: online, node: srv2 }'
    check "the user's command" plays 0 'db.*srv1.*srv2' --report first
    check "the record" test -s first/report.html -a -s first/junit.xml
    check "it has no password" test -z "$(grep -r sesame first)"
    sed -i "s/command: '/&sleep 8; /" plan.yaml
    check "a comparison" plays 0 'db is online after .*, before' --compare first
    cat said
    steps '{ fault: { nic: srv2/back, do: down }, by: { ask: pull the cable, undo: plug it in } }' \
        'expect: { role: all, is: online }' '{ do: heal, expect: { network: back, is: up } }'
    {
        within 120 grep -q 'pull the cable' said
        "$program" fault '{ nic: srv2/back, do: down }'
        within 120 grep -q 'plug it in' said
        "$program" heal
    } &
    check "the operator's fault" plays 0 '^passed'
    cat said
    steps '{ do: move, role: files, to: srv2, expect: { role: files, is: online, node: srv2 } }'
    share="share: { type: file-share, share: data, path: 'D:\\\\data', depends: name and disk }"
    sed -i "/^ *disk: { type/a\\        $share" plan.yaml
    mkdir mounted
    echo 'workload: [{ name: io, from: operator, kind: smb-io, target: files, via: mounted,
        verify: no-lost-ack }]' >>plan.yaml
    check "a file on a share" plays 0 'io: [1-9][0-9]* acknowledged, 0 lost'
    check "that file is removed" rmdir mounted
    sed -i '/^workload:/,$d' plan.yaml
    lock=$(echo "$LOOKSALIVE_STATE"/*/nodes/srv2)/C/Windows/Cluster/la-lock
    echo somebody >"$lock"
    check "another operator's lock" is_refused_for 'somebody is running a failover test'
    touch -d '6 minutes ago' "$lock"
    check "one that has expired" plays 0 '^passed'
    check "each node was locked" test -z "$(grep 'not locked' said)"
    sed -i s/CLU7/CLU8/ plan.yaml
    check "another cluster" plays 3 'it is for CLU8'
}

nodes() {
    online='expect: { role: all, is: online, within: 5m }'
    back='{ do: heal, expect: { node: all, is: up, within: 5m } }'
    steps '{ do: offline, role: files }' '{ do: online, role: files }' \
        '{ do: pause, node: srv2 }' '{ do: resume, node: srv2 }' \
        "{ fault: { resource: files/disk, do: fail }, $online }" \
        "{ fault: { node: srv1, do: reboot }, $online }" \
        'expect: { node: all, is: up, within: 5m }' \
        "{ fault: { node: srv2, do: stop-service }, $online }" "$back" \
        "{ fault: { node: srv1, do: kill-service }, $online }" "$back" \
        "{ fault: { partition: { between: [srv1, srv2] } }, $online }" "$back" \
        "{ expect: { exec: hostname, node: srv2 } }"
    # Only a subject file has power hooks.
    [ "$cluster" = --cluster=srv1 ] ||
        printf '  - %s\n' "{ fault: { node: srv2, do: power-off }, $online }" "$back" >>plan.yaml
    check "each action and fault" plays 0 '^passed'
    cat said
}

soon is_online >/dev/null
state >before
check "a plan is imported" import_plan
case $part in
sample) sample ;;
defects) defects ;;
guards) guards ;;
nodes) nodes ;;
*) sound ;;
esac
[ "$failed" = 0 ]
