// The box of a question: how it is answered, and what came of the answer.

/** @import { Answer, Question, Run } from "./types.js" */
import { useLayoutEffect, useState } from "preact/hooks";
import * as lesson from "./lesson.mjs";
import { asCmdlets } from "./menu.mjs";
import { answerTo, lessonRun, openQuestion } from "./notebook.mjs";
import { course, state } from "./store.mjs";
import { listed } from "./text.mjs";
import { OneLine, find, html, linked } from "./ui.mjs";

/** @typedef {{ question: Question }} Props */

/** @type {(text: string, onClick: () => unknown, kind?: string) => unknown} */
const choice = (text, onClick, kind = "option") => html`<button class=${kind} onClick=${() => onClick()}>${text}</button>`;

/** @param {Props} props */
function SomeNodes({ question }) {
  const [chosen, choose] = useState(/** @type {string[]} */ ([]));
  const toggle = (/** @type {string} */ name) => choose(question.options.filter((it) => chosen.includes(it) !== (it === name)));
  return html`<p class="small">Choose one node, several or none.</p><div class="options">
    ${question.options.map((it) => html`<button class="option" aria-pressed=${chosen.includes(it)} onClick=${() => toggle(it)}>${it}</button>`)}
    ${choice(chosen.length ? `Answer: ${listed(chosen)}` : "None of them", () => lesson.answer(question, chosen.join(", ") || "none"),
      chosen.length ? "main" : "option")}
  </div>`;
}

/** @param {Props} props */
function Task({ question }) {
  const commands = state.request.deed?.[1];
  return html`${commands && html`<p>Your commands: <code>${asCmdlets(commands)}</code></p>
      <p><b class="bad">Not yet: </b>${state.run?.deed?.why_not.join("; ")}</p>`}
    <p>Click a node or a role in the picture, and choose ${commands ? "another" : "a"} command.</p>
    <div class="options">${commands && choice("Start again", lesson.backToLesson)}${choice("Show me", () => lesson.giveUp(question))}</div>`;
}

/** @param {Props} props */
function Ways({ question }) {
  const answer = (/** @type {string} */ given) => lesson.answer(question, given);
  if (question.kind === "deed") return html`<${Task} question=${question} />`;
  if (question.kind === "nodes") return html`<${SomeNodes} question=${question} />`;
  if (!question.options.length) return html`<${OneLine} label="Your answer" button="Answer" onDone=${answer} />`;
  return html`<div class="options">${question.options.map((it) => choice(it, () => answer(it)))}</div>`;
}

/** @param {Props} props */
const Open = ({ question }) => html`<${Ways} question=${question} /><div class="bar">
  ${question.hint && html`<details><summary>A hint</summary>${question.hint}</details>`}
  ${choice("Skip all questions", lesson.skipQuestions, "quiet")}</div>`;

/** @param {{ run: Run }} props */
function End({ run: { lab, asks } }) {
  const next = course[course.findIndex((it) => it.text === lab.text) + 1];
  return html`<div class="options"><strong>${asks.filter((it) => answerTo(it)?.right).length} of ${asks.length} right.</strong>
    ${next && choice(`Next lesson: ${next.title ?? next.name}`, () => lesson.openLesson(next.text))}
    ${choice("Once more", lesson.startAgain)}</div>`;
}

/** @param {Props & { answer: Answer, run: Run }} props */
function Answered({ question, answer: { given, right }, run }) {
  const outcome = question.kind === "deed"
    ? html`<b>${right ? "✓ Done: " : "One way: "}</b><code>${asCmdlets((right && given) || question.answer)}</code>`
    : right ? html`<b>✓ Right: </b>${given}` : html`<b>✕ Not so. </b>You said ${given}. It is ${question.answer}.`;
  return html`<div class=${right ? "right" : "wrong"}><p>${outcome}</p>
    <p>${linked(question.explain ?? "")}</p>
    <div class="options">${choice("▶ Watch what happens", () => lesson.watch(question), "main")}
      ${openQuestion() && choice("Next question", lesson.nextQuestion)}
      ${question.offers.map((name, at) => choice(`What if ${name}?`, () => lesson.whatIf(question, at)))}</div>
    ${question.kind !== "deed" && question.ahead.length > 0 &&
      html`<p class="small lab-line">In a lab file: <code>${question.ahead.join("; ")}</code></p>`}
    ${!openQuestion() && html`<${End} run=${run} />`}</div>`;
}

/**
 * What the steps before the first question explain.
 * @type {(run: Run) => string[]}
 */
const introduction = ({ chapters = [], asks }) =>
  chapters.filter((it) => it.line < asks[0].line).slice(0, -1).flatMap((it) => it.explain ?? []);

/** @param {Props} props */
export function QuestionBox({ question }) {
  const [run, answer] = [lessonRun(), answerTo(question)];
  // The button that was pressed is gone, and the keyboard must not start again from the top.
  const hadFocus = Boolean(document.activeElement?.closest("#ask"));
  useLayoutEffect(() => {
    if (hadFocus) find("#ask")?.focus({ preventScroll: true });
  }, [question, Boolean(answer)]);
  if (!run) return undefined;
  const number = run.asks.indexOf(question) + 1;
  return html`<section id="ask" aria-label="Question" aria-live="polite" tabindex="0">
    ${number === 1 && !answer && introduction(run).map((it) => html`<p class="introduction">${linked(it)}</p>`)}
    <p class="small">Question ${number} of ${run.asks.length}</p>
    <h2>${question.text}</h2>
    ${answer ? html`<${Answered} question=${question} answer=${answer} run=${run} />`
      : html`<${Open} key=${question.text} question=${question} />`}
  </section>`;
}
