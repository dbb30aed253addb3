// A running lab: its recording grows while it is watched, and actions happen to it at once.

/** @import { Click, Reply, Ticket } from "./api.js" */
/** @import { Act, Frame, Outcome } from "./types.js" */
import { post } from "./backend.mjs";
import { go } from "./player.mjs";
import { errorOf } from "./queries.mjs";
import { replay } from "./recording.mjs";
import { opened } from "./runs.mjs";
import { state, update } from "./store.mjs";

const [POLL_MILLIS, RETRY_MILLIS] = [300, 1000];
/** Milliseconds without an answer after which the picture may be out of date. */
const SILENCE_MAX = 3000;
/** With more frames the page starts again from those that the lab still keeps. */
const FRAMES_MAX = 4000;

/** @type {Outcome[]} */
let outcomes = [];

/** @type {(admin: object) => Promise<Reply>} */
export async function askLive(admin) {
  const reply = state.lostContact ? { error: "There is no contact with the lab." } : await post("live", { admin });
  return "error" in reply ? { refusal: { reason: reply.error, uncertain: reply.uncertain } } : reply;
}

/** @type {(act: Act, rollback?: Click) => Promise<Outcome>} */
export async function performLive(act, rollback) {
  /** @type {Outcome} */
  const outcome = { at: state.time };
  for (const [place, request] of (act.requests ?? []).entries()) {
    const reply = await askLive(request);
    Object.assign(outcome, { error: errorOf(reply), is_open: reply.settled === false });
    if (!outcome.error) continue;
    // What the first request would have created may be somebody else's.
    if (place > 0) for (const it of rollback?.requests ?? []) await askLive(it);
    break;
  }
  outcomes = [...outcomes, outcome];
  update({ request: { ...state.request, acts: [...state.request.acts, act] }, run: state.run && { ...state.run, outcomes } });
  return outcome;
}

/** @type {(known: Frame[], ticket?: Ticket) => Promise<void>} */
async function watch(known, ticket) {
  const silence = setTimeout(() => update({ lostContact: "The lab does not answer." }), SILENCE_MAX);
  const news = await post("live", { since: known.at(-1)?.at ?? -1 });
  if (!known.length && !("error" in news)) {
    const reply = await post("live", { admin: { do: "ticket" } });
    ticket = ("error" in reply ? undefined : reply.ticket) ?? undefined;
  }
  clearTimeout(silence);
  if ("error" in news) {
    update({ lostContact: news.error });
    return void setTimeout(() => watch([]), RETRY_MILLIS);
  }
  // The lab has started again between two requests.
  if (known.length && (news.now ?? 0) < (state.run?.now ?? 0)) return watch([]);
  const [frames, isFirst] = [[...known, ...news.frames], !state.run];
  if (frames.length) update({ run: replay({ ...news, frames, asks: [], outcomes, ticket }), lostContact: undefined });
  go(Infinity);
  if (isFirst) update(opened());
  setTimeout(() => watch(frames.length > FRAMES_MAX ? [] : frames, ticket), POLL_MILLIS);
}

/** @type {Promise<void> | undefined} */
let watching;

export const openLive = () => (watching ??= watch([]));
