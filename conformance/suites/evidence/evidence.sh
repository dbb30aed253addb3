#!/bin/sh
# Sets up a stand-in for a real cluster, an array and a running lab, and has writers.py run each
# command that writes over the output of each other one.
#
#   evidence.sh PROGRAM
#
# Needs root, libiscsi, and what stand-in.sh says.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "$1")
here=$(cd "$(dirname "$0")/../subjects" && pwd)
speed=1 size=2
# shellcheck source=conformance/suites/subjects/stand-in.sh
. "$here/stand-in.sh"
[ "$(id -u)" = 0 ] || skip "only root can capture the frames of a lab"
provide libiscsi
bring_up "$here/roles/applications.yaml"
may "$everything, disturb-roles"
cd "$folder"
# The stand-in must be the only lab of its state folder.
of_stand_in=$LOOKSALIVE_STATE
export LOOKSALIVE_STATE="$folder/own-labs"
trap '"$program" down --all >/dev/null 2>&1 || true
LOOKSALIVE_STATE=$of_stand_in "$program" down stand-in >/dev/null 2>&1 || true; cleanup' EXIT

"$program" import --subject cluster.yaml --test-plan --no-clients | sed '/^scenario:/q' >plan.yaml
echo '  - { do: move, role: db, to: srv2, expect: { role: db, is: online } }' >>plan.yaml
cp "${checkout:?}/fixtures/samples/listing.txt" .
cat >one.lab.yaml <<'END'
lab: 6
name: one
networks: { lan: { subnet: 10.94.1.0/24 } }
nodes: { n1: { networks: [lan] } }
cluster:
  name: CLU
  roles: { app: { resources: { ip: { type: IP Address, address: 10.94.1.101 } } } }
report: { formats: [bundle, tap, html] }
scenario:
  - expect: { role: app, is: online }
END
sed 's/n1:/"n[1-3]":/; s/^report: .*/invariants: { limits: { failover-p99: 1ms } }/' \
    one.lab.yaml >fails.lab.yaml
sed 's/^name: one/name: wired/; s/10\.94\.1/10.94.2/g' one.lab.yaml >wired.lab.yaml
"$program" run one.lab.yaml --windows-logs --report logs >/dev/null
"$program" up wired.lab.yaml --backend local --expose tun --wait >/dev/null
"$program" target --state array --listen "127.0.0.1:$((port + 2))" --iqn iqn.2000-01.example:array \
    --lun 0=64MiB >array.log 2>&1 &
running="$running $!"
ready $! array.log

python3 "$here/../evidence/writers.py" "$program" "$folder" "port=$((port + 1000))" \
    "lun=iscsi://127.0.0.1:$((port + 2))/iqn.2000-01.example:array/0"
