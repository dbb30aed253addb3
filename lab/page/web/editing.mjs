// Changing the lab itself, by the builder's clicks or by typing, and running it again.

/** @import { Act, Change, Draft, Failure, Run, RunRequest, State, Version } from "./types.js" */
import { request } from "./backend.mjs";
import { showError } from "./dialogs.mjs";
import { keep, typedText } from "./keeping.mjs";
import { go } from "./player.mjs";
import { newWork, openLab, play, pushed, show } from "./runs.mjs";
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

/** Opens the builder for the lab that is shown, with the text that was left in it. */
export const openBuilder = () => enqueue(async () => {
  const draft = await edit({ lab: typedText() });
  update({ draft, teach: false });
  if (draft && draft.lab !== state.request.lab) await runDraft(draft, state.request.acts);
});

/** The undo stack from which the open lab comes back, if there is one. */
const withOpenLab = () => (!state.view && (state.run || state.draft) ? pushed() : []);

/**
 * Opens the builder for a lab file, valid or not, or for an empty one.
 * @type {(lab?: string, changes?: Partial<State>) => Promise<unknown>}
 */
export const editLab = (lab, changes) => enqueue(async () => {
  const draft = await edit({ lab });
  if (!draft) return;
  const own = { draft, work: newWork(draft.lab), undo: withOpenLab(), ...changes };
  if (!draft.valid || !await openLab(draft.lab, { teach: false }, own)) showEmpty(draft, own);
});

export const closeBuilder = () => update({ draft: undefined });

export const startEmpty = () => editLab();

/** @type {(draft: Draft, changes: Partial<State>) => void} */
const showEmpty = (draft, changes) => show(undefined, { draft, request: { lab: draft.lab, acts: [] }, teach: false, audit: undefined, ...changes });

/** @param {Change} change one of lab/page/src/builder/mod.rs */
export const applyChange = (change) => enqueue(async () => {
  const draft = await edit({ lab: state.draft?.lab, change });
  if (draft) await runDraft(draft, change.do === "clear-scenario" ? [] : state.request.acts);
  keep();
});

/** @param {string} lab */
export function typed(lab) {
  if (state.draft) update({ draft: { ...state.draft, lab } });
  keep();
  clearTimeout(typing);
  typing = setTimeout(() => enqueue(async () => {
    const draft = await edit({ lab: state.draft?.lab });
    if (draft && draft.lab === state.draft?.lab) await runDraft(draft, state.request.acts);
    if (state.draft) keep();
  }), TYPING_PAUSE);
}

/**
 * Runs a lab with actions, or without them if it lacks what they name.
 * @type {(lab: string, acts: Act[]) => Promise<{ wanted: RunRequest, run: Run | Failure, note: string }>}
 */
async function playChanged(lab, acts) {
  const wanted = { lab, acts, seed: state.request.seed };
  const run = await play(wanted);
  if (!acts.length) return { wanted, run, note: "" };
  if ("error" in run) return { ...await playChanged(lab, []), note: "Your clicks did not fit any more, and were removed." };
  const failed = run.outcomes.filter((it) => it.error).length;
  return { wanted, run, note: `Your clicks in the picture were repeated${failed ? `, and ${failed} failed` : ""}; “Clear the scenario” removes them.` };
}

/** @type {(draft: Draft, acts: Act[]) => Promise<void>} */
async function runDraft(draft, acts) {
  const isShown = draft.lab === state.request.lab && acts.length === state.request.acts.length;
  if (isShown || (!draft.valid && !isEmpty(draft))) return update({ draft });
  const [before, undo] = [state.draft, pushed()];
  const changed = draft.valid ? await playChanged(draft.lab, acts) : undefined;
  await keepTextOfRun(undo[undo.length - 1], before);
  // More was typed meanwhile, or the builder was closed.
  if (state.draft !== before) return;
  if (!changed) return showEmpty(draft, { undo });
  const { wanted, run, note } = changed;
  if ("error" in run) return update({ draft, note: run.error });
  show(run, { draft, request: wanted, undo, note: draft.note ?? note, audit: undefined });
  go(Infinity);
}

/**
 * Undo goes back to the text that was run, not to what has been typed since.
 * @type {(version: Version, draft?: Draft) => Promise<void>}
 */
async function keepTextOfRun(version, draft) {
  if (draft?.lab !== version.request.lab) version.draft = await edit({ lab: version.request.lab });
}
