#!/bin/sh
# Follows docs/guides/conformance.md on a Kubernetes of its own, or measures what spreading costs.
#
#   conformance/suites/kubernetes/kubernetes.sh [PROGRAM [SEEDS]]
#
# With SEEDS it measures: so many of ten minutes are played with one, two and four shards.
# The cluster has its own network, mounts, processes and control groups, reaches nothing and pulls
# nothing. Needs root, cgroup v1, containerd with runc and the plug-ins of CNI in CNI_PATH (Debian:
# containerd, containernetworking-plugins), and on PATH Kubernetes 1.33 or 1.34 (conda-forge:
# kubernetes-server, kubernetes-node, kubernetes-client, etcd). Exit code: 0 when all is well, 1
# otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:-target/release/looksalive}")
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"

# The etcd that comes with kubelet is for this suite only; drills use that of the machine.
PATH=$PATH:$checkout/target/tools/kubelet/bin
export CNI_PATH="${CNI_PATH:-/usr/lib/cni}"
for tool in containerd runc openssl python3; do needs "$tool" "$tool"; done
needs ip iproute2
needs "$CNI_PATH/ptp" containernetworking-plugins
for tool in etcd kube-apiserver kube-controller-manager kube-scheduler kubelet kubectl; do
    command -v "$tool" >/dev/null || skip "$tool is not installed (scripts/install-tools kubelet)"
done
[ "$(id -u)" = 0 ] || skip "only root can run Kubernetes"
[ -d /sys/fs/cgroup/cpuacct ] || skip "this needs a machine with cgroup v1"

# Below the control groups of whoever runs this, so that their limits hold for the pods too.
groups=$(sed -n "s|^[1-9][0-9]*:\(name=\)\?\([^:]*\):\(.*\)|/sys/fs/cgroup/\2\3/looksalive-$$|p" \
    /proc/self/cgroup)
remove_groups() {
    for group in $groups; do
        for _ in 1 2 3 4 5; do
            find "$group" -depth -type d -exec rmdir {} + 2>/dev/null && break
            sleep 1
        done
    done
}
trap 'cleanup; remove_groups' EXIT
for group in $groups; do
    mkdir "$group"
    for set in cpuset.cpus cpuset.mems; do
        [ ! -f "$group/$set" ] || cat "$group/../$set" >"$group/$set"
    done
done

# When the first process of the namespace ends, all others do, and their mounts go with them.
signal=KILL
(
    for group in $groups; do echo 0 >"$group/cgroup.procs"; done
    exec unshare --net --mount --uts --ipc --cgroup --pid --mount-proc --kill-child \
        timeout 1800 python3 -B "$(dirname "$0")/cases.py" "$program" "$folder" "${2:-0}"
) &
running=$!
wait "$running"
