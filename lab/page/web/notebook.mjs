// The progress in all lessons and tickets, which outlives the tab.

/** @import { Progress, Question } from "./types.js" */
import { followStored, store } from "./storage.mjs";
import { data, state, update } from "./store.mjs";

const KEY = "answers";

/**
 * Version 0.1 marked the present history as solved, in place of keeping the solution.
 * @type {(stored: Progress & { isSolved?: boolean }) => Progress}
 */
const migrated = ({ isSolved, ...progress }) => (isSolved ? { solution: progress.history, ...progress } : progress);

/** @type {Map<string, Progress>} By the name of the lab. */
export let notebook = new Map();
followStored(KEY, (entries) => (notebook = new Map(entries.map(([lab, it]) => [lab, migrated(it)]))));

function write() {
  store(KEY, [...notebook]);
  update({ hasWorked: true });
}

/** @param {string} lab */
export const answersTo = (lab) => notebook.get(lab)?.answers ?? [];

/** The run that the questions are about, whatever is tried beside it. */
export const lessonRun = () => (state.request.deed && state.undo[0] ? state.undo[0] : state).run;

/**
 * The answer to a question of the lab that is shown, also under the question's former wording.
 * @param {Question} question
 */
export function answerTo({ line, text }) {
  const lab = state.run?.lab.name ?? "";
  const released = data.questions[lab]?.find((it) => it.text === text)?.released;
  return answersTo(lab).find((it) =>
    (it.line === line && it.question === text) || released?.[1].includes(it.question));
}

/** The question that has to be answered before the run goes on. */
export const openQuestion = () => lessonRun()?.asks.find((it) => !answerTo(it));

/** @type {(question: Question, given: string | null, right: boolean) => void} */
export function record({ line, text }, given, right) {
  if (!state.run) return;
  const { lab, seed } = state.run;
  notebook.set(lab.name, { seed, answers: [...answersTo(lab.name), { line, question: text, given, right }] });
  write();
}

/** @type {(name: string, changes: Partial<Progress>) => void} */
export function recordTicket(name, changes) {
  notebook.set(name, { answers: [], ...notebook.get(name), ...changes });
  write();
}

/**
 * Takes progress from a file if it goes further than that in this browser. Hints that were shown in
 * either stay counted until the ticket is solved. Returns whether anything was new.
 * @type {(lab: string, other: Progress) => boolean}
 */
export function merge(lab, other) {
  const own = notebook.get(lab) ?? { answers: [] };
  const length = (/** @type {Progress} */ it) => (it.solution ? Infinity : it.answers.length + (it.history?.length ?? 0));
  const further = notebook.has(lab) && length(own) >= length(other) ? own : other;
  const help = { hints: Math.max(own.hints ?? 0, other.hints ?? 0), revealed: Boolean(own.revealed || other.revealed) };
  notebook.set(lab, further.history && !further.solution ? { ...further, ...help } : further);
  write();
  return further !== own || (Boolean(own.history) && !own.solution && (help.hints > (own.hints ?? 0) || help.revealed !== Boolean(own.revealed)));
}

/** @param {string} lab */
export function forget(lab) {
  notebook.delete(lab);
  write();
}

/**
 * The file for `looksalive lessons grade`, which grades for itself.
 * @param {string} name the student's
 */
export const handIn = (name) => JSON.stringify([...notebook].map(([lab, { seed, answers, history, solution, hints = 0, revealed = false }]) => ({
  version: history ? 3 : 1, name, lab, seed, ...(history && { history: solution ?? history, hints, revealed }),
  answers: answers.map(({ line, question, given }) => ({ line, question, given })),
})), null, 2);
