#!/bin/sh
# On a stand-in for Windows that is defective in one way at a time, `doctor` names the cause, and a
# fault that had no effect makes its case inconclusive. Transcripts have no secrets.
#
#   conformance/suites/subjects/subject-faults.sh [PROGRAM [PART...]]    see the functions part_*
#
# SPEED is how fast the lab's clocks run. Needs what subjects/stand-in.sh says.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
# shellcheck disable=SC2317 # The parts are called by name.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
here=$(cd "$(dirname "$0")" && pwd)
speed=${SPEED:-2}
. "$here/stand-in.sh"

[ $# -gt 1 ] ||
    set -- "$program" agent doctor roles partition power boot service quarantine health
shift

said() {
    for pattern; do grep -q -e "$pattern" "$folder/said" || return 1; done
}

# diagnoses PATTERN...: within 30 seconds, and without advice about keys.
diagnoses() {
    began=$(date +%s)
    says 3 missing doctor && [ $(($(date +%s) - began)) -lt 30 ] && said "$@" && ! said 'by key'
}

# is_doubted FAULT CASE PATTERN
is_doubted() {
    plant "$1"
    check "$1: $2 is inconclusive" says 2 "$3" conformance run "$2"
    plant
    check "$1: nothing is left" is_clean
}

part_agent() {
    check "error numbers and lists of the real module" \
        pwsh -NoProfile -File "$here/agent-tests.ps1"
}

on_cluster() {
    "$program" pwsh -- -NoProfile -Command "\$ErrorActionPreference = 'Stop'; $1" >/dev/null
}

part_roles() {
    on_cluster 'Get-ClusterAvailableDisk | Add-ClusterDisk'
    check "an available disk that is online counts as a role" says 3 'it has .*Disk' doctor
    on_cluster "Get-ClusterResource '*Disk*' | Add-ClusterSharedVolume"
    check "so does a shared volume" says 3 'it has .*Disk' doctor
    on_cluster 'Get-ClusterSharedVolume | Remove-ClusterSharedVolume'
    on_cluster "Get-ClusterResource '*Disk*' | Stop-ClusterResource"
    check "a disk that is offline does not" says 0 'other roles  *ok' doctor
    on_cluster "Get-ClusterResource '*Disk*' | Remove-ClusterResource -Force"
}

part_doctor() {
    check "a sound cluster lacks nothing" says 0 'SSH that starts.* ok' doctor
    plant constrained@srv1 no-powershell@srv2
    check "constrained language, and another shell" \
        diagnoses 'srv1.*ConstrainedLanguage' 'srv2.*not recognized' DefaultShell
    plant no-module@srv1 no-admin@srv2
    check "no module, and no rights" diagnoses RSAT-Clustering-PowerShell 'local administrator'
    plant deaf@srv1 blocked@srv2
    check "two kinds of hang" diagnoses 'srv1.*hangs reading' 'srv2.*not answered'
    plant group-policy@srv1 profile-off@srv2 manual-sshd@srv2
    check "firewalls and sshd" \
        diagnoses 'srv1: Group Policy' 'srv2: the firewall profile' Set-Service
    plant silent-login
    sed -i "s/^nodes: {/& $(seq -s ' ' -f 'many%g: srv1,' 16)/" "$folder/cluster.yaml"
    check "eighteen nodes that hang" diagnoses 'many16.*did not start' 'srv2.*did not start'
    plant
    may "$everything"
    sed -i 's/srv2: srv2/srv2: user-secret@srv2/' "$folder/cluster.yaml"
    check "a key that is refused" \
        says 3 administrators_authorized_keys doctor --report "$folder/doctor"
    check "a run that fails early" \
        says 3 'Permission denied' conformance run --report "$folder/early"
    for report in doctor early; do
        check "$report: the transcript has the error" has_transcript "$report" 'Permission denied'
    done
    may "$everything"
}

# has_transcript REPORT PATTERN: with requests and replies, and no secret in any file of the report.
has_transcript() {
    for pattern in '"srv1","kind":"request"' '"srv1","kind":"reply"' "$2"; do
        grep -q -e "$pattern" "$folder/$1/transcript.ndjson" || return 1
    done
    ! grep -r -e user-secret -e hook-secret "$folder/$1"
}

has_no_rules() {
    ! leftovers | grep -e /rules- -e /task-
}

# Its sixth change is the rule that cuts the network.
is_killed() {
    ! LOOKSALIVE_DIE_AT_DEED=6+ "$program" conformance run never-two-owners \
        --subject "$folder/cluster.yaml" && ls "$STAND_IN"/rules-*
}

part_partition() {
    check "with rules that act the case passes" says 0 passed conformance run never-two-owners
    is_doubted group-policy never-two-owners 'Group Policy overrides'
    is_doubted profile-off never-two-owners 'profile Domain is off'
    is_doubted other-firewall never-two-owners 'still answers in spite of'
    echo 'partition-timeout: 15s' >>"$folder/cluster.yaml"
    check "a rule that expires early" says 2 'has expired' conformance run never-two-owners
    check "a run is killed while the network is cut" is_killed
    check "the node removes the rules by itself" soon has_no_rules
    check "gc removes the rest" says 0 Remove-ClusterGroup gc
    check "the killed run has left nothing" is_clean
    may "$everything"
}

part_power() {
    case=a-silent-node-is-removed-in-time
    check "with hooks that act the case passes" \
        says 0 passed conformance run "$case" --report "$folder/power"
    check "the transcript has the hooks" has_transcript power 'the power-off hook ended'
    is_doubted idle-hook "$case" 'the power-off hook had no effect'
    is_doubted manual-sshd "$case" 'does not start automatically'
    sed -i 's/--password hook-secret/&; echo hook-secret >\&2; false/' "$folder/cluster.yaml"
    check "a hook that fails" \
        says 2 'hook ended with' conformance run "$case" --report "$folder/hook"
    check "its command and output are not stored" has_transcript hook 'exit status: 1'
    check "the node has power again" is_clean
    may "$everything"
}

# The case gives nodes ten minutes of the cluster's clock to come back.
part_boot() {
    case=an-answered-change-survives-the-loss-of-all-power
    echo $((660 / speed)) >"$STAND_IN/planted/slow-boot"
    check "a node may boot for longer than the case waits" says 0 passed conformance run "$case"
    echo 30 >"$STAND_IN/planted/slow-boot"
    echo 'boot-timeout: 10s' >>"$folder/cluster.yaml"
    check "but not for longer than boot-timeout" says 2 'is not back within' conformance run "$case"
    plant
    check "it is waited for all the same" is_clean
    may "$everything"
}

# Start-ClusterNode fails in the stand-in's SSH sessions.
part_quarantine() {
    on_cluster '(Get-Cluster).QuarantineThreshold = 1'
    check "a quarantine is ended by a task" says 2 'was quarantined' \
        conformance run a-crashed-node-gets-its-vote-back --report "$folder/quarantine"
    check "after the command has failed" has_transcript quarantine 'now tried as SYSTEM'
    check "the task is gone" soon is_clean
    on_cluster '(Get-Cluster).QuarantineThreshold = 3'
}

part_service() {
    check "with a service that stops the case passes" \
        says 0 passed conformance run a-stopped-node-gets-its-vote-back
    is_doubted service-stays a-stopped-node-gets-its-vote-back 'has not stopped'
    is_doubted service-stays a-crashed-node-gets-its-vote-back 'has not stopped'
}

lacks_nothing() {
    says 0 . conformance run a-silent-node-is-removed-in-time --dry-run
}

# is_spared NAME FAULT PATTERN: a cluster that has this fault already gets no other.
is_spared() {
    "$program" fault "{ $2 }" >/dev/null
    check "$1: a dry run names it" soon says 3 "$3" conformance run never-two-owners --dry-run
    for case in a-silent-node-is-removed-in-time never-two-owners; do
        check "$1: $case is inconclusive" \
            says 2 'the fault was not injected\|with a witness online' \
            conformance run "$case" --report "$folder/$1-$case"
        check "$1: nothing was powered off or cut off" is_undisturbed "$1-$case"
    done
    "$program" heal >/dev/null
    on_cluster "Start-ClusterGroup 'Cluster Group'"
    check "$1: it is healthy again" soon lacks_nothing
}

is_undisturbed() {
    has_transcript "$1" '"kind":"case"' && all_up &&
        ! grep -e '"kind":"hook"' -e New-NetFirewallRule "$folder/$1/transcript.ndjson"
}

part_health() {
    is_spared witness 'witness: all, do: unreachable' 'Witness is Failed'
    is_spared network 'link: [srv1, srv2], networks: [back], do: down' 'interfaces that are up'
    sed -i "s|power-on: \"[^\"]*|&; '$program' fault '{ network: back, do: down }'; sleep 30|" \
        "$folder/cluster.yaml"
    check "a network that is down after the rollback" \
        says 2 'has not recovered' conformance run a-silent-node-is-removed-in-time
    "$program" heal >/dev/null
    may "$everything"
}

stand_in 2 share 2
for part; do "part_$part"; done
exit "$failed"
