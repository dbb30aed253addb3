// The lab as a map: sites, networks, nodes with what runs on them, disks tied to their holder.

const TINTS = 8;
const tint = (film, name) => {
  const place = film.members.indexOf(name);
  return place < 0 ? "" : `tint${place % TINTS}`;
};

/** What a node is to people who look at it. */
function lifeOf(scene) {
  if (!scene || scene.life === "off") return { word: "off", is: "off" };
  if (scene.life === "frozen") return { word: "frozen", is: "wait" };
  if (scene.life === "stopped") return { word: "no service", is: "off" };
  if (scene.state === "Up" || scene.state === "Paused") return { word: scene.state, is: "up" };
  return { word: scene.state === "Down" ? "starting" : scene.state, is: "wait" };
}

function quorumWords(scene) {
  if (scene?.life !== "running") return "";
  if (scene.forced && scene.quorum === "held") return "⚠ forced quorum";
  return { held: "✓ quorum", asking: "… asks the witness", none: "no quorum" }[scene.quorum];
}

function drawMap(film, state, pick) {
  const { topology } = film;
  const size = { 4: "large", 16: "compact" };
  const limit = Object.keys(size).find((it) => film.members.length <= it);
  $("lab").className = size[limit] ?? "field";
  const machine = (it) => nodeCard(film, state, it, pick);
  const of = (site) => topology.machines.filter((it) => (it.site ?? "") === site);
  const wires = (site) => topology.networks.filter((it) => (it.site ?? "") === site);
  const network = (it) => networkBar(film, state, it, pick);
  const sites = topology.sites.map(({ name, preferred }) =>
    el("div", { class: "site named" },
      el("h3", {}, name, preferred && el("small", {}, " preferred")),
      wires(name).map(network),
      el("div", { class: "cards" }, of(name).map(machine)),
    ),
  );
  const inside = of("").filter((it) => it.member);
  const outside = of("").filter((it) => !it.member);
  if (inside.length || !sites.length) {
    sites.push(el("div", { class: "site" }, wires("").map(network),
      el("div", { class: "cards" }, inside.map(machine))));
  }
  const routers = topology.routers.map((it) => routerBar(film, state, it, pick));
  const idle = Object.entries(state.groups).filter(([, it]) => it && !it.owner && !it.owners);
  const nowhere = idle.length > 0 && el("div", { class: "nowhere" }, el("p", {}, "Runs nowhere"),
    idle.map(([group, it]) => groupChip(film, group, it, false, pick)));
  const held = topology.disks.map((it) => thing(film, state, it, it, "disk", pick));
  const { witness } = topology;
  if (witness) held.unshift(thing(film, state, witness.name, "witness", "witness", pick));
  $("lab").replaceChildren(
    ...splitBrains(state),
    ...routers,
    el("div", { class: "sites" }, sites),
    el("div", { class: "shared" }, held, outside.map(machine), nowhere || []),
  );
  drawWires(film, state);
}

/** An alarm for each role that runs on several nodes. */
function splitBrains(state) {
  const twice = Object.entries(state.groups).filter(([, it]) => it?.split_brain && it.owners);
  return twice.map(([name, { owners }]) => {
    const forced = owners.filter((it) => state.nodes[it]?.forced);
    return el("p", { class: "alarm" }, `Split brain: ${name} runs on ${listed(owners)}.`,
      forced.length > 0 && ` Quorum was forced on ${listed(forced)}.`);
  });
}

const ROLES = { clients: "cluster and clients", cluster: "cluster only", none: "not for the cluster" };
const cutWords = (islands) => islands && `cut: ${islands.map(listed).join(" ✕ ")}`;

/** The letter of a machine's side, while some cannot reach others. */
function sideOf(state, name) {
  const place = state.wounds.islands?.findIndex((it) => it.includes(name)) ?? -1;
  return place < 0 ? undefined : "ABCDEFGHIJKLMNOPQRSTUVWXYZ"[place] ?? `${place + 1}`;
}

function networkBar(film, state, network, pick) {
  const wound = state.wounds.networks?.[network.name] ?? {};
  const cut = wound.down ? "✕ carries nothing" : cutWords(wound.islands);
  const trouble = cut ?? (wound.slow && "slow or lossy");
  return el("button", {
    class: `network ${cut ? "hurt" : ""} ${wound.slow ? "slow" : ""}`,
    "data-key": `network ${network.name}`,
    "data-wire": network.name,
    click: () => pick("network", network.name),
  }, el("span", {}, `${network.name} `, el("small", {}, `${network.subnet} · ${ROLES[network.role]}`),
    trouble && el("b", {}, ` ${trouble}`)));
}

function routerBar(film, state, router, pick) {
  const cut = cutWords(state.wounds.islands);
  return el("button", {
    class: `network router ${cut ? "hurt" : ""} ${router.delay ? "slow" : ""}`,
    "data-key": `router ${router.name}`,
    click: () => pick("router", router.name),
  }, `${router.name} `, el("small", {}, `router${router.delay ? `, ${router.delay} ms` : ""}`),
  cut && el("b", {}, ` ${cut}`));
}

function nodeCard(film, state, machine, pick) {
  const { name } = machine;
  const scene = state.nodes[name];
  if (!machine.member) {
    const kind = { member: "server", controller: "domain controller" }[machine.kind];
    return el("div", { class: "outside" }, name, el("small", {}, ` ${kind ?? machine.kind}`));
  }
  const life = lifeOf(scene);
  const side = sideOf(state, name);
  const isHere = (group) => group?.owner === name || group?.owners?.includes(name);
  const groups = Object.entries(state.groups).filter(([, it]) => isHere(it));
  const click = (event) => event.target.closest(".chip") || pick("node", name);
  return el("div", { class: `card ${life.is} ${tint(film, name)}`, "data-node": name, click },
    el("button", { class: "name", "data-key": `node ${name}` },
      el("b", {}, name), el("span", { class: "state" }, life.word)),
    el("p", { class: "quorum" }, el("span", {}, quorumWords(scene)),
      side && el("b", { class: `island ${side}` }, `side ${side}`)),
    groups.map(([group, it]) => groupChip(film, group, it, life.is === "off", pick)),
  );
}

function groupChip(film, name, scene, lost, pick) {
  const { core } = film.topology.groups.find((it) => it.name === name) ?? {};
  const online = scene.state === "Online" && !lost;
  const word = online ? "" : ` ${lost ? "lost" : scene.state ?? "on several nodes"}`;
  return el("button", {
    class: `chip ${online ? "online" : ""} ${core ? "core" : ""}`,
    "data-key": `group ${name}`,
    click: () => pick("group", name),
    title: name + word,
  }, name, el("small", {}, word), !core && !lost && resourceRow(scene));
}

/** What a group consists of, and how far each part is. */
function resourceRow(scene) {
  const sign = (state) => ({ Online: "✓", Offline: "○", Failed: "✕" })[state] ?? "…";
  return el("span", { class: "parts" }, Object.entries(scene.resources).map(([name, state]) =>
    el("span", { role: "img", "aria-label": `${name} ${state}`, title: state },
      `${sign(state)} ${name}`)));
}

/** A disk or the witness, with who holds it. */
function thing(film, state, name, key, kind, pick) {
  const holder = state.disks[key] ?? state.disks[name];
  const words = { disk: "disk witness", share: "file share witness", cloud: "cloud witness" };
  const what = kind === "witness" ? words[film.topology.witness.kind] : "disk";
  return el("button", {
    class: `thing ${kind} ${state.dead[name] ? "dead" : ""} ${holder ? tint(film, holder) : ""}`,
    "data-key": `${kind} ${name}`,
    "data-holder": holder,
    click: () => pick(kind, name),
  }, el("b", {}, name), el("small", {}, `${what}, ${holder ? `held by ${holder}` : "free"}`),
  state.dead[name] && el("small", { class: "bad" }, "✕ serves no node"));
}

/** Lines from networks down to nodes, and from nodes down to what they hold. */
function drawWires(film, state) {
  const frame = $("map").getBoundingClientRect();
  const place = (node) => {
    const it = node.getBoundingClientRect();
    const [left, top] = [it.left - frame.left, it.top - frame.top];
    return { left, top, width: it.width, middle: left + it.width / 2, bottom: top + it.height };
  };
  const cards = new Map([...document.querySelectorAll("[data-node]")].map((it) =>
    [it.dataset.node, place(it)]));
  // A line that would cross another node says less than none.
  const isFree = (from, to) =>
    ![...cards.values()].some((it) => it.top >= from - 1 && it.bottom <= to + 1);
  const lines = [];
  for (const { name, networks } of film.topology.machines) {
    const card = cards.get(name);
    networks.forEach((network, i) => {
      const bar = document.querySelector(`[data-wire="${CSS.escape(network)}"]`);
      if (!card || !bar || film.members.length > 16 || !isFree(place(bar).bottom, card.top)) return;
      const islands = state.wounds.networks?.[network]?.islands ?? [];
      const alone = islands.some((it) => it.length === 1 && it[0] === name);
      const x = card.left + (card.width * (i + 1)) / (networks.length + 1);
      const ends = { x1: x, x2: x, y1: place(bar).bottom, y2: card.top };
      lines.push(shape("line", { ...ends, class: alone ? "wire cut" : "wire" }),
        shape("circle", { class: "plug", cx: x, cy: ends.y1 - 2, r: 5 }));
    });
  }
  for (const held of document.querySelectorAll("[data-holder]")) {
    const card = cards.get(held.dataset.holder);
    const to = place(held);
    if (!card || !isFree(card.bottom, to.top)) continue;
    const middle = (card.bottom + to.top) / 2;
    const way = `M${card.middle} ${card.bottom} C${card.middle} ${middle} ${to.middle} ${middle} ` +
      `${to.middle} ${to.top}`;
    lines.push(shape("path", { d: way, class: `hold ${tint(film, held.dataset.holder)}` }));
  }
  $("wires").replaceChildren(...lines);
}
