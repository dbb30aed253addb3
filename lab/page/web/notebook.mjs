// The progress in lessons and tickets, as items of the store.

/** @import { Item, Question } from "./types.js" */
import { isDone } from "./acts.mjs";
import { allItems, deleteItem, hasContent, newId, saveItem, versionsOf } from "./items.mjs";
import { data, state } from "./store.mjs";
import { grouped } from "./text.mjs";

/** @type {(lab: string) => Item | undefined} */
export const lessonItem = (lab) => versionsOf("lesson", lab)[0];

/** @param {string} lab */
export const answersTo = (lab) => lessonItem(lab)?.answers ?? [];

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

/** @param {Partial<Item>} changes */
function recordLesson(changes) {
  if (!state.run) return;
  const { lab: { name, title }, seed } = state.run;
  saveItem(lessonItem(name)?.id ?? newId(), { kind: "lesson", name, title: title ?? undefined, seed, ...changes });
}

/** @type {(question: Question, given: string | null, right: boolean) => void} */
export const record = ({ line, text }, given, right) =>
  recordLesson({ answers: [...answersTo(state.run?.lab.name ?? ""), { line, question: text, given, right }], deed: undefined });

/** @param {Item["deed"]} deed The commands for a task that is not done yet. */
export function recordTask(deed) {
  if (`${lessonItem(state.run?.lab.name ?? "")?.deed}` !== `${deed}`) recordLesson({ deed });
}

/** @param {string} lab */
export function forget(lab) {
  const own = lessonItem(lab);
  if (own && versionsOf("lesson", lab).length > 1) recordLesson({ answers: [], deed: undefined });
  else if (own) deleteItem(own.id);
}

/**
 * The work on a ticket that counts: the first solution, or else the latest attempt with the help
 * that was shown in any.
 * @type {(name: string) => Item | undefined}
 */
export function ticketProgress(name) {
  const all = versionsOf("ticket", name);
  const help = { hints: Math.max(...all.map((it) => it.hints ?? 0)), revealed: all.some((it) => it.revealed) };
  return all.findLast((it) => it.solution) ?? (all[0] && { ...all[0], ...help });
}

/** The lessons and tickets that were worked on, one version of each. */
export const handedItems = () => grouped(allItems().toReversed(), (it) => `${it.kind} ${it.name}`)
  .flatMap(([{ kind, name }]) => (kind === "ticket" ? ticketProgress(name) : kind === "lesson" ? lessonItem(name) : undefined) ?? [])
  .filter((it) => hasContent({ ...it, deed: undefined }));

/**
 * The file for `looksalive lessons grade`, which grades for itself. It has the lowest version that
 * can hold it, so that a trainer's older program reads it too.
 * @param {string} student
 */
export const handIn = (student) => JSON.stringify(handedItems().map(({ kind, name, seed, answers, acts, solution, hints = 0, revealed = false }) => {
  const history = kind === "ticket" && (solution ?? acts).filter(isDone);
  return {
    version: !history ? 1 : history.some((it) => it.at !== undefined) ? 4 : 3,
    name: student, lab: name, seed, ...(history && { history, hints, revealed }),
    answers: answers.map(({ line, question, given }) => ({ line, question, given })),
  };
}), null, 2);
