// What is shown, as an item of the store, and the way back from an item to its view.

/** @import { Card, Item, Place, State } from "./types.js" */
import { FORMED, isDone } from "./acts.mjs";
import { canSimulate } from "./backend.mjs";
import { editLab, openBuilder } from "./editing.mjs";
import { allItems, deleteItem, items, loadItems, saveItem, versionsOf } from "./items.mjs";
import { openLesson, openTask } from "./lesson.mjs";
import { recordTask } from "./notebook.mjs";
import { openLab } from "./runs.mjs";
import { data, state, update } from "./store.mjs";

/** Milliseconds after which to look again whether the page is still busy. */
const BUSY_PAUSE = 100;
/** A ticket varies with its seed. */
const SEEDS = 600;

/** @type {(name: string) => Card | undefined} */
export const ticketNamed = (name) => [...(data.ticket ? [data.labs[0]] : []), ...data.offers?.tickets ?? []].find((it) => it.name === name);

/** The text in the editor, which outlasts the builder unless the lab has changed. */
export function typedText() {
  const { draft, request: { lab }, work } = state;
  const saved = items.get(work.id);
  return draft?.lab ?? (saved?.lab === lab ? saved.text : undefined) ?? lab;
}

/** Stores what the reader has made of the open lab. Whatever changes that calls this. */
export function keep() {
  const { work: { id, cluster, original }, request: { lab, acts, deed }, run, teach } = state;
  if (!canSimulate) return;
  if (teach) recordTask(openTask() && deed);
  const [text, { name = "", title } = {}] = [typedText(), run?.lab];
  const common = { name, title: title ?? undefined, lab: run && lab, seed: run?.seed, acts, deed };
  if (run?.ticket) saveItem(id, { ...common, kind: "ticket", lab: data.offers?.tickets.some((it) => it.text === lab) ? undefined : lab });
  else if (cluster) saveItem(id, { ...common, kind: "cluster", name: cluster, title: undefined });
  else if (text !== original) saveItem(id, { ...common, kind: "draft", text });
  else if (acts.some((it) => isDone(it) && !it.offer)) saveItem(id, { ...common, kind: "lab", text: undefined });
  else deleteItem(id);
}

/** @type {(item: Item) => string | undefined} The lab file, unless this page lacks that lesson or ticket. */
export function labOf({ kind, name, lab, text }) {
  if (kind === "lesson") return data.labs.find((it) => it.name === name)?.text;
  return (kind === "ticket" ? ticketNamed(name)?.text : undefined) ?? lab ?? text;
}

/** @type {(item: Item, place?: Place, changes?: Partial<State>) => Promise<unknown>} */
export async function openItem(item, place = {}, changes = {}) {
  const [{ id, kind, name, seed, acts, deed }, lab] = [item, labOf(item)];
  if (lab === undefined) return update({ note: `This page does not have the lab ${name}.` });
  // A lesson goes on with the answers that were changed last.
  if (kind === "lesson") return saveItem(id, {}), openLesson(lab);
  const work = { id, cluster: kind === "cluster" ? name : undefined, original: kind === "draft" ? undefined : lab };
  if (kind === "draft" && item.lab === undefined) return editLab(lab, { work, undo: [] });
  const isOpen = await openLab(lab, { ...place, seed, acts, deed, teach: false }, { work, ...changes });
  return isOpen && (place.build ?? kind === "draft") && openBuilder();
}

/** @param {Card} card Opens a ticket where the student has left it, or with a new seed. */
export async function openTicket({ name, text }) {
  const [own] = versionsOf("ticket", name);
  if (own) await openItem(own);
  else if (await openLab(text, { acts: [FORMED], seed: `${1 + Math.floor(Math.random() * SEEDS)}` })) keep();
}

/** @type {(card: Card) => Item | undefined} */
export const workOn = ({ text }) => allItems().find((it) => it.kind === "lab" && it.lab === text);

/** @type {(card: Card, isLesson?: boolean) => Promise<unknown>} Opens a lab where the reader has left it. */
export function openCard(card, isLesson) {
  const own = !data.questions[card.name]?.length && workOn(card);
  return own ? openItem(own) : isLesson ? openLesson(card.text) : openLab(card.text, { teach: false });
}

/**
 * Opens servers and disks as a classroom has them, of which one server forms the cluster.
 * @type {(name: string, address: string) => Promise<void>}
 */
export async function createCluster(name, address) {
  const lab = JSON.stringify({
    lab: 6,
    name: "classroom",
    networks: { lan: { subnet: address.replace(/\d+$/, "0/24") } },
    nodes: { "SVR[1-4]": { networks: ["lan"] } },
    storage: { san: { kind: "iscsi", luns: { disk1: "5GiB", disk2: "5GiB", disk3: "5GiB" } } },
    cluster: { name, address, members: ["SVR1"] },
  }, null, 1);
  if (!await openLab(lab, { acts: [FORMED], seed: "1" })) return;
  update({ work: { ...state.work, cluster: name } });
  keep();
}

/** Takes over what another tab has stored of the open item. The next action here would overwrite it. */
export async function followOtherTab() {
  loadItems();
  update();
  const { work, request, draft, view, list, selected } = state;
  const saved = items.get(work.id);
  const isSame = JSON.stringify(saved?.acts) === JSON.stringify(request.acts) && (saved?.text ?? request.lab) === typedText();
  if (!saved || view || isSame) return;
  if (state.busy) return void setTimeout(followOtherTab, BUSY_PAUSE);
  await openItem(saved, { build: Boolean(draft) }, { audit: state.audit });
  update({ list, selected, menu: undefined, note: "Another tab has changed this cluster." });
}
