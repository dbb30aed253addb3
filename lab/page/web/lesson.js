// The way through a lesson, and the answers to all lessons, which outlive the tab.

const KEPT = "looksalive answers";

/** By lab: `{ seed, answers: [{ line, question, given, right }] }`. */
const notebook = new Map();

function readNotebook() {
  try {
    const kept = localStorage.getItem(KEPT) ?? sessionStorage.getItem(KEPT);
    const entries = JSON.parse(kept) ?? [];
    notebook.clear();
    for (const entry of entries) notebook.set(...entry);
  } catch {}
}
readNotebook();
// Otherwise the next answer here would overwrite those of another tab.
addEventListener("storage", readNotebook);

function keepNotebook() {
  // A browser that keeps nothing has them until the page is left.
  try {
    localStorage.setItem(KEPT, JSON.stringify([...notebook]));
  } catch {}
}

const answersTo = (lab) => notebook.get(lab.name)?.answers ?? [];

const lesson = {
  /** The run that the questions are about, whatever is tried beside it. */
  film: () => (show.undo[0] ?? show).film,
  answerTo: (ask) =>
    answersTo(show.film.lab).find((it) => it.line === ask.line && it.question === ask.text),
  /** The question that has to be answered before the film goes on. */
  open: () => lesson.film().asks.find((it) => !lesson.answerTo(it)),
  /** The question of the moment shown; before the first one, that one. */
  shown() {
    if (!show.teach) return undefined;
    const { asks } = lesson.film();
    if (show.wish.deed) return asks.find((it) => it.line === show.wish.deed[0]);
    return asks.findLast((it) => it.frame <= show.at) ?? asks[0];
  },
  /** The deed that clicks are orders for. */
  deed() {
    const ask = lesson.shown();
    return ask?.kind === "deed" && !lesson.answerTo(ask) ? ask : undefined;
  },
  answer(ask, given, right) {
    const { lab, seed } = show.film;
    const answer = { line: ask.line, question: ask.text, given, right };
    notebook.set(lab.name, { seed, answers: [...answersTo(lab), answer] });
    keepNotebook();
    draw();
  },
  async order(ask, { say, step }) {
    const orders = [show.wish.deed?.[1], step].filter(Boolean).join("; ");
    if (!(await perform({ ...show.wish, deed: [ask.line, orders], until: 0 }, say))) return;
    show.undo.push(show.before);
    go(Infinity);
    if (show.film.deed.is_done) lesson.answer(ask, orders, true);
  },
  back() {
    show.undo.splice(1);
    if (show.undo.length) undo();
  },
  next() {
    pause();
    lesson.back();
    go(lesson.open().frame);
  },
  again() {
    notebook.delete(show.film.lab.name);
    keepNotebook();
    lesson.next();
  },
  skip() {
    show.teach = false;
    draw();
  },
  watch(ask) {
    go(ask.frame);
    if (!show.timer) toggle();
    $("map").scrollIntoView({ block: "nearest" });
  },
  offer(ask, place, name) {
    lesson.back();
    act({ offer: [ask.line, place], say: name }, ask.at);
  },
};

/** One JSON for `looksalive lessons grade`, which judges for itself, with all lessons begun. */
function handIn() {
  if (!notebook.size) return open("Hand in answers", el("p", {}, "You have answered nothing yet."));
  open("Hand in answers", oneLine("Your name", "Make the file", (name) => {
    const all = [...notebook].map(([lab, { seed, answers }]) =>
      ({ version: 1, name, lab, seed, answers: answers.map(({ right, ...said }) => said) }));
    const file = `answers-${name.replace(/[^\p{L}\p{N}]+/gu, "-")}.json`;
    handOut("My answers", JSON.stringify(all, null, 2), file);
  }));
}
