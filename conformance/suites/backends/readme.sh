#!/bin/sh
# Plays the README's session in containers: each command succeeds, and prints the lines shown for
# it, in which `…` stands for any text. `cargo test` plays the README's other sessions.
#
#   conformance/suites/backends/readme.sh PROGRAM
#
# Exit code: 0 when that is so, 1 when not, 77 when it cannot run.
set -eu

program=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
needs dig bind9-dnsutils
needs nmblookup samba-common-bin
needs smbclient smbclient
needs kinit krb5-user
[ "$(id -u)" = 0 ] || skip "only root can give containers a name server"
# shellcheck source=conformance/suites/common/with-docker.sh
. "$here/../common/with-docker.sh"

export LOOKSALIVE_STATE="$folder/labs"
trap '"$program" down --all; cleanup' EXIT
mkdir "$folder/bin"
ln -s "$program" "$folder/bin/looksalive"
PATH=$folder/bin:$PATH

awk '/^```/ { inside = /shell-session/; next } inside' "$checkout/README.md" >"$folder/session"
grep -q '^# looksalive down' "$folder/session"
while read -r line; do
    case $line in
    '# '*)
        echo "$line"
        sh -c "${line#\# }" >"$folder/out" 2>&1 </dev/null || { cat "$folder/out" && exit 1; }
        ;;
    *)
        pattern=$(echo "$line" | sed 's/[][\.*]/\\&/g; s/…/.*/g; s/  */  */g')
        grep -q -- "$pattern" "$folder/out" ||
            { echo "missing: $line" && cat "$folder/out" && exit 1; }
        ;;
    esac
done <"$folder/session"
# The scenario of the same lab has a user with a Kerberos ticket.
looksalive run file-server --backend docker | tail -n 1 | grep '^verdict: passed'
