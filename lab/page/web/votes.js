// Votes per side: who has one, what is needed, and what a side believes that is no longer so.

/** More seats than this are told by their kind, not one by one. */
const COINS_MAX = 9;

/** Nodes that reach each other and count alike. */
function sidesOf(film, state) {
  const counts = (name) => state.nodes[name]?.life === "running" && state.nodes[name].votes;
  const key = (name) => `${sideOf(state, name)} ${state.nodes[name].view.join(" ") || name}`;
  return grouped(film.members.filter(counts), key);
}

/** Since when a node has had no vote in the count of another, which had one for it before. */
function lostSince(film, at, counter, name) {
  const had = film.states.findLastIndex((it, i) => i <= at && it.nodes[counter]?.voters.includes(name));
  return had < 0 ? undefined : film.frames[had + 1].at;
}

function drawVotes(film, at) {
  const sides = sidesOf(film, film.states[at]).sort((a, b) => b.length - a.length);
  const rest = sides.slice(3).flat();
  refill("votes", el("h2", {}, "Votes"),
    sides.slice(0, 3).map((names) => side(film, at, names, sides.length > 1)),
    rest.length > 0 && el("p", { class: "small" }, `Other counts: ${listed(rest)}.`),
    !sides.length && el("p", {}, "No node is in a cluster, so nobody counts votes."));
}

function side(film, at, names, isOneOfSeveral) {
  const state = film.states[at];
  const scene = state.nodes[names[0]];
  const { votes, voters } = scene;
  // Whoever held it may be gone: what counts is what this side counts.
  const nodes = voters.filter((it) => it !== "witness" && scene.view.includes(it));
  const asks = scene.quorum === "asking";
  const have = asks ? nodes.length : votes.have;
  const holds = have > nodes.length;
  const seats = [...film.members, ...(film.topology.witness ? ["witness"] : [])];
  const here = (it) => (it === "witness" ? holds : scene.view.includes(it));
  const away = (it) => (it === "witness" && asks ? "… is asked" : "✕ missing");
  const kind = (it) => (voters.includes(it) ? (here(it) ? "here" : "away") : "none");
  const coin = ([it, ...more]) =>
    el("li", { class: `coin ${kind(it)} ${more.length ? "" : tint(film, it)}` }, listed([it, ...more]),
      el("small", {}, { here: "✓", away: away(it), none: "no vote" }[kind(it)]));
  const coins = grouped(seats, (it) => (seats.length > COINS_MAX && it !== "witness" ? kind(it) : it));
  const has = scene.quorum === "held";
  const verdict = has ? quorumWords(scene) : asks
    ? "… one is missing, the witness is asked" : "✕ no quorum, nothing may run";
  return el("div", { class: "side" },
    isOneOfSeveral && el("h3", {}, `Counted by ${listed(names)}`),
    el("ul", { class: "coins" }, coins.map(coin)),
    el("p", {}, el("b", { class: has ? "good" : "bad" }, `${have} of ${votes.total} votes`),
      `, ${votes.needed} needed: ${verdict}`),
    beliefs(film, at, names, scene).map((it) => el("p", { class: "belief" }, it)),
  );
}

function beliefs(film, at, names, scene) {
  const state = film.states[at];
  const gone = scene.view.filter((it) =>
    state.nodes[it]?.life !== "running" || sideOf(state, it) !== sideOf(state, names[0]));
  const lost = film.members.filter((it) => !scene.voters.includes(it))
    .map((name) => ({ name, since: lostSince(film, at, names[0], name) })).filter((it) => it.since);
  const counts = names.length > 1 ? "count" : "counts";
  return [
    gone.length > 0 && `${listed(names)} still ${counts} on ${listed(gone)}, now out of reach.`,
    ...grouped(lost, (it) => seconds(it.since)).slice(0, 3).map((all) =>
      `No vote since ${seconds(all[0].since)}: ${listed(all.map((it) => it.name))}.`),
  ].filter(Boolean);
}
