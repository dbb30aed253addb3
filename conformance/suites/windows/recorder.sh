#!/bin/sh
# The recording script of conformance runs, under Wine's cscript: a JScript engine and a
# FileSystemObject that we did not write.
#
#   conformance/suites/windows/recorder.sh
#
# Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
needs wine 'wine wine64'

export WINEPREFIX="$folder/wine" WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml='
trap 'wineserver -k || true; cleanup' EXIT
mkdir "$WINEPREFIX"
wine wineboot --init >/dev/null 2>&1
files=$WINEPREFIX/drive_c/windows/Cluster/la-recorder
mkdir -p "$files"

# Wine's ExpandEnvironmentStrings leaves a NUL at the end of its result.
cat "$here/../../real-cluster/src/windows/recorder.js" - >"$files/recorder.js" <<'END'
var wine = shell;
shell = {
  ExpandEnvironmentStrings: function (text) {
    var expanded = wine.ExpandEnvironmentStrings(text);
    var last = expanded.length - 1;
    return expanded.charCodeAt(last) === 0 ? expanded.substring(0, last) : expanded;
  }
};
var Resource = { Name: function () { return "la-app.script"; }, LogInformation: function () {} };
for (var at = 0; at < WScript.Arguments.length; at++) {
  WScript.Echo(this[WScript.Arguments.Item(at)]() ? "true" : "false");
}
END

# calls RESULTS RECORDS ENTRY...: the entry points return these results, and record that.
calls() {
    results=$1 records=$2
    shift 2
    rm -f "$files/la-app.script.calls"
    returned=$(wine cscript //nologo 'C:\windows\Cluster\la-recorder\recorder.js' "$@" |
        tr -d '\r' | xargs)
    recorded=$(sed -E 's/^[0-9]{13} //' "$files/la-app.script.calls" | tr -d '\r' | xargs)
    echo "returned: $returned; recorded: $recorded"
    [ "$returned" = "$results" ] && [ "$recorded" = "$records" ]
}

echo "all seven entry points"
calls 'true true true true true true true' \
    'Open ok; Online ok; LooksAlive ok; IsAlive ok; Offline ok; Terminate ok; Close ok;' \
    Open Online LooksAlive IsAlive Offline Terminate Close
touch "$files/la-app.script.LooksAlive.flag"
echo "a flag fails one check"
calls 'false true' 'LooksAlive fail; IsAlive ok;' LooksAlive IsAlive
mv "$files/la-app.script.LooksAlive.flag" "$files/la-app.script.Broken.flag"
echo "Online repairs a broken resource"
calls 'false true true' 'IsAlive fail; Online ok; IsAlive ok;' IsAlive Online IsAlive
