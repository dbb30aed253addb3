// Logs of a real cluster, pasted or dropped: what has happened, and replays of it.

/** @import { Explained, Incident } from "./types.js" */
import { useState } from "preact/hooks";
import { request } from "./backend.mjs";
import { Download, closeDialog } from "./dialogs.mjs";
import { encoded, filesOf } from "./files.mjs";
import { Shell } from "./parts.mjs";
import { openLab } from "./runs.mjs";
import { busy, data, state, update } from "./store.mjs";
import { html, submitted, withCode } from "./ui.mjs";

/** @param {{ incident: Incident, heading: string, outages: string[] }} props */
function IncidentItem({ incident: { summary, details, checks, replays, assumptions }, heading, outages }) {
  const replay = (/** @type {string} */ lab) => (closeDialog(), openLab(lab, { teach: false }, { assumed: assumptions }));
  return html`<li><h3>${heading}</h3><p><b>${summary}</b></p>
    ${[...details, ...outages].map((it) => html`<p>${it}</p>`)}
    ${checks.map((it) => html`<p class="small">Check next: ${withCode(it)}</p>`)}
    ${replays.flatMap((it) => it.remedies).map((it) => html`<p class="small">Tested in the simulator: ${withCode(it.text)}</p>`)}
    <div class="options">${replays.map(({ fault, lab }) =>
      html`<button onClick=${() => replay(lab)}>Replay: ${fault}</button>`)}</div></li>`;
}

/** @param {Explained} explained */
function StillDown({ overview, report: { recovery } }) {
  if (!overview) return undefined;
  return html`<section id="down" aria-label="What is still down"><h2>${overview.heading.slice(0, -1)}</h2>
    ${overview.down.map((it) => html`<p><b>${it}</b></p>`)}
    ${overview.caveat && html`<p class="small">${overview.caveat}</p>`}
    ${recovery.steps.length > 0 && html`<h3>The way back, the safest step first</h3>
      <ol>${recovery.steps.map(({ commands, risk }, at) => html`<li><p>${overview.steps[at]}</p>
        ${risk && html`<p><b>Risk:</b> ${risk}</p>`}
        ${commands.length > 0 && html`<pre tabindex="0">${commands.join("\n")}</pre>`}</li>`)}</ol>
      <p class="small">${withCode(recovery.testing)}</p>`}
  </section>`;
}

/** @param {Explained} explained */
function Incidents({ report, headings, text }) {
  return html`<section id="incidents" aria-label="What happened"><h2>What happened</h2>
    <ol>${report.incidents.map((incident, at) =>
      html`<${IncidentItem} incident=${incident} heading=${`Incident ${at + 1}: ${headings[at][0]}`} outages=${headings[at][1]} />`)}</ol>
    ${report.notes.map((it) => html`<p class="small">${it}</p>`)}
    <details><summary>The whole report, with timelines and what was assumed</summary><pre tabindex="0">${text}</pre></details>
    <div class="options"><${Download} text=${text} file="why.txt" /></div>
  </section>`;
}

/** @param {Explained} explained */
export function showExplained(explained) {
  update({ view: "why", explained });
  document.querySelector("main")?.scrollTo(0, 0);
}

/**
 * Shows the incidents in logs; returns why not.
 * @type {(files: File[], isSample?: boolean) => Promise<string | undefined>}
 */
const explainFiles = (files, isSample) => busy("Reading the logs …", async () => {
  if (!files.length) return "Paste rows of a log, or choose its files.";
  const read = await encoded(files, "`looksalive why`");
  if (typeof read === "string") return read;
  const explained = await request("why", { files: read });
  if ("error" in explained) return explained.error;
  showExplained({ ...explained, isSample });
});

function LogsForm() {
  const [status, setStatus] = useState("");
  const start = submitted(async ({ pasted }, form) => {
    setStatus("Reading the logs …");
    setStatus(await explainFiles(filesOf(pasted, form)) ?? "");
  });
  return html`<form id="logs" onSubmit=${start}>
    <p>Paste rows of cluster.log, events or SQL Server's ERRORLOG, or drop their files or a zip on the page.
      ${data.api ? " Only the looksalive on this computer reads them." : " They are read inside this page, and nothing is sent anywhere."}</p>
    <${Shell} title="On a node" text="Get-ClusterLog -TimeSpan 60 -Destination ." />
    <textarea name="pasted" rows="10" wrap="off" aria-label="Rows of a log" />
    <div class="options"><input name="files" type="file" multiple aria-label="Files with logs" />
      <button class="main">Read</button></div>
    <pre role="status">${status}</pre>
  </form>`;
}

export const LogsView = () => html`${state.explained?.isSample && html`<section id="sample" aria-label="Sample"><b>This is a sample.</b> It explains a log that comes with looksalive, not yours.</section>`}
  ${state.explained && [StillDown(state.explained), Incidents(state.explained)]}<section class="whole" aria-label="Logs to read"><${LogsForm} /></section>`;
export const openLogsForm = () => update({ view: "why", explained: state.explained?.isSample ? undefined : state.explained });
export const explainSample = () => explainFiles([new File([data.offers?.log ?? ""], "sample.log")], true);
