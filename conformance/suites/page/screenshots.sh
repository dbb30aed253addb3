#!/bin/sh
# screenshots.sh PROGRAM: takes the pictures of the manual, with Chromium.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"

find_browser
timeout 300 python3 -B "$here/screenshots.py" "${1:?name the program}" "$browser" "$folder" \
    "$here/../../../docs"
"$1" conformance run --report "$folder/report" >/dev/null
timeout 60 "$browser" --headless --no-sandbox --hide-scrollbars --window-size=1366,768 \
    --user-data-dir="$folder/profile" --screenshot="$here/../../../docs/conformance.png" \
    "file://$folder/report/report.html" 2>/dev/null
