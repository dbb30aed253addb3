# What the suites share: read with `.`, not run. Gives a `folder` that goes with the suite, and
# ends the processes that are listed in `running`, with `signal` where TERM is not enough.
# shellcheck shell=sh

checkout=$(cd "$(dirname "$0")/../../.." && pwd)
PATH=$checkout/target/tools/bin:$PATH:/usr/sbin:/sbin
folder=$(mktemp -d "${base:-${TMPDIR:-/tmp}}/suite.XXXXXX")
running=
signal=TERM

cleanup() {
    for one in $running; do
        kill -"$signal" "$one" 2>/dev/null || true
        wait "$one" 2>/dev/null || true
    done
    rm -rf "$folder"
}
trap cleanup EXIT
# A shell goes on after a signal that it has a trap for, unless it is told to end.
trap 'exit 130' INT
trap 'exit 143' TERM

# skip WHY: ends a suite that this machine cannot run. Its code is 77, because shells end with 2 on
# a syntax error or an unset variable.
skip() {
    echo "SKIP: $1" >&2
    exit 77
}

# skip_part WHY: the suite goes on without some of its cases, and `finish` will not call it passed.
skip_part() {
    echo "SKIP: $1" >&2
    : >"$folder/skipped"
}

# finish CODE: ends the suite; with 77 if nothing has failed but a part was skipped.
finish() {
    [ "$1" != 0 ] || [ ! -e "$folder/skipped" ] || exit 77
    exit "$1"
}

# provide TOOL: installs it where that is possible; otherwise the suite cannot run.
provide() {
    "$checkout/scripts/install-tools" "$1" >&2 || exit
}

# has_optional PROGRAM PACKAGES: without the program a part of the suite is skipped.
has_optional() {
    command -v "$1" >/dev/null && return
    skip_part "$1 is not installed (Debian: apt install $2)"
    return 1
}

# needs PROGRAM PACKAGES: without the program the suite cannot run.
needs() {
    command -v "$1" >/dev/null || skip "$1 is not installed (Debian: apt install $2)"
}

# Sets `browser`, which Python drives.
find_browser() {
    browser=${CHROMIUM:-$(command -v chromium || command -v chromium-browser || echo chromium)}
    needs "$browser" chromium
    needs python3 python3
}

# within SECONDS COMMAND...: asks again until the command says yes.
within() {
    deadline=$(($(date +%s) + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        [ "$(date +%s)" -le "$deadline" ] || return 1
        sleep 0.1
    done
}

# patient LAB: the path of a copy of a lab file that takes no pause of a busy machine for a loss.
patient() {
    sed 's/missed: 5 /missed: 15 /; s/at-most: 500ms/at-most: 5s/' "$1" >"$folder/${1##*/}"
    echo "$folder/${1##*/}"
}

# ready PROCESS LOG: waits until a server of ours says that it listens. One that does not start is a
# failure, and no machine that lacks something.
ready() {
    waited=0
    until grep -qs '^ready' "$2"; do
        kill -0 "$1" 2>/dev/null && [ "$waited" -lt 600 ] || {
            cat "$2" >&2
            exit 1
        }
        waited=$((waited + 1))
        sleep 0.1
    done
}

# listens PORT: waits until something listens at a port of this machine; for ten seconds, or as many
# tenths as `patience` says.
listens() {
    waited=0
    until grep -qi ":$(printf %04x "$1") 00000000:0000 0A" /proc/net/tcp; do
        waited=$((waited + 1))
        [ "$waited" -lt "${patience:-100}" ] || {
            echo "nothing listens at port $1" >&2
            cat "$folder"/*.log >&2 || true
            exit 1
        }
        sleep 0.1
    done
}

# Talks to the tgtd of the suite.
admin() {
    tgtadm -C "$control" --lld iscsi "$@"
}
