#!/bin/sh
# Mounted disks on a backend, against the kernel's ext4 and e2fsck: what programs see, a frozen
# owner that thaws, and the clean-up after `kill -9`. Needs root, FUSE and loop devices.
#
# Usage: mounts.sh LOOKSALIVE [BACKEND]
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
lab=$here/mounted-disk.lab.yaml

check "what programs see" "$program" run --backend "$backend" "$lab"

# Nobody holds the disk when the old owner thaws, so no reservation would stop its stale writes.
"$program" up --wait --backend "$backend" "$lab"
old=$(echo "$LOOKSALIVE_STATE"/*/mounts/n1/disk-0)
new=${old%/n1/*}/n2/disk-0
echo first >"$old/file"
sync "$old/file" "$old"
echo stale | dd of="$old/file" conv=notrunc status=none
"$program" fault '{ node: n1, do: pause }'
sync "$old/file" 2>"$folder/sync" &
syncing=$!
"$program" expect '{ group: db, is: online, node: n2, within: 1m }'
echo newer | dd of="$new/file" conv=notrunc status=none
"$program" cluster offline db
"$program" expect '{ lun: san/data, holder: none, within: 1m }'
"$program" heal
code=0
wait "$syncing" || code=$?
check "a thawed owner gets an I/O error" test "$code" != 0

# The file system begins 16 MiB into the LUN.
dd if="$(echo "$LOOKSALIVE_STATE"/*/arrays/san/lun-0.disk)" of="$folder/ext4" bs=1M skip=16 \
    status=none
check "the file system is intact" e2fsck -fn "$folder/ext4"
stored=$(debugfs -R 'cat file' "$folder/ext4" 2>/dev/null)
check "it has the new owner's data" test "$stored" = newer

"$program" cluster online db
"$program" expect '{ group: db, is: online, within: 1m }'
owner=$(grep " $LOOKSALIVE_STATE/.* ext4 " /proc/mounts | cut -d ' ' -f 2)
"$program" fault '{ resource: db/disk, do: stuck-io, on: all }'
# The command does not wait for the node to confirm.
sleep 1
(echo stuck >"$owner/later" && sync "$owner/later" && touch "$folder/synced") &
sleep 2
check "a sync waits while the disk's I/O is stuck" test ! -e "$folder/synced"
"$program" heal
check "it ends when the fault is healed" within 10 test -e "$folder/synced"

device=$(grep " $LOOKSALIVE_STATE/.* ext4 " /proc/mounts | cut -d ' ' -f 1)
check "it is mounted once, on a loop device" losetup "$device"
kill -KILL "$(cat "$LOOKSALIVE_STATE"/*/lock)"
"$program" gc
check "gc frees the loop device" within 10 test ! -e "/sys/block/${device#/dev/}/loop"
check "gc unmounts it" test "$(grep -c " $LOOKSALIVE_STATE/" /proc/mounts)" = 0
"$program" down --all
nothing_is_left
finish "$failed"
