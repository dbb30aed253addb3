// The confirmed writes of the tour's shops, as orders: the histories of the copies, and what is lost.

/** @import { Run, View } from "./types.js" */
import { experienceOf, longestWait, timeOfWrite, waitLength } from "./clients.mjs";
import { glyph, statusText } from "./icons.mjs";
import { frameAt } from "./recording.mjs";
import { clock, grouped } from "./text.mjs";
import { html } from "./ui.mjs";

/** Orders that are shown before the cut, and in each row after it. */
const [COMMON_MAX, BRANCH_MAX] = [3, 4];

/** @typedef {{ shop: string, by: string, at: number, number: number, isLost: boolean }} Order `number` is its place in its node's history. */

/** @type {(run: Run) => Run["clients"]} */
const shopsOf = (run) => run.clients.filter((it) => it.name && it.writes);

/** @type {(run: Run, time: number) => { common: Order[], later: Order[] }} The orders so far, before and since the first partition. */
function ordersOf(run, time) {
  const all = shopsOf(run).flatMap((client) => {
    const own = client.periods.flatMap((it) => (it.is !== "served" ? [] : Array.from({ length: it.saved[1] - it.saved[0] }, (_, at) =>
      ({ shop: client.name ?? "", by: it.by ?? "", at: timeOfWrite(it, it.saved[0] + at + 1) })))).filter((it) => it.at <= time);
    // What the present server lacks is the last that its predecessor has confirmed.
    const [former, { lost }] = [own.filter((it) => it.by !== own.at(-1)?.by), experienceOf(client, time)];
    return own.map((it) => ({ ...it, isLost: former.slice(former.length - lost).includes(it) }));
  }).sort((a, b) => a.at - b.at);
  const cut = run.frames.find((it) => it.wounds?.sides)?.at ?? Infinity;
  const numbered = all.map((it, place) => ({ ...it, number: all.slice(0, place + 1).filter((one) => one.at < cut || one.by === it.by).length }));
  return { common: numbered.filter((it) => it.at < cut), later: numbered.filter((it) => it.at >= cut) };
}

/** @type {(orders: Order[], kind: string, isEnd?: boolean) => View} Its first orders, or if `isEnd` its last. */
function row(orders, kind, isEnd) {
  const shown = isEnd ? orders.slice(-COMMON_MAX) : orders.slice(0, BRANCH_MAX);
  const more = orders.length > shown.length && html`<li class="soft">+${orders.length - shown.length}${
    orders.slice(BRANCH_MAX).some((it) => it.isLost) ? "" : " saved"}</li>`;
  return html`<ol class="orders">${isEnd && more}${shown.map(({ shop, at, number, isLost }) => html`
    <li class="order ${isLost ? "lost" : kind}"><span><b>#${number}</b> ${isLost ? "✕ lost" : clock(at)}</span><span class="shop">${shop}</span></li>`)}${!isEnd && more}</ol>`;
}

/** @type {(orders: { common: Order[], later: Order[] }) => View} */
function price({ common, later }) {
  const lost = later.filter((it) => it.isLost).length;
  return html`<p class="price">${statusText({ health: lost ? "bad" : "good", word: `${lost} of ${common.length + later.length} confirmed orders lost` })}</p>`;
}

/** @param {{ run: Run, time: number, hasPrice?: boolean }} props */
export function Histories({ run, time, hasPrice }) {
  const orders = ordersOf(run, time);
  const branches = grouped(orders.later, (it) => it.by);
  const [isSplit, isOver] = [branches.length > 1, orders.later.some((it) => it.isLost)];
  return html`<section class="histories" aria-label="Orders"><div class="stack">
    ${hasPrice ? price(orders) : html`<h2>${isSplit ? statusText({ health: "bad", word: "Split brain: two histories" }) : "Confirmed orders"}</h2>`}
    ${row(orders.common, "", true)}<small>${orders.later.length ? "Before the cut: in both copies" : "In both copies"}</small></div>
    <div class="branches ${isSplit ? "split" : ""}">${branches.map((own) => html`<div class="row"><b>${glyph("disk")} ${own[0].by}</b>
      ${row(own, isSplit && !isOver ? "unsure" : "good")}</div>`)}
      ${isSplit && !hasPrice && html`<small class="bad">The same numbers, and other orders.</small>`}</div></section>`;
}

/** @param {{ run: Run, time: number, title: string, about: string }} props How a run has ended for the shops. */
export function Ending({ run, time, title, about }) {
  const orders = ordersOf(run, time);
  const replicas = Object.values(run.snapshots[frameAt(run, time)].groups).find((it) => it?.replicas)?.replicas ?? {};
  const waits = shopsOf(run).filter(longestWait).map((it) => `${it.name} waited ${waitLength(longestWait(it))}`);
  return html`<section class="ending stack ${orders.later.some((it) => it.isLost) ? "has-lost" : ""}" aria-label=${title}>
    <h2>${title} <small>${about}</small></h2>
    <div class="row">${Object.entries(replicas).map(([node, state]) => html`<p class="copy">${glyph("disk")} <b>${node}</b> ${state.toLowerCase()}</p>`)}</div>
    <div class="row"><p>Both shops<small>before the cut</small></p>${row(orders.common, "good", true)}</div>
    ${shopsOf(run).map(({ name }) => html`<div class="row"><p>${name}<small>since the cut</small></p>${row(orders.later.filter((it) => it.shop === name), "good")}</div>`)}
    ${price(orders)}<p>${statusText({ health: "pending", word: `At the longest, ${waits.join(", and ") || "nobody waited"}.` })}</p></section>`;
}
