// The start screen.

/** @import { Card, View } from "./types.js" */
import { openManager, openTicket } from "./administered.mjs";
import { auditSample, openAuditForm } from "./audit.mjs";
import { closeDialog, openDialog } from "./dialogs.mjs";
import { startEmpty } from "./editing.mjs";
import { notebook } from "./notebook.mjs";
import { openLab } from "./runs.mjs";
import { course, data } from "./store.mjs";
import { html, submitted } from "./ui.mjs";
import { explainSample, openLogsForm } from "./why.mjs";

/** Servers and disks as a classroom has them, of which one server forms the cluster. */
const createCluster = submitted(({ name, address }) => {
  closeDialog();
  openManager(name, JSON.stringify({
    lab: 6,
    name: "classroom",
    networks: { lan: { subnet: address.replace(/\d+$/, "0/24") } },
    nodes: { "SVR[1-4]": { networks: ["lan"] } },
    storage: { san: { kind: "iscsi", luns: { disk1: "5GiB", disk2: "5GiB", disk3: "5GiB" } } },
    cluster: { name, address, members: ["SVR1"] },
  }, null, 1));
});

const askForCluster = () => openDialog("Create a cluster", html`<form onSubmit=${createCluster}>
  <p>SVR1 forms it. Three more servers and three disks can then be added.</p>
  <label class="entry"><span>Name</span><input name="name" required defaultValue="CLUSTER1" /></label>
  <label class="entry"><span>Address</span><input name="address" required defaultValue="172.16.10.125" /></label>
  <div class="bar confirm"><pre class="code">New-Cluster NAME -Node SVR1 -StaticAddress ADDRESS -NoStorage</pre><button class="main">OK</button></div></form>`);

/** @type {(title: string, text: string, cards: Card[], open: (card: Card) => unknown) => View} */
const offer = (title, text, cards, open) => html`<section aria-label=${title}><h2>${title}</h2><p class="small">${text}</p>
  <ul>${cards.map((it) => html`<li><button class="link" data-lab=${it.name} onClick=${() => open(it)}>${it.title ?? it.name}</button>
    ${notebook.get(it.name)?.isSolved && html` <b class="good">✓ solved</b>`}</li>`)}</ul></section>`;

/** @type {(title: string, text: string, choices: Record<string, () => unknown>) => View} */
const tool = (title, text, choices) => html`<section aria-label=${title}><h2>${title}</h2><p class="small">${text}</p>
  <div class="options">${Object.entries(choices).map(([label, run]) => html`<button onClick=${() => run()}>${label}</button>`)}</div></section>`;

export const Start = () => html`<div id="start">
  ${offer("Lessons", "Predict what a cluster does, and watch it.", course, (it) => openLab(it.text))}
  ${offer("Tickets", "Find the cause and repair it. Any repair that works is right.", data.offers?.tickets ?? [], openTicket)}
  ${offer("Labs", "A healthy cluster to break, rewind and administer.", data.offers?.demos ?? [], (it) => openLab(it.text))}
  ${tool("Your own cluster", "Administer a new one, or design one.", { "Create a cluster": askForCluster, "Open the builder": startEmpty })}
  ${tool("Audit", "What would take a real cluster down?", { "Audit a sample": auditSample, "Audit yours": openAuditForm })}
  ${tool("Logs", "Why did a real cluster fail?", { "Explain a sample": explainSample, "Read yours": openLogsForm })}
</div>`;
