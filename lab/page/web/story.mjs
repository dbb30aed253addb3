// The sentence of the moment.

/** @import { Run, Sentence } from "./types.js" */
import { data, state } from "./store.mjs";
import { brief, listed } from "./text.mjs";
import { html } from "./ui.mjs";

/** @param {{ run: Run }} props */
export function Story({ run: { sentences, members } }) {
  const current = sentences[state.sentence];
  const before = sentences.slice(0, Math.max(0, state.sentence)).filter((it) => it.matters).slice(data.live ? -3 : -1);
  const { why, names, id, ids = id ? [id] : [] } = current?.event ?? {};
  const text = (/** @type {Sentence} */ { event, also }) => brief(event.say ?? "") +
    (also.length ? ` The same for ${listed(members.filter((it) => also.includes(it)))}.` : "");
  return html`<section id="story" class=${current?.event.topic} aria-label="What happens" tabindex="-1">
    <div id="before">${before.map((it) => html`<p>${text(it)}</p>`)}</div>
    <div aria-live="polite">
      <p class="say">${current ? text(current) : state.manager ? "No change so far." : "The machines start."}</p>
      <p class="why">${why ?? names}${ids.length > 0 && html` <span class="ids">Event ${ids.join(", ")}</span>`}</p>
      ${current?.waits?.map((it) => html`<p class="waited">${it.say}</p>`)}
    </div>
  </section>`;
}
