// The box of a question: how it is answered, and what came of the answer.

const plain = (text) => text.trim().toLowerCase();

function isRight(ask, given) {
  const names = (text) => text.split(", ").sort().join();
  return ask.kind === "nodes" ? names(given) === names(ask.answer) : plain(given) === plain(ask.answer);
}

/** What is shown now: it is left alone, with a hint that is open and nodes that are chosen. */
let asked = [];

function drawAsk(ask) {
  $("ask").hidden = !ask;
  const answer = ask && lesson.answerTo(ask);
  const now = [ask, answer, show.film];
  if (!ask || now.every((it, i) => it === asked[i])) return;
  asked = now;
  const { asks } = lesson.film();
  const hadFocus = $("ask").contains(document.activeElement);
  refill("ask",
    el("p", { class: "small" }, `Question ${asks.indexOf(ask) + 1} of ${asks.length}`),
    el("h2", {}, ask.text),
    answer ? outcome(ask, answer) : [waysToAnswer(ask), el("div", { class: "bar" },
      ask.hint && el("details", {}, el("summary", {}, "A hint"), ask.hint),
      el("button", { class: "quiet", click: lesson.skip }, "Skip all questions"))]);
  if (hadFocus) $("ask").focus({ preventScroll: true });
}

const choices = (...buttons) => el("div", { class: "options" }, buttons);
const choice = (text, click, kind = "option") => el("button", { class: kind, click }, text);

function waysToAnswer(ask) {
  if (ask.kind === "deed") return deedSoFar(ask);
  const say = (given) => lesson.answer(ask, given, isRight(ask, given));
  const ahead = ask.ahead.length > 0 &&
    el("p", { class: "small" }, "In a lab file: ", el("code", {}, ask.ahead.join("; ")));
  if (ask.kind === "nodes") return [someNodes(ask, say), ahead];
  if (ask.options.length) return [choices(ask.options.map((it) => choice(it, () => say(it)))), ahead];
  return [oneLine("Your answer", "Answer", say), ahead];
}

/** A line to type, and its button. */
function oneLine(label, button, done) {
  const input = el("input", { required: true, "aria-label": label, placeholder: label });
  const submit = (event) => (event.preventDefault(), done(input.value));
  return el("form", { class: "options", submit }, input, el("button", { class: "main" }, button));
}

function someNodes(ask, say) {
  const given = new Set();
  const ready = choice("Answer: none", () => say([...given].join(", ") || "none"), "main");
  const node = (name) => el("button", { class: "option", "aria-pressed": "false", click: (event) => {
    if (!given.delete(name)) given.add(name);
    event.currentTarget.setAttribute("aria-pressed", given.has(name));
    ready.textContent = `Answer: ${listed([...given]) || "none"}`;
  } }, name);
  return [el("p", {}, "Choose one node, several or none."), choices(ask.options.map(node), ready)];
}

function deedSoFar(ask) {
  const orders = show.wish.deed?.[1];
  return [
    orders && el("p", {}, "Your commands: ", el("code", {}, orders)),
    orders && el("p", {}, el("b", { class: "bad" }, "Not yet: "), show.film.deed.why_not.join("; ")),
    el("p", {}, `Click a node or a group in the picture, and choose ${orders ? "another" : "a"} command.`),
    choices(orders && choice("Start again", lesson.back),
      choice("Show me", () => (lesson.back(), lesson.answer(ask, orders ?? null, false)))),
  ];
}

function outcome(ask, { given, right }) {
  const [good, bad] = ask.kind === "deed"
    ? [["✓ Done: ", el("code", {}, given)], ["One way: ", el("code", {}, ask.answer)]]
    : [["✓ Right: ", given], ["✕ Not so. ", `You said ${given}. It is ${ask.answer}.`]];
  const [word, rest] = right ? good : bad;
  const offers = ask.offers.map((name, place) =>
    choice(`What if ${name}?`, () => lesson.offer(ask, place, name)));
  return el("div", { class: right ? "right" : "wrong" },
    el("p", {}, el("b", {}, word), rest),
    ask.explain && el("p", {}, linked(ask.explain)),
    choices(choice("▶ Watch what happens", () => lesson.watch(ask), "main"),
      lesson.open() && choice("Next question", lesson.next), offers),
    !lesson.open() && lessonEnd());
}

/** After the last question: the score, and where to go on. */
function lessonEnd() {
  const { lab, asks } = lesson.film();
  const next = data.labs[data.labs.findIndex((it) => it.text === lab.text) + 1];
  const right = asks.filter((it) => lesson.answerTo(it).right).length;
  return choices(el("strong", {}, `${right} of ${asks.length} right.`),
    next && choice(`Next lesson: ${next.title ?? next.name}`, () => openLab(next)),
    choice("Once more", lesson.again));
}

/** A text whose addresses can be followed; each shows its host and its last word. */
const linked = (text) => text.split(/(https:\/\/[^\s<>"]+[^\s<>".,;)])/).map((part, i) =>
  (i % 2 ? el("a", { href: part, rel: "noreferrer", target: "_blank" },
    part.slice(8).replace(/\/.+\/(?=.)/, "/…/")) : part));
