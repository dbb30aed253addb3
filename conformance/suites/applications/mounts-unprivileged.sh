#!/bin/sh
# A user who is not root mounts a disk with fuse2fs. Root sets up what distributions have by
# default, in a mount namespace of the suite's own: shared mounts and a /dev/fuse for everybody.
#
# Usage: mounts-unprivileged.sh LOOKSALIVE
set -eu
program=$1
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/with-mounts.sh
. "$here/../common/with-mounts.sh"
needs fuse2fs fuse2fs
needs fusermount3 fuse3

cp "$program" "$here/mounted-disk.lab.yaml" "$folder"
mkdir "$folder/dev"
chmod 1777 "$folder"

# as_nobody PROPAGATION: runs the lab.
# shellcheck disable=SC2016,SC2317 # The inner shell expands its arguments; `check` calls this.
as_nobody() {
    unshare --mount sh -euc '
        cd "$1"
        mount -t tmpfs tmpfs dev
        mknod -m 666 dev/fuse c 10 229
        mount --bind dev/fuse /dev/fuse
        mount "--make-r$2" /
        setpriv --reuid nobody --regid nogroup --clear-groups \
            "./$3" run --backend local mounted-disk.lab.yaml
        ! grep " $LOOKSALIVE_STATE/" /proc/mounts' sh "$folder" "$1" "${program##*/}"
}

check "what programs see" as_nobody shared
code=0
as_nobody private >"$folder/refused" 2>&1 || code=$?
check "a computer without shared mounts is refused" test "$code" = 3
check "the message says what to do" grep -q make-shared "$folder/refused"
nothing_is_left
finish "$failed"
