// The start screen.

/** @import { Card, View } from "./types.js" */
import { useState } from "preact/hooks";
import { auditSample, openAuditForm } from "./audit.mjs";
import { leadingRole } from "./clients.mjs";
import { closeDialog, openDialog } from "./dialogs.mjs";
import { startEmpty } from "./editing.mjs";
import { address as addressProblem } from "./fields.mjs";
import { glyph, statusText, tile } from "./icons.mjs";
import { hasContent, items, versionsOf } from "./items.mjs";
import { createCluster, openCard, openItem, openTicket, workOn } from "./keeping.mjs";
import { layOut } from "./layout.mjs";
import { lastVisited } from "./link.mjs";
import { answersTo, ticketProgress } from "./notebook.mjs";
import { Shell } from "./parts.mjs";
import { picture } from "./picture.mjs";
import { playFrom } from "./player.mjs";
import { openLab } from "./runs.mjs";
import { course, data, state } from "./store.mjs";
import { plural } from "./text.mjs";
import { TourCard, useRun } from "./tour.mjs";
import { html, submitted, valueOf } from "./ui.mjs";
import { explainSample, openLogsForm } from "./why.mjs";
import { listedItems, workRow } from "./work.mjs";

/** The lab of "Watch a failover". */
const showcase = () => data.offers?.demos.find((it) => it.name === "two-node-disk-witness")?.text ?? "";

/** @type {Record<string, Record<string, string>>} The labs on the start screen, in groups, with short titles. */
const FEATURED = {
  "Small clusters": { "two-node-disk-witness": "Two nodes and a disk witness", "three-node-majority": "Three nodes, no witness", "two-networks": "Two networks" },
  Workloads: { "file-server": "A file server", "availability-group": "A SQL Server availability group", "virtual-machines": "Hyper-V hosts and guests" },
  "Sites and scale": { "two-site-stretch": "Two sites, a witness at a third", "storage-spaces-direct": "Storage Spaces Direct", "sixteen-nodes": "Sixteen nodes" },
};

/** @typedef {"done" | "begun" | undefined} Stage */
/**
 * @typedef {object} Shelf
 * @property {string} icon
 * @property {string} lead
 * @property {() => Card[]} cards
 * @property {(card: Card) => unknown} open
 * @property {string} [done] the word for a card that is finished; absent if none can be
 * @property {(card: Card) => Stage} stage
 */

/** @type {Record<string, Shelf>} */
const SHELVES = {
  Lessons: {
    icon: "book", lead: "Predict what a cluster does, then watch it.", cards: () => course, open: (it) => openCard(it, true), done: "Done",
    stage: ({ name }) => (answersTo(name).length ? (answersTo(name).length >= (data.questions[name]?.length ?? 0) ? "done" : "begun") : undefined),
  },
  Tickets: {
    icon: "ticket", lead: "Find the cause. Any repair that works is right.", cards: () => data.offers?.tickets ?? [], open: openTicket, done: "Solved",
    stage: ({ name }) => (ticketProgress(name)?.solution ? "done" : versionsOf("ticket", name).some(hasContent) ? "begun" : undefined),
  },
  Labs: {
    icon: "lab", lead: "Healthy clusters to break, rewind and administer.", cards: () => data.offers?.demos ?? [], open: (it) => openCard(it),
    stage: (it) => workOn(it) && "begun",
  },
};

/** @type {(name: string, card: Card, at: number, title?: string) => View} */
function item(name, card, at, title = card.title ?? card.name) {
  const { icon, open, done, stage } = SHELVES[name];
  const [reached, answers] = [stage(card), answersTo(card.name)];
  const words = reached === "done" ? answers.length ? `${answers.filter((it) => it.right).length} of ${answers.length} right` : done : "Continue";
  return html`<li><button class="item ${reached ?? ""}" data-lab=${card.name} onClick=${() => (closeDialog(), open(card))}>
    ${reached === "done" ? statusText({ health: "good", word: "" }) : glyph(reached ? "start" : done ? "ring" : icon)}
    <span>${name === "Tickets" && `${at + 1}. `}${title}</span>${reached && html`<small class="end">${words}</small>`}</button></li>`;
}

/** @type {(heading: string, rows: View[]) => View} */
const group = (heading, rows) => html`<h3>${heading}</h3><ul>${rows}</ul>`;

/** @type {(isShort: boolean) => View} */
const featured = (isShort) => Object.entries(FEATURED).map(([heading, titles]) => group(heading, Object.entries(titles).flatMap(([name, title]) =>
  SHELVES.Labs.cards().filter((it) => it.name === name).map((it) => item("Labs", it, 0, isShort ? title : undefined)))));

/** @param {string} name */
export function showShelf(name) {
  const others = SHELVES[name].cards().filter((card) => name !== "Labs" || !Object.values(FEATURED).some((it) => card.name in it));
  const rows = others.map((it, at) => item(name, it, at));
  openDialog(name, name === "Labs" ? [featured(false), group("Particular rules and faults", rows)] : html`<ul>${rows}</ul>`);
}

/** @type {(name: string) => View} */
function shelf(name) {
  const { icon, lead, cards, done, stage } = SHELVES[name];
  const all = cards();
  const count = done && all.filter((it) => stage(it) === "done").length;
  return html`<section class="card stack" aria-label=${name}><div class="row">${glyph(icon, "accent")}<h2>${name}</h2>
    ${done && html`<small class="row end">${count} of ${all.length} ${done.toLowerCase()}<progress max=${all.length} value=${count} aria-hidden="true" /></small>`}</div>
    <p class="soft">${lead}</p>${done ? html`<ul>${all.map((it, at) => item(name, it, at))}</ul>` : html`${featured(true)}
      <button class="link bottom" onClick=${() => showShelf(name)}>All ${all.length} labs${glyph("right")}</button>`}</section>`;
}

/** @type {(icon: string, title: string, text: string, choices: Record<string, () => unknown>) => View} */
const tool = (icon, title, text, choices) => html`<section class="card tool row" aria-label=${title}>${tile(icon)}<div><h2>${title}</h2>
  <p class="soft">${text}</p><div class="options">${Object.entries(choices).map(([label, run]) =>
    html`<button class="link" onClick=${() => run()}>${label}</button>`)}</div></div></section>`;

function NewCluster() {
  const isTaken = (/** @type {string} */ it) => versionsOf("cluster", it).length > 0;
  const free = [...Array(items.size + 1).keys()].map((it) => `CLUSTER${it + 1}`).find((it) => !isTaken(it)) ?? "";
  const [[typedName, setName], [typedAddress, setAddress]] = [useState(free), useState("172.16.10.125")];
  const [name, address] = [typedName.trim(), typedAddress.trim()];
  const problem = (!/^[A-Za-z\d][A-Za-z\d-]{0,14}$/.test(name) && "Name: enter at most 15 letters, digits and hyphens.") ||
    (isTaken(name) && `You have a cluster ${name} already.`) || (addressProblem(address) && `Address: ${addressProblem(address)}.`);
  return html`<form class="stack" onSubmit=${submitted(() => !problem && (closeDialog(), createCluster(name, address)))}>
    <p>SVR1 forms it. Three more servers and three disks can then be added.</p>
    <label class="field">Name<input name="name" value=${typedName} onInput=${(/** @type {Event} */ event) => setName(valueOf(event))} /></label>
    <label class="field">Address<input name="address" value=${typedAddress} onInput=${(/** @type {Event} */ event) => setAddress(valueOf(event))} /></label>
    <${Shell} title="OK will run" text="New-Cluster ${name} -Node SVR1 -StaticAddress ${address} -NoStorage" />
    <div class="row"><p class="bad" role="status">${problem}</p><button class="main end" disabled=${Boolean(problem)}>OK</button></div></form>`;
}

/** The showcase while its role fails over. */
function HeroPicture() {
  const run = useRun({ lab: showcase(), acts: [] });
  const isMoving = (/** @type {import("./types.js").Snapshot} */ { faults, groups }) =>
    faults.length && run?.topology.groups.some((it) => !it.core && groups[it.name]?.state === "Pending");
  const frame = run?.snapshots.findLastIndex(isMoving) ?? -1;
  if (!run || frame < 0) return html`<div />`;
  const now = run.snapshots[frame];
  const scene = { run, now, role: leadingRole({ run, now }) };
  const layout = layOut(scene, 560, { hasSummary: false, isBare: true });
  return html`<div inert><svg viewBox="0 0 ${layout.width} ${layout.height}">${picture(scene, layout, run.frames[frame].at)}</svg></div>`;
}

async function watchFailover() {
  await openLab(showcase());
  if (!state.view) playFrom(state.time);
}

function Resume() {
  const last = lastVisited();
  const own = items.get(last?.work ?? "");
  return last && html`<section class="card resume row" aria-label="Continue">${tile(last.icon)}
    <div><small>Continue where you were</small><h2>${last.title}</h2></div><span class="soft end">${last.actions > 0 && own && `${plural(last.actions, "action")} so far`}</span>
    <button class="accent" onClick=${() => (own ? openItem(own) : (location.hash = last.hash))}>Continue${glyph("move")}</button></section>`;
}

function YourWork() {
  const all = listedItems();
  return all.length > 0 && html`<section id="work" class="card stack" aria-labelledby="work-title"><h2 id="work-title">Your work</h2><ul>${all.map(workRow)}</ul></section>`;
}

export const Start = () => html`<main id="start">
  <div class="hero dark"><div><h1>A Windows failover cluster you can break.</h1>
    <p class="soft">Simulated ${data.api ? "on this computer" : "in your browser"}. Pull the plug, watch, rewind and repair.</p>
    <div class="row"><button class="main" onClick=${watchFailover}>${glyph("start")}Watch a failover</button>
      <span class="soft">One minute. Nothing to set up.</span></div></div><${HeroPicture} /></div>
  <${Resume} />
  <div class="shelves"><${TourCard} />${Object.keys(SHELVES).map(shelf)}</div><${YourWork} />
  <div class="tools">
    ${tool("shield", "Audit", "What would take your real cluster down?", { "Audit yours": openAuditForm, "Audit a sample": auditSample })}
    ${tool("log", "Logs", "Why did it fail? What you paste stays here.", { "Read yours": openLogsForm, "Explain a sample": explainSample })}
    ${tool("cluster", "Your own cluster", "Administer a new one, or design one.", {
      "Create a cluster": () => openDialog("Create a cluster", html`<${NewCluster} />`),
      "Open the builder": startEmpty,
    })}</div>
</main>`;
