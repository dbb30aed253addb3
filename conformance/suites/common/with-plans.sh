# Read with `.` after with-pacemaker.sh and with-sshd.sh: resources for Pacemaker, plans for the
# failover test, and a client that is not ours. Its files are in the current folder.
# shellcheck shell=sh
: "${checkout:?}" "${folder:?}" "${switch:?}"

form_pair() {
    form_subject 'read, disturb-roles, stop-service'
    # The switch gets an address, from which `operator COMMAND...` reaches the services.
    ip -n "$switch" addr add 10.95.0.50/24 dev bridge
    cd "$folder" || exit
    on p1 crm_attribute --type rsc_defaults --name resource-stickiness --update 100
}

settle() { on p1 crm_resource --wait --timeout 60s; }
add() { on p1 cibadmin --create --scope "$1" --xml-text "$2" && settle; }
is_on() { on p1 crm_resource --locate --resource "$1" | grep "$2"; }

# pairs TAG ID NAME=VALUE...
pairs() (
    tag=$1 id=$2
    shift 2
    echo "<$tag id='$id-$tag'>"
    for pair; do echo "<nvpair id='$id-${pair%%=*}' name='${pair%%=*}' value='${pair#*=}'/>"; done
    echo "</$tag>"
)
# primitive ID PROVIDER:TYPE [MONITORS [NAME=VALUE...]]: each monitor is INTERVAL or INTERVAL:ROLE.
primitive() (
    id=$1 monitors=${3:-}
    echo "<primitive id='$id' class='ocf' provider='${2%:*}' type='${2#*:}'><operations>"
    for monitor in $monitors; do
        every=${monitor%:*} role=
        [ "$every" = "$monitor" ] || role="role='${monitor#*:}'"
        echo "<op id='$id-$every' name='monitor' interval='$every' $role/>"
    done
    echo '</operations>'
    [ $# -le 3 ] || { shift 3 && pairs instance_attributes "$id" "$@"; }
    echo '</primitive>'
)
# clone ID PRIMITIVE [NAME=VALUE...]
clone() (
    id=$1 inner=$2
    shift 2
    echo "<clone id='$id'>$(pairs meta_attributes "$id" "$@") $inner</clone>"
)
# colocate RESOURCE OTHER [ROLE]
colocate() {
    add constraints "<rsc_colocation id='$1-with-$2' rsc='$1' with-rsc='$2'
        with-rsc-role='${3:-Started}' score='INFINITY'/>"
}
# put RESOURCE NODE [--promoted]: leaves no constraint behind.
put() {
    on p1 crm_resource --move --resource "$1" --node "$2" ${3:+"$3"} >/dev/null 2>&1 || true
    settle && on p1 crm_resource --clear --resource "$1" >/dev/null && settle
}

# plan ROLES STEP...: writes plan.yaml, with the client `workload` if that is set. A role is one
# primitive, or the group whose resources are in `members`.
plan() (
    sed '/^  roles:/q' "$checkout/conformance/suites/subjects/roles/pacemaker.yaml" >plan.yaml
    for role in $1; do
        alone="${role%-clone}: { type: generic-application, command: x }"
        echo "    $role: { resources: { ${members:-$alone} } }"
    done >>plan.yaml
    [ -z "${workload:-}" ] || echo "workload: [{ from: operator, $workload }]" >>plan.yaml
    shift
    { echo scenario: && printf '  - %s\n' "$@"; } >>plan.yaml
)
online() { echo "expect: { role: $1, is: online, node: $2 }"; }
# move ROLE NODE
move() { echo "{ do: move, role: $1, to: $2, $(online "$1" "$2") }"; }
# drain NODE ROLE OTHER
drain() { echo "{ do: drain, node: $1, $(online "$2" "$3") }"; }
resume() { echo "{ do: resume, node: $1 }"; }

operator() { ip netns exec "$switch" env no_proxy=10.95.0.100 "$@"; }

# keep_asking COMMAND...: appends the time of each success to `answers`, until the suite ends.
keep_asking() {
    # shellcheck disable=SC2016 # The inner shell expands it.
    ip netns exec "$switch" env no_proxy=10.95.0.100 sh -c 'while sleep 0.1; do
        "$@" >/dev/null 2>&1 && date +%s.%N; done' sh "$@" >>answers &
    running="$running $!"
}
