// A running lab: its recording grows while it is watched.

/** @import { Frame } from "./types.js" */
import { askLive } from "./administered.mjs";
import { post } from "./backend.mjs";
import { go } from "./player.mjs";
import { replay } from "./recording.mjs";
import { opened } from "./runs.mjs";
import { state, update } from "./store.mjs";

const POLL_MILLIS = 300;
/** With more frames the page starts again from those that the lab still keeps. */
const FRAMES_MAX = 4000;

/** @param {Frame[]} known */
async function watch(known) {
  const news = await post("live", { since: known.at(-1)?.at ?? 0 });
  if ("error" in news) return update({ ended: true, note: `Not live: ${news.error}` });
  const frames = [...known, ...news.frames];
  update({ run: replay({ ...news, frames, asks: [] }) });
  go(Infinity);
  setTimeout(() => watch(frames.length > FRAMES_MAX ? [] : frames), POLL_MILLIS);
}

export async function openLive() {
  const { ticket } = await askLive({ do: "ticket" });
  const manager = { title: "", lab: "", seed: 0, history: [], outcomes: [], times: [], ticket: ticket ?? undefined };
  update({ manager });
  await watch([]);
  const { title, name = "" } = state.run?.lab ?? {};
  update({ manager: { ...manager, title: title ?? name }, ...opened() });
}
