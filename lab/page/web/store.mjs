// The state of the page. Views read it; whatever changes it calls `update`.

/** @import { PageData, Scene, State, Version } from "./types.js" */
import { clientTime } from "./recording.mjs";

/** @type {PageData} */
export const data = JSON.parse(document.getElementById("data")?.textContent ?? "");

/** The labs with the lessons by their numbers; `data.labs` has the one that is opened first. */
export const course = data.labs.toSorted((a, b) => (parseInt(a.title ?? "") || 0) - (parseInt(b.title ?? "") || 0));

/** @type {State} */
export const state = {
  request: { lab: "", acts: [] },
  work: { id: "" },
  frame: 0,
  time: 0,
  sentence: 0,
  teach: data.teach,
  undo: [],
  playing: false,
  speed: 1,
  busy: 0,
  note: "",
  projector: false,
  list: "roles",
  hidesPicture: false,
  isSaved: true,
  hasWorked: false,
};

/** @type {(() => void)[]} */
const listeners = [];

/** @param {() => void} listener */
export const subscribe = (listener) => listeners.push(listener);

let isPending = false;

/**
 * Changes the state. One click makes several changes, which are drawn once, right after it.
 * @param {Partial<State>} changes
 */
export function update(changes = {}) {
  Object.assign(state, changes);
  if (isPending) return;
  isPending = true;
  queueMicrotask(() => {
    isPending = false;
    for (const listener of listeners) listener();
  });
}

/** @returns {Scene | undefined} The run at the moment shown. */
export const currentScene = () => state.run && { run: state.run, now: state.run.snapshots[state.frame] };

export const currentClientTime = () => (state.run ? clientTime(state.run, state.frame, state.time) : 0);

/** @returns {Version} */
export function currentVersion() {
  const { run, previous, request, work, frame, time, sentence, teach, isTour, draft, audit } = state;
  return { run, previous, request, work, frame, time, sentence, teach, isTour, draft, audit };
}

/**
 * Shows the page as busy until some work is done.
 * @template T
 * @param {string} note
 * @param {() => Promise<T>} work
 */
export async function busy(note, work) {
  update({ busy: state.busy + 1, note });
  try {
    return await work();
  } finally {
    update({ busy: state.busy - 1, note: state.note === note ? "" : state.note });
  }
}
