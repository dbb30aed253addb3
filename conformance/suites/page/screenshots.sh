#!/bin/sh
# screenshots.sh PROGRAM: takes the pictures of the manual, with Chromium.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"

find_browser
timeout 300 python3 -B "$here/screenshots.py" "${1:?name the program}" "$browser" "$folder" \
    "$here/../../../docs"
