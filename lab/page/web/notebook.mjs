// The answers to all lessons, which outlive the tab.

/** @import { Answer, Question } from "./types.js" */
/** @import { Click, Managed } from "./api.js" */
import { data, state, update } from "./store.mjs";

const KEY = "looksalive answers";

/** @type {Map<string, { seed?: string, answers: Answer[], history?: Click[], isSolved?: boolean }>} By the name of the lab. */
export let notebook = new Map();

function read() {
  try {
    notebook = new Map(JSON.parse(localStorage.getItem(KEY) ?? sessionStorage.getItem(KEY) ?? "[]"));
  } catch {
    // A browser that stores nothing keeps the answers until the page is left.
  }
}
read();
// Otherwise the next answer here would overwrite those of another tab.
addEventListener("storage", read);

function write() {
  try {
    localStorage.setItem(KEY, JSON.stringify([...notebook]));
  } catch {
    // As in `read`.
  }
  update();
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

/** @type {(name: string, managed: Managed, isSolved?: boolean) => void} */
export function recordTicket(name, { seed, history }, isSolved) {
  const old = notebook.get(name);
  notebook.set(name, { seed: String(seed), answers: [], history, isSolved: isSolved ?? (old?.history === history && old.isSolved) });
  write();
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
export const handIn = (name) => JSON.stringify([...notebook].map(([lab, { seed, answers, history }]) => ({
  version: history ? 2 : 1, name, lab, seed, history, answers: answers.map(({ line, question, given }) => ({ line, question, given })),
})), null, 2);
