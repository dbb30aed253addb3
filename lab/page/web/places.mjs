// A moment of a lab as the text of a link, and the links of earlier releases.

/** @import { Place, Run } from "./types.js" */
import { simulate } from "./runs.mjs";
import { data, state } from "./store.mjs";
import { fromBase64, toBase64 } from "./text.mjs";

/**
 * Version 2 refers to the questions of a lesson by their index, so that lessons can be reworded.
 * Up to version 4, a time `until` and an administrator's `history` follow the actions.
 */
const VERSION = 5;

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
function currentPlace({ lab: card, report, seed, ticket }) {
  // The run has the text without its secrets, and that of a ticket as its seed has varied it.
  const lab = ticket ? { ...card, text: state.request.lab } : card;
  const { request: { acts, deed }, time, frame, sentence, teach, draft } = state;
  const place = { version: VERSION, time, at: frame, stop: sentence, trace: report?.trace, seed, acts, deed, teach, build: Boolean(draft) };
  if (data.offers?.tickets.some((it) => it.text === lab.text)) return { ...place, name: lab.name };
  // The lab that a page is opened with may be anybody's file, whatever its name is.
  const isLesson = lab.name !== data.open && data.labs.some((it) => it.name === lab.name && it.text === lab.text);
  if (!isLesson) return { ...place, lab: lab.text };
  return withQuestions({ ...place, name: lab.name }, (line) => data.questions[lab.name].findIndex((it) => it.line === line));
}

/** @param {Run} run */
export async function packedPlace(run) {
  const packed = through(JSON.stringify(currentPlace(run)), new CompressionStream("deflate-raw"));
  const text = toBase64(new Uint8Array(await packed.arrayBuffer()));
  return text.replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}

/**
 * A place of an earlier version as one history. Its frames were counted differently, so its time
 * finds the moment.
 * @type {(place: any) => Place}
 */
function upgraded({ acts = [], until, history, ...place }) {
  const before = acts.filter((/** @type {any} */ it) => !history || it.at < until)
    .map((/** @type {any} */ { shell, ...act }) => ({ ...act, text: shell }));
  return { ...place, at: undefined, acts: [...before, ...(until || history ? [{ at: until }] : []), ...history ?? []] };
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
  const run = first?.offer && await simulate({ lab, seed: place.seed, acts: [] });
  const at = run?.asks.find((it) => it.line === first.offer?.[0])?.at;
  if (at === undefined || at === first.at) return place;
  const moved = (/** @type {number | undefined} */ time) => (time === undefined ? time : time - (first.at ?? 0) + at);
  return { ...place, acts: place.acts?.map((it) => ({ ...it, at: moved(it.at) })), time: moved(place.time) };
}

/** @type {(text: string) => Promise<Place & { lab: string } | string>} The place of a link, or why it has none. */
export async function unpackedPlace(text) {
  /** @type {Place} */
  let place;
  try {
    const bytes = fromBase64(text.replaceAll("-", "+").replaceAll("_", "/"));
    const linked = await through(bytes, new DecompressionStream("deflate-raw")).json();
    if (linked.version > VERSION) return "A later version of looksalive has made this link; open it there.";
    place = linked.version === VERSION ? linked : upgraded(linked);
  } catch {
    return "The address is incomplete, or not one of this page.";
  }
  const { name } = place;
  const lab = place.lab ?? [...data.labs, ...data.offers?.tickets ?? []].find((it) => it.name === name)?.text;
  if (!lab) return `The link leads to the lab ${name}, which this page does not have.`;
  return { ...(name ? await inLesson(place, name, lab) : place), lab };
}
