// Puts the lines of a run's summary among the sentences of its story. The program selects them, by
// the rule with which `looksalive run` prints them.

/** @import { Recording, Sentence } from "./types.js" */

/**
 * The sentences of a recording: in each frame its details first, then the lines of the summary. A
 * line takes the place of a sentence that says the same. A running lab has no summary.
 * @type {(story: Sentence[], recording: Recording) => Sentence[]}
 */
export function withSummary(story, { frames, summary }) {
  if (!summary) return story.map((it) => ({ ...it, matters: true }));
  const details = new Map(story.map((it) => [it.event, it]));
  /** @type {Sentence[]} */
  const lines = [];
  for (const line of summary) {
    const own = details.get((frames[line.frame].events ?? [])[line.event ?? -1]);
    const replaced = own?.also.length ? undefined : own;
    if (replaced) details.delete(replaced.event);
    // Waits that end with a line are shown with it.
    const last = lines.at(-1);
    const waits = last?.event.topic === "wait" && last.frame === line.frame &&
      line.at - last.event.at < 1 ? [...(last.waits ?? []), last.event] : [];
    if (waits.length) lines.pop();
    lines.push({
      event: line, form: "", also: [], frame: line.frame, number: replaced?.number, matters: true, waits,
      time: line.at > frames[line.frame].at + 0.001 ? line.at : undefined,
    });
  }
  // That a role is removed or renamed is the last word of its frame.
  const [rest, last] = [undefined, true].map((matters) => [...details.values()].filter((it) => it.matters === matters));
  return [...rest, ...lines, ...last].sort((a, b) => a.frame - b.frame);
}

/**
 * The place of the next sentence in a direction, or -1. Details are skipped unless `isEach`.
 * @type {(sentences: Sentence[], from: number, by: number, isEach?: boolean) => number}
 */
export function nextSentence(sentences, from, by, isEach) {
  let at = from + by;
  while (sentences[at] && !isEach && !sentences[at].matters) at += by;
  return sentences[at] ? at : -1;
}
