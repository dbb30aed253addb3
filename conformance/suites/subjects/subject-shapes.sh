#!/bin/sh
# Stand-ins for the usual Windows clusters, with a witness and two networks: at least 100 cases
# apply, all of them pass, and defects of quorum and timing are found.
#
#   subject-shapes.sh [PROGRAM]                  two shapes, and the defects
#   subject-shapes.sh PROGRAM defects            only those
#   subject-shapes.sh PROGRAM safe/1             the safe profile; also safe/2
#   subject-shapes.sh PROGRAM 4/cloud/2019 ...   nodes/witness/release
#
# SPEED is how fast the lab's clocks run; cases that judge times always run at 1. REPORTS is a
# folder that keeps the reports. SEED draws random settings. Needs what subjects/stand-in.sh says.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/subjects/stand-in.sh
. "$here/stand-in.sh"
[ $# = 0 ] || shift
[ $# != 0 ] || set -- safe/1 safe/2 defects 2/disk/2016 4/share/2022
timed='failover-timing looks-alive is-alive checks restart'

# replace_stand_in NODES WITNESS SPEED
replace_stand_in() {
    "$program" down stand-in >/dev/null 2>&1 || true
    speed=$3
    stand_in "$1" "$2" 2
}

# run COMPONENT...: their verdicts are read from the reports afterwards.
run() {
    for component; do
        "$program" conformance run "$component/" --subject "$folder/cluster.yaml" --format text \
            --timeout $((900 / speed)) --report "$reports/$component" 2>&1 |
            grep --line-buffered -e '^test .*/' -e '^looksalive: ' |
            grep --line-buffered -v -e 'not applicable' -e '^looksalive: rehearsing' || true
    done
}

# passes NODES WITNESS RELEASE
passes() {
    export RELEASE="$3"
    reports=${REPORTS:-$folder}/$1-$2-$3
    mkdir -p "$reports"
    replace_stand_in "$1" "$2" 1
    check "the doctor counts the cases" says 0 'cases that apply *1[0-9][0-9] of' doctor
    "$program" inspect --subject "$folder/cluster.yaml" --format json >"$reports/plan.json"
    # shellcheck disable=SC2086
    run $timed
    replace_stand_in "$1" "$2" "${SPEED:-5}"
    # shellcheck disable=SC2046,SC2086
    run $(python3 "$here/enough.py" components "$reports" $timed)
    python3 "$here/enough.py" verdict "$reports" || failed=1
}

# The witness fails at the moment at which its vote is needed.
lose_the_witness_too() {
    fault="'$program' fault '{ witness: all, do: unreachable, for: 10m }'"
    sed -i "s|power-off: \"|&$fault; |" "$folder/cluster.yaml"
}

defects() {
    late=failover-timing/a-silent-node-is-removed-in-time
    replace_stand_in 2 share 2
    for setting in CrossSubnetThreshold=40 SameSubnetThreshold=20 CrossSubnetDelay=2000 \
        SameSubnetDelay=1000 ClusSvcRegroupOpeningTimeout=5; do
        "$program" cluster set cluster "${setting%=*}" "${setting#*=}"
    done
    check "a run before the patch day" says 0 . conformance run "$late" --report "$folder/before"
    check "nothing differs in an unchanged cluster" \
        says 0 '0 of 1 verdict changed, 0 of 1 time grew' \
        conformance run "$late" --compare "$folder/before"
    "$program" cluster set cluster SameSubnetThreshold 40
    check "a tuned threshold is reported" \
        says 0 'SameSubnetThreshold is 40' conformance run cluster-same-subnet-threshold
    check "and moves the bound" \
        says 0 'bound: *38000 to' conformance run "$late" --report "$folder/report" \
        --compare "$folder/before"
    check "the comparison finds it" \
        grep -q 'slower: .* after 4[0-9].*, before 2[0-9]' "$folder/report/report.html"
    check "the report has a chart" grep -q 'class=predicted' "$folder/report/report.html"
    plant ignores-threshold
    check "a cluster that is slower than its settings fails" \
        says 1 'and it took [34][0-9]\.' conformance run "$late"
    plant slow-by-a-third
    check "and so does one that is slower by a third" \
        says 1 'SameSubnetDelay 750 ms' conformance run "$late"
    plant
    "$program" cluster set cluster SameSubnetThreshold 10
    lose_the_witness_too
    check "a witness that does not vote when it is needed fails" \
        says 1 'have quorum without the others' conformance run quorum/the-spare-votes
}

# safe NODES WITNESS: the first run of a new user, in real time.
safe() {
    replace_stand_in "$1" "$2" 1
    may 'read, own-groups'
    check "the safe profile passes on $1 nodes" \
        says 0 'Health checks' conformance run --profile safe --format summary
    cat "$folder/said"
    check "and leaves nothing" is_clean
}

for what; do
    echo "$what"
    case $what in
    defects) defects ;;
    safe/1) safe 1 none ;;
    safe/2) safe 2 share ;;
    *) IFS=/ read -r nodes kind release <<END && passes "$nodes" "$kind" "$release" ;;
$what
END
    esac
done
exit "$failed"
