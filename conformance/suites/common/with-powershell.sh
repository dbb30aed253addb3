# Read with `.` after common.sh: puts PowerShell 7 on the PATH, and labs and modules into `folder`.
# Without `pwsh`, scripts/install-tools gets it from conda-forge; not with INSTALL=no.
# shellcheck shell=sh

provide pwsh

export LOOKSALIVE_STATE="$folder/labs" XDG_CACHE_HOME="$folder/cache"
# Shells that poll spend more time on recompiling methods than on running them, so .NET is told to
# optimise only the hottest ones.
powershell_settings='export POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=2000'
eval "$powershell_settings"
