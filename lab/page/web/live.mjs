// A running lab: its recording grows while it is watched, and clicks happen to it at once.

/** @import { Action, Frame } from "./types.js" */
import { post } from "./backend.mjs";
import { go } from "./player.mjs";
import { replay } from "./recording.mjs";
import { update } from "./store.mjs";

const POLL_MILLIS = 300;
/** With more frames the page starts again from those that the lab still keeps. */
const FRAMES_MAX = 4000;

/** @param {Frame[]} known */
export async function watchLive(known = []) {
  const news = await post("live", { since: known.at(-1)?.at ?? 0 });
  if ("error" in news) return update({ ended: true, note: `Not live: ${news.error}` });
  const frames = [...known, ...news.frames];
  update({ run: replay({ ...news, frames, asks: [] }) });
  go(Infinity);
  setTimeout(() => watchLive(frames.length > FRAMES_MAX ? [] : frames), POLL_MILLIS);
}

/** @param {Action} action */
export async function performLive({ label, fault, step }) {
  update({ note: `${label} …` });
  const answer = await post("live", { fault, step });
  update({ note: "error" in answer ? `${label}: ${answer.error}` : "" });
}
