// The fields of sheets. Each edits texts in the sheet's values, in the form that the cluster stores.

/** @import { Field, Values } from "./api.js" */
/** @import { View } from "./types.js" */
import { glyph } from "./icons.mjs";
import { UNSET } from "./operations.mjs";
import { html, valueOf } from "./ui.mjs";

/** The largest number of a property that does not mean "not set". */
const NUMBER_MAX = 4_294_967_294;

/** @type {(all: string[]) => Record<string, string>} Choices that are their own texts. */
export const plainly = (all) => Object.fromEntries(all.map((it) => [it, it]));

/** @type {(value: string) => string[]} */
export const listIn = (value) => value.split(",").filter(Boolean);

/**
 * A line of text. `problem` says what is wrong with it.
 * @type {(key: string, label: string, problem?: (text: string) => string | false | undefined) => Field}
 */
export const text = (key, label, problem) => ({
  label,
  keys: [key],
  shown: (values) => values[key] || "None",
  problem: (values) => problem?.(values[key].trim()),
  control: (values, set) => html`<input name=${key} aria-label=${label} spellcheck=${false} autocomplete="off" value=${values[key]}
    onInput=${(/** @type {Event} */ event) => set({ [key]: valueOf(event) })} />`,
});

/** @param {string} value */
export const required = (value) => !value && "enter a value";

/** @param {string} value */
export const address = (value) =>
  !/^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(?!$)|$)){4}$/.test(value) && "enter an IPv4 address: four numbers with dots";

/** @type {(name: string, label: string, choices: [string, string][], value: string, set: (value: string) => void) => View} */
export const select = (name, label, choices, value, set) => html`<select name=${name} aria-label=${label} value=${value}
  onChange=${(/** @type {Event} */ event) => set(valueOf(event))}>
  ${choices.map(([it, words]) => html`<option value=${it}>${words}</option>`)}
  ${!choices.some(([it]) => it === value) && html`<option value=${value}>${value || "There is none"}</option>`}</select>`;

/**
 * One of some values, each with its words. Two numbers get radio buttons.
 * @type {(key: string, label: string, choices: Record<string, string>) => Field}
 */
export function choice(key, label, choices) {
  const all = Object.entries(choices);
  const hasButtons = all.length === 2 && all.every(([it]) => /^\d$/.test(it));
  return {
    label,
    keys: [key],
    shown: (values) => choices[values[key]] ?? values[key],
    problem: () => !all.length && "there is none to choose",
    control: (values, set) => (hasButtons
      ? all.map(([it, words]) => html`<label class="tick"><input type="radio" name=${key} value=${it} checked=${values[key] === it}
        onChange=${() => set({ [key]: it })} />${words}</label>`)
      : select(key, label, all, values[key], (it) => set({ [key]: it }))),
  };
}

/**
 * @typedef {object} Quantity
 * @property {string} unit
 * @property {number} [scale] stored units in one of `unit`
 * @property {number} [min]
 * @property {number} [max]
 * @property {[words: string, value: number]} [unset] what "not set" means, and the value in effect or to begin with
 */

/** @type {(key: string, label: string, quantity: Quantity) => Field} */
export function number(key, label, { unit, scale = 1, min = 0, max = Math.floor(NUMBER_MAX / scale), unset }) {
  const isUnset = (/** @type {Values} */ values) => Boolean(unset) && values[key] === UNSET;
  const inUnit = (/** @type {Values} */ values) =>
    (isUnset(values) ? `${unset?.[1]}` : values[key] && `${Number((Number(values[key]) / scale).toFixed(3))}`);
  const unitOf = (/** @type {Values} */ values) => (inUnit(values) === "1" ? unit.replace(/^(\w+)s\b/, "$1") : unit);
  // What is being typed, such as `1.`, is kept under a key of its own.
  const typed = (/** @type {Values} */ values) => {
    const [stored, words] = (values[`typed ${key}`] ?? "").split("=");
    return stored === values[key] ? words : inUnit(values);
  };
  const store = (/** @type {string} */ words) => {
    // "1,000" and "1.000" are one or a thousand, by the reader's country.
    const value = /^\s*[1-9]\d{0,2}[.,]\d{3}\s*$/.test(words) ? NaN : Number(words.replace(",", ".")) * scale;
    const stored = words.trim() && Number.isFinite(value) ? `${scale > 1 ? Math.round(value) : value}` : "";
    return { [key]: stored, [`typed ${key}`]: `${stored}=${words}` };
  };
  const isValid = (/** @type {string} */ stored) => /^\d+$/.test(stored) && min <= Number(stored) / scale && Number(stored) / scale <= max;
  return {
    label,
    keys: [key],
    shown: (values) => (isUnset(values) ? `${unset?.[0]}` : `${inUnit(values)} ${unitOf(values)}`),
    problem: (values) => !isUnset(values) && !isValid(values[key]) && `enter a ${scale > 1 ? "" : "whole "}number from ${min} to ${max}${/[.,]\d{3}/.test(typed(values)) ? ", without a separator of thousands" : ""}`,
    control: (values, set) => html`<input class="number" inputmode="decimal" name=${key} aria-label="${label}, in ${unit}"
      autocomplete="off" value=${typed(values)} onInput=${(/** @type {Event} */ event) => set(store(valueOf(event)))} /><span>${unitOf(values)}</span>
      ${unset && html`<label class="tick"><input type="checkbox" name="unset ${key}" checked=${isUnset(values)}
        onChange=${() => set({ [key]: isUnset(values) ? `${unset[1] * scale}` : UNSET })} />${unset[0]}</label>`}`,
  };
}

/**
 * Some of these values, each with its words, stored with commas. If `isOrdered`, they can be moved.
 * @type {(key: string, label: string, choices: [string, string][], isOrdered?: boolean) => Field}
 */
export function several(key, label, choices, isOrdered) {
  const [words, all] = [new Map(choices), choices.map(([it]) => it)];
  /** @type {Field["control"]} */
  function control(values, set) {
    const chosen = listIn(values[key]);
    const toggle = (/** @type {string} */ it) => (chosen.includes(it) ? chosen.filter((one) => one !== it)
      : isOrdered ? [...chosen, it] : all.filter((one) => one === it || chosen.includes(one)));
    const mover = (/** @type {string} */ it, /** @type {number} */ at, /** @type {number} */ to) => html`<button type="button"
      aria-label="Move ${words.get(it)} ${to < at ? "up" : "down"}" disabled=${!chosen[at] || !chosen[to]}
      onClick=${() => set({ [key]: chosen.with(at, chosen[to]).with(to, it).join() })}>${glyph(to < at ? "up" : "down")}</button>`;
    return html`<div class=${isOrdered ? "stack" : "options"}>${(isOrdered ? [...new Set([...chosen, ...all])] : all).map((it, at) => html`
      <div class="row" key=${it}><label class="tick"><input type="checkbox" name="${key} ${words.get(it)}" checked=${chosen.includes(it)}
        onChange=${() => set({ [key]: toggle(it).join() })} />${words.get(it) ?? it}</label>
        ${isOrdered && [mover(it, at, at - 1), mover(it, at, at + 1)]}</div>`)}</div>`;
  }
  return { label, keys: [key], control, shown: (values) => listIn(values[key]).map((it) => words.get(it) ?? it).join(", ") || "None" };
}
