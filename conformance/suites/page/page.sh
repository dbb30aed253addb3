#!/bin/sh
# Uses the page of `looksalive open` in a headless browser, by clicking and by keyboard.
#
#   conformance/suites/page/page.sh [PROGRAM [SCREENSHOTS]]
#
# Needs Chromium and Python (Debian: chromium, python3), and axe-core from scripts/install-tools;
# another browser is named by CHROMIUM. With a second argument screenshots go to that folder.
# Exit code: 0 when all is well, 1 otherwise, 77 when it cannot run.
set -eu

program=${1:-target/release/looksalive}
pictures=${2:-}
# shellcheck source=conformance/suites/common/common.sh
. "$(dirname "$0")/../common/common.sh"

find_browser
INSTALL=no "$(dirname "$0")/../../../scripts/install-tools" axe-core
timeout 1500 python3 -B "$(dirname "$0")/page.py" "$program" "$browser" "$folder" "$pictures"
