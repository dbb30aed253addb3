#!/bin/sh
# Resource DLLs of both widths under Wine: `check`, the cases with a planted defect for each, and
# failovers in a lab.
#
#   conformance/suites/dlls/dlls.sh PROGRAM [PART...]    parts: checks cases failovers properties
set -eu
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"

program=$(realpath "$1")
shift
windows=$checkout/emulator/shell/resdll/windows
export LOOKSALIVE_STATE="$folder/state" TMPDIR="$folder/temporary"
export XDG_CACHE_HOME="$checkout/target/tools/cache"
needs python3 python3
lacking=$("$program" doctor --backend local | grep -A1 'Wine.*missing' | tr -s ' \n' ' ')
[ -z "$lacking" ] || skip "$lacking"
cp "$checkout"/conformance/suites/dlls/* "$folder"
cd "$folder"
mkdir temporary
trap '"$program" down >/dev/null 2>&1 || true; cleanup' EXIT

# gives CODE TEXT COMMAND...: the command exits with that code and prints that text.
gives() {
    wanted=$1 text=$2 code=0
    shift 2
    "$@" >printed 2>&1 || code=$?
    if [ "$code" != "$wanted" ] || ! grep -q -- "$text" printed; then
        cat printed
        echo "FAILED: $*: exit code $code; expected $wanted and: $text"
        exit 1
    fi
    echo "ok: $text"
}

# Our DLLs are linked with the import libraries of mingw-w64, as those of others are.
build() (
    mkdir "$1" && cd "$1"
    set -- "$1-w64-mingw32-gcc" -std=gnu2x -Wall -Wextra -Werror
    "$windows/build.sh" "$@"
    rm ./*
    "$@" -o ../service.exe ../service.c
    set -- "$@" -I"$windows" -shared -Wl,--kill-at
    "$@" -o demo.dll ../demo.c ../controls.c ../imports.c -lclusapi -lresutil
    "$@" -o lacking.dll ../lacking.c -lclusapi
)

check_with() {
    sed "s,\./i686/demo.dll,$1," dlls.lab.yaml >other.lab.yaml
    "$program" "${2:-check}" --backend "${3:-local}" other.lab.yaml
}

checks() {
    missing='does not provide: clusapi.dll!OpenClusterGroup'
    gives 0 ': good' check_with ./i686/demo.dll
    gives 64 OpenClusterGroup check_with ./i686/lacking.dll
    gives 0 "$missing$" check_with ./x86_64/lacking.dll check sim
    gives 3 "$missing$" check_with ./x86_64/lacking.dll run
    gives 64 'loaded only on' check_with ./i686/demo.dll check docker
    gives 64 Startup check_with ./service.exe
    gives 0 "$missing;" "$program" conformance run dll/offline-after-open --subject i686/lacking.dll
    gives 2 'has no function OpenClusterGroup' \
        "$program" conformance run dll/alive-when-online --subject i686/lacking.dll
}

# planted DEFECT CASE FLAG...
planted() {
    defect=$1 id=$2
    shift 2
    DEMO_DEFECT=$defect "$program" conformance run "dll/$id" --subject x86_64/demo.dll "$@"
}

cases() {
    with_service='--property Service=1 --setup setup.cmd'
    ids=$("$program" conformance list dll/ | sed -n 's,^dll/,,p')
    for machine in x86_64 i686; do
        # shellcheck disable=SC2086 # The flags are split on purpose.
        gives 0 "\"passed\": $(echo "$ids" | wc -l)" "$program" conformance run dll \
            --subject $machine/demo.dll $with_service --format json --report report
    done
    gives 0 'Resource type<td>demo' cat report/report.html
    for one in $ids; do
        # shellcheck disable=SC2086
        gives 1 "^failed: dll/$one " planted "$one" "$one" --timeout 5 $with_service \
            --second-property Limit=4
    done
    gives 1 'exception 0xc0000005 in or after LooksAlive' planted crash alive-when-online
    gives 1 'LooksAlive did not return' planted hang alive-when-online --timeout 5
    gives 0 'not signalled' planted none is-alive-after-crash --property Watched=1 --timeout 5
    gives 2 'Startup failed' planted none unknown-type --resource-type other
    gives 2 'imports.c:.* failed' planted none alive-when-online --property TestImports=1
    gives 0 passed planted none alive-when-online --property TestImports=1 --setup setup.cmd
    echo '@exit /b 7' >'it fails.cmd'
    gives 2 'exited with 7' planted none function-table --setup 'it fails.cmd'
}

failovers() {
    gives 0 'verdict: passed' "$program" run --backend local dlls.lab.yaml
    gives 1 'verdict: failed' \
        env DEMO_DEFECT=online-again "$program" run --backend local dlls.lab.yaml
    gives 1 'single-owner' \
        env DEMO_DEFECT=stopped-by-offline "$program" run --backend local dlls.lab.yaml
}

# As Set-ClusterParameter does it.
set_limit() {
    python3 - "$LOOKSALIVE_STATE"/*/lab.sock "$1" <<'END'
import json, socket, sys
lab = socket.socket(socket.AF_UNIX)
lab.connect(sys.argv[1])
operation = {"action": "set-private-property", "name": "Limit", "value": int(sys.argv[2]),
             "target": {"kind": "resource", "name": "app/wide"}}
lab.sendall(json.dumps({"do": "cluster", "operation": operation}).encode() + b"\n")
print(lab.makefile().readline())
END
}

properties() {
    gives 0 dlls "$program" up dlls.lab.yaml
    "$program" expect '{ group: Cluster Group, is: online, within: 60s }'
    "$program" expect '{ node: all, is: up, within: 60s }'
    "$program" cluster move app n1
    "$program" cluster online app
    "$program" expect '{ group: app, is: online, within: 60s }'
    gives 0 '"reply":"\(done\|snapshot\)"' set_limit 9
    gives 0 'the resource DLL refused.*"code":87' set_limit 11
    "$program" cluster move app n2
    "$program" expect '{ log: "grüß dich, limit 9", node: n2, within: 60s }'
    gives 0 'INFO  *\[RES\] demo 64 <wide>: start 2' "$program" cluster log
    "$program" cluster offline app --wait 60
    "$program" cluster delete app/wide
    "$program" expect '{ log: ": closed", node: all, within: 60s }'
    gives 0 environ wine_processes
    "$program" down
}

wine_processes() {
    grep -ls "WINEPREFIX=$folder" /proc/[0-9]*/environ || true
}

build i686
build x86_64
[ $# != 0 ] || set -- checks cases failovers properties
for part; do
    "$part"
    left=$(wine_processes && ls -A temporary)
    [ -z "$left" ] || { echo "FAILED: $part has left $left" && exit 1; }
done
