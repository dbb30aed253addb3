// A lab that is up: its film grows while it is watched, and clicks happen to it at once.

const ASK_EVERY = 300;
/** With more moments than this the page begins anew, with those that the lab still keeps. */
const LIVE_FRAMES_MAX = 4000;

async function watchLive(frames = []) {
  const news = await post("api/live", { since: frames.at(-1)?.at ?? 0 });
  if (news.error) {
    show.ended = true;
    note(`Not live: ${news.error}`);
    return show.film && draw();
  }
  frames.push(...news.frames);
  const film = develop({ ...news, frames, asks: [] });
  film.axis = axis(film);
  Object.assign(show, { film, at: film.frames.length - 1 });
  // What is drawn anew under the pointer loses its click, so the rest waits for news.
  if (news.frames.length) {
    head(film.lab, film.generation, `up on ${film.backend}`);
    go(Infinity);
  } else drawTime();
  setTimeout(() => watchLive(frames.length > LIVE_FRAMES_MAX ? [] : frames), ASK_EVERY);
}

async function actLive({ say, shell, ...deed }) {
  note(`${say} …`);
  const { error } = await post("api/live", deed);
  note(error ? `${say}: ${error}` : "");
}
