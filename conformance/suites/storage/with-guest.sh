# Read with `.` after common.sh: boots a Linux kernel under QEMU, without KVM. `ssh guest` logs in
# as root, where the scripts of guest/ are in /guest. Its ports 22, 3260 and 3261 are `port`,
# `port` + 1 and `port` + 2 of loopback, and it reaches no network.
# shellcheck shell=sh

: "${checkout:?}" "${folder:?}"
needs qemu-system-x86_64 qemu-system-x86
needs ssh openssh-client
needs cpio cpio
needs depmod kmod
needs xz xz-utils
scripts=$checkout/conformance/suites/storage/guest
image=$checkout/target/tools/guest-$(cksum <"$scripts/build" | cut -d' ' -f1)
[ -e "$image/kernel" ] || "$scripts/build" "$image" ||
    skip "the guest cannot be built; it needs apt and a mirror of Debian"

port=${PORT:-13840}
mkdir -p "$folder/client" "$folder/overlay/root/.ssh"
ssh-keygen -q -t ed25519 -N '' -f "$folder/user"
cp "$folder/user.pub" "$folder/overlay/root/.ssh/authorized_keys"
cp -r "$scripts" "$folder/overlay/guest"
(cd "$folder/overlay" && find . -mindepth 1 | cpio --create --format newc --quiet) |
    cat "$image/initramfs" - >"$folder/initramfs"

cat >"$folder/ssh.conf" <<EOF
HostName 127.0.0.1
Port $port
User root
IdentityFile $folder/user
IdentityAgent none
UserKnownHostsFile $folder/known
StrictHostKeyChecking accept-new
KexAlgorithms curve25519-sha256
LogLevel error
EOF
printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$folder/ssh.conf" \
    >"$folder/client/ssh"
chmod +x "$folder/client/ssh"
PATH=$folder/client:$PATH

forward=hostfwd=tcp:127.0.0.1
qemu-system-x86_64 -accel tcg -m 1024 -nodefaults -display none -no-reboot \
    -serial "file:$folder/console.log" -kernel "$image/kernel" -initrd "$folder/initramfs" \
    -append 'console=ttyS0 quiet panic=-1 mitigations=off net.ifnames=0 rdinit=/guest/init' \
    -device virtio-net-pci,netdev=net,romfile= -netdev "user,id=net,restrict=on,ipv6=off,\
$forward:$port-:22,$forward:$((port + 1))-:3260,$forward:$((port + 2))-:3261" &
running="$running $!"
within 300 ssh -o ConnectTimeout=10 guest true || {
    cat "$folder/console.log" >&2
    exit 1
}
