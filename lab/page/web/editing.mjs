// Changing the lab itself, by the builder's clicks or by typing, and running it again.

/** @import { Act, Change, Draft, Failure, Recording, RunRequest, Version } from "./types.js" */
import { request } from "./backend.mjs";
import { showError } from "./dialogs.mjs";
import { go } from "./player.mjs";
import { replay } from "./recording.mjs";
import { openLab, pushed, show } from "./runs.mjs";
import { busy, state, update } from "./store.mjs";

/** Milliseconds without a key after which typed text is checked. */
const TYPING_PAUSE = 400;

/** @type {Promise<unknown>} */
let queue = Promise.resolve();
let typing = 0;

/**
 * Changes are made one after the other, each to the result of the one before.
 * @param {() => Promise<void>} work
 */
const enqueue = (work) => busy("", () => (queue = queue.then(work, work)));

/**
 * @param {{ lab?: string, change?: Change }} wanted
 * @returns {Promise<Draft | undefined>}
 */
async function edit(wanted) {
  const draft = await request("edit", wanted);
  return "error" in draft ? showError(draft.error) : draft;
}

/** @param {Draft} draft */
export const isEmpty = ({ objects }) => objects.length > 0 && !objects.some((it) => it.kind === "node");

/** Opens the builder for the lab that is shown. */
export const openBuilder = () => enqueue(async () => {
  update({ draft: await edit({ lab: state.request.lab }), teach: false });
});

/**
 * Opens the builder for a lab file, valid or not.
 * @param {string} lab
 */
export const editLab = (lab) => enqueue(async () => {
  const draft = await edit({ lab });
  if (!draft) return;
  if (draft.valid) await openLab(lab, { teach: false }, { draft });
  else showEmpty(draft);
});

export const closeBuilder = () => update({ draft: undefined });

export const startEmpty = () => enqueue(async () => {
  const draft = await edit({});
  if (draft) showEmpty(draft);
});

/** @param {Draft} draft */
function showEmpty(draft) {
  const undo = state.run ? pushed() : state.undo;
  show(undefined, { draft, request: { lab: draft.lab, acts: [], until: 0 }, undo, teach: false, audit: undefined });
}

/** @param {Change} change one of lab/page/src/builder/mod.rs */
export const applyChange = (change) => enqueue(async () => {
  const draft = await edit({ lab: state.draft?.lab, change });
  if (draft) await runDraft(draft, change.do === "clear-scenario" ? [] : state.request.acts);
});

/** @param {string} lab */
export function typed(lab) {
  if (state.draft) update({ draft: { ...state.draft, lab } });
  clearTimeout(typing);
  typing = setTimeout(() => enqueue(async () => {
    const draft = await edit({ lab: state.draft?.lab });
    if (draft && draft.lab === state.draft?.lab) await runDraft(draft, state.request.acts);
  }), TYPING_PAUSE);
}

/**
 * Runs a lab with actions, or without them if it lacks what they name.
 * @type {(lab: string, acts: Act[]) => Promise<{ wanted: RunRequest, recording: Recording | Failure, note: string }>}
 */
async function play(lab, acts) {
  const wanted = { lab, acts, seed: state.request.seed, until: acts.length ? state.request.until : 0 };
  const recording = await request("play", wanted);
  if (!acts.length) return { wanted, recording, note: "" };
  if ("error" in recording) return { ...await play(lab, []), note: "Your clicks did not fit any more, and were removed." };
  return { wanted, recording, note: "Your clicks in the picture were played again; “Clear the scenario” removes them." };
}

/** @type {(draft: Draft, acts: Act[]) => Promise<void>} */
async function runDraft(draft, acts) {
  if (isEmpty(draft)) return showEmpty(draft);
  const isShown = draft.lab === state.request.lab && acts.length === state.request.acts.length;
  if (!draft.valid || isShown) return update({ draft });
  const [before, undo] = [state.draft, pushed()];
  const { wanted, recording, note } = await play(draft.lab, acts);
  await keepTextOfRun(undo[undo.length - 1], before);
  // More was typed meanwhile, or the builder was closed.
  if (state.draft !== before) return;
  if ("error" in recording) return update({ draft, note: recording.error });
  show(replay(recording), { draft, request: wanted, undo, note: draft.note ?? note, audit: undefined });
  go(Infinity);
}

/**
 * Undo goes back to the text that was run, not to what has been typed since.
 * @type {(version: Version, draft?: Draft) => Promise<void>}
 */
async function keepTextOfRun(version, draft) {
  if (draft?.lab !== version.request.lab) version.draft = await edit({ lab: version.request.lab });
}
