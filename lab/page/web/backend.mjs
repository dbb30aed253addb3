// What answers requests: the simulator inside the page, or the program that serves the page.

/** @import { Backend } from "./types.js" */
import { data, state } from "./store.mjs";
import { fromBase64 } from "./text.mjs";

/** The source of the worker that runs the WebAssembly module, so it uses nothing outside itself. */
function worker() {
  /** @type {Promise<WebAssembly.Module>} */
  let compiled;
  /** @type {any} The exports of lab/page/src/module.rs. */
  let instance;
  /** @param {BlobPart} packed */
  const compile = async (packed) => {
    const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"));
    return WebAssembly.compile(await new Response(stream).arrayBuffer());
  };
  /**
   * Returns a function that throws for each import. The crate zip links wasm-bindgen, whose
   * imports must be there although the module never calls them.
   * @param {WebAssembly.Module} module
   */
  const unusedImports = (module) => {
    /** @type {WebAssembly.Imports} */
    const imports = {};
    for (const { module: from, name } of WebAssembly.Module.imports(module)) {
      (imports[from] ??= {})[name] = () => { throw new Error(`${name} is not provided`); };
    }
    return imports;
  };
  const output = () => new TextDecoder().decode(
    new Uint8Array(instance.memory.buffer, instance.answer_at() >>> 0, instance.answer_bytes()));
  /** @type {(route: string, request: object) => Promise<unknown>} */
  const call = async (route, request) => {
    const module = await compiled;
    instance ??= (await WebAssembly.instantiate(module, unusedImports(module))).exports;
    const bytes = new TextEncoder().encode(JSON.stringify(request));
    // Making room may move the memory, so this comes first.
    const at = instance.room(bytes.length) >>> 0;
    new Uint8Array(instance.memory.buffer, at, bytes.length).set(bytes);
    instance[route]();
    return JSON.parse(output());
  };
  /** @param {unknown} why */
  const failure = (why) => {
    try {
      // A panic leaves its message where answers are.
      return { error: `The simulator stopped: ${output() || why}` };
    } catch {
      return { error: `The simulator stopped: ${why}` };
    } finally {
      instance = undefined;
    }
  };
  /** @type {Promise<unknown>} */
  let queue = Promise.resolve();
  onmessage = ({ data: { packed, route, request }, ports }) => {
    if (packed) compiled = compile(packed);
    else queue = queue.then(() => call(route, request)).catch(failure).then((it) => ports[0].postMessage(it));
  };
}

/**
 * @param {string} module gzip, in base64
 * @returns {Backend}
 */
function inPage(module) {
  const source = new Blob([`(${worker})()`], { type: "text/javascript" });
  const thread = new Worker(URL.createObjectURL(source));
  thread.postMessage({ packed: fromBase64(module) });
  return (route, request) => new Promise((done) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = (it) => done(it.data);
    thread.postMessage({ route, request }, [port2]);
  });
}

/** @type {Backend} */
export async function post(route, request) {
  const headers = { "content-type": "application/json" };
  try {
    const answer = await fetch(`api/${route}`, { method: "POST", headers, body: JSON.stringify(request) });
    return answer.ok ? await answer.json() : { error: `looksalive refuses this: ${await answer.text()}` };
  } catch {
    return { uncertain: true, error: `looksalive does not answer. Start “looksalive open” again${data.live ? ", and use its new address" : "; what you have done so far stays"}.` };
  }
}

const module = document.getElementById("module")?.textContent;

/** Whether labs can be run here. Otherwise the page holds a recording, or shows a running lab. */
export const canSimulate = Boolean(module) || data.api;

/** Whether the lab takes commands: it can be simulated, or it runs. */
export const canAct = canSimulate || data.live;

/** @type {Backend} */
export const request = module ? inPage(module)
  : data.api ? post : async () => ({ error: "This page holds only the recording of another run." });

/**
 * Browsers compile WebAssembly as it is used, which would double the time of the first action. So
 * the lessons are played once while the page is being read, until the reader asks for a run.
 */
export async function warmUp() {
  for (const { text } of module && data.teach ? data.labs : []) {
    if (state.busy || state.request.acts.length) return;
    await request("play", { lab: text });
  }
}
