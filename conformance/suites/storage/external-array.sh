#!/bin/sh
# A lab on an array of tgt: it fails over there, refuses LUNs that hold data or keys, and leaves no
# key behind.
#
#   conformance/suites/storage/external-array.sh [PROGRAM [FLAGS OF RUN...]]
#
# The flags are `--backend local` by default. Needs tgtd and tgtadm (Debian: tgt), and root. Takes
# about a minute.
# Exit code: 0 when all checks pass, 1 otherwise, 77 when it cannot run.
# shellcheck disable=SC2317 # Checks call the functions that they are given.
set -eu

program=${1:-target/release/looksalive}
[ $# = 0 ] || shift
flags=${*:---backend local}
port=${PORT:-13860}
control=${TGT_CONTROL:-23}
target=iqn.2024-01.example:theirs
secret=Words.of.tgt.17
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/checks.sh
. "$here/../common/checks.sh"

needs tgtd tgt
[ "$(id -u)" = 0 ] || skip "tgtd needs root"
case $flags in
*docker*)
    # shellcheck source=conformance/suites/common/with-docker.sh
    . "$here/../common/with-docker.sh"
    ;;
esac
export LOOKSALIVE_STATE="$folder/labs"

tgtd -f -C "$control" --iscsi "portal=127.0.0.1:$port" >"$folder/tgt.log" 2>&1 &
tgt=$!
# tgtd ignores SIGTERM.
trap '"$program" down >/dev/null 2>&1 || true; kill -KILL "$tgt"; cleanup' EXIT
listens "$port"
truncate -s 64M "$folder/unit"
admin --mode target --op new --tid 1 -T "$target"
admin --mode logicalunit --op new --tid 1 --lun 3 -b "$folder/unit"
admin --mode target --op bind --tid 1 -I ALL
admin --mode account --op new --user lab --password "$secret"
admin --mode account --op bind --tid 1 --user lab
echo "$secret" >"$folder/secret"

# lab COMMAND OVERWRITE [SECRET [SIZE [FAULT]]]: runs a command on the lab; all output is kept.
lab() {
    cat >"$folder/external.lab.yaml" <<END
lab: 6
name: external
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { "n[1-3]": { networks: [lan] } }
storage:
  san:
    kind: iscsi
    external:
      portal: 127.0.0.1:$port
      target: $target
      chap: { user: lab, ${3:-secret-file: secret} }
      overwrite: [$2]
    luns: { data: { number: 3, size: ${4:-64MiB} } }
cluster:
  name: CLU1
  address: 10.10.1.100
  heartbeat: { same-subnet: { every: 300ms, missed: 10 } }
  disk-arbitration: { every: 1s }
  groups: { db: { resources: { disk: { type: physical-disk, lun: san/data } } } }
scenario:
  - expect: { group: db, is: online, within: 1m }
  - expect: { lun: san/data, holder: owner-of(db) }
  - fault: { ${5:-node: owner-of(db), do: power-off} }
  - expect: { group: db, is: online, node: changed, within: 2m }
  - expect: { lun: san/data, holder: owner-of(db) }
END
    code=0
    # shellcheck disable=SC2086 # Several words.
    "$program" -vv $1 $flags "$folder/external.lab.yaml" >"$folder/last" 2>&1 || code=$?
    tee -a "$folder/everything" <"$folder/last"
    return "$code"
}

is_held() {
    "$program" inspect | tee -a "$folder/everything" | grep -Eq 'san/data +held by n[1-3]'
}

printf x | dd of="$folder/unit" bs=1 seek=60000000 conv=notrunc 2>/dev/null
cp "$folder/unit" "$folder/before"
fails "one byte of data is refused" 'holds data at byte 60000000' lab run ''
fails "another size is refused" 'has 67108864 bytes' lab run data '' 32MiB
fails "a missing secret is named" 'variable SAN_SECRET' lab run data 'secret-env: SAN_SECRET'
export SAN_SECRET=Not.the.words.17
fails "a wrong secret is refused" 'cannot log in' lab run data 'secret-env: SAN_SECRET'
fails "a fault of our own target is refused" 'is external' \
    lab run data '' '' 'lun: san/data, do: slow, latency: 1s'
shows "nothing was written" '' cmp "$folder/unit" "$folder/before"

truncate -s 0 "$folder/unit"
truncate -s 64M "$folder/unit"
shows "an empty LUN fails over" 'verdict: passed' lab run ''
shows "the reservation invariant is not checked" '^not checked: .*reservation' cat "$folder/last"
fails "its keys are gone, its volume is not" 'holds data at byte' lab run ''

SAN_SECRET=$secret
shows "data can be given up" '' lab up data 'secret-env: SAN_SECRET'
shows "a node holds it" '' within 60 is_held
fails "the LUN of a running cluster is refused" 'has reservation keys' lab run data
shows "and keeps its holder" '' is_held
cat "$LOOKSALIVE_STATE"/*/logs/* "$LOOKSALIVE_STATE"/*/lab.yaml >>"$folder/everything"
kill -KILL "$(cat "$LOOKSALIVE_STATE"/*/lock)"
fails "a killed lab leaves its keys" 'has reservation keys' lab run data
"$program" gc >/dev/null
fails "gc removes them" 'holds data at byte' lab run ''
"$program" down --all >/dev/null

shows "a lab starts again" '' lab up data
shows "a node holds it" '' within 60 is_held
kill -KILL "$(cat "$LOOKSALIVE_STATE"/*/lock)"
shows "keys can be given up" 'verdict: passed' lab run 'data, keys'
"$program" down --all >/dev/null
fails "the secret was never printed" '' grep -F "$secret" "$folder/everything"
finish "$failures"
