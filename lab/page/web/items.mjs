// The one store of the reader's work. Each item has a key of its own, so tabs do not overwrite each
// other's items.

/** @import { Item } from "./types.js" */
import { FORMED, isDone } from "./acts.mjs";
import { isUnsaved, store, stored, storedKeys } from "./storage.mjs";
import { update } from "./store.mjs";

const PREFIX = "item ";
const KINDS = ["lesson", "ticket", "cluster", "lab", "draft"];

/** @type {Map<string, Item>} By their ids. */
export const items = new Map();

export const newId = () => crypto.getRandomValues(new BigUint64Array(1))[0].toString(36);

/** @type {(value: any, isValid: (one: any) => unknown) => boolean} */
const isList = (value, isValid) => Array.isArray(value) && value.every((it) => it && typeof it === "object" && isValid(it));

/** @type {(it: any) => it is Item} */
export function isItem(it) {
  const areTexts = (/** @type {unknown[]} */ all) => all.every((one) => typeof (one ?? "") === "string");
  const areActs = (/** @type {unknown} */ all) => isList(all, (act) => Array.isArray(act.requests ?? []) && areTexts([act.label, act.text]));
  return KINDS.includes(it?.kind) && typeof it.name === "string" && areTexts([it.title, it.lab, it.text, it.seed, it.deed?.[1]]) &&
    (["lesson", "ticket"].includes(it.kind) || typeof (it.lab ?? it.text) === "string") &&
    Number.isFinite(it.changed) && Number.isInteger(it.hints ?? 0) && areActs(it.acts) && areActs(it.solution ?? []) &&
    isList(it.answers, (one) => typeof one.question === "string" && areTexts([one.given]));
}

/** Reads what this tab and others have stored. What the browser did not take stays. */
export function loadItems() {
  for (const id of items.keys()) if (!isUnsaved(PREFIX + id)) items.delete(id);
  for (const key of storedKeys().filter((it) => it.startsWith(PREFIX) && !isUnsaved(it))) {
    const [id, item] = [key.slice(PREFIX.length), stored(key)];
    if (isItem(item)) items.set(id, { ...item, id });
  }
}

/** All items, the one that was changed last first. */
export const allItems = () => [...items.values()].sort((a, b) => b.changed - a.changed);

/** @type {(kind: Item["kind"], name: string) => Item[]} More than one where files or tabs have gone different ways. */
export const versionsOf = (kind, name) => allItems().filter((it) => it.kind === kind && it.name === name);

/** @type {(item: Item) => boolean} A ticket that was only opened has just its seed. */
export const hasContent = ({ kind, acts, answers, deed, hints, revealed, solution }) =>
  !["ticket", "lesson"].includes(kind) || Boolean(acts.some(isDone) || answers.length || deed || hints || revealed || solution);

/** @type {(id: string, changes: Partial<Item>) => void} Changes an item, or makes it. */
export function saveItem(id, changes) {
  const changed = Math.max(Date.now(), (allItems()[0]?.changed ?? 0) + 1);
  const item = /** @type {Item} */ ({ acts: [], answers: [], ...items.get(id), changed, ...changes, id });
  items.set(id, item);
  store(PREFIX + id, item);
  update({ hasWorked: true });
}

/** @param {string} id */
export function deleteItem(id) {
  if (!items.delete(id)) return;
  store(PREFIX + id, undefined);
  update();
}

/** @type {(whole: unknown[], part: unknown[]) => boolean} */
const beginsWith = (whole, part) => JSON.stringify(whole.slice(0, part.length)) === JSON.stringify(part);

/** @type {(whole: Item, part: Item) => boolean} Whether an item has all the steps of another. */
function contains(whole, part) {
  const commands = (/** @type {Item} */ it) => it.deed?.[1].split("; ") ?? [];
  const isSameLab = whole.lab === part.lab && whole.text === part.text && whole.seed === part.seed;
  return !hasContent(part) || (isSameLab && beginsWith(whole.acts, part.acts) && beginsWith(whole.answers, part.answers) &&
    (whole.answers.length > part.answers.length || beginsWith(commands(whole), commands(part))));
}

/**
 * Adds an item from elsewhere, unless this browser has all of it. Where the two differ, both stay,
 * and this browser's own remains the one that opens. Returns whether anything was new.
 * @param {Item} other
 */
export function addItem(other) {
  const all = versionsOf(other.kind, other.name);
  const longer = all.find((it) => contains(it, other));
  const own = longer ?? all.find((it) => contains(other, it));
  if (!own) {
    saveItem(newId(), { ...other, isSecond: all.length > 0, changed: Math.min(other.changed, (all[0]?.changed ?? Infinity) - 1) });
    return true;
  }
  const isFurther = !longer && hasContent(other);
  const help = { solution: undefined, hints: Math.max(own.hints ?? 0, other.hints ?? 0), revealed: Boolean(own.revealed || other.revealed) };
  // Help after a solution has not helped to find it.
  const [solved] = [own, other].filter((it) => it.solution);
  const graded = solved ? { solution: solved.solution, hints: solved.hints, revealed: solved.revealed } : help;
  const isNew = isFurther || graded.solution !== own.solution || (graded.hints ?? 0) !== (own.hints ?? 0) || Boolean(graded.revealed) !== Boolean(own.revealed);
  if (isNew) saveItem(own.id, { ...(isFurther && other), ...graded, isSecond: own.isSecond, changed: own.changed });
  return isNew;
}

/**
 * The items of work file 1, and of what its release kept in the browser: progress by the name of
 * the lab, and clusters by theirs. Damaged entries give values that are no items.
 * @type {(progress: any[], clusters: any[]) => unknown[]}
 */
export function itemsOfVersion1(progress, clusters) {
  const acts = (/** @type {unknown} */ history) => Array.isArray(history) && [FORMED, ...history];
  const ofProgress = (/** @type {any} */ entry) => {
    const { seed, answers, history, isSolved, solution = isSolved ? history : undefined, hints, revealed } = entry?.[1] ?? {};
    const common = { name: entry?.[0], seed, answers, changed: 0 };
    return history ? { ...common, kind: "ticket", acts: acts(history), solution: solution && acts(solution), hints, revealed }
      : { ...common, kind: "lesson", acts: [] };
  };
  const ofCluster = (/** @type {any} */ entry) => {
    const { lab, seed, history } = entry?.[1] ?? {};
    return { kind: "cluster", name: entry?.[0], lab, seed: `${seed}`, acts: acts(history), answers: [], changed: 0 };
  };
  return [...progress.map(ofProgress), ...clusters.map(ofCluster)];
}

/** Moves what earlier releases have stored into items. It stays unless all of it could be stored. */
export function migrateStore() {
  const keys = ["answers", "clusters"];
  const [progress, clusters] = keys.map(stored).map((it) => (Array.isArray(it) ? it : []));
  const all = itemsOfVersion1(progress, clusters);
  all.filter(isItem).forEach(addItem);
  if (all.length && ![...items.keys()].some((it) => isUnsaved(PREFIX + it))) keys.forEach((it) => store(it, undefined));
}
