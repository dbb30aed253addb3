// The sentence of the moment, with what goes on until the next.

/** @import { Scene, Sentence } from "./types.js" */
import { splitBrain } from "./health.mjs";
import { Mechanism } from "./mechanism.mjs";
import { data, state } from "./store.mjs";
import { brief, listed } from "./text.mjs";
import { html } from "./ui.mjs";

/** @type {(sentence: Sentence) => string | undefined} In the replay of a finding, the step that fails is the finding. */
function findingOf({ event }) {
  const { audit, request } = state;
  const at = event.say?.startsWith("The step in") ? audit?.report.findings.findIndex((it) => it.lab === request.lab) : undefined;
  return audit?.headlines[at ?? -1]?.[0];
}

/** @param {{ scene: Scene }} props */
function Story({ scene: { run, now } }) {
  const [current, split] = [run.sentences[state.sentence], splitBrain(run, now)];
  const before = run.sentences.slice(0, Math.max(0, state.sentence)).filter((it) => it.matters).slice(data.live ? -3 : -1);
  const { why, names, id, ids = id ? [id] : [] } = current?.event ?? {};
  const text = (/** @type {Sentence} */ it) => findingOf(it) ?? brief(it.event.say ?? "") +
    (it.also.length ? ` The same for ${listed(run.members.filter((node) => it.also.includes(node)))}.` : "");
  return html`<section id="story" class=${split ? "failure" : current?.event.topic} aria-label="What happens" tabindex="-1">
    <div id="before">${!split && before.map((it) => html`<p>${text(it)}</p>`)}</div>
    <div aria-live="polite">${split && html`<p class="split">${split.say}</p>`}
      <p class="say">${current ? text(current) : state.request.acts.length ? "No change so far." : "The machines start."}</p>
      <p class="why">${why ?? names}${ids.length > 0 && html` <span class="ids">Event ${ids.join(", ")}</span>`}</p>
      ${current?.waits?.map((it) => html`<p class="waited">${it.say}</p>`)}
    </div>
  </section>`;
}

/** @param {{ scene: Scene }} props */
export const Now = ({ scene }) => html`<div id="now"><h2>Happening now</h2>
  <${Story} scene=${scene} /><${Mechanism} scene=${scene} frame=${state.frame} time=${state.time} /></div>`;
