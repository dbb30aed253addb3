// The address of the page. It names a view, a ticket or an own cluster, or holds lab, seed, actions
// and moment for whoever gets it. After a `/` comes the list that is shown.

/** @import { Card, Item, Place, Run, State } from "./types.js" */
import { canSimulate } from "./backend.mjs";
import { openBuilder, startEmpty } from "./editing.mjs";
import { shelfName, title } from "./header.mjs";
import { actionsDone } from "./history.mjs";
import { allItems, items, versionsOf } from "./items.mjs";
import { labOf, openCard, openItem, openTicket, ticketNamed } from "./keeping.mjs";
import { openLesson } from "./lesson.mjs";
import { openLive } from "./live.mjs";
import { packedPlace, unpackedPlace } from "./places.mjs";
import { pause } from "./player.mjs";
import { openLab } from "./runs.mjs";
import { store, stored } from "./storage.mjs";
import { data, state, subscribe, update } from "./store.mjs";
import { openTour } from "./tour.mjs";
import { showList } from "./tree.mjs";

/** Milliseconds without a change after which the address is brought up to date. */
const LINK_DELAY = 300;
const OWN = "cluster=";

/** @type {() => string | undefined} The address of what has a name, and so needs no more. */
function namedAddress() {
  const { view, work, run, draft, isTour } = state;
  if (view) return view;
  if (data.live) return "live";
  if (isTour) return "tour";
  if (work.cluster) return OWN + encodeURIComponent(work.cluster);
  if (run?.ticket && ticketNamed(run.lab.name)) return run.lab.name;
  return draft && !run ? "build" : undefined;
}

/** What is open. The browser's Back goes from one of these to the one before. */
const currentPage = () => state.view ?? (data.live ? "live" : state.work.id || undefined);

/** @type {() => { hash: string, work?: string, title: string, icon: string, actions: number } | undefined} */
export const lastVisited = () => stored("last");

/** Identifies the entries of the browser's history that show lists of what is open now. */
let visit = Math.random();

/**
 * Shows another list, as a step that Back returns from.
 * @param {string} list
 */
export async function visitList(list) {
  if (list === state.list) return;
  history.replaceState({ ...history.state, visit }, "", `#${location.hash.slice(1).split("/")[0]}/${state.list}`);
  history.pushState(history.state, "", location.hash);
  showList(list);
  await currentLink();
}

/** @type {(run: Run) => Promise<string>} The link that shows the present moment in any browser. */
export const linkToMoment = async (run) => `${location.href.split("#")[0]}#${await packedPlace(run)}/${state.list}`;

/** Brings the address up to date, and returns it. */
export async function currentLink() {
  const [{ run, view, list, audit, assumed, explained, work }, page] = [state, currentPage()];
  const place = namedAddress() ?? (run && await packedPlace(run));
  if (!place || page !== currentPage()) return location.href;
  const hash = view || !run ? place : `${place}/${list}`;
  // Browsers limit how often a page may change its address, and a running lab changes all the time.
  if (data.live && location.hash === `#${hash}`) return location.href;
  // What was found in the reader's files is too large for an address, and too private.
  history.replaceState({ visit, ...(view === "why" ? { explained } : !view && { audit, assumed, work: work.id }) }, "", `#${hash}`);
  if (!view && !audit && data.offers) {
    const icon = { Tickets: "ticket", Lessons: "book", Labs: "lab", Tour: "fork" }[shelfName() ?? "Labs"];
    store("last", { hash, work: work.id, title: title(), icon, actions: actionsDone().length });
  }
  return location.href;
}

/** @type {(place: Place & { lab: string }, own: Item | undefined, changes: Partial<State>) => Promise<unknown>} */
async function openPlace(place, own, changes) {
  const { lab, seed, acts, build } = place;
  const isShown = (/** @type {Item} */ it) =>
    it.kind !== "lesson" && labOf(it) === lab && it.seed === seed && JSON.stringify(it.acts) === JSON.stringify(acts);
  // An entry of the browser's history may be older than its item, which the next action would overwrite.
  const item = own ?? allItems().find(isShown);
  if (item) return openItem(item, isShown(item) ? place : {}, changes);
  if (place.teach && place.deed && history.state) return openLesson(lab);
  return await openLab(lab, place, changes) && build && canSimulate && openBuilder();
}

/** Opens the lab of the page, or else its start screen. */
async function openFirst() {
  const first = data.film?.lab ?? data.labs.find((it) => it.name === data.open);
  if (data.ticket) await openTicket(data.labs[0]);
  else await (first ? openLesson(first.text) : update({ view: "start" }));
}

/** @type {(address: string) => Promise<unknown>} Opens what an address names, or returns why not as a text. */
async function openAddress(address) {
  const { audit, assumed, explained, work } = history.state ?? {};
  const [own, named, ticket] = [items.get(work), (/** @type {Card} */ it) => it.name === address, ticketNamed(address)];
  const lab = data.labs.find(named) ?? data.offers?.demos.find(named);
  if (data.live) return openLive();
  if (!address) return own ? openItem(own) : openFirst();
  if (address === "start" && data.offers) return update({ view: "start" });
  if (address === "tour" && data.offers) return openTour();
  if ((address === "audit" || address === "why") && canSimulate) return update({ view: address, explained });
  if (address === "build" && canSimulate) return own ? openItem(own) : startEmpty();
  if (ticket) return own ? openItem(own) : openTicket(ticket);
  if (lab) return openCard(lab, data.labs.includes(lab));
  if (address.startsWith(OWN)) {
    const name = new URLSearchParams(address).get("cluster") ?? "";
    const cluster = own ?? versionsOf("cluster", name)[0];
    return cluster ? openItem(cluster) : `This browser has no cluster ${name}. Drop a file with your work on the page to open it.`;
  }
  const place = await unpackedPlace(address);
  return typeof place === "string" ? place : openPlace(place, own, { audit, assumed });
}

/** What the newest entry of the browser's history shows, and how many addresses are being opened. */
let [shownPage, following] = [/** @type {string | undefined} */ (undefined), 0];

/** Opens what the address says. If it cannot, it opens the lab of the page, or its start screen. */
export async function followLink() {
  const [address, list] = location.hash.slice(1).split("/");
  following += 1;
  visit = history.state?.visit ?? Math.random();
  pause();
  update({ dialog: undefined, menu: undefined });
  const why = await openAddress(address);
  const note = typeof why === "string" && why;
  if (!data.live && (note || (address && !currentPage()))) await openFirst();
  if (note) update({ note });
  if (list) showList(list);
  following -= 1;
  shownPage = currentPage();
  update();
}

/** Gives each view that is opened an entry in the browser's history, and follows Back and Forward. */
export function keepAddressCurrent() {
  let timer = 0;
  subscribe(() => {
    clearTimeout(timer);
    if (following) return;
    const isNew = currentPage() !== shownPage;
    if (isNew) {
      visit = Math.random();
      history.pushState(null, "", `#${namedAddress() ?? ""}`);
    }
    shownPage = currentPage();
    // A reload right after the first action finds its item by this.
    if (isNew || (!state.view && !data.live && history.state?.work !== state.work.id)) currentLink();
    if (!state.busy) timer = setTimeout(currentLink, data.live ? 0 : LINK_DELAY);
  });
  // The address of an earlier list may lack the actions since then.
  addEventListener("popstate", () => {
    if (history.state?.visit !== visit || state.view) return void followLink();
    update({ dialog: undefined, menu: undefined });
    showList(location.hash.split("/")[1] ?? "roles");
  });
}
