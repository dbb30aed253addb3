// What the page keeps in the browser. A browser may refuse that, or be full.

import { state, update } from "./store.mjs";

const PREFIX = "looksalive ";

/**
 * Returns what was stored under a key, unless there is nothing that can be read.
 * @type {(key: string) => any}
 */
export function stored(key) {
  try {
    return JSON.parse(localStorage.getItem(PREFIX + key) ?? sessionStorage.getItem(PREFIX + key) ?? "null") ?? undefined;
  } catch {
    return undefined;
  }
}

/** @type {Set<string>} */
const unsaved = new Set();

/**
 * Stores a value. The page shows for as long as the last value of any key could not be stored.
 * @type {(key: string, value: unknown) => void}
 */
export function store(key, value) {
  try {
    localStorage.setItem(PREFIX + key, JSON.stringify(value));
    unsaved.delete(key);
  } catch {
    unsaved.add(key);
  }
  if (state.isSaved !== !unsaved.size) update({ isSaved: !unsaved.size });
}

/**
 * Calls `read` with the entries of a stored map, now and whenever another tab has changed them.
 * Otherwise the next change here would overwrite those of that tab.
 * @type {(key: string, read: (entries: [string, any][]) => void) => void}
 */
export function followStored(key, read) {
  const load = () => {
    const entries = stored(key);
    read(Array.isArray(entries) ? entries.filter((it) => Array.isArray(it) && it[1] && typeof it[1] === "object") : []);
  };
  load();
  addEventListener("storage", (event) => {
    if (event.key !== PREFIX + key && event.key !== null) return;
    load();
    update();
  });
}
