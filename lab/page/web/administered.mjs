// A lab under an administrator's hands: simulated from its history, or running.

/** @import { Click, Managed, Manager, Reply } from "./api.js" */
/** @import { Answers, Card, Frame, Place } from "./types.js" */
import { canSimulate, post, request } from "./backend.mjs";
import { clusters, saveCluster } from "./clusters.mjs";
import { openDialog, showError } from "./dialogs.mjs";
import { notebook, recordTicket } from "./notebook.mjs";
import { Shell } from "./parts.mjs";
import { go, goToTime, isStill, playFrom } from "./player.mjs";
import { replay, snapshotsOf } from "./recording.mjs";
import { actionTime, openLab, opened, show } from "./runs.mjs";
import { busy, data, state, update } from "./store.mjs";
import { html } from "./ui.mjs";

/** Milliseconds before a frame, to ask for it again: an action may have added to it. */
const JUST_BEFORE = 0.0001;
/** Milliseconds after which to look again whether the page is still busy. */
const BUSY_PAUSE = 100;
/** From this product of nodes and roles on, playing a scenario again takes too long for a click. */
const LARGE_MIN = 500;
/** Milliseconds for which such a lab has to rest at a moment before it is prepared there. */
const REST = 300;

/** @type {(admin: object) => Promise<Reply>} */
export async function askLive(admin) {
  const reply = state.ended ? { error: "The lab has ended." } : await post("live", { admin });
  return "error" in reply ? { refusal: { reason: reply.error, uncertain: reply.uncertain } } : reply;
}

/** @type {() => Managed} The administered lab, or else the scenario up to the moment shown. */
function current() {
  const { manager, request: { lab, acts, seed, deed } } = state;
  return manager ?? { title: "", lab, seed: 1, history: [], start: { acts, seed, deed, until: actionTime() } };
}

/** @type {Promise<unknown>} The simulator goes on from the lab of a request only once it has answered that. */
let queue = Promise.resolve();

/** @type {(managed: Managed, more: object, onError?: (why: string) => void) => Promise<Answers["manage"] | undefined>} */
async function answer({ lab, seed, start, history }, more, onError = showError) {
  const sent = queue.then(() => request("manage", { lab, seed, start, history, queries: [], ...more }));
  queue = sent;
  const found = await sent;
  return "error" in found ? void onError(found.error) : found;
}

/**
 * Whether the scenario shown is too large to be played again for each operation. The builder, the
 * audit and measured clients need their operations as steps, whatever that takes.
 */
export function isLargeScenario() {
  const { run, manager, draft, audit } = state;
  if (!run || manager || draft || audit || run.report?.workloads?.length) return false;
  return canSimulate && run.members.length * run.topology.groups.length >= LARGE_MIN;
}

/** @type {{ key: string, frames?: Frame[], isPending: boolean } | undefined} The latest moment that was prepared. */
let prepared;
let preparing = 0;

/** Lets the simulator play a large scenario up to the moment shown, before a click needs that. */
export function prepareSoon() {
  clearTimeout(preparing);
  if (!isLargeScenario() || state.view || state.playing || state.busy || prepared?.isPending) return;
  const managed = current();
  const key = JSON.stringify(managed);
  if (key === prepared?.key) return;
  preparing = setTimeout(async () => {
    prepared = { key, isPending: true };
    // A click would meet the same error, and shows it then.
    const found = await answer(managed, { since: -1 }, () => {});
    prepared = { key, frames: found?.recording?.frames, isPending: false };
    // This fills the cache from which the first action takes them.
    snapshotsOf(prepared.frames ?? [], found?.recording?.hides_causes);
    prepareSoon();
  }, REST);
}

/** @type {(managed: Managed) => Frame[]} The frames of the current lab that need not be sent again. */
function knownFrames(managed) {
  if (state.manager) return state.run?.frames.filter((it) => !it.isEnd) ?? [];
  return (prepared?.key === JSON.stringify(managed) && prepared.frames) || [];
}

/**
 * Answers a query on a copy of the lab, after a click if there is one. A running lab takes no click.
 * @type {(trial: Click | undefined, query: object) => Promise<Reply>}
 */
export async function tryOnCopy(trial, query) {
  if (data.live) return askLive(query);
  const found = await answer(current(), { trial, queries: [query] });
  return found?.trial && errorOf(found.trial) ? found.trial : found?.responses[0] ?? {};
}

/** @type {(query: object) => Promise<Reply | undefined>} Asks the lab without changing it. */
export const ask = (query) => busy("", async () => {
  const reply = await tryOnCopy(undefined, query);
  return Object.keys(reply).length ? reply : undefined;
});

/** @param {Reply} reply */
export function errorOf({ refusal, failure }) {
  const { code, reason } = refusal ?? failure ?? {};
  return code ? `Error ${code} (0x${(0x80070000 + code).toString(16)}) ${data.errors[code] ?? ""}: ${reason}` : reason;
}

/** @type {(click: Click, reply: Reply) => void} Shows what a click has printed, or its error. */
export function showOutput(click, reply) {
  const lines = reply.objects?.map((it) => `${it.kind} ${it.name} ${it.state}`) ??
    Object.entries(reply.properties ?? {}).map((it) => it.join(" : "));
  const [error, output] = [errorOf(reply), reply.value ?? lines.join("\n")];
  if (!error && !output) return;
  const isUnknown = (reply.refusal ?? reply.failure)?.uncertain;
  openDialog(isUnknown ? "The outcome is unknown" : error ? "The operation has failed" : "Result", html`${
    isUnknown && html`<p>Contact was lost. The operation may have been carried out: look before you repeat it.</p>`}
    <pre>${error ?? output}</pre><${Shell} title="The command" text=${click.text} />`);
}

/**
 * Shows and stores a lab with its answer, which has the frames after the `known` ones.
 * @type {(managed: Managed, found: Answers["manage"], known?: Frame[]) => void}
 */
function adopt(managed, { outcomes, times, recording }, known = []) {
  if (!recording) return;
  const run = replay({ ...recording, frames: [...known, ...recording.frames], asks: [] });
  /** @type {Manager} */
  const manager = { ...managed, title: managed.title || (run.lab.title ?? run.lab.name), outcomes, times };
  const wanted = { lab: managed.lab, acts: [], ...managed.start, until: 0 };
  show(run, { manager, request: wanted, undo: [], teach: false, draft: undefined, audit: undefined });
  go(Infinity);
  if (manager.ticket) recordTicket(run.lab.name, { seed: `${manager.seed}`, history: manager.history });
  if (manager.isOwn) saveCluster(manager);
}

/** @type {(managed: Managed) => Promise<void>} */
export const openManaged = (managed) => busy("Connecting …", async () => {
  const found = await answer(managed, { since: -1, queries: [{ do: "ticket" }] });
  if (!found?.recording) return;
  adopt({ ...managed, ticket: found.responses[0].ticket ?? undefined }, found);
  update(opened());
});

/** Takes over what another tab has stored of the open lab. The next action here would overwrite it. */
async function followOtherTab() {
  const { manager, run, view, list, selected } = state;
  if (!manager || !run || view || data.live) return;
  const saved = manager.isOwn ? clusters.get(manager.title) : manager.ticket && notebook.get(run.lab.name);
  if (!saved?.history || JSON.stringify(saved.history) === JSON.stringify(manager.history)) return;
  if (state.busy) return void setTimeout(followOtherTab, BUSY_PAUSE);
  await openManaged({ ...manager, seed: Number(saved.seed), history: saved.history });
  update({ list, selected, menu: undefined, note: "Another tab has changed this cluster." });
}

// After the timeout, the stores of clusters and tickets have read the change.
addEventListener("storage", () => setTimeout(followOtherTab));

/**
 * Opens a ticket where the student has left it, or with a new seed.
 * @param {Card} card
 */
export function openTicket({ name, title, text }) {
  const { seed, history = [] } = notebook.get(name) ?? {};
  return openManaged({ title: title ?? name, lab: text, seed: Number(seed) || 1 + Math.floor(Math.random() * 600), history });
}

/** @type {(manager: Manager, click: Click) => Promise<Reply>} */
async function executeLive(manager, click) {
  const began = state.time;
  let reply = {};
  for (const it of click.requests) if (!errorOf(reply)) reply = await askLive(it);
  const { history, outcomes, times } = manager;
  update({ manager: { ...manager, history: [...history, click], outcomes: [...outcomes, reply], times: [...times, began] } });
  return reply;
}

/**
 * Carries a click out, plays what follows, and returns its outcome. If `isWhole`, a simulated lab
 * stays as it was when one of the click's requests is refused.
 * @type {(click: Click, options?: { isWhole?: boolean }) => Promise<Reply | undefined>}
 */
export async function execute(click, { isWhole } = {}) {
  const { manager, run } = state;
  if (state.busy) return;
  return busy(`${click.label ?? "Working"} …`, async () => {
    if (data.live && manager) return executeLive(manager, click);
    const before = current();
    const next = { ...before, history: [...before.history, click] };
    const frames = knownFrames(before);
    const since = (frames.at(-1)?.at ?? 0) - JUST_BEFORE;
    /** @type {Reply | undefined} */
    let lost;
    // A sheet shows the error itself, and keeps what was typed.
    const found = await answer(next, { since }, isWhole ? (reason) => void (lost = { refusal: { reason } }) : showError);
    const reply = lost ?? found?.outcomes.at(-1);
    // The reader may have left for another view meanwhile.
    if (!found || state.run !== run || state.view || (isWhole && reply?.refusal)) return reply;
    adopt(next, found, frames.filter((it) => it.at <= since));
    if (!isStill()) playFrom(found.times.at(-1) ?? 0);
    return reply;
  });
}

/** @param {number} seconds */
export const wait = (seconds) => execute({ label: `Waited ${seconds / 60} min`, text: `Start-Sleep ${seconds}`, requests: [], seconds });

/**
 * Keeps only the first clicks. Without any, a lab that came from its scenario returns to it.
 * @param {number} count
 */
export async function rewind(count) {
  const { manager } = state;
  if (!manager || state.busy || data.live) return;
  if (!count && manager.start) {
    const { until: time, ...place } = manager.start;
    await openLab(manager.lab, /** @type {Place} */ ({ ...place, teach: false }));
    // A step that begins at that very time had not been played yet.
    goToTime(time - JUST_BEFORE);
    return go(state.frame, { time });
  }
  const next = { ...manager, history: manager.history.slice(0, count) };
  const found = await busy("Rewinding …", () => answer(next, { since: -1 }));
  if (found && state.manager === manager) adopt(next, found);
}
