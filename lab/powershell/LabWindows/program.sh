#!/bin/sh
# Stands first on the PATH under the names of shutdown and its relatives, and is mounted over the
# real ones. It runs the function of that name, which acts on a node.
script=${LOOKSALIVE_MODULES:?this shell may not restart the computer}/LabWindows/program.ps1
exec pwsh -NoProfile -NonInteractive -File "$script" "${0##*/}" "$@"
