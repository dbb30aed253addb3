// The way through the questions of a lesson.

/** @import { Question } from "./types.js" */
import { answerTo, forget, lessonRun, openQuestion, record } from "./notebook.mjs";
import { go, pause, toggle } from "./player.mjs";
import { perform, pushed, show, simulate } from "./runs.mjs";
import { state, update } from "./store.mjs";
import { find } from "./ui.mjs";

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
    (question.kind === "nodes" ? text.split(", ").sort().join() : text.trim().toLowerCase());
  record(question, given, normal(given) === normal(question.answer));
}

/** @type {(task: Question, label: string, step: string) => Promise<void>} */
export async function tryCommand(task, label, step) {
  const commands = [state.request.deed?.[1], step].filter(Boolean).join("; ");
  const wanted = { ...state.request, deed: /** @type {[number, string]} */ ([task.line, commands]), until: 0 };
  const run = !state.busy && await simulate(wanted, label);
  if (!run) return;
  show(run, { request: wanted, undo: pushed() });
  go(Infinity);
  if (run.deed?.is_done) record(task, commands, true);
}

/** Leaves what was tried, and shows the lesson's own run again. */
export function backToLesson() {
  const [first] = state.undo;
  if (first) show(first.run, { ...first, undo: [] });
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

export function startAgain() {
  forget(state.run?.lab.name ?? "");
  nextQuestion();
}

export const skipQuestions = () => update({ teach: false });

/** @param {Question} question */
export function watch(question) {
  go(question.frame);
  if (!state.playing) toggle();
  find("#map")?.scrollIntoView({ block: "nearest" });
}

/** @type {(question: Question, index: number) => void} */
export function whatIf({ line, at, offers }, index) {
  backToLesson();
  perform({ at, offer: [line, index] }, offers[index]);
}
