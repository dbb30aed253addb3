# Read with `.` after common.sh: puts PowerShell 7 on the PATH, and labs and modules into `folder`.
# Without `pwsh`, micromamba installs it from conda-forge below `target`, once; not with INSTALL=no.
# shellcheck shell=sh

installed=$(cd "$here/../.." && pwd)/target/powershell
if ! command -v pwsh >/dev/null; then
    if [ ! -x "$installed/bin/pwsh" ]; then
        [ "${INSTALL:-yes}" = yes ] && command -v micromamba >/dev/null || {
            echo "pwsh is not installed (conda-forge: micromamba install powershell)" >&2
            exit 2
        }
        timeout 600 micromamba create -y -q -p "$installed" -c conda-forge powershell >&2 || {
            echo "micromamba cannot install powershell from conda-forge" >&2
            exit 2
        }
    fi
    PATH=$installed/bin:$PATH
fi

export LOOKSALIVE_STATE="$folder/labs" XDG_CACHE_HOME="$folder/cache"
export POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off
