#!/bin/sh
# looksalive.exe under Wine: it prints what the program for Linux does, Chromium works its page, and
# it tests a cluster by remoting.
#
#   conformance/suites/windows/windows.sh PROGRAM EXE
# [outputs|page|ticket|remoting|failover:PART]...
#
# Needs Wine and mingw-w64, and what page.sh and subject-remoting.sh say.
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

program=$(realpath "${1:?name the program for Linux}") exe=$(realpath "${2:?name looksalive.exe}")
shift 2
[ $# -gt 0 ] || set -- outputs page ticket remoting failover:file-server
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
needs wine 'wine wine64'
needs x86_64-w64-mingw32-gcc gcc-mingw-w64-x86-64-win32

size=$(wc -c <"$exe")
echo "looksalive.exe has $size bytes"
[ "$size" -le 40000000 ]
echo "it imports only DLLs of Windows"
if x86_64-w64-mingw32-objdump -p "$exe" | sed -n 's/.*DLL Name: //p' | grep -viE \
    '^(advapi32|api-ms-win-core-.*|bcrypt(primitives)?|kernel32|msvcrt|ntdll|userenv|ws2_32)\.dll'
then exit 1; fi

export WINEPREFIX="$folder/wine" WINEDEBUG=-all LC_ALL=C.UTF-8
export WINEDLLOVERRIDES='mscoree,mshtml=;powershell.exe=n'
trap 'wineserver -k || true; cleanup' EXIT
mkdir "$WINEPREFIX"
wineserver -p
wine wineboot --init >/dev/null 2>&1
system=$WINEPREFIX/drive_c/windows/system32
[ -e "$system/bcryptprimitives.dll" ] ||
    x86_64-w64-mingw32-gcc -shared -o "$system/bcryptprimitives.dll" "$here/prng.c"
x86_64-w64-mingw32-gcc -Wall -Wextra -Werror -o "$system/WindowsPowerShell/v1.0/powershell.exe" \
    "$here/bridge.c" -lws2_32
mkdir -p "$WINEPREFIX/dosdevices/unc/localhost"
ln -s / "$WINEPREFIX/dosdevices/unc/localhost/z\$"
# Its state belongs below %LOCALAPPDATA%.
# With random addresses, about one start of Wine 8 in 5,000 fails, because its heap lies where
# Windows has the shared user data.
printf '#!/bin/sh\nunset LOOKSALIVE_STATE\nexec setarch -R wine "%s" "$@"\n' "$exe" \
    >"$folder/looksalive"
chmod +x "$folder/looksalive"

outputs() {
    python3 "$here/outputs.py" record "$folder/linux.json" "$program"
    python3 "$here/outputs.py" compare "$folder/linux.json" "$folder/looksalive"
}

# The cases that need no running lab and no terminal.
page() {
    CASES='breaks_undoes_and_shares the_mechanism_is_shown a_file_alone_is_enough
        a_lab_is_built_and_exported a_listing_is_audited a_stalled_sql_server_serves_nobody
        guests_stay_on_their_isolated_host_and_in_sight' \
        "$here/../page/page.sh" "$folder/looksalive"
}

remoting() {
    "$here/../subjects/subject-remoting.sh" "$program" "$folder/looksalive"
    ls "$WINEPREFIX"/drive_c/users/*/AppData/Local/looksalive/clusters/*/lock
}

for part; do
    case $part in
    outputs) outputs ;;
    page) page ;;
    ticket)
        "$here/../powershell/ticket.sh" "$program" "$folder/looksalive" \
            "$WINEPREFIX/drive_c/users/$(id -un)/AppData/Local/looksalive/labs"
        ;;
    remoting) remoting ;;
    failover:*) "$here/../subjects/failover-test.sh" "$program" "${part#*:}" "$folder/looksalive" ;;
    *) echo "there is no part $part" >&2 && exit 64 ;;
    esac
done
