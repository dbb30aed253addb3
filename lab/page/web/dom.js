// Elements without markup in strings: what users wrote stays text.

const $ = (id) => document.getElementById(id);
const SVG = $("wires").namespaceURI;

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === null || value === false) continue;
    if (typeof value === "function") node.addEventListener(name, value);
    else node.setAttribute(name, value === true ? "" : value);
  }
  node.append(...children.flat(Infinity).filter((it) => it || it === 0));
  return node;
}

const el = (tag, attributes = {}, ...children) =>
  fill(document.createElement(tag), attributes, children);
const shape = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS(SVG, tag), attributes, children);

/** Redraws, and leaves the keyboard where it was. */
function keepFocus(draw) {
  const key = document.activeElement?.dataset?.key;
  draw();
  if (!key || document.activeElement?.dataset?.key === key) return;
  const same = document.querySelector(`[data-key="${CSS.escape(key)}"]`);
  same?.focus({ preventScroll: true });
}

const seconds = (millis, digits = 1) => `${(millis / 1000).toFixed(digits)} s`;

/** Names for people: `n1–n8, n12` where they count on. */
function listed(names) {
  const runs = [];
  const after = (name) => name.replace(/\d+$/, (it) => `${Number(it) + 1}`.padStart(it.length, "0"));
  for (const name of names) {
    if (runs.length && after(runs.at(-1).at(-1)) === name) runs.at(-1).push(name);
    else runs.push([name]);
  }
  return runs.map((it) => (it.length > 3 ? `${it[0]}–${it.at(-1)}` : it.join(", "))).join(", ");
}

/** A text whose long lists of names are made short. */
const brief = (text) => text.replace(/[\w-]+(, [\w-]+){3,}/g, (it) => listed(it.split(", ")));

/** Lists of those that have the same key, in the order of their first ones. */
function grouped(all, key) {
  const groups = new Map();
  for (const it of all) groups.set(key(it), [...(groups.get(key(it)) ?? []), it]);
  return [...groups.values()];
}

/** Puts new children into an element, leaving out what is not there. */
function refill(id, ...children) {
  $(id).replaceChildren();
  fill($(id), {}, children);
}

/** Says something that is no part of the story. */
function note(text) {
  $("note").textContent = text;
}

/** Shows a dialog; what it is for gets the keyboard, not the way out. */
function open(title, ...content) {
  const close = el("button", { class: "close", "aria-label": "Close", click: shut }, "✕");
  $("dialog").replaceChildren(
    el("div", { class: "bar" }, el("h2", { id: "dialog-title" }, title), close),
    ...content.flat().filter(Boolean),
  );
  if (!$("dialog").open) $("dialog").showModal();
  $("dialog").querySelector(".act:enabled, textarea, input")?.focus();
}

function shut() {
  $("dialog").close();
}

$("dialog").addEventListener("click", (event) => event.target === $("dialog") && shut());

/** Text to take away: copied where the browser lets us, and there to be copied by hand. */
async function handOut(title, text, file) {
  const area = el("textarea", { readonly: true, rows: file ? 18 : 4, "aria-label": title });
  area.value = text;
  const url = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  const save = file && el("a", { class: "button", href: url, download: file }, `Save ${file}`);
  const said = el("p", { role: "status" });
  open(title, area, save, said);
  area.select();
  try {
    await navigator.clipboard.writeText(text);
    said.textContent = "It is on your clipboard.";
  } catch {
    said.textContent = "Copy it with Ctrl+C.";
  }
}
