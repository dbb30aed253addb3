// The line icons of objects and commands, on a grid of 16 by 16.

/** @import { Status, View } from "./types.js" */
import { icon } from "./shapes.mjs";
import { html } from "./ui.mjs";

const RING = "M1.7 8a6.3 6.3 0 1 0 12.6 0a6.3 6.3 0 1 0-12.6 0";

/** @type {Record<string, string>} */
const PATHS = {
  app: "M2 2.5h12v11H2zM2 6h12",
  back: "M3.5 3v10M12.5 3v10L6 8z",
  bolt: "M9 1.5 3 9h4.5L7 14.5 13 7H8.5z",
  book: "M8 4C6 2.5 4 2.5 1.5 2.8v10C4 12.5 6 12.5 8 14c2-1.5 4-1.5 6.5-1.2v-10C12 2.5 10 2.5 8 4v10",
  check: "m3 8.5 3.3 3.3L13 4.5",
  clock: `${RING}M8 4.5V8l2.5 1.7`,
  close: "m3.5 3.5 9 9m0-9-9 9",
  cloud: "M4.5 12.5a3 3 0 0 1-.4-6 4 4 0 0 1 7.8 0 3 3 0 0 1-.4 6z",
  cluster: "M5.5 1.5h5v4h-5zM1.5 10.5h5v4h-5zM9.5 10.5h5v4h-5zM8 5.5V8M4 10.5V8h8v2.5",
  copy: "M5.5 5.5h8v8h-8zM2.5 10.5v-8h8",
  disk: "M2.5 4c0-3 11-3 11 0s-11 3-11 0v8c0 3 11 3 11 0V4",
  down: "m4 6 4 4 4-4",
  flag: "M3.5 14V2.5H13l-2 3.2L13 9H3.5",
  folder: "M1.5 3h5L8 5h6.5v8h-13z",
  fork: "M1.5 8h4c3 0 2-4.5 5-4.5h4M5.5 8c3 0 2 4.5 5 4.5h4",
  help: `${RING}M6.2 6.4C6.2 4 10 4.2 9.8 6.5 9.7 7.7 8 7.7 8 9.2M8 11.3v.1`,
  lab: "M5.5 2h5M6.5 2v4.5L2.5 14h11l-4-7.5V2M4.5 10.5h7",
  label: "M2 2h6l6 6-6 6-6-6zM5 5h.3",
  laptop: "M3 3.5h10v7H3zM3 10.5 1.5 13h13L13 10.5",
  log: "M3 1.5h7l3 3v10H3zM5.5 7.5h5M5.5 10.5h5",
  more: "M3 8h.5M7.8 8h.5M12.5 8h.5",
  move: "M2 8h12M10 4l4 4-4 4",
  moved: "M3.5 3v4a3 3 0 0 0 3 3H13M10 7l3 3-3 3",
  net: `${RING}M2 8h12M8 2c-3.5 3-3.5 9 0 12 3.5-3 3.5-9 0-12`,
  next: "M12.5 3v10M3.5 3v10L10 8z",
  node: "M2 2.5h12v4.5H2zM2 9h12v4.5H2zM4.5 4.75h1M4.5 11.25h1",
  none: `${RING}M3.6 12.4l8.8-8.8`,
  pause: "M5.5 3v10M10.5 3v10",
  plus: "M8 3v10M3 8h10",
  pulse: "M1 8.5h3L6 3l3.5 10 2-4.5H15",
  rewind: "M8 3.5v9L2 8zM14 3.5v9L8 8z",
  right: "m6 4 4 4-4 4",
  ring: RING,
  role: "M8 1.5 14 4.5v7l-6 3-6-3v-7zM2 4.5l6 3 6-3M8 7.5v7",
  screen: "M1.5 2.5h13v8.5h-13zM8 11v3M5 14h6",
  search: "M2.5 7a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0-9 0M10.5 10.5l3.5 3.5",
  send: "M8 10V2M5 5l3-3 3 3M2.5 10v3.5h11V10",
  shield: "M8 1.5l5.5 2V8c0 3-2.5 5.3-5.5 6.5C5 13.3 2.5 11 2.5 8V3.5zM5.7 8l1.7 1.7 3-3.4",
  skip: "M8 3.5v9L14 8zM2 3.5v9L8 8z",
  start: "M4.5 3v10L13 8z",
  stop: "M3.5 3.5h9v9h-9z",
  storage: "M2 9l2-6h8l2 6v4H2zM2 9h12M10.5 11h1",
  ticket: "M1.5 3.5h13v3a1.5 1.5 0 0 0 0 3v3h-13v-3a1.5 1.5 0 0 0 0-3zM10 6v.5M10 9.5v.5",
  tune: "M2 5h12M2 11h12M5.5 3v4M10.5 9v4",
  undo: "M5.5 2.5 2.5 5.5l3 3M2.5 5.5H10a3.8 3.8 0 0 1 0 7.6H6",
  up: "m4 10 4-4 4 4",
  vote: "M4.5 10V2h7v8M2 10h12v4H2zM6.5 6l1.2 1.2L9.6 5",
};

/**
 * An icon in a text, of that text's size and colour.
 * @type {(name: string, kind?: string) => View}
 */
export const glyph = (name, kind = "") =>
  html`<svg class="icon line ${kind}" viewBox="0 0 16 16" aria-hidden="true"><path d=${PATHS[name]} /></svg>`;

/**
 * An icon in a drawing, with its left edge at `x` and its middle at `y`.
 * @type {(name: string, x: number, y: number, size: number) => View}
 */
export const drawnGlyph = (name, x, y, size) => html`<path d=${PATHS[name]} fill="none" stroke="var(--soft)"
  stroke-width="1.2" stroke-linecap="round" stroke-linejoin="round"
  transform="translate(${x.toFixed(1)} ${(y - size / 2).toFixed(1)}) scale(${size / 16})" />`;

/** @type {(name: string) => View} */
export const tile = (name) => html`<span class="tile">${glyph(name)}</span>`;

/**
 * A status as its icon and its word.
 * @type {(status: Status) => View}
 */
export const statusText = ({ health, word }) => html`<span class="status" data-health=${health}
  ><svg class="icon" viewBox="0 0 16 16" aria-hidden="true">${icon(health, 1, 8, 14)}</svg>${word}</span>`;
