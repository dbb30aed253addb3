// The page: what is shown, and what has been done.

const data = JSON.parse($("data").textContent);
const play = engine(data);
/** A moment after everything that happened at the one shown. */
const JUST_AFTER = 0.001;
/** How long a sentence stays while the film plays, in milliseconds. */
const READING = (text) => 900 + 32 * text.length;

const show = {
  film: undefined,
  /** The film before the last act, whose future is still shown. */
  old: undefined,
  at: 0,
  stop: 0,
  wish: undefined,
  undo: [],
  teach: data.teach,
  timer: undefined,
};

/** The last moment that may be seen while a question is open. */
const veil = () => (show.teach && !show.wish.deed ? lesson.open()?.frame : undefined);

/** Shows a moment; the sentence is the last one told until then, unless an earlier one is named. */
function go(at, stop = Infinity) {
  const { film } = show;
  const last = veil() ?? film.frames.length - 1;
  show.at = data.live ? last : Math.max(0, Math.min(at, last));
  show.stop = Math.min(stop, film.stops.findLastIndex((it) => it.at <= show.at));
  draw();
}

function step(by) {
  const stop = Math.max(0, show.stop + by);
  go(show.film.stops[stop]?.at ?? Infinity, stop);
}

function draw() {
  const { film, at } = show;
  keepFocus(() => {
    drawStory();
    drawMap(film, film.states[at], pick);
    drawVotes(film, at);
    drawAsk(lesson.shown());
    drawTime();
    drawLog(film, at, veil(), go);
    // It would give away what is asked.
    $("report").hidden = data.live || Boolean(show.wish.deed || (show.teach && lesson.open()));
  });
  if (!data.live) remember();
}

function drawStory() {
  const { stops, members } = show.film;
  const { event, also = [] } = stops[show.stop] ?? {};
  const before = stops.slice(Math.max(0, show.stop - (data.live ? 6 : 2)), Math.max(0, show.stop));
  const others = (also) =>
    also.length > 0 && ` The same for ${listed(members.filter((it) => also.includes(it)))}.`;
  $("story").className = event?.topic ?? "";
  refill("before", before.map((it) => el("p", {}, brief(it.event.say), others(it.also))));
  const told = el("div", {},
    el("p", { class: "say" }, brief(event?.say ?? "The machines start."), others(also)),
    el("p", { class: "why" }, event?.why));
  // A screen reader says whatever is put here, new or not.
  if (told.textContent !== $("told").textContent) refill("told", told);
}

function drawTime() {
  const { film, old, at } = show;
  const clock = el("span", { class: "clock" }, seconds(film.frames[at].at, data.live ? 0 : 3));
  const live = el("b", { class: show.ended ? "bad" : "good" }, show.ended ? "✕ Ended" : "● Live");
  refill("transport", data.live ? [live, clock] : transport(clock));
  show.timeAt = drawLanes({ film, old, at, veil: film.frames[veil()]?.at });
}

function transport(clock) {
  const { film, wish, old } = show;
  const button = (key, title, text, click, attributes = {}) =>
    el("button", { "data-key": key, title, click, ...attributes }, text);
  const difference = old && firstDifference(film, old, wish.acts.at(-1)?.at ?? 0);
  return [
    button("back", "One sentence back (←)", "Back", () => step(-1)),
    button("play", "Play or stop (space)", show.timer ? "■ Stop" : "▶ Play", toggle, { class: "main" }),
    button("next", "One sentence on (→)", "Next", () => step(1)),
    clock,
    play && !show.teach && button("more", "Let another minute pass at the end", "+ 1 min", longer),
    (wish.acts.length > 0 || wish.deed) && button("undo", "Undo the last act (u)", "↶ Undo", undo),
    difference !== undefined && button("difference", "Where the run first went another way (d)",
      "First difference", () => go(momentAt(film, difference))),
    data.teach && !show.teach && button("lesson", "To the questions", "Back to the lesson",
      () => openLab(film.lab)),
    show.at === veil() && button("question", "To the question", "Answer to go on",
      () => ($("ask").scrollIntoView({ block: "nearest" }), $("ask").focus())),
    old && el("span", { class: "small" }, "Pale: what would have come."),
  ];
}

function pause() {
  clearTimeout(show.timer);
  show.timer = undefined;
}

function toggle() {
  clearTimeout(show.timer);
  show.timer = show.timer ? undefined : setTimeout(playOn, 200);
  draw();
}

function playOn() {
  const before = show.stop;
  step(1);
  if (show.stop === before) {
    show.timer = undefined;
    return draw();
  }
  const { say, why = "" } = show.film.stops[show.stop].event;
  show.timer = setTimeout(playOn, READING(say + why));
}

function pick(kind, name) {
  const { film, at } = show;
  const acts = actsFor(kind, film, film.states[at], name);
  if (data.live) return chooseAct(name, acts, "It happens now, to the lab that is up.", actLive);
  pause();
  drawTime();
  const deed = lesson.deed();
  if (deed) {
    const may = (it) => it.step && (it.step !== "{ do: heal }" || deed.ahead.includes("do: heal"));
    return chooseAct(name, acts.filter(may), deed.text, (it) => lesson.order(deed, it));
  }
  // At a question its step has not begun, and the act comes in its place.
  const time = film.frames[at].at + (film.asks.some((it) => it.frame === at) ? 0 : JUST_AFTER);
  const when = play && "It happens at the moment shown. What came before stays.";
  chooseAct(name, acts, when, (it) => act(it, time));
}

/** Does something at a time: what came before stays, the rest is played anew. */
async function act({ say, shell, ...deed }, at) {
  pause();
  const acts = show.wish.acts.filter((it) => it.at < at);
  const wish = { ...show.wish, acts: [...acts, { ...deed, at }], until: 0 };
  if (!(await perform(wish, say))) return;
  show.undo.push(show.before);
  show.teach = false;
  const { stops, frames, report } = show.film;
  const isNew = (it) => frames[it.at].at >= at - JUST_AFTER / 2;
  const first = stops.findIndex(isNew);
  if (deed.offer || first < 0) go(momentAt(show.film, at));
  else go(stops[first].at, first);
  const row = report.steps.findLast((it) => !it.line);
  if (row?.detail && row.verdict !== "passed") note(`${say}: ${row.detail}`);
  if (deed.offer) toggle();
}

/** Plays a wish and shows its film beside the one before; whether that went well. */
async function perform(wish, say) {
  if (document.body.hasAttribute("aria-busy")) return false;
  note(say ? `${say} …` : "The lab is played …");
  document.body.setAttribute("aria-busy", "true");
  const film = (await play?.(wish)) ?? { error: "This page holds the recording of another run." };
  document.body.removeAttribute("aria-busy");
  if (film.error) {
    note("");
    open("That did not work", el("pre", {}, film.error));
    return false;
  }
  const { old, at, stop, teach } = show;
  show.before = { film: show.film, wish: show.wish, old, at, stop, teach };
  take(develop(film), wish, show.film && wish.acts.length ? show.film : undefined);
  note(film.cut_short ? "The run is too long to record: this is its beginning." : "");
  return true;
}

function take(film, wish, old) {
  Object.assign(show, { film, wish, old, at: Math.min(show.at, film.frames.length - 1) });
  film.axis = old ? axis(film, old) : axis(film);
  head(film.lab, film.report.generation, `seed ${film.seed}`);
  drawReport(film);
}

function head(lab, generation, how) {
  document.title = lab.title ?? lab.name;
  $("title").textContent = lab.title ?? lab.name;
  const facts = [lab.name, `Windows Server ${generation}`, how, lab.level];
  $("about").textContent = facts.filter(Boolean).join(" · ");
}

function undo() {
  const before = show.undo.pop();
  pause();
  note("");
  if (!before) {
    // The acts came with the address.
    const { acts, seed } = show.wish;
    return openLab(show.film.lab, { acts: acts.slice(0, -1), seed });
  }
  Object.assign(show, before);
  take(before.film, before.wish, before.old);
  go(before.at, before.stop);
}

async function longer() {
  const { frames, report } = show.film;
  const end = Math.max(frames.at(-1).at, report.elapsed);
  const { old } = show;
  if (await perform({ ...show.wish, until: end + 60_000 })) {
    take(show.film, show.wish, old);
    go(Infinity);
  }
}

/** Opens a lab from its beginning, or where an address says. The old one stays until then. */
async function openLab(card, place = {}) {
  const isOwn = card.text === data.film?.lab.text;
  const { acts = [], until = 0, deed, seed = isOwn ? data.film.seed : undefined } = place;
  const wish = { lab: card.text, acts, until, deed, seed };
  const isHere = isOwn && seed === data.film.seed && !acts.length && !until && !deed;
  if (!isHere && !(await perform(wish))) return;
  pause();
  Object.assign(show, { undo: [], teach: data.teach && !acts.length && !deed });
  take(isHere ? develop(data.film) : show.film, wish);
  if (place.time === undefined) return go(opening(show.film));
  const isSame = place.trace === show.film.report.trace;
  if (!isSame) {
    note("Another version of looksalive made this link: the run differs, and so may the moment.");
  }
  const at = (isSame ? place.at : undefined) ?? momentAt(show.film, place.time);
  // Whoever sends a moment wants it seen, though it answers a question.
  if (at > veil()) show.teach = false;
  go(at, isSame ? place.stop : undefined);
}

/** Where a film is most worth opening: at a question, or else where something breaks. */
function opening(film) {
  const asked = show.teach && (lesson.open() ?? film.asks.at(-1));
  const broken = film.states.findIndex((it) => it.faults.length);
  return asked ? asked.frame : broken < 0 ? Infinity : broken;
}

$("filter").addEventListener("input", () => show.film && drawLog(show.film, show.at, veil(), go));
const drag = (event) => event.buttons && show.timeAt &&
  go(momentAt(show.film, show.timeAt(event.clientX - $("lanes").getBoundingClientRect().left)));
$("lanes").addEventListener("pointerdown", drag);
$("lanes").addEventListener("pointermove", drag);
addEventListener("resize", () => show.film && draw());
new ResizeObserver(() => show.film && drawWires(show.film, show.film.states[show.at])).observe($("map"));

if (!play && !data.live) {
  document.querySelector(".tip").textContent =
    "This page is a recording. To break things, open its lab file with `looksalive open`.";
}
tools();
if (data.live) watchLive();
else {
  addEventListener("hashchange", follow);
  follow();
}
