#!/bin/sh
# The program without a checkout: the packages of `cargo xtask dist` in a bare Debian 11, and
# `cargo install` from a git URL. It needs root, a Debian mirror and a whole build.
#
# Usage: installed.sh packages DIST      DIST is the folder that `cargo xtask dist` has filled
#        installed.sh cargo [FLAGS…]     FLAGS go to `cargo install`, such as --debug
set -eu
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../common/common.sh"

# first_steps COMMAND…: what a newcomer does first.
first_steps() {
    "$@" run >"$folder/labs"
    grep -q two-node-disk-witness "$folder/labs"
    "$@" run two-node-disk-witness >/dev/null
    "$@" new mine
    "$@" run mine.lab.yaml >/dev/null
}

packages() {
    needs debootstrap debootstrap
    [ "$(id -u)" = 0 ] || skip "only root can make a Debian root and enter it"
    (cd "$1" && sha256sum --quiet --check SHA256SUMS)
    root=$folder/root
    debootstrap --variant=minbase bullseye "$root" >/dev/null
    cp "$1"/looksalive_*.deb "$root/looksalive.deb"
    chroot "$root" dpkg --install looksalive.deb
    first_steps chroot "$root" looksalive
    for file in man/man1/looksalive-run.1 bash-completion/completions/looksalive \
        looksalive/lab-1.schema.json looksalive/site/index.html; do
        test -s "$root/usr/share/$file"
    done
    chroot "$root" dpkg --purge looksalive
    rm "$root/mine.lab.yaml"
    tar -xzf "$1"/looksalive-*.tar.gz -C "$root"
    first_steps chroot "$root" looksalive
}

from_git() {
    url=file://$(git -C "$here" rev-parse --show-toplevel)
    cd "$folder"
    cargo install --quiet --locked --root "$folder" --git "$url" looksalive "$@"
    first_steps "$folder/bin/looksalive"
}

case ${1:-} in
packages) packages "${2:?name the folder of the packages}" ;;
cargo) shift && from_git "$@" ;;
*) echo "usage: installed.sh packages DIST | cargo [FLAGS…]" >&2 && exit 64 ;;
esac
echo "installed and run: passed"
