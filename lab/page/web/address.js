// The address of the page: lab, seed, acts and moment, for whoever gets it.

const pack = async (what, way) => {
  const stream = new Blob([what]).stream().pipeThrough(way);
  return new Uint8Array(await new Response(stream).arrayBuffer());
};
/** Whether others have the lab, too. The one that a page is opened with may be anybody's file. */
const known = (card) => card.name !== data.open &&
  data.labs.some((it) => it.name === card.name && it.text === card.text);

/** Keeps the address in step, so that it leads whoever gets it to the same moment. */
async function remember() {
  const { film, at, stop, wish } = show;
  const place = { time: film.frames[at].at, at, stop, trace: film.report.trace, seed: film.seed };
  if (wish.acts.length) place.acts = wish.acts;
  if (wish.deed) place.deed = wish.deed;
  if (wish.until) place.until = wish.until;
  if (known(film.lab)) place.name = film.lab.name;
  else place.lab = film.lab.text;
  const bytes = await pack(JSON.stringify(place), new CompressionStream("deflate-raw"));
  const text = btoa(String.fromCharCode(...bytes)).replaceAll("+", "-").replaceAll("/", "_");
  if (film !== show.film || at !== show.at || stop !== show.stop) return;
  history.replaceState(null, "", `#${text.replace(/=+$/, "")}`);
}

async function remembered() {
  try {
    const text = location.hash.slice(1).replaceAll("-", "+").replaceAll("_", "/");
    const bytes = Uint8Array.from(atob(text), (it) => it.charCodeAt(0));
    const unpacked = await pack(bytes, new DecompressionStream("deflate-raw"));
    const place = JSON.parse(new TextDecoder().decode(unpacked));
    const card = place.lab ? { text: place.lab } : data.labs.find((it) => it.name === place.name);
    return place.name && !card ? { lost: place.name } : { card, place };
  } catch {
    return {};
  }
}

/** Opens what the address says, or else the first lab of the page. */
async function follow() {
  const { card, place, lost } = await remembered();
  if (show.film && !place && !lost) return;
  const first = data.film?.lab ?? data.labs.find((it) => it.name === data.open) ?? data.labs[0];
  await openLab(card ?? first, place);
  if (!show.film && place) await openLab(first);
  if (lost) note(`The link leads to the lab ${lost}, which this page does not have.`);
}
