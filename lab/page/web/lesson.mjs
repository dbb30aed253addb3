// The way through the questions of a lesson.

/** @import { Question } from "./types.js" */
import { perform } from "./actions.mjs";
import { askFirst, showError } from "./dialogs.mjs";
import { keep } from "./keeping.mjs";
import { answerTo, forget, lessonItem, lessonRun, openQuestion, record } from "./notebook.mjs";
import { go, pause, toggle } from "./player.mjs";
import { openLab, pushed, show, simulate } from "./runs.mjs";
import { state, update } from "./store.mjs";
import { find } from "./ui.mjs";

const NUMBERS = ["zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve"];

/** @param {string} lab Opens a lab at its open question, with the commands that were tried on a task. */
export async function openLesson(lab) {
  if (!await openLab(lab)) return;
  const [task, deed] = [openTask(), lessonItem(state.run?.lab.name ?? "")?.deed];
  if (task && task.line === deed?.[0]) await tryCommand(task, "Trying your commands", deed[1]);
}

/** The question of the moment shown; before the first one, that one. */
export function shownQuestion() {
  const { teach, request: { deed }, frame } = state;
  const all = (teach && lessonRun()?.asks) || [];
  return deed ? all.find((it) => it.line === deed[0]) : all.findLast((it) => it.frame <= frame) ?? all[0];
}

/** The task that clicks are commands for. */
export function openTask() {
  const question = shownQuestion();
  return question?.kind === "deed" && !answerTo(question) ? question : undefined;
}

/** @type {(question: Question, given: string) => void} */
export function answer(question, given) {
  const normal = (/** @type {string} */ text) =>
    (question.kind === "nodes" ? text.split(", ").sort().join() : text.trim().toLowerCase().replace(/^\w+$/, (it) => `${NUMBERS.includes(it) ? NUMBERS.indexOf(it) : it}`));
  record(question, given, normal(given) === normal(question.answer));
}

/** @type {(task: Question, label: string, step: string) => Promise<void>} */
export async function tryCommand(task, label, step) {
  const commands = [state.request.deed?.[1], step].filter(Boolean).join("; ");
  const wanted = { ...state.request, deed: /** @type {[number, string]} */ ([task.line, commands]) };
  const run = await simulate(wanted, label);
  if (!run) return;
  show(run, { request: wanted, undo: pushed() });
  go(Infinity);
  if (run.deed?.is_done) record(task, commands, true);
  keep();
}

/** Leaves what was tried, and shows the lesson's own run again. */
export function backToLesson() {
  const [first] = state.undo;
  if (first) show(first.run, { ...first, undo: [] });
  keep();
}

/** @param {Question} task */
export function giveUp(task) {
  const commands = state.request.deed?.[1] ?? null;
  backToLesson();
  record(task, commands, false);
}

export function nextQuestion() {
  pause();
  backToLesson();
  go(openQuestion()?.frame ?? 0);
}

export const startAgain = () => askFirst("Once more", "This deletes your answers to this lesson.", "Delete them", () => {
  forget(state.run?.lab.name ?? "");
  nextQuestion();
});

export const skipQuestions = () => update({ teach: false });

/** @param {Question} question */
export function watch(question) {
  go(question.frame);
  if (!state.playing) toggle();
  find("#map")?.scrollIntoView({ block: "nearest" });
}

/** @type {(question: Question, index: number) => Promise<void>} */
export async function whatIf({ line, at, offers }, index) {
  backToLesson();
  const outcome = await perform({ at, offer: [line, index], label: `What if ${offers[index]}?` });
  if (outcome?.error && !state.request.acts.length) showError(outcome.error.reason);
}
