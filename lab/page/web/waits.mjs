// Why the client of the watched role waits, or has waited last.

/** @import { Experience, Reason } from "./clients.mjs" */
/** @import { Scene } from "./types.js" */
import { clientsOf, experienceOf, waitLength } from "./clients.mjs";
import { statusText } from "./icons.mjs";
import { grouped } from "./text.mjs";
import { html } from "./ui.mjs";

/** Milliseconds: a shorter part is not listed, and a client may ask so much later than a failover begins. */
const [PART_MIN, ASKS_EVERY] = [500, 1000];

/** @type {Record<string, string>} The phases of a failover, in their order. */
const PHASES = {
  detection: "The failure is not noticed yet.", regroup: "The nodes regroup.", quorum: "The votes are counted.",
  placement: "The role waits for a node.", arbitration: "Its disks are taken over.", "emulator-wait": "looksalive holds it back.",
  online: "Its resources start.",
};

/** @type {(scene: Scene, experience: Experience) => Reason[]} The phases of the role's failover, and then the client's own reasons. */
function partsOf({ run, role }, { reasons }) {
  const [start, end] = [reasons[0].from, reasons[reasons.length - 1].to];
  const failover = run.report?.failovers.find((it) => it.group === role?.name && Math.abs(it.at - start) <= 2 * ASKS_EVERY);
  let time = failover?.at ?? start;
  const phases = Object.entries(failover ? PHASES : {}).map(([name, why]) => ({ why, from: time, to: (time += failover?.phases[name] ?? 0) }));
  const own = reasons.filter((it) => !failover || it.to > time + ASKS_EVERY).map((it) => ({ ...it, from: Math.max(it.from, time) }));
  return [...phases, ...own].map((it) => ({ ...it, from: Math.max(it.from, start), to: Math.min(it.to, end) }))
    .filter((it) => it.to - it.from >= PART_MIN || (it.to === end && it.from < end));
}

/** @param {{ scene: Scene, time: number }} props */
export function Wait({ scene, time }) {
  const all = (scene.role ? clientsOf(scene, scene.role, time) : []).flatMap((it) => (it ? { name: it.name, ...experienceOf(it, time) } : []));
  const own = all.find((it) => it.period?.is === "waiting") ?? all.find((it) => it.waited);
  // A ticket gives no reasons.
  if (!own?.reasons.some((it) => it.why)) return undefined;
  const [isOver, parts] = [own.period?.is !== "waiting", partsOf(scene, own)];
  return html`<section id="wait" aria-labelledby="wait-title"><h2 id="wait-title">Why ${own.name ?? "the client"} ${isOver ? "waited" : "waits"}</h2>
    <dl>${grouped(parts, (it) => it.why).map((same) => html`<div><dt>${statusText({
      health: !isOver && same.includes(parts[parts.length - 1]) ? "pending" : "good", word: same[0].why || "No reason is known." })}</dt>
      <dd>${waitLength(same.reduce((sum, it) => sum + it.to - it.from, 0))}</dd></div>`)}
      <div><dt><b>${isOver ? "In all" : "So far"}</b></dt><dd><b>${waitLength(own.waited)}</b></dd></div></dl></section>`;
}
