#!/bin/sh
# Stands first on the PATH under the names of shutdown and its relatives, for Start-Process and for
# programs that a script starts. It runs the function of that name, which acts on a node.
exec pwsh -NoProfile -NonInteractive -File "${0%/*}/../LabWindows/program.ps1" "${0##*/}" "$@"
