// Carrying a click out, and showing what it has printed or why it has failed.

/** @import { Click, Refusal } from "./api.js" */
import { perform } from "./actions.mjs";
import { openDialog } from "./dialogs.mjs";
import { Shell } from "./parts.mjs";
import { ask, errorOf, errorText } from "./queries.mjs";
import { html } from "./ui.mjs";

/** @typedef {{ error?: Refusal, output?: string }} Result */

/**
 * A click that only reads is no step of the history. Returns nothing while the page is busy.
 * @type {(click: Click, isWhole?: boolean) => Promise<Result | undefined>}
 */
export async function carryOut({ isRead, rollback, ...act }, isWhole) {
  if (!isRead) return perform(act, { isWhole, rollback });
  const reply = await ask(act.requests[0]);
  const lines = reply.objects?.map((it) => `${it.kind} ${it.name} ${it.state}`) ??
    Object.entries(reply.properties ?? {}).map((it) => it.join(" : "));
  return { error: errorOf(reply), output: reply.value ?? lines.join("\n") };
}

/** @type {(click: Click, result?: Result) => void} */
export function showResult(click, { error, output } = {}) {
  if (!error && output === undefined) return;
  openDialog(error?.uncertain ? "The outcome is unknown" : error ? "The operation has failed" : "Result", html`${
    error?.uncertain && html`<p>Contact was lost. The operation may have been carried out: look before you repeat it.</p>`}
    <pre>${error ? errorText(error) : output || "(empty)"}</pre><${Shell} title="The command" text=${click.text} />`);
}
