# Read with `.` after common.sh: puts PowerShell 7 on the PATH, and labs and modules into `folder`.
# Without `pwsh`, scripts/install-tools gets it from conda-forge; not with INSTALL=no.
# shellcheck shell=sh

provide pwsh

export LOOKSALIVE_STATE="$folder/labs" XDG_CACHE_HOME="$folder/cache"
export POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off
