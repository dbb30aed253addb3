#!/bin/sh
# build.sh COMPILER [FLAG...]: builds the monitor and its two DLLs in the current directory.
set -eu
from=$(dirname "$0")
# Windows exports stdcall functions without the size of their arguments.
set -- "$@" -std=gnu2x -O1 -s -Wl,--kill-at,--enable-stdcall-fixup
"$@" -shared -o clusapi.dll "$from/channel.c" "$from/clusapi.c"
"$@" -shared -o resutils.dll "$from/resutils.c" "$from/properties.c" clusapi.dll
"$@" -municode -o monitor.exe "$from/monitor.c" clusapi.dll
