// The lab of the cluster manager: simulated from its history, or running.

/** @import { Click, Managed, Reply } from "./api.js" */
import { post, request } from "./backend.mjs";
import { showError } from "./dialogs.mjs";
import { notebook, recordTicket } from "./notebook.mjs";
import { pause } from "./player.mjs";
import { busy, data, state, update } from "./store.mjs";

const VIEW = [{ do: "show" }, { do: "snapshot" }, { do: "event-log", system: true }, { do: "ticket" }];
const POLL_MILLIS = 1000;

/** @type {(admin: object) => Promise<Reply>} */
export async function askLive(admin) {
  const reply = await post("live", { admin });
  return "error" in reply ? { refusal: { reason: reply.error } } : reply;
}

/** @type {(managed: Managed, queries: object[]) => Promise<{ outcomes?: Reply[], responses: Reply[] }>} */
async function answer({ lab, seed, history }, queries) {
  if (data.live) return { responses: await Promise.all(queries.map(askLive)) };
  const found = await request("manage", { lab, seed, history, queries });
  return "error" in found ? showError(found.error) ?? { responses: [] } : found;
}

/** @type {(query: object) => Promise<Reply | undefined>} Asks the lab without changing it. */
export const ask = (query) => busy("", async () => state.manager && (await answer(state.manager, [query])).responses[0]);

/** @param {Managed} managed */
async function load(managed) {
  const { outcomes, responses } = await answer(managed, VIEW);
  const { status, snapshot, events = [], ticket, refusal } = /** @type {Reply} */ (Object.assign({}, ...responses));
  if (!status) return update({ ended: data.live, note: refusal?.reason ?? "" });
  // A click may have changed a running lab's history meanwhile.
  const own = data.live ? { outcomes: [], ...managed, ...state.manager } : { ...managed, outcomes: outcomes ?? [] };
  update({ manager: { ...own, status, cluster: snapshot, events, ticket } });
  if (ticket && !data.live) recordTicket(status.lab, managed);
  return true;
}

/** @type {(title: string, lab: string, seed?: number, history?: Click[]) => Promise<void>} */
export async function openManager(title, lab, seed = 1, history = []) {
  const isFirst = !state.manager;
  pause();
  if (await busy("Connecting …", () => load({ title, lab, seed, history }))) update({ view: "manager" });
  if (data.live && isFirst) follow();
}

async function follow() {
  if (state.view === "manager" && state.manager) await load(state.manager);
  if (!state.ended) setTimeout(follow, POLL_MILLIS);
}

/**
 * Opens a ticket where the student has left it, or with a new seed.
 * @param {import("./types.js").Card} card
 */
export function openTicket({ name, title, text }) {
  const { seed, history } = notebook.get(name) ?? {};
  return openManager(title ?? name, text, Number(seed) || 1 + Math.floor(Math.random() * 600), history);
}

/** @param {Reply} reply */
export function errorOf({ refusal, failure }) {
  const { code, reason } = refusal ?? failure ?? {};
  return code ? `Error ${code} (0x${(0x80070000 + code).toString(16)}) ${data.errors[code] ?? ""}: ${reason}` : reason;
}

/** @type {(click: Click) => Promise<Reply | undefined>} Carries a click out, and returns its outcome. */
export async function execute(click) {
  const { manager } = state;
  if (!manager || state.busy) return;
  const next = { ...manager, history: [...manager.history, click] };
  return busy("Working …", async () => {
    if (data.live) {
      let reply = {};
      for (const it of click.requests) if (!errorOf(reply)) reply = await askLive(it);
      update({ manager: { ...next, outcomes: [...manager.outcomes, reply] } });
    }
    return await load(next) ? state.manager?.outcomes.at(-1) : undefined;
  });
}

/** @param {number} count the clicks that stay */
export const rewind = (count) => state.busy ||
  busy("Rewinding …", async () => state.manager && load({ ...state.manager, history: state.manager.history.slice(0, count) }));
