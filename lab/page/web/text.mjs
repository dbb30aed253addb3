// Numbers and names as people read them.

/** @param {number} millis */
export const seconds = (millis, digits = 1) => `${(millis / 1000).toFixed(digits)} s`;

/**
 * A length of time in its two largest units.
 * @param {number} millis
 */
export function duration(millis) {
  const all = Math.round(millis / 1000);
  if (all < 120) return seconds(millis, millis < 10_000 ? 1 : 0);
  const parts =
    [[all / 86_400, "d"], [(all / 3600) % 24, "h"], [(all / 60) % 60, "min"], [all % 60, "s"]]
    .map(([count, unit]) => (Number(count) >= 1 ? `${Math.floor(Number(count))} ${unit}` : ""));
  const first = parts.findIndex(Boolean);
  return parts.slice(first, first + 2).join(" ").trim();
}

/**
 * A moment or a wait as m:ss, or as h:mm:ss from an hour on.
 * @param {number} millis
 */
export function clock(millis) {
  // Sums of times lie a little below their whole second.
  const all = Math.floor(millis / 1000 + 1e-6);
  const two = (/** @type {number} */ count) => `${Math.floor(count) % 60}`.padStart(2, "0");
  return all < 3600 ? `${Math.floor(all / 60)}:${two(all)}` : `${Math.floor(all / 3600)}:${two(all / 60)}:${two(all)}`;
}

/** @type {(count: number, noun: string) => string} */
export const plural = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** @param {number} bytes */
export const gibibytes = (bytes) => Number((bytes / 2 ** 30).toFixed(1));

/** @param {number} bytes */
export const capacity = (bytes) =>
  (bytes < 2 ** 30 ? `${(bytes / 2 ** 20).toFixed(0)} MB` : `${(bytes / 2 ** 30).toFixed(2)} GB`);

/**
 * Names with their runs shortened: `n1–n8, n12`.
 * @param {string[]} names
 */
export function listed(names) {
  /** @param {string} name */
  const next = (name) => name.replace(/\d+$/, (it) => `${Number(it) + 1}`.padStart(it.length, "0"));
  /** @type {string[][]} */
  const runs = [];
  for (const name of names) {
    const run = runs.at(-1);
    if (run && next(run[run.length - 1]) === name) run.push(name);
    else runs.push([name]);
  }
  return runs.map((it) => (it.length > 3 ? `${it[0]}–${it.at(-1)}` : it.join(", "))).join(", ");
}

/** Characters of a list of roles. */
const NAMES_LENGTH_MAX = 60;

/**
 * The names of roles, or the first of them and the number of the others.
 * @param {string[]} names
 */
export const counted = (names) =>
  (listed(names).length > NAMES_LENGTH_MAX && names.length > 1 ? `${names[0]} and ${names.length - 1} more roles` : listed(names));

/**
 * A text with its long lists of names shortened.
 * @param {string} text
 */
export const brief = (text) => text.replace(/[\w-]+(, [\w-]+){3,}/g, (it) => listed(it.split(", ")));

/**
 * Lists of the items that have the same key, in the order of their first items.
 * @template T
 * @param {T[]} items
 * @param {(item: T) => unknown} key
 * @returns {T[][]}
 */
export const grouped = (items, key) => [...Map.groupBy(items, key).values()];

/** @param {Uint8Array} bytes */
export function toBase64(bytes) {
  let text = "";
  // A call takes only so many arguments.
  for (let at = 0; at < bytes.length; at += 8192) {
    text += String.fromCharCode(...bytes.subarray(at, at + 8192));
  }
  return btoa(text);
}

/** @param {string} text */
export function fromBase64(text) {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < binary.length; at += 1) bytes[at] = binary.charCodeAt(at);
  return bytes;
}
