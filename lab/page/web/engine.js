// Who plays what the page wishes: the simulator inside the page, the program that serves it, or
// nobody, where the page only holds a film.

/** Runs in a worker: keeps the page alive while the simulator works. */
function simulator() {
  let module;
  let it;
  const answer = () => {
    const bytes = new Uint8Array(it.memory.buffer, it.answer_at(), it.answer_bytes());
    return new TextDecoder().decode(bytes);
  };
  const load = async (code) => {
    const packed = new Uint8Array(code)[0] === 0x1f;
    const stream = new Blob([code]).stream();
    const bytes = packed ? stream.pipeThrough(new DecompressionStream("gzip")) : stream;
    return WebAssembly.compile(await new Response(bytes).arrayBuffer());
  };
  const play = async (wish) => {
    try {
      it ??= (await WebAssembly.instantiate(await module, {})).exports;
      const bytes = new TextEncoder().encode(JSON.stringify(wish));
      // Making room may move the memory, so this comes first.
      const at = it.room(bytes.length);
      new Uint8Array(it.memory.buffer, at, bytes.length).set(bytes);
      it.play();
      return JSON.parse(answer());
    } catch (why) {
      // After a trap the message of the panic is where answers are, and the instance is broken.
      let said = `${why}`;
      try {
        said = answer() || said;
      } catch {}
      it = undefined;
      return { error: `The simulator stopped: ${said}` };
    }
  };
  onmessage = async ({ data }) => {
    if (data.code) module = load(data.code);
    else postMessage({ id: data.id, answer: await play(data.wish) });
  };
}

function inPage(code) {
  const source = new Blob([`(${simulator})()`], { type: "text/javascript" });
  const worker = new Worker(URL.createObjectURL(source));
  const waiting = new Map();
  let count = 0;
  worker.onmessage = ({ data }) => {
    waiting.get(data.id)(data.answer);
    waiting.delete(data.id);
  };
  const ready = Promise.resolve(code).then((code) => worker.postMessage({ code }));
  return async (wish) => {
    try {
      await ready;
    } catch (why) {
      return { error: `The simulator cannot be loaded: ${why}. Does a web server send this page?` };
    }
    count += 1;
    const id = count;
    return new Promise((done) => {
      waiting.set(id, done);
      worker.postMessage({ id, wish });
    });
  };
}

async function post(path, wish) {
  const body = JSON.stringify(wish);
  const headers = { "content-type": "application/json" };
  try {
    const answer = await fetch(path, { method: "POST", headers, body });
    if (answer.ok) return await answer.json();
    return { error: `looksalive refuses this: ${await answer.text()}` };
  } catch {
    return { error: "looksalive does not answer. Was `looksalive open` ended?" };
  }
}

function engine(data) {
  const inside = $("module")?.textContent;
  if (inside) return inPage(Uint8Array.from(atob(inside), (it) => it.charCodeAt(0)).buffer);
  if (data.module) return inPage(fetch(data.module).then((answer) => answer.arrayBuffer()));
  return data.api ? (wish) => post("api/play", wish) : undefined;
}
