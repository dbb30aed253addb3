// A film: what there is at each of its moments, the sentences of its story, and its time axis.

const NOTHING = { nodes: {}, groups: {}, disks: {}, dead: {}, wounds: {}, faults: [] };

/** Works out what there is at every moment, and where a sentence is told. */
function develop(film) {
  // It lasts to the end of its run, though nothing has happened since its last moment.
  const end = film.report?.elapsed ?? film.now;
  if (!film.cut_short && end > film.frames.at(-1).at) film.frames = [...film.frames, { at: end }];
  let now = NOTHING;
  film.states = film.frames.map((frame) => {
    const merge = (of) => (frame[of] ? { ...now[of], ...frame[of] } : now[of]);
    now = {
      nodes: merge("nodes"),
      groups: merge("groups"),
      disks: merge("disks"),
      wounds: frame.wounds ?? now.wounds,
      dead: merge("dead"),
      faults: (frame.events ?? []).reduce(faultsAfter, now.faults),
    };
    return now;
  });
  film.members = film.topology.machines.filter((it) => it.member).map((it) => it.name);
  film.stops = stopsOf(film);
  return film;
}

/** The faults that nobody has mended, by number. */
function faultsAfter(faults, { fault }) {
  if (!fault || faults.includes(fault)) return faults;
  return fault > 0 ? [...faults, fault] : faults.filter((it) => it !== -fault);
}

/** The sentences of a film. What is said of one node after the other is told once. */
function stopsOf(film) {
  const stops = [];
  film.frames.forEach((frame, at) => {
    for (const event of (frame.events ?? []).filter((it) => it.say)) {
      const words = event.say.split(" ");
      const node = event.topic !== "group" && words.find((it) => film.members.includes(it));
      const form = words.filter((it) => it !== node).join(" ");
      const same = node && stops.slice(-2).find((it) => it.form === form &&
        event.at - it.event.at < 1500 && !film.asks.some((ask) => it.at <= ask.frame && ask.frame < at));
      if (same) same.also.push(node);
      else stops.push({ event, form, also: [] });
      stops.at(-1).at = at;
    }
  });
  return stops;
}

/** The place of the last one that `holds` of a list that begins with all of those; else 0. */
function lastOf(list, holds) {
  let [low, high] = [0, list.length - 1];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (holds(list[middle])) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** The last moment of a film that is not later than a time. */
const momentAt = (film, time) => lastOf(film.frames, (it) => it.at <= time);

/** Where times are from 0 to 1 for all of these films: silence shrinks, bursts stretch. */
function axis(...films) {
  const weights = new Map();
  for (const film of films) {
    for (const frame of film.frames) {
      const told = frame.events?.some((it) => it.say);
      weights.set(frame.at, Math.max(weights.get(frame.at) ?? 0, told ? 0.3 : 0.002));
    }
  }
  const times = [...weights.keys()].sort((a, b) => a - b);
  const places = [0];
  for (let i = 1; i < times.length; i += 1) {
    const gap = Math.log1p((times[i] - times[i - 1]) / 150) + weights.get(times[i]);
    places.push(places[i - 1] + gap);
  }
  const whole = places.at(-1) || 1;
  const between = (value, from, to) => {
    const i = Math.min(lastOf(from, (it) => it < value) + 1, from.length - 1);
    if (i === 0 || from[i] === value) return to[i];
    const part = (value - from[i - 1]) / (from[i] - from[i - 1]);
    return to[i - 1] + part * (to[i] - to[i - 1]);
  };
  return {
    place: (time) => between(time, times, places) / whole,
    time: (place) => between(place * whole, places, times),
  };
}

/** The first moment from which on two films tell different things. */
function firstDifference(one, other, from) {
  const line = (film) =>
    film.frames.filter((it) => it.at > from).flatMap((frame) =>
      (frame.events ?? []).filter((it) => it.say).map((it) => ({ at: frame.at, say: it.say })),
    );
  const [mine, theirs] = [line(one), line(other)];
  const i = mine.findIndex((it, i) => it.say !== theirs[i]?.say);
  return mine[i]?.at ?? theirs[mine.length]?.at;
}

/** Runs of equal values: `[{ value, from, to }]` in milliseconds, to the end of the film. */
function stretches(film, pick) {
  const found = [];
  film.states.forEach((state, i) => {
    const value = pick(state);
    const last = found.at(-1);
    const at = film.frames[i].at;
    if (last && last.value === value) return;
    if (last) last.to = at;
    found.push({ value, from: at });
  });
  if (found.length) found.at(-1).to = film.frames.at(-1).at;
  return found;
}
