#!/bin/sh
# Builds the static page's WebAssembly module without optimisation, and runs it in the page's worker
# under Node.js. site.sh tests the released page in a browser.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=conformance/suites/common/common.sh
. "$here/../common/common.sh"
cd "$checkout"
INSTALL=no scripts/install-tools node wasm zip

PATH=$checkout/target/tools/wasm/bin:$PATH cargo rustc --quiet --locked --package page --lib \
    --crate-type cdylib --profile play --target wasm32-unknown-unknown --target-dir target/page
zip -qj "$folder/logs.zip" fixtures/logs/silent-node.txt
node "$here/module.cjs" target/page/wasm32-unknown-unknown/play/page.wasm "$folder/logs.zip"
