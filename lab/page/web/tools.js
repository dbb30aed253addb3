// The buttons at the top, and the keys.

const press = (key) => document.querySelector(`[data-key=${key}]`)?.click();
const root = document.documentElement;

function project() {
  root.classList.toggle("projector");
  draw();
}

function turnLight() {
  const isDark = root.style.colorScheme ? root.style.colorScheme === "dark"
    : matchMedia("(prefers-color-scheme: dark)").matches;
  root.style.colorScheme = isDark ? "light" : "dark";
  draw();
}

/** Those that move through time, which a lab that is up does not have. */
const TIME_KEYS = {
  " ": ["space", "play or stop", () => toggle()],
  ArrowRight: ["→", "one sentence on", () => step(1)],
  ArrowLeft: ["←", "one sentence back", () => step(-1)],
  Home: ["Home", "to the beginning", () => go(0)],
  End: ["End", "to the end", () => go(Infinity)],
  u: ["u", "undo the last act", () => press("undo")],
  d: ["d", "to the first difference", () => press("difference")],
};
/** What a presenter's remote control sends. */
const REMOTE = { PageDown: "ArrowRight", PageUp: "ArrowLeft" };

const keys = () => ({
  ...(data.live ? {} : TIME_KEYS),
  b: ["b", "to the first node, to break it", () => document.querySelector(".name")?.focus()],
  p: ["p", "large, for a projector, where a remote control steps too", project],
  t: ["t", "light or dark", turnLight],
  "?": ["?", "this help", help],
});

const WORDS = {
  Node: "A server of the cluster: a box in the picture. Dashed is off, dotted is on its way.",
  Group: "A program with all that it needs. It stands in the node that runs it, filled when online.",
  "Cluster Group": "The cluster's own name and address.",
  Quorum: "More than half of all votes. Only nodes that have it may run groups.",
  Witness: "A disk or a share that has one more vote.",
  Lanes: "Each node and group over time. Long silences are drawn short.",
};

function help() {
  const row = (head, text) => el("tr", {}, el("th", { scope: "row" }, head), el("td", {}, text));
  open("Help", el("table", {}, Object.entries(WORDS).map((it) => row(...it)),
    Object.values(keys()).map(([key, does]) => row(el("kbd", {}, key), does))),
  choices(choice("Projector", () => (shut(), project())), choice("Light or dark", turnLight)));
}

function chooseLab() {
  const score = (all) => all.length > 0 &&
    el("small", {}, ` ${all.filter((it) => it.right).length} of ${all.length} answers right`);
  const item = (card) => el("li", {},
    el("button", { class: "act", click: () => (shut(), openLab(card)) },
      card.title ?? card.name, score(answersTo(card))),
    el("p", { class: "small" }, card.objectives.join(" · ") || card.name));
  open(data.teach ? "Lessons" : "Labs", el("ol", { class: "acts" }, data.labs.map(item)));
}

function tools() {
  const tool = (text, does) => el("button", { click: () => show.film && does() }, text);
  const file = () =>
    handOut("This run as a lab file", show.film.copy, `${show.film.lab.name}.lab.yaml`);
  const link = () => remember().then(() => handOut("Link to this moment", location.href));
  refill("tools",
    data.labs.length > 1 && play && tool(data.teach ? "Lessons" : "Labs", chooseLab),
    !data.live && [tool("Link to this moment", link), tool("Copy as lab file", file)],
    data.teach && tool("Hand in answers", handIn),
    tool("Help", help));
}

document.addEventListener("keydown", (event) => {
  const typing = event.target.closest("input, textarea, dialog");
  const presses = event.key === " " && event.target.closest("button, a, summary");
  if (typing || presses || event.ctrlKey || event.metaKey || event.altKey || !show.film) return;
  const key = keys()[(root.classList.contains("projector") && REMOTE[event.key]) || event.key];
  if (!key) return;
  event.preventDefault();
  key[2]();
});
