#!/bin/sh
# Unpacks the archive of `cargo xtask dist`, and uses its static page and a recording of its program
# in a headless browser. No server runs: the WebAssembly module plays the labs.
#
#   conformance/suites/page/site.sh DIST [SCREENSHOTS]
#
# Needs Chromium and Python (Debian: chromium, python3), and axe-core from scripts/install-tools;
# another browser is named by CHROMIUM.
# Exit code: 0 when all is well, 1 otherwise, 77 when it cannot run.
set -eu

dist=${1:?name the folder of the packages}
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"

find_browser
INSTALL=no "$here/../../../scripts/install-tools" axe-core
tar -xzf "$dist"/looksalive-*.tar.gz -C "$folder"
timeout 900 python3 -B "$here/static-site.py" "$folder/usr/bin/looksalive" "$browser" "$folder" \
    "${2:-}" "$folder/usr/share/looksalive/site/index.html"
