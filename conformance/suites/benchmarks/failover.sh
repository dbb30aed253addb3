#!/bin/sh
# How long failovers take on processes and on containers, by phase, beside what the parameters of
# the lab predict. Figures, no verdict: they belong to a machine. Ten runs take three minutes.
#
# Usage: failover.sh LOOKSALIVE [RUNS]
set -eu
program=$1
runs=${2:-10}
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../common/common.sh"
. "$here/measured.sh"

for backend in $backends; do
    "$program" bench failover "$lab" --backend "$backend" --runs "$runs"
    echo
done
