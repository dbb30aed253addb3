// The address of the page, which holds lab, seed, actions and moment for whoever gets it.

/** @import { Place, Run } from "./types.js" */
import { openTicket } from "./administered.mjs";
import { openAuditForm } from "./audit.mjs";
import { canSimulate } from "./backend.mjs";
import { openBuilder, startEmpty } from "./editing.mjs";
import { openLab, simulate } from "./runs.mjs";
import { data, state, update } from "./store.mjs";
import { fromBase64, toBase64 } from "./text.mjs";
import { openLogsForm } from "./why.mjs";

/**
 * Version 2 refers to the questions of a lesson by their index, so that lessons can be reworded.
 * Version 3 counts the lines of the summary among the sentences, and frames in which only the
 * service of clients changes.
 */
const VERSION = 3;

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
  const { request: { acts, deed, until }, time, frame, sentence, teach, draft } = state;
  const place = {
    version: VERSION, time, at: frame, stop: sentence, trace: report?.trace, seed, acts, deed, until, teach,
    build: Boolean(draft),
  };
  // The lab that a page is opened with may be anybody's file, whatever its name is.
  const isLesson = lab.name !== data.open && data.labs.some((it) => it.name === lab.name && it.text === lab.text);
  if (!isLesson) return { ...place, lab: lab.text };
  return withQuestions({ ...place, name: lab.name }, (line) => data.questions[lab.name].findIndex((it) => it.line === line));
}

/** Brings the address up to date, and returns it. */
export async function currentLink() {
  if (state.view) history.replaceState(null, "", `#${state.view === "manager" ? "start" : state.view}`);
  if (!state.run || state.view) return location.href;
  const packed = through(JSON.stringify(currentPlace(state.run)), new CompressionStream("deflate-raw"));
  const text = toBase64(new Uint8Array(await packed.arrayBuffer()));
  history.replaceState(null, "", `#${text.replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "")}`);
  return location.href;
}

/** @returns {Promise<Place | undefined>} */
async function linkedPlace() {
  try {
    const bytes = fromBase64(location.hash.slice(1).replaceAll("-", "+").replaceAll("_", "/"));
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

/** @param {Place} place */
async function openPlace(place) {
  const { name, build } = place;
  const lab = place.lab ?? data.labs.find((it) => it.name === name)?.text;
  if (!lab) return;
  await openLab(lab, name ? await inLesson(place, name, lab) : place);
  if (build && canSimulate) await openBuilder();
}

/** Opens what the address says, or else the lab of the page, or its start screen. */
export async function followLink() {
  const { hash } = location;
  if (hash === "#build" && canSimulate) return startEmpty();
  const place = await linkedPlace();
  if (place) await openPlace(place);
  const named = (/** @type {import("./types.js").Card} */ it) => hash === `#${it.name}`;
  const ticket = data.offers?.tickets.find(named) ?? (data.ticket && !place ? data.labs[0] : undefined);
  const first = data.labs.find(named) ?? data.film?.lab ?? data.labs.find((it) => it.name === data.open);
  if (hash === "#audit" && canSimulate) openAuditForm();
  else if (hash === "#why" && canSimulate) openLogsForm();
  else if (ticket) await openTicket(ticket);
  else if (!state.run && !state.draft) await (first ? openLab(first.text) : update({ view: "start" }));
  if (place?.name && !data.labs.some((it) => it.name === place.name)) {
    update({ note: `The link leads to the lab ${place.name}, which this page does not have.` });
  }
}
