// The address of the page. It names a view, a ticket or an own cluster, or holds lab, seed, actions
// and moment for whoever gets it. After a `/` comes the list that is shown.

/** @import { Card, Place, Run, State } from "./types.js" */
import { openManaged, openTicket } from "./administered.mjs";
import { canSimulate } from "./backend.mjs";
import { savedCluster } from "./clusters.mjs";
import { openBuilder, startEmpty } from "./editing.mjs";
import { shelfName, title } from "./header.mjs";
import { actionsDone } from "./history.mjs";
import { openLive } from "./live.mjs";
import { goToTime, pause } from "./player.mjs";
import { openLab, simulate } from "./runs.mjs";
import { store, stored } from "./storage.mjs";
import { data, state, subscribe, update } from "./store.mjs";
import { fromBase64, toBase64 } from "./text.mjs";
import { showList } from "./tree.mjs";

/** Milliseconds without a change after which the address is brought up to date. */
const LINK_DELAY = 300;
const OWN = "cluster=";

/**
 * Version 2 refers to the questions of a lesson by their index, so that lessons can be reworded.
 * Version 3 counts the lines of the summary among the sentences, and frames in which only the
 * service of clients changes. Version 4 may have an administrator's history.
 */
const VERSION = 4;

/** @type {(input: BlobPart, how: GenericTransformStream) => Response} */
const through = (input, how) => new Response(new Blob([input]).stream().pipeThrough(how));

/**
 * A place whose references to questions are translated.
 * @type {(place: Place, translate: (question: number) => number) => Place}
 */
const withQuestions = (place, translate) => ({
  ...place,
  acts: place.acts?.map((it) => (it.offer ? { ...it, offer: [translate(it.offer[0]), it.offer[1]] } : it)),
  deed: place.deed && [translate(place.deed[0]), place.deed[1]],
});

/** @type {(run: Run) => Place} */
function currentPlace({ lab, report, seed }) {
  const { request: { acts, deed, until }, time, frame, sentence, teach, draft, manager } = state;
  if (manager) return { version: VERSION, lab: lab.text, ...manager.start, history: manager.history, time };
  const place = {
    version: VERSION, time, at: frame, stop: sentence, trace: report?.trace, seed, acts, deed, until, teach,
    build: Boolean(draft),
  };
  // The lab that a page is opened with may be anybody's file, whatever its name is.
  const isLesson = lab.name !== data.open && data.labs.some((it) => it.name === lab.name && it.text === lab.text);
  if (!isLesson) return { ...place, lab: lab.text };
  return withQuestions({ ...place, name: lab.name }, (line) => data.questions[lab.name].findIndex((it) => it.line === line));
}

/** @type {() => string | undefined} The address of what has a name, and so needs no more. */
function namedAddress() {
  const { view, manager, run, draft } = state;
  if (view) return view;
  if (data.live) return "live";
  if (manager?.isOwn) return OWN + encodeURIComponent(manager.title);
  if (manager?.ticket) return run?.lab.name;
  return draft && !run ? "build" : undefined;
}

/** @param {Run} run */
async function packedAddress(run) {
  const packed = through(JSON.stringify(currentPlace(run)), new CompressionStream("deflate-raw"));
  const text = toBase64(new Uint8Array(await packed.arrayBuffer()));
  return text.replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}

/** What is open. The browser's Back goes from one of these to the one before. */
const currentPage = () => (state.draft && !state.view ? "build" : namedAddress() ?? state.run?.lab.text);

/** @type {() => { hash: string, title: string, icon: string, actions: number } | undefined} */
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

/** Brings the address up to date, and returns it. */
export async function currentLink() {
  const [{ run, view, list, audit, explained }, page] = [state, currentPage()];
  const place = namedAddress() ?? (run && await packedAddress(run));
  if (!place || page !== currentPage()) return location.href;
  const hash = view || !run ? place : `${place}/${list}`;
  // Browsers limit how often a page may change its address, and a running lab changes all the time.
  if (data.live && location.hash === `#${hash}`) return location.href;
  // What was found in the reader's files is too large for an address, and too private.
  history.replaceState({ visit, ...(view === "why" ? { explained } : { audit: view ? undefined : audit }) }, "", `#${hash}`);
  if (!view && !audit && data.offers) {
    const icon = { Tickets: "ticket", Lessons: "book", Labs: "lab" }[shelfName() ?? "Labs"];
    store("last", { hash, title: title(), icon, actions: actionsDone().length });
  }
  return location.href;
}

/** @type {(text: string) => Promise<Place | undefined>} */
async function linkedPlace(text) {
  try {
    const bytes = fromBase64(text.replaceAll("-", "+").replaceAll("_", "/"));
    return await through(bytes, new DecompressionStream("deflate-raw")).json();
  } catch {
    return undefined;
  }
}

/**
 * A place in a lesson as that lesson is today: its questions may have other lines and times.
 * @type {(place: Place, name: string, lab: string) => Promise<Place>}
 */
async function inLesson(linked, name, lab) {
  const all = data.questions[name] ?? [];
  const place = withQuestions(linked, (it) =>
    (linked.version ? all[it] : all.find(({ released }) => released?.[0] === it))?.line ?? it);
  const [first] = place.acts ?? [];
  const run = first?.offer && await simulate({ lab, seed: place.seed, acts: [], until: 0 });
  const at = run?.asks.find((it) => it.line === first.offer?.[0])?.at;
  if (at === undefined || at === first.at) return place;
  const moved = (/** @type {number} */ time) => time - first.at + at;
  return { ...place, acts: place.acts?.map((it) => ({ ...it, at: moved(it.at) })), time: moved(place.time ?? 0) };
}

/** @type {(place: Place, changes: Partial<State>) => Promise<void>} */
async function openPlace(place, changes) {
  const { name, build, history, acts = [], seed, deed, until = 0 } = place;
  const lab = place.lab ?? data.labs.find((it) => it.name === name)?.text;
  if (!lab) return;
  if (history) {
    await openManaged({ title: "", lab, seed: 1, history, start: { acts, seed, deed, until } });
    return void goToTime(place.time ?? Infinity);
  }
  await openLab(lab, name ? await inLesson(place, name, lab) : place, changes);
  if (build && canSimulate) await openBuilder();
}

/** Opens the lab of the page, or else its start screen. */
async function openFirst() {
  const first = data.film?.lab ?? data.labs.find((it) => it.name === data.open);
  if (data.ticket) await openTicket(data.labs[0]);
  else await (first ? openLab(first.text) : update({ view: "start" }));
}

/** @type {(address: string) => Promise<string | void>} Opens what an address names, or returns why not. */
async function openAddress(address) {
  const { audit, explained } = history.state ?? {};
  const named = (/** @type {Card} */ it) => it.name === address;
  const ticket = (data.ticket && named(data.labs[0]) ? data.labs[0] : undefined) ?? data.offers?.tickets.find(named);
  const lab = data.labs.find(named) ?? data.offers?.demos.find(named);
  if (data.live) return state.manager ? undefined : openLive();
  if (address === "start" && data.offers) return update({ view: "start" });
  if ((address === "audit" || address === "why") && canSimulate) return update({ view: address, explained });
  if (address === "build" && canSimulate) return startEmpty();
  if (ticket) return openTicket(ticket);
  if (lab) return openLab(lab.text);
  if (address.startsWith(OWN)) {
    const name = new URLSearchParams(address).get("cluster") ?? "";
    const own = savedCluster(name);
    return own ? openManaged(own) : `This browser has no cluster ${name}. Drop a file with your work on the page to open it.`;
  }
  const place = await linkedPlace(address);
  if (!place) return address ? "The address is incomplete, or not one of this page." : openFirst();
  if (place.name && !data.labs.some((it) => it.name === place.name)) return `The link leads to the lab ${place.name}, which this page does not have.`;
  return openPlace(place, { audit });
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
  const note = await openAddress(address);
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
    if (isNew) currentLink();
    if (!state.busy) timer = setTimeout(currentLink, data.live ? 0 : LINK_DELAY);
  });
  // The address of an earlier list may lack the actions since then.
  addEventListener("popstate", () => {
    if (history.state?.visit !== visit || state.view) return void followLink();
    update({ dialog: undefined, menu: undefined });
    showList(location.hash.split("/")[1] ?? "roles");
  });
}
