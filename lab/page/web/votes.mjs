// The votes of each partition: who has one, how many are needed, and whether the count still holds.

/** @import { Count, Run, Snapshot } from "./types.js" */
import { canAct } from "./backend.mjs";
import { islandsOf } from "./clients.mjs";
import { QUORUM } from "./commands.mjs";
import { entryButton } from "./list.mjs";
import { goneFrom, partitionOf, witnessHolder } from "./recording.mjs";
import { clock, grouped, listed } from "./text.mjs";
import { html } from "./ui.mjs";

/** More voters than this are shown by their kind, not one by one. */
const COINS_MAX = 7;
/** Further partitions get one line. */
const SIDES_MAX = 4;

/**
 * Nodes that count alike. `gone` are in their count and out of their reach; `is` is the outcome.
 * @typedef {Count & { names: string[], gone: string[], is: keyof typeof OUTCOMES }} Side
 */

/** @type {Record<string, string>} */
const COINS = { here: "Its vote is counted", doubt: "Its vote is in doubt", away: "Its vote is missing", none: "It has no vote" };

const OUTCOMES = {
  held: ["good", "✓ quorum"],
  forced: ["unsure", "⚠ forced quorum"],
  outdated: ["unsure", "the last count, now in doubt"],
  asking: ["unsure", "… the witness is asked"],
  none: ["bad", "✕ no quorum, nothing may run"],
  stopped: ["bad", "✕ no quorum, the cluster service has stopped"],
};

/** @type {(now: Snapshot, name: string) => Side | undefined} */
function countOf(now, name) {
  const { life, votes, view, voters, quorum, forced, failed_count: failed } = now.nodes[name] ?? {};
  if (failed) return { ...failed, names: [name], gone: [], is: "stopped" };
  if (life !== "running") return undefined;
  const [have, gone] = [voters.filter((it) => view.includes(it)).length, goneFrom(now, name)];
  if (quorum === "asking") {
    // Whoever held the witness may be gone, so its vote is open again.
    const open = { have, total: voters.length, needed: Math.floor(voters.length / 2) + 1 };
    return { names: [name], votes: open, view, voters, gone, is: "asking" };
  }
  if (!votes) return undefined;
  const isWitnessGone = now.dead[now.cluster.witness?.name ?? ""] || gone.includes(witnessHolder(now) ?? "");
  const side = { names: [name], votes, view, voters, gone: votes.have > have && isWitnessGone ? [...gone, "witness"] : gone };
  if (quorum !== "held") return { ...side, is: votes.have < votes.needed ? "none" : "outdated" };
  return { ...side, is: forced ? "forced" : side.gone.length ? "outdated" : "held" };
}

/** @type {(run: Run, now: Snapshot) => Side[]} In the order of the islands, or else the largest first. */
function sidesOf(run, now) {
  const counts = now.cluster.members.map((it) => countOf(now, it)).filter((it) => it !== undefined);
  const islands = islandsOf({ run, now }) ?? [];
  const place = (/** @type {Side} */ { names }) => islands.findIndex((it) => it.includes(names[0])) >>> 0;
  const key = (/** @type {Side} */ { names: [name], view, votes, is, gone }) =>
    JSON.stringify([partitionOf(now, name), islands.find((it) => it.includes(name)), view.length ? view : name, votes, is, gone]);
  const merged = grouped(counts, key).map((all) => ({ ...all[0], names: all.flatMap((it) => it.names) }));
  return merged.sort((a, b) => place(a) - place(b) || b.names.length - a.names.length);
}

/** @param {{ now: Snapshot, side: Side, isSplit: boolean }} props In a partition its own votes come first, and a bar marks the majority. */
function Coins({ now, side: { votes, voters, view, gone, is }, isSplit }) {
  const hasWitness = votes.have > voters.filter((it) => view.includes(it)).length;
  /** @type {(name: string) => string[]} Its class and its text. */
  const coin = (name) => {
    if (!voters.includes(name)) return ["none", "0"];
    if (gone.includes(name)) return ["doubt", "?"];
    if (name === "witness" ? hasWitness : view.includes(name)) return ["here", "1"];
    return name === "witness" && is === "asking" ? ["doubt", "…"] : ["away", "✕"];
  };
  const all = [...now.cluster.members, ...(now.cluster.witness ? ["witness"] : [])];
  const [isNamed, order] = [all.length <= COINS_MAX, (/** @type {string[]} */ [name]) => Object.keys(COINS).indexOf(coin(name)[0])];
  const alike = grouped(all, (it) => (isNamed || it === "witness" ? it : coin(it)[0])).sort((a, b) => (isSplit ? order(a) - order(b) : 0));
  return html`<ul class="coins">${alike.map((names, at) => html`
    <li class="coin ${coin(names[0])[0]} ${isSplit && isNamed && at + 1 === votes.needed ? "majority" : ""}" title=${COINS[coin(names[0])[0]]}>
      <b>${coin(names[0])[1].replace("1", `${names.length}`)}</b> ${listed(names)}</li>`)}</ul>`;
}

/** @type {(run: Run, frame: number, side: Side) => string[]} */
function remarks(run, frame, { names, gone, voters }) {
  const lastVote = (/** @type {string} */ name) =>
    run.snapshots.findLastIndex((it, at) => at < frame && it.nodes[names[0]]?.voters.includes(name));
  const without = run.snapshots[frame].cluster.members.filter((it) => !voters.includes(it))
    .map((name) => ({ name, at: lastVote(name) })).filter((it) => it.at >= 0)
    .map(({ name, at }) => ({ name, since: clock(run.frames[at + 1].at) }));
  const counts = names.length > 1 ? "count" : "counts";
  return [
    ...(gone.length ? [`${listed(names)} still ${counts} on ${listed(gone)}, now out of reach.`] : []),
    ...grouped(without, (it) => it.since).slice(0, 3).map((all) =>
      `No vote since ${all[0].since}: ${listed(all.map((it) => it.name))}.`),
  ];
}

/** @param {{ side: Side }} props */
const Tally = ({ side: { votes, is } }) => html`<p class="tally">
  <b class=${OUTCOMES[is][0]}>${votes.have} of ${votes.total} votes</b>, ${votes.needed} needed: <span>${OUTCOMES[is][1]}</span></p>`;

/** @param {{ run: Run, frame: number, hasLink?: boolean }} props */
export function Votes({ run, frame, hasLink }) {
  const now = run.snapshots[frame];
  const [sides, isSplit] = [sidesOf(run, now), Boolean(islandsOf({ run, now }))];
  const rest = grouped(sides.slice(SIDES_MAX), (it) => JSON.stringify([it.votes, it.is]))
    .map((all) => ({ ...all[0], names: all.flatMap((it) => it.names) }));
  return html`<section id="votes" class=${isSplit ? "split" : ""} aria-labelledby="votes-title" tabindex="0"><h2 id="votes-title">Votes</h2>
    ${sides.slice(0, SIDES_MAX).map((side) => html`<div class="side" data-nodes=${side.names.join(" ")}>
      ${sides.length > 1 && html`<h3>Counted by ${listed(side.names)}</h3>`}
      <${Coins} now=${now} side=${side} isSplit=${isSplit} /><${Tally} side=${side} />
      ${remarks(run, frame, side).map((it) => html`<p class="belief">${it}</p>`)}
    </div>`)}
    ${rest.map((side) => html`<div class="side" data-nodes=${side.names.join(" ")}>
      <h3>Counted by ${listed(side.names)}</h3><${Tally} side=${side} /></div>`)}
    ${!sides.length && html`<p>No node is in a cluster, so nobody counts votes.</p>`}
    ${hasLink && canAct && entryButton(QUORUM, "link bottom")}
  </section>`;
}
