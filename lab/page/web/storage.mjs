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
 * Stores a value, or removes a key. The page shows for as long as the last value of any key could
 * not be stored.
 * @type {(key: string, value: unknown) => void}
 */
export function store(key, value) {
  try {
    if (value !== undefined) localStorage.setItem(PREFIX + key, JSON.stringify(value));
    else for (const it of [localStorage, sessionStorage]) it.removeItem(PREFIX + key);
    unsaved.delete(key);
  } catch {
    unsaved.add(key);
  }
  if (state.isSaved !== !unsaved.size) update({ isSaved: !unsaved.size });
}

/** @param {string} key */
export const isUnsaved = (key) => unsaved.has(key);

export function storedKeys() {
  try {
    return Object.keys(localStorage).filter((it) => it.startsWith(PREFIX)).map((it) => it.slice(PREFIX.length));
  } catch {
    return [];
  }
}
