// The keys of the page, and the help that lists them.

import { undo } from "./actions.mjs";
import { openDialog } from "./dialogs.mjs";
import { statusText } from "./icons.mjs";
import { changeSpeed, go, goToTime, pause, step, toggle } from "./player.mjs";
import { data, state, update } from "./store.mjs";
import { stepTour } from "./tour.mjs";
import { find, html } from "./ui.mjs";

/** @typedef {Record<string, [label: string, does: string, run: () => unknown]>} Keys */

export function toggleProjector() {
  document.documentElement.classList.toggle("projector", !state.projector);
  update({ projector: !state.projector });
}

function toggleTheme() {
  const { style } = document.documentElement;
  const isDark = style.colorScheme ? style.colorScheme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  style.colorScheme = isDark ? "light" : "dark";
}

/** @type {Keys} A running lab does not have these. */
const TIME_KEYS = {
  " ": ["space", "play or stop", toggle],
  ArrowRight: ["→", "on to what matters next", () => (state.isTour ? stepTour(1) : step(1))],
  ArrowLeft: ["←", "back to what mattered last", () => (state.isTour ? stepTour(-1) : step(-1))],
  ">": [">", "one sentence on, details included", () => step(1, true)],
  "<": ["<", "one sentence back, details included", () => step(-1, true)],
  ".": [".", "one second on", () => goToTime(state.time + 1000)],
  ",": [",", "one second back", () => goToTime(state.time - 1000)],
  "+": ["+", "play faster", () => changeSpeed(1)],
  "-": ["-", "play slower", () => changeSpeed(-1)],
  Home: ["Home", "to the beginning", () => (pause(), go(0))],
  End: ["End", "to the end", () => (pause(), go(Infinity))],
  u: ["u", "undo the last action", undo],
  d: ["d", "to the first difference", () => find("[data-key=difference]")?.click()],
};

/** @type {Keys} */
const KEYS = {
  ...(data.live ? {} : TIME_KEYS),
  b: ["b", "to the first node; Enter opens the menu of any object", () => find("#lab .name")?.focus()],
  "/": ["/", "search the list", () => find("main [type=search]")?.focus()],
  p: ["p", "large, for a projector, where a remote control steps too", toggleProjector],
  t: ["t", "light or dark", toggleTheme],
  "?": ["?", "this help", showHelp],
};

/** @type {Record<string, string>} What a presenter's remote control sends. */
const REMOTE = { PageDown: "ArrowRight", PageUp: "ArrowLeft" };

const TERMS = {
  Node: "A server of the cluster: a box in the picture.",
  Role: "A program with its resources, in PowerShell a group. It stands in its owner node.",
  "Cluster Group": "The cluster's own name and address.",
  Heartbeat: "A dot on the cables, and a ✕ where it is missed. Those between neighbours are drawn.",
  Quorum: "More than half of all votes. Only nodes that have it may run roles.",
  Witness: "A disk, a file share or a cloud blob that has one more vote.",
  Client: "It asks the selected role for service, and shows what it gets.",
  Lanes: "Each client, node and role over time. A zigzag marks idle time that is skipped.",
};

/** @type {import("./types.js").Status[]} */
const LEGEND = [
  { health: "good", word: "up or online" },
  { health: "pending", word: "pending" },
  { health: "paused", word: "paused" },
  { health: "warning", word: "degraded or frozen" },
  { health: "bad", word: "down or failed" },
  { health: "offline", word: "offline or free" },
];

export function showHelp() {
  const legend = html`<div class="options">${LEGEND.map((it) =>
    html`<span>${statusText(it)}</span>`)}</div>`;
  const rows = [["Health", legend], ...Object.entries(TERMS),
    ...Object.values(KEYS).map(([key, does]) => [html`<kbd>${key}</kbd>`, does])];
  openDialog("Help", html`
    <table><tbody>${rows.map(([head, text]) => html`<tr><th scope="row">${head}</th><td>${text}</td></tr>`)}</tbody></table>
    <div class="options"><button onClick=${toggleTheme}>Light or dark</button></div>
    <p class="small">Drawn with Preact (MIT licence) and htm (Apache licence 2.0).</p>`);
}

/** @param {KeyboardEvent} event */
export function onKey(event) {
  const target = /** @type {Element} */ (event.target);
  const isTyped = target.closest("input, textarea, select, dialog") || event.defaultPrevented;
  const isPressed = event.key === " " && target.closest("button, a, summary");
  const key = KEYS[(state.projector && REMOTE[event.key]) || event.key];
  if (!key || (state.view && !"pt?".includes(event.key)) || isTyped || isPressed || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  key[2]();
}
