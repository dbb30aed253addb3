// Nodes and groups over time; pale under each lane, what would have come without the last act.

function laneRows(film) {
  const node = (name) => ({
    name,
    of: (state) => {
      const { is } = lifeOf(state.nodes[name]);
      return is === "off" ? "" : `${name}|${is === "up" ? "" : "wait"}`;
    },
  });
  const group = ({ name }) => ({
    name,
    group: true,
    of: (state) => {
      const scene = state.groups[name];
      const lives = scene?.owner && lifeOf(state.nodes[scene.owner]).is !== "off";
      return lives ? `${scene.owner}|${scene.state === "Online" ? "" : "wait"}` : "";
    },
  });
  const groups = [...film.topology.groups].sort((a, b) => a.core - b.core);
  // Of many nodes, those with the same fate share a lane.
  const fate = (name) => stretches(film, node(name).of).filter((it) => !it.value && it.from > 2000)
    .map((it) => Math.round(it.from / 5000)).join();
  const nodes = grouped(film.members, film.members.length > 16 ? fate : (it) => it);
  return [...nodes.map((all) => ({ ...node(all[0]), name: listed(all) })), ...groups.map(group)];
}

function drawLanes({ film, old, at, veil }) {
  const width = $("lanes").clientWidth || 900;
  const names = width < 600 ? 96 : 120;
  const rows = (film.rows ??= laneRows(film));
  const high = rows.length > 16 ? (old ? 19 : 15) : 24;
  const time = film.axis;
  const x = (millis) => names + time.place(millis) * (width - names - 10);
  const end = rows.length * high + 6;
  const drawn = rows.map((row, i) => lane(film, old, row, x, 4 + i * high, high));
  const now = x(film.frames[at].at);
  const dark = veil === undefined ? [] : [
    shape("rect", { class: "veil", x: x(veil), y: 0, width: width - x(veil), height: end + 40 }),
    shape("text", { class: "small", x: x(veil) + 8, y: 18 }, "after your answer"),
  ];
  $("lanes").setAttribute("viewBox", `0 0 ${width} ${end + 40}`);
  $("lanes").style.height = `${end + 40}px`;
  $("lanes").setAttribute("aria-label", `Nodes and groups, at ${seconds(film.frames[at].at)}`);
  $("lanes").replaceChildren(
    ...drawn,
    ...marks(film.frames.filter((it) => !(it.at >= veil)), x, end, width),
    ...silences(film, x, end),
    ...dark,
    shape("line", { class: "now", x1: now, x2: now, y1: 0, y2: end }),
    shape("circle", { class: "now", cx: now, cy: end, r: 7 }),
  );
  return (place) => time.time((place - names) / (width - names - 10));
}

function lane(film, old, row, x, y, high) {
  const bars = (film, pale) => stretches(film, row.of).filter((it) => it.value).map((it) => {
    const [owner, waits] = it.value.split("|");
    const [from, width] = [x(it.from), Math.max(1, x(it.to) - x(it.from))];
    const place = pale ? { y: y + high - 7, height: 4 } : { y, height: Math.max(2, high - (old ? 9 : 4)) };
    const kind = `lane ${tint(film, owner)} ${waits ? "waits" : ""} ${pale ? "pale" : ""}`;
    const fits = !pale && row.group && !waits && high > 20 && width > owner.length * 9;
    return [
      shape("rect", { class: kind, x: from, width, rx: 3, ...place }),
      fits && shape("text", { class: "owner", x: from + 6, y: y + 13 }, owner),
    ];
  });
  return shape("g", {},
    shape("title", {}, row.name),
    shape("text", { class: "label", x: 0, y: y + Math.min(high - 4, 15) },
      short(row.name)),
    bars(film, false), old ? bars(old, true) : []);
}

const short = (name) => (name.length > 14 ? `${name.slice(0, 13)}…` : name);

/** Where something breaks, and where it is mended. */
function marks(frames, x, end, width) {
  let free = -Infinity;
  const found = [];
  for (const frame of frames) {
    const faults = (frame.events ?? []).filter((it) => it.fault);
    if (!faults.length) continue;
    const heals = faults[0].fault < 0;
    const place = x(frame.at);
    const kind = heals ? "heal" : "fault";
    found.push(shape("line", { class: kind, x1: place, x2: place, y1: 0, y2: end }));
    const more = new Set(faults.map((it) => it.fault)).size - 1;
    const first = brief(faults[0].text).replace(/^fault \d+: /, "");
    const words = heals ? "✓ healed" : `✕ ${first}${more ? ` and ${more} more` : ""}`;
    const long = words.length * 7;
    const left = Math.max(0, Math.min(place, width - long));
    if (left < free) continue;
    free = left + long + 8;
    found.push(shape("text", { class: kind, x: left, y: end + 19 }, words));
  }
  return found;
}

/** How long the longest silences are. */
function silences(film, x, end) {
  return film.frames.slice(1).flatMap((frame, i) => {
    const before = film.frames[i].at;
    const room = x(frame.at) - x(before);
    if (frame.at - before < 2000 || room < 34) return [];
    const middle = x(before) + room / 2;
    const words = `${Math.round((frame.at - before) / 1000)} s`;
    return shape("text", { class: "small silence", x: middle, y: end + 34 }, words);
  });
}
