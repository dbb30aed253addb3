#!/bin/sh
# Held I/O of a mounted disk: a sync waits through a pause and fails when the timer expires, and a
# held write never lands after another node has had the disk. Needs root, FUSE and loop devices.
#
# Usage: held-io.sh LOOKSALIVE [BACKEND]
set -eu
program=$1
backend=${2:-local}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
if [ "$backend" = docker ]; then
    # shellcheck source=conformance/suites/common/with-docker.sh
    . "$here/../common/with-docker.sh"
fi

sed 's/kind: iscsi,/& PDORemovePeriod: 120, DiskTimeoutValue: 4,/' "$here/mounted-disk.lab.yaml" \
    >"$folder/held.lab.yaml"
"$program" up --wait --backend "$backend" "$folder/held.lab.yaml"
old=$(echo "$LOOKSALIVE_STATE"/*/mounts/n1/disk-0)
new=${old%/n1/*}/n2/disk-0
echo first >"$old/file"
sync "$old/file" "$old"

# write_during FAULT FOLDER TEXT: starts a synced write, whose result appears as a file.
write_during() {
    rm -f "$folder/written" "$folder/refused"
    "$program" fault "$1"
    # The command does not wait for the node to confirm.
    sleep 1
    if echo "$3" | dd of="$2/file" conv=notrunc,fsync status=none 2>/dev/null; then
        touch "$folder/written"
    else
        touch "$folder/refused"
    fi &
}

write_during '{ path: { array: san }, do: drop }' "$old" later
sleep 8
check "a sync waits while all paths are gone" test ! -e "$folder/written" -a ! -e "$folder/refused"
"$program" heal
check "it succeeds when they are back" within 10 test -e "$folder/written"
check "the role has stayed" "$program" expect '{ group: db, is: online, node: n1 }'

# The old owner sleeps, or it would end its service and the write with it. Nobody holds the disk
# when it wakes, so no reservation would stop that write.
write_during '{ path: { array: san, from: n1 }, do: drop }' "$old" stale
sleep 1
"$program" fault '{ node: n1, do: pause }'
"$program" expect '{ group: db, is: online, node: n2, once: true, within: 1m }'
echo newer | dd of="$new/file" conv=notrunc status=none
"$program" cluster offline db
"$program" expect '{ lun: san/data, holder: none, once: true, within: 1m }'
"$program" heal
check "a held write fails after a takeover" within 30 test -e "$folder/refused"
"$program" cluster online db
"$program" expect '{ group: db, is: online, node: n2, within: 1m }'
check "the disk has the new owner's data" grep -x newer "$new/file"

write_during '{ lun: san/data, do: offline }' "$new" never
check "a held write fails when its timer expires" within 20 test -e "$folder/refused"
"$program" heal
"$program" down
nothing_is_left
finish "$failed"
