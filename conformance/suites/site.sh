#!/bin/sh
# Uses the static pages of `cargo xtask site` in a headless browser. No looksalive runs beside them:
# the WebAssembly module plays the labs.
#
#   conformance/suites/site.sh SITE
#
# Needs Chromium and Python (Debian: chromium, python3); another browser is named by CHROMIUM.
# Exit code: 0 when all is well, 1 otherwise, 77 when it cannot run.
set -eu

site=${1:?name the folder of the site}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common.sh
. "$here/common.sh"

find_browser
timeout 600 python3 -B "$here/static-site.py" "$site" "$browser" "$folder"
