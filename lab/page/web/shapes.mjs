// What all drawings are made of. They use attributes, not style sheets, and measure nothing in a
// browser, so that they look the same in an SVG file.

/** @import { Box, Health, View } from "./types.js" */
import { html } from "./ui.mjs";

export const FONT = "system-ui, 'Segoe UI', Arial, sans-serif";

/** @type {Record<Health, string>} The names of colours in base.css. */
const COLOURS = {
  good: "good",
  bad: "bad",
  warning: "unsure",
  pending: "unsure",
  paused: "unsure",
  offline: "soft",
};

/** @param {Health} health */
export const ink = (health) => `var(--${COLOURS[health]})`;
/** @param {Health} health */
export const background = (health) => `var(--${COLOURS[health]}-fill)`;

const CIRCLE = "M0 8a8 8 0 1 0 16 0a8 8 0 1 0-16 0";
/** @type {Record<Health, [outline: string, sign: string]>} On a grid of 16 by 16. */
const ICONS = {
  good: [CIRCLE, "M4.5 8.5l2.5 2.5l4.5-5.5"],
  bad: ["M3 .5h10a2.5 2.5 0 0 1 2.5 2.5v10a2.5 2.5 0 0 1-2.5 2.5h-10a2.5 2.5 0 0 1-2.5-2.5v-10a2.5 2.5 0 0 1 2.5-2.5z", "M5 5l6 6m0-6l-6 6"],
  warning: ["M8 0l8.5 15.5h-17z", "M8 6v3.5m0 3v.1"],
  pending: [CIRCLE, "M8 4v4.5h3.5"],
  paused: [CIRCLE, "M6 5v6m4-6v6"],
  offline: [CIRCLE, "M4.5 8h7"],
};

/**
 * A status icon with its left edge at `x` and its middle at `y`.
 * @type {(health: Health, x: number, y: number, size: number) => View}
 */
export const icon = (health, x, y, size) => html`
  <g data-icon=${health}
    transform="translate(${round(x)} ${round(y - size / 2)}) scale(${size / 16})">
    <path d=${ICONS[health][0]} fill=${ink(health)} />
    <path d=${ICONS[health][1]} fill="none" stroke="var(--card)" stroke-width="2"
      stroke-linecap="round" /></g>`;

/** @param {number} value */
export const round = (value) => Math.round(value * 10) / 10;

/** @param {string} character */
function advance(character) {
  if ("iljI.,:;'| ".includes(character)) return 0.31;
  if ("tfr()-/".includes(character)) return 0.39;
  if ("mwMW✕✓⚠…".includes(character)) return 0.93;
  if ("DGHNOQU".includes(character)) return 0.78;
  if (character >= "\u2e80") return 1;
  return character >= "A" && character <= "Z" ? 0.69 : 0.62;
}

/**
 * The width of a text in the widest of the usual system fonts.
 * @type {(text: string, size: number, bold?: boolean) => number}
 */
export function textWidth(text, size, bold) {
  let sum = 0;
  for (const character of text) sum += advance(character);
  return sum * size * (bold ? 1.13 : 1);
}

/**
 * @typedef {object} Style
 * @property {number} [size]
 * @property {number} [room] a longer text is set smaller, down to `SIZE_MIN`, and then cut short
 * @property {boolean} [bold]
 * @property {string} [fill]
 * @property {"middle" | "end"} [anchor]
 * @property {string} [kind] its class
 * @property {string} [more] softer words after it, if they fit
 */

const SIZE_MIN = 11;

/** @type {(text: string, room: number, size: number) => string[]} A text in at most two lines. */
export function wrapped(text, room, size) {
  const words = text.split(" ");
  const count = words.findLastIndex((_, at) => textWidth(words.slice(0, at + 1).join(" "), size) <= room) + 1;
  return [words.slice(0, count || 1), words.slice(count || 1)].map((it) => it.join(" ")).filter(Boolean);
}

/**
 * A line of text with its middle at `y`. Of several wordings it takes the first that fits.
 * @type {(wordings: string | string[], x: number, y: number, style?: Style) => View}
 */
export function label(wordings, x, y, style = {}) {
  const { size = 13, room = Infinity, bold, fill = "var(--text)", anchor, kind, more } = style;
  const all = [wordings].flat();
  const text = all.find((it) => textWidth(it, SIZE_MIN, bold) <= room + 0.5) ?? all[all.length - 1];
  if (!text) return undefined;
  const fitted = Math.max(SIZE_MIN, Math.min(size, room / textWidth(text, 1, bold)));
  let shown = text;
  if (textWidth(text, fitted, bold) > room + 0.5) {
    const characters = [...text].slice(0, Math.ceil(room / 2));
    while (characters.length && textWidth(`${characters.join("")}…`, fitted, bold) > room) {
      characters.pop();
    }
    shown = `${characters.join("")}…`;
  }
  return html`<text class=${kind} x=${round(x)} y=${round(y + fitted * 0.35)} fill=${fill}
    font-size=${round(fitted)} font-weight=${bold ? 600 : undefined} text-anchor=${anchor}
    >${shown}${more && textWidth(text, fitted, bold) + textWidth(more, fitted) <= room &&
      html`<tspan font-weight="400" fill="var(--soft)">${more}</tspan>`}${shown !== text && html`<title>${text}</title>`}</text>`;
}

/** @type {(box: Box, attributes: Record<string, unknown>) => View} */
export const rectangle = ({ x, y, width, height }, attributes) => html`<rect x=${round(x)}
  y=${round(y)} width=${round(width)} height=${round(height)} ...${attributes} />`;

/** @param {[number, number][]} points */
export const path = (points) => `M${points.map((it) => it.map(round).join(" ")).join("L")}`;

/**
 * The attributes of an object that can be selected. Its text or its title is its accessible name.
 * @type {(kind: string, name: string) => Record<string, unknown>}
 */
export const selectable = (kind, name) => ({
  role: "button",
  tabindex: 0,
  "data-key": `${kind} ${name}`,
});

/**
 * Puts items of these widths into lines.
 * @type {(widths: number[], room: number) => { x: number, line: number }[]}
 */
export function flow(widths, room) {
  let [x, line] = [0, 0];
  return widths.map((width) => {
    if (x > 0 && x + width > room) [x, line] = [0, line + 1];
    x += width;
    return { x: x - width, line };
  });
}
