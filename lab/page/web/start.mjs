// The start screen.

/** @import { Card, Scene, View } from "./types.js" */
import { useEffect, useState } from "preact/hooks";
import { openManaged, openTicket } from "./administered.mjs";
import { auditSample, openAuditForm } from "./audit.mjs";
import { request } from "./backend.mjs";
import { clusters, deleteCluster, newCluster, savedCluster } from "./clusters.mjs";
import { closeDialog, openDialog } from "./dialogs.mjs";
import { startEmpty } from "./editing.mjs";
import { address as addressProblem } from "./fields.mjs";
import { glyph, statusText, tile } from "./icons.mjs";
import { layOut } from "./layout.mjs";
import { lastVisited } from "./link.mjs";
import { answersTo, notebook } from "./notebook.mjs";
import { Shell } from "./parts.mjs";
import { picture } from "./picture.mjs";
import { playFrom } from "./player.mjs";
import { replay } from "./recording.mjs";
import { openLab } from "./runs.mjs";
import { course, data, state } from "./store.mjs";
import { html, submitted, valueOf } from "./ui.mjs";
import { explainSample, openLogsForm } from "./why.mjs";

/** The entries that a shelf shows; its link has all. */
const SHOWN = 5;
/** The lab of "Watch a failover". */
const showcase = () => data.offers?.demos.find((it) => it.name === "two-node-disk-witness")?.text ?? "";

/** @typedef {"done" | "begun" | undefined} Stage */
/**
 * @typedef {object} Shelf
 * @property {string} icon
 * @property {string} lead
 * @property {() => Card[]} cards
 * @property {(card: Card) => unknown} open
 * @property {string} [done] the word for a card that is finished; absent if there is no progress
 * @property {(card: Card) => Stage} [stage]
 */

/** @type {Record<string, Shelf>} */
const SHELVES = {
  Lessons: {
    icon: "book", lead: "Predict what a cluster does, then watch it.", cards: () => course, open: (it) => openLab(it.text), done: "Done",
    stage: ({ name }) => (answersTo(name).length ? (answersTo(name).length >= (data.questions[name]?.length ?? 0) ? "done" : "begun") : undefined),
  },
  Tickets: {
    icon: "ticket", lead: "Find the cause. Any repair that works is right.", cards: () => data.offers?.tickets ?? [], open: openTicket, done: "Solved",
    stage: ({ name }) => (notebook.get(name)?.solution ? "done" : notebook.has(name) ? "begun" : undefined),
  },
  Labs: { icon: "lab", lead: "Healthy clusters to break, rewind and administer.", cards: () => data.offers?.demos ?? [], open: (it) => openLab(it.text) },
};

/** @type {(name: string, card: Card, at: number) => View} */
function item(name, card, at) {
  const { icon, open, done, stage } = SHELVES[name];
  const [reached, text] = [stage?.(card), `${name === "Tickets" ? `${at + 1}. ` : ""}${card.title ?? card.name}`];
  const answers = answersTo(card.name);
  const score = answers.length > 0 && `, ${answers.filter((it) => it.right).length} of ${answers.length} right`;
  return html`<li><button class="item ${reached ?? (stage ? "" : "long")}" data-lab=${card.name} title=${text} onClick=${() => (closeDialog(), open(card))}>
    ${reached === "done" ? statusText({ health: "good", word: "" }) : glyph(reached ? "move" : stage ? "ring" : icon)}<span>${text}</span>
    ${reached && html`<small class="end">${reached === "done" ? done : "In progress"}${score}</small>`}</button></li>`;
}

/** @param {string} name */
export const showShelf = (name) => openDialog(name, html`<ul>${SHELVES[name].cards().map((it, at) => item(name, it, at))}</ul>`);

/** @type {(name: string) => View} */
function shelf(name) {
  const { icon, lead, cards, done, stage } = SHELVES[name];
  const all = cards();
  const count = all.filter((it) => stage?.(it) === "done").length;
  const first = Math.max(0, Math.min(all.findIndex((it) => stage?.(it) !== "done") - 3, all.length - SHOWN));
  return html`<section class="card stack" aria-label=${name}><div class="row">${glyph(icon, "accent")}<h2>${name}</h2>
    ${done && html`<small class="row end">${count} of ${all.length} ${done.toLowerCase()}<progress max=${all.length} value=${count} aria-hidden="true" /></small>`}</div>
    <p class="soft">${lead}</p><ul>${all.map((it, at) => item(name, it, at)).slice(first, first + SHOWN)}</ul>
    <button class="link bottom" onClick=${() => showShelf(name)}>All ${all.length} ${name.toLowerCase()}${glyph("right")}</button></section>`;
}

/** @type {(icon: string, title: string, text: string, choices: Record<string, () => unknown>) => View} */
const tool = (icon, title, text, choices) => html`<section class="card tool row" aria-label=${title}>${tile(icon)}<div><h2>${title}</h2>
  <p class="soft">${text}</p><div class="options">${Object.entries(choices).map(([label, run]) =>
    html`<button class="link" onClick=${() => run()}>${label}</button>`)}</div></div></section>`;

function NewCluster() {
  const free = [...Array(clusters.size + 1).keys()].map((it) => `CLUSTER${it + 1}`).find((it) => !clusters.has(it)) ?? "";
  const [[typedName, setName], [typedAddress, setAddress]] = [useState(free), useState("172.16.10.125")];
  const [name, address] = [typedName.trim(), typedAddress.trim()];
  const problem = (!/^[A-Za-z\d][A-Za-z\d-]{0,14}$/.test(name) && "Name: enter at most 15 letters, digits and hyphens.") ||
    (clusters.has(name) && `You have a cluster ${name} already.`) || (addressProblem(address) && `Address: ${addressProblem(address)}.`);
  return html`<form class="stack" onSubmit=${submitted(() => !problem && (closeDialog(), openManaged(newCluster(name, address))))}>
    <p>SVR1 forms it. Three more servers and three disks can then be added.</p>
    <label class="field">Name<input name="name" value=${typedName} onInput=${(/** @type {Event} */ event) => setName(valueOf(event))} /></label>
    <label class="field">Address<input name="address" value=${typedAddress} onInput=${(/** @type {Event} */ event) => setAddress(valueOf(event))} /></label>
    <${Shell} title="OK will run" text="New-Cluster ${name} -Node SVR1 -StaticAddress ${address} -NoStorage" />
    <div class="row"><p class="bad" role="status">${problem}</p><button class="main end" disabled=${Boolean(problem)}>OK</button></div></form>`;
}

/** @param {string} name */
const askToDelete = (name) => openDialog(`Delete ${name}`, html`<p>The cluster and all your actions on it will be gone.</p>
  <form method="dialog" class="options"><button class="main" onClick=${() => deleteCluster(name)}>Delete</button><button>Cancel</button></form>`);

const showClusters = () => openDialog("Your clusters", html`<ul>${[...clusters].map(([name, { history }]) => html`<li class="row">
  <button class="item" data-cluster=${name} onClick=${() => (closeDialog(), openManaged(/** @type {any} */ (savedCluster(name))))}>
    ${glyph("cluster")}<span>${name}</span><small class="end">${history.length} action${history.length !== 1 && "s"}</small></button>
  <button aria-label="Delete ${name}" onClick=${() => askToDelete(name)}>Delete</button></li>`)}</ul>`);

/** @type {Promise<Scene | undefined> | undefined} The showcase while its role fails over. */
let failover;

function HeroPicture() {
  const [scene, setScene] = useState(/** @type {Scene | undefined} */ (undefined));
  useEffect(() => {
    failover ??= request("play", { lab: showcase(), acts: [], until: 0 }).then((recording) => {
      if ("error" in recording) return undefined;
      const run = replay(recording);
      const roles = run.topology.groups.filter((it) => !it.core);
      const now = run.snapshots.findLast((it) => it.faults.length && roles.some(({ name }) => it.groups[name]?.state === "Pending"));
      return now && { run, now };
    });
    failover.then(setScene);
  }, []);
  const layout = scene && layOut(scene.run, 520, false);
  return html`<div inert>${scene && layout && html`<svg viewBox="0 0 ${layout.width} ${layout.lost.y}">${picture(scene, layout)}</svg>`}</div>`;
}

async function watchFailover() {
  await openLab(showcase());
  if (!state.view) playFrom(state.time);
}

function Resume() {
  const last = lastVisited();
  return last && html`<section class="card resume row" aria-label="Continue">${tile(last.icon)}
    <div><small>Continue where you were</small><h2>${last.title}</h2></div><span class="soft end">${last.actions > 0 &&
      `${last.actions} action${last.actions > 1 ? "s" : ""} so far`}</span><a class="button accent" href="#${last.hash}">Continue${glyph("move")}</a></section>`;
}

export const Start = () => html`<main id="start">
  <div class="hero dark"><div><h1>A Windows failover cluster you can break.</h1>
    <p class="soft">Simulated ${data.api ? "on this computer" : "in your browser"}. Pull the plug, watch, rewind and repair.</p>
    <div class="row"><button class="main" onClick=${watchFailover}>${glyph("start")}Watch a failover</button>
      <span class="soft">One minute. Nothing to set up.</span></div></div><${HeroPicture} /></div>
  <${Resume} />
  <div class="shelves">${Object.keys(SHELVES).map(shelf)}
    ${tool("shield", "Audit", "What would take your real cluster down?", { "Audit yours": openAuditForm, "Audit a sample": auditSample })}
    ${tool("log", "Logs", "Why did it fail? What you paste stays here.", { "Read yours": openLogsForm, "Explain a sample": explainSample })}
    ${tool("cluster", "Your own cluster", "Administer a new one, or design one.", {
      "Create a cluster": () => openDialog("Create a cluster", html`<${NewCluster} />`),
      ...(clusters.size > 0 && { [`Yours (${clusters.size})`]: showClusters }),
      "Open the builder": startEmpty,
    })}</div>
</main>`;
