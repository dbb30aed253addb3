// Changing the lab itself, by the builder's clicks or by typing, and running it again.

/** @import { Change, Draft } from "./types.js" */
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
  if (draft) await runDraft(draft);
});

/** @param {string} lab */
export function typed(lab) {
  if (state.draft) update({ draft: { ...state.draft, lab } });
  clearTimeout(typing);
  typing = setTimeout(() => enqueue(async () => {
    const draft = await edit({ lab: state.draft?.lab });
    if (draft && draft.lab === state.draft?.lab) await runDraft(draft);
  }), TYPING_PAUSE);
}

/**
 * Runs a changed lab, with the actions made so far if it still has what they name.
 * @param {Draft} draft
 */
async function runDraft(draft) {
  if (isEmpty(draft)) return showEmpty(draft);
  if (!draft.valid || draft.lab === state.request.lab) return update({ draft });
  const [before, undo] = [state.draft, pushed()];
  let wanted = { ...state.request, lab: draft.lab, deed: undefined };
  let recording = await request("play", wanted);
  const dropsActs = "error" in recording && wanted.acts.length > 0;
  if (dropsActs) recording = await request("play", (wanted = { ...wanted, acts: [], until: 0 }));
  // More was typed meanwhile, or the builder was closed.
  if (state.draft !== before) return;
  if ("error" in recording) return update({ draft, note: recording.error });
  await keepTextOfRun(undo[undo.length - 1], before);
  const note = draft.note ?? (dropsActs ? "Your faults and commands did not fit any more, and were removed." : "");
  if (state.draft === before) show(replay(recording), { draft, request: wanted, undo, note, audit: undefined });
  go(Infinity);
}

/**
 * Undo goes back to the text that was run, not to what has been typed since.
 * @type {(version: import("./types.js").Version, draft?: Draft) => Promise<void>}
 */
async function keepTextOfRun(version, draft) {
  if (draft?.lab !== version.request.lab) version.draft = await edit({ lab: version.request.lab });
}
