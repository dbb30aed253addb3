#!/bin/sh
# istgt takes a second for each login, and never answers some commands. It must still get a verdict
# for every case within half an hour, and its LUN must be left as it was.
#
#   conformance/suites/storage/storage-istgt.sh [PROGRAM]
#
# Needs libiscsi. Exit code: 0 when all is as it must be, 1 otherwise, 77 when it cannot run.
set -eu

program=${1:-target/release/looksalive}
port=${PORT:-13580}
here=$(dirname "$0")
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/checks.sh
. "$here/../common/checks.sh"
provide istgt
signal=KILL
export LOOKSALIVE_STATE="$folder/state"

seq 1000000 | head -c 4M | tee "$folder/before" >"$folder/disk"
cat >"$folder/istgt.conf" <<EOF
[Global]
  NodeBase iqn.2024-01.example
  PidFile $folder/pid
  AuthFile /dev/null
  MediaDirectory $folder
  MaxSessions 32
[UnitControl]
  AuthMethod None
[PortalGroup1]
  Portal DA1 127.0.0.1:$port
[InitiatorGroup1]
  InitiatorName ALL
  Netmask 127.0.0.1
[LogicalUnit1]
  TargetName suite
  Mapping PortalGroup1 InitiatorGroup1
  AuthMethod None
  UnitType Disk
  LUN0 Storage $folder/disk Auto
EOF
istgt -D -c "$folder/istgt.conf" >"$folder/istgt.log" 2>&1 &
running="$running $!"
listens "$port"

report=$folder/report/report.txt
lun=iscsi://127.0.0.1:$port/iqn.2024-01.example:suite/0
# The LUN has data, so this run is refused and tells the serial number.
serial=$("$program" conformance run storage/access --destructive --subject "$lun" 2>&1 |
    sed -n 's/.* add --serial //p' | head -1)
fails "all cases run in time" '^1006 runs on .*: failed' timeout 1800 "$program" conformance run \
    storage --destructive --subject "$lun" --serial "$serial" --report "$folder/report"
cat "$report"
shows "it is not fit" 'clustering: not fit$' cat "$report"
shows "the command that it ignores fails one case" \
    'failed, 1 case: READ KEYS, allocation length 65535' cat "$report"
fails "every case was prepared" '' grep 'could not be prepared' "$report"
shows "the LUN is as it was" '' cmp "$folder/before" "$folder/disk"
finish "$failures"
