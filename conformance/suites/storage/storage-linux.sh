#!/bin/sh
# The Windows storage profile on a real kernel: LIO over iSCSI and as block devices, nvmet, and
# mpathpersist. Healthy ones must be fit, real defects found, and every LUN left as it was.
#
#   conformance/suites/storage/storage-linux.sh [PROGRAM]
#
# Needs QEMU, and on its first run a mirror of Debian for the guest. The guest's processor is
# emulated, so the timed tests need an idle machine. Exit code: 0, 1, or 77 when it cannot run.
# shellcheck disable=SC2317 # The functions are called by `shows` and `fails`.
set -eu

program=${1:-target/release/looksalive}
here=$(dirname "$0")
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
# shellcheck source=conformance/suites/common/checks.sh
. "$here/../common/checks.sh"
# shellcheck source=conformance/suites/storage/with-guest.sh
. "$here/with-guest.sh"
export LOOKSALIVE_STATE="$folder/state"
prefix=iqn.2024-01.example
first=iscsi://127.0.0.1:$((port + 1))/$prefix
second=iscsi://127.0.0.1:$((port + 2))/$prefix

unnamed() { "$program" conformance run storage --profile windows "$@"; }

# The guest's LUNs hold random data, so a first run is refused and tells the serial number.
profile() {
    serial=$(unnamed "$@" 2>&1 | sed -n 's/.* add --serial //p' | tr -d "'" | head -1)
    started=$(date +%s) code=0
    unnamed "$@" ${serial:+--serial "$serial"} || code=$?
    echo "exit code $code after $(($(date +%s) - started)) s" | tee -a "$folder/times"
    return "$code"
}

# hosts DEVICE DEVICE FLAG...: the profile on two devices of the guest.
hosts() {
    one=ssh://guest/dev/$1 other=ssh://guest/dev/$2
    shift 2
    profile --subject "$one" --subject "$other" "$@"
}

# What a run must leave as it was, by the guest's own tools.
state() {
    ssh guest 'md5sum ./*.img; cat /sys/kernel/config/target/core/*/*/pr/res_pr_reg*
        nvme resv-report --eds --numd=255 /dev/host0-ns1 | grep -v gen
        multipathd getprkey map mpatha' 2>&1 || true
}

ssh guest '/guest/lio && /guest/nvmet && /guest/attach a lio node1 && /guest/attach b lio node2 &&
    /guest/attach path1 lio node3 && /guest/attach path2 lio node3 3261 &&
    /guest/multipath path1 path2' >"$folder/setup.log" 2>&1 ||
    { cat "$folder/setup.log" && exit 1; }
state >"$folder/before"
shows "the state has checksums and keys" 'None' grep -A9 lio.img "$folder/before"

for pair in 'a b' 'host0-ns1 host1-ns1'; do
    fails "$pair: data is a sign of use" 'data of an unknown format' unnamed \
        --subject "ssh://guest/dev/${pair% *}" --subject "ssh://guest/dev/${pair#* }"
done

fit='clustering: fit$'
shows "LIO is fit over iSCSI" "$fit" profile --subject "$first:lio/0" --subject "$second:lio/0"
shows "and for two named initiators" "$fit" profile --subject "$first:acl/0" \
    --initiator "$prefix:node1" --initiator "$prefix:node2"
fails "LIO without reservations is not fit" 'exit code 1 ' profile --subject "$first:nopr/0"
shows "LIO is fit as block devices" "$fit" hosts a b
shows "nvmet is fit" "$fit" hosts host0-ns1 host1-ns1
fails "nvmet without reservations is not fit" 'exit code 1 ' hosts host0-ns2 host1-ns2
fails "one host twice is not two nodes" 'exit code [12] ' hosts a "$(ssh guest readlink /dev/a)"
fails "a single path is refused" 'give /dev/mapper/mpatha' hosts path1 b

# Later versions of multipath-tools have this defect fixed, and the guest may get one of them.
if ssh guest mpathpersist --help 2>&1 | grep -q 'v0\.11\.1'; then
    fails "LIO is fit over the paths of a map, and not through mpathpersist 0.11.1" \
        'clustering: fit; not fit through mpathpersist$' \
        hosts mapper/mpatha b --report "$folder/map"
    shows "which releases for others" 'RELEASE by a node that is not the owner' \
        cat "$folder/map/report.txt"
else
    skip_part "the guest's multipath-tools is not 0.11.1, whose defect the profile must find"
fi

# shellcheck disable=SC2016 # The guest expands it.
folder_of_lio='$(cat /sys/kernel/config/target/dbroot)'
state >"$folder/after"
shows "checksums and keys are as before" '' diff "$folder/before" "$folder/after"

# shellcheck disable=SC2029 # The guest expands it.
ssh guest "mv $folder_of_lio/pr $folder_of_lio/gone"
fails "LIO without its pr folder is not fit" 'exit code 1 ' profile --subject "$first:lio/0"

cat "$folder/times"
finish "$failures"
