#!/bin/sh
# What an idle node takes of memory and processor, and how long sixteen nodes take to quorum, on
# processes and on containers. Figures, no verdict: they belong to a machine. Takes two minutes.
#
# Usage: idle.sh LOOKSALIVE
set -eu
program=$1
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../common/common.sh"
. "$here/measured.sh"

# words FILE: its words, one in a line; none of a process that has ended.
words() {
    { tr '\0' '\n' <"$1"; } 2>/dev/null
}

# processes UID WORD: the lab's processes with this word after the program's name.
processes() {
    for each in /proc/[0-9]*; do
        if words "$each/environ" | grep -qx "LOOKSALIVE_LAB=$1" &&
            [ "$(words "$each/cmdline" | sed -n 2p)" = "$2" ]; then
            echo "${each#/proc/}"
        fi
    done
}

# idle_node BACKEND: what a node takes while nothing happens, over ten seconds.
idle_node() {
    "$program" up --backend "$1" --format json "$lab" >"$folder/shown" 2>/dev/null
    uid=$(sed -n 's/.*"uid": "\([^"]*\)".*/\1/p' "$folder/shown" | head -n 1)
    sleep 5
    of=$(processes "$uid" node)
    ticks=$(getconf CLK_TCK)
    spent() { for each in $of; do cut -d' ' -f14,15 "/proc/$each/stat"; done |
        awk '{ all += $1 + $2 } END { print all }'; }
    before=$(spent)
    sleep 10
    after=$(spent)
    memory=$(for each in $of; do grep ^VmRSS "/proc/$each/status"; done |
        awk '{ all += $2 } END { print all / NR }')
    awk -v backend="$1" -v count="$(echo "$of" | wc -w)" -v memory="$memory" \
        -v ticks="$((after - before))" -v hertz="$ticks" 'BEGIN {
        printf "idle node on %s: %.1f MiB, %.2f %% of a processor\n",
            backend, memory / 1024, 100 * ticks / hertz / 10 / count
    }'
    "$program" down
}

sixteen() {
    began=$(now)
    if "$program" up --backend "$1" "$here/../../../topologies/sixteen-nodes.lab.yaml" \
        >"$folder/sixteen" 2>&1; then
        took=$(($(now) - began))
        sleep 10
        echo "sixteen nodes on $1: quorate after $took ms; ten seconds later:"
        "$program" ps | sed 's/^/    /'
        "$program" down
    else
        echo "sixteen nodes on $1: $(tail -n 1 "$folder/sixteen")"
    fi
}

for backend in $backends; do idle_node "$backend"; done
for backend in $backends; do sixteen "$backend"; done
