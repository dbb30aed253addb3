// Questions to the lab at the moment shown. They change nothing.

/** @import { Click, Refusal, Reply } from "./api.js" */
/** @import { Answers, Failure } from "./types.js" */
import { actionTime, actsBefore } from "./actions.mjs";
import { canSimulate } from "./backend.mjs";
import { askLive } from "./live.mjs";
import { inTurn } from "./runs.mjs";
import { busy, data, state } from "./store.mjs";

/** From this product of nodes and roles on, playing a scenario again takes too long for a click. */
const LARGE_MIN = 500;
/** Milliseconds for which such a lab has to rest at a moment before it is prepared there. */
const REST = 300;

/** @type {(more: object, at: number | undefined) => Promise<Answers["manage"] | Failure>} */
function manage(more, at) {
  const { lab, seed, deed } = state.request;
  return inTurn("manage", { lab, start: { acts: actsBefore(at), seed, deed, until: at ?? 0 }, ...more });
}

/**
 * Answers a query on a copy of the lab, after a `trial` if there is one; a running lab takes none.
 * @type {(query: object, options?: { trial?: Click, isAtEnd?: boolean }) => Promise<Reply>}
 */
export async function replyTo(query, { trial, isAtEnd } = {}) {
  if (data.live) return askLive(query);
  const found = await manage({ trial, queries: [query] }, isAtEnd ? undefined : actionTime());
  if ("error" in found) return { refusal: { reason: found.error } };
  return found.trial?.error ? { refusal: found.trial.error } : found.responses[0];
}

/** @type {typeof replyTo} The same, while the page is busy. */
export const ask = (query, options) => busy("", () => replyTo(query, options));

/** The history with the actions up to the moment shown, after which the cluster is left to settle. */
export function untilNow() {
  const at = actionTime();
  return { ...state.request, acts: [...actsBefore(at), ...(at === undefined ? [] : [{ at }])] };
}

/** @type {() => Promise<string | Failure>} That history as a lab file. */
export const copyOfMoment = () => busy("", async () => {
  // No frame is wanted.
  const found = await inTurn("play", { ...untilNow(), since: Number.MAX_VALUE });
  return "error" in found ? found : found.copy ?? "";
});

/** @param {Refusal} error */
export const errorText = ({ code, reason }) =>
  (code ? `Error ${code} (0x${(0x80070000 + code).toString(16)}) ${data.errors[code] ?? ""}: ${reason}` : reason);

/** @param {Reply} reply */
export const errorOf = ({ refusal, failure }) => refusal ?? failure;

/** @type {{ request: object, at?: number } | undefined} The latest moment that was prepared. */
let prepared;
let [timer, isPreparing] = [0, false];

/** Lets the simulator play a large scenario up to the moment shown, before a click needs that. */
export function prepareSoon() {
  clearTimeout(timer);
  const { run, request, view, playing } = state;
  if (!canSimulate || !run || view || playing || state.busy || isPreparing || request.acts.length) return;
  const at = actionTime();
  if (run.members.length * run.topology.groups.length < LARGE_MIN || (prepared?.request === request && prepared.at === at)) return;
  timer = setTimeout(async () => {
    [prepared, isPreparing] = [{ request, at }, true];
    // A click would meet the same error, and shows it then.
    await manage({}, at);
    isPreparing = false;
    prepareSoon();
  }, REST);
}
