// module.cjs MODULE LOGS-ZIP: the page's worker starts the module, and each route answers.
const assert = require("node:assert/strict");
const fs = require("node:fs");
const vm = require("node:vm");
const zlib = require("node:zlib");

const [wasm, logs] = process.argv.slice(2);
const text = (path) => fs.readFileSync(path, "utf8");
const files = (name) => [{ name, base64: fs.readFileSync(name, "base64") }];

// As in the page, the worker is made of the source of one function.
function start(bytes) {
  const [source] = /^function worker\(\) \{$.*?^\}$/ms.exec(text("lab/page/web/backend.mjs"));
  const scope = { Blob, DecompressionStream, Response, TextDecoder, TextEncoder };
  vm.runInNewContext(`(${source})()`, scope);
  scope.onmessage({ data: { packed: zlib.gzipSync(bytes, { level: 1 }) } });
  return async (route, request) => {
    const answer = await new Promise((postMessage) =>
      scope.onmessage({ data: { route, request }, ports: [{ postMessage }] }));
    assert.equal(answer.error, undefined);
    console.log(`${route} answers`);
    return answer;
  };
}

async function main() {
  const bytes = fs.readFileSync(wasm);
  const imports = WebAssembly.Module.imports(new WebAssembly.Module(bytes));
  // The page has stubs only, which is right for the unused imports of wasm-bindgen.
  const isStubbed = (it) => it.kind === "function" && it.module.startsWith("__wbindgen_");
  assert.deepEqual(imports.filter((it) => !isStubbed(it)), [], "the page lacks these imports");

  const ask = start(bytes);
  const lab = text("topologies/two-node-disk-witness.lab.yaml");
  assert.equal((await ask("play", { lab })).report.verdict, "passed");
  assert.match(JSON.stringify(await ask("edit", { lab })), /two-node-disk-witness/);
  const managed = await ask("manage", { lab, seed: 1, history: [], queries: [{ do: "show" }] });
  assert.ok(managed.responses[0].status.quorate);
  assert.equal((await ask("open_files", { files: files("topologies/two-node-disk-witness.lab.yaml") })).lab, lab);
  const audit = await ask("audit", { files: files("fixtures/released/collector-3.json") });
  assert.equal(audit.report.verdict, "passed");
  assert.equal((await ask("why", { files: files(logs) })).report.incidents.length, 1);
}

// A worker that never answers would otherwise end the process with 0.
process.exitCode = 1;
main().then(() => { process.exitCode = 0; });
