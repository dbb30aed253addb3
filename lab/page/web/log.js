// The timeline with the product's event ids. A click on a line goes to its moment.

const LINES_MAX = 400;

// Tab passes the list at once; up and down go through it.
$("lines").addEventListener("keydown", (event) => {
  const way = { ArrowUp: "previousSibling", ArrowDown: "nextSibling" }[event.key];
  if (!way) return;
  event.preventDefault();
  event.target.closest("li")?.[way]?.firstChild.focus();
});

function drawLog(film, at, veil, go) {
  const words = $("filter").value.toLowerCase().split(/\s+/).filter(Boolean);
  const lines = [];
  for (let i = 0; i < film.frames.length; i += 1) {
    const frame = film.frames[i];
    if (veil !== undefined && i > veil) break;
    for (const event of frame.events ?? []) {
      const text = `${event.node ?? ""} ${event.id ?? ""} ${event.text}`.toLowerCase();
      if (words.every((it) => text.includes(it))) lines.push({ i, event });
    }
  }
  const now = lines.findLastIndex((it) => it.i <= at);
  const from = Math.max(0, Math.min(now - LINES_MAX / 2, lines.length - LINES_MAX));
  const shown = lines.slice(from, from + LINES_MAX);
  const items = shown.map(({ i, event }, place) => el("li", { class: i > at ? "later" : "" },
    el("button", { "aria-current": `${i === at}`, "data-key": `line ${from + place}`,
      tabindex: from + place === Math.max(now, 0) ? 0 : -1, click: () => go(i) },
      el("span", { class: "when" }, seconds(event.at, 3)),
      el("span", { class: `who ${tint(film, event.node)}` }, event.node ?? "–"),
      el("span", { class: "id" }, event.id ?? ""),
      el("span", {}, event.text))));
  refill("lines", items.length ? items : el("li", { class: "small" }, "No line has all of that."));
  const current = items[now - from];
  if (current) $("lines").scrollTop = current.offsetTop - $("lines").clientHeight / 2;
}
