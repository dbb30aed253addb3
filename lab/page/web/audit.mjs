// Listings of a real cluster, pasted or dropped: their picture, and what takes the cluster down.

/** @import { Audit, Finding } from "./types.js" */
import { useState } from "preact/hooks";
import { request } from "./backend.mjs";
import { Download, closeDialog } from "./dialogs.mjs";
import { encoded, filesOf } from "./files.mjs";
import { Shell } from "./parts.mjs";
import { go } from "./player.mjs";
import { openLab } from "./runs.mjs";
import { busy, data, state, update } from "./store.mjs";
import { Verdict, html, submitted, withCode } from "./ui.mjs";

const RELEASES = ["2008", "2008r2", "2012", "2012r2", "2016", "2019", "2022", "2025"];
const COMMANDS = `Get-Cluster | fl *; Get-ClusterQuorum | fl *; Get-ClusterNode | fl *; Get-ClusterNetwork | fl *
Get-ClusterNetworkInterface | fl *; Get-ClusterGroup | fl *; Get-ClusterResource | fl *
Get-ClusterResource | Get-ClusterOwnerNode | fl *`;

/** @param {Audit} audit */
export async function showAsListed(audit) {
  await openLab(audit.lab, { teach: false }, { audit });
  go(Infinity);
}

/**
 * Audits listings and shows the result; returns why not.
 * @type {(files: File[], generation?: string) => Promise<string | undefined>}
 */
const auditFiles = (files, generation) => busy("Auditing: every failure is simulated …", async () => {
  if (!files.length) return "Paste a listing, or choose its files.";
  const read = await encoded(files, "`looksalive audit`");
  if (typeof read === "string") return read;
  const audit = await request("audit", { files: read, generation: generation || undefined });
  if ("error" in audit) return audit.error;
  closeDialog();
  await showAsListed(audit);
});

export const auditSample = () => auditFiles([new File([data.offers?.listing ?? ""], "sample.txt")]);

export function AuditForm() {
  const [said, say] = useState("");
  const start = submitted(async ({ pasted, generation }, form) => {
    say("Every failure is simulated …");
    say(await auditFiles(filesOf(pasted, form), generation) ?? "");
  });
  return html`<form id="listing" onSubmit=${start}>
    <p>Run this in PowerShell on a node and paste what it prints, or drop files with such output on the page.
      ${data.api ? " Only the looksalive on this computer reads it." : " It is read inside this page, and nothing is sent anywhere."}</p>
    <${Shell} title="On a node" text=${COMMANDS} />
    ${data.collector && html`<p>More exact is the file that this read-only script writes: <${Download} text=${data.collector} file="collect.ps1" /></p>`}
    <textarea name="pasted" rows="10" wrap="off" aria-label="Output of PowerShell" />
    <div class="options"><input name="files" type="file" multiple aria-label="Files with listings" />
      <select name="generation" aria-label="Release"><option value="">Release as listed</option>
        ${RELEASES.map((it) => html`<option>${it}</option>`)}</select>
      <button class="main">Audit</button></div>
    <pre role="status">${said}</pre>
  </form>`;
}

export const openAuditForm = () => update({ view: "audit" });

/** @param {{ audit: Audit, finding: Finding, at: number }} props */
function FindingItem({ audit, finding: { fails, objects = [], fix, change, lab }, at }) {
  const [headline, when] = audit.headlines[at];
  return html`<li><h3 class=${fails ? "bad" : "unsure"}>${fails && `${at + 1}. `}${headline}</h3>
    ${when && html`<p>When ${when}.</p>`}
    ${objects.length > 0 && html`<p>Where: ${objects.join(", ")}.</p>`}
    ${fix && html`<${Shell} title=${lab ? "Fix, verified by simulation" : "Fix, not simulated"} text=${fix.powershell} />`}
    ${change && html`<p>${withCode(change)}</p>`}
    ${lab && html`<button aria-pressed=${state.request.lab === lab} onClick=${() => openLab(lab, { teach: false }, { audit })}>Replay it</button>`}</li>`;
}

/** @param {{ audit: Audit }} props */
export function AuditResult({ audit }) {
  const { cluster, verdict, findings, broken = [] } = audit.report;
  const isPartial = verdict === "passed" && findings.length > 0;
  const list = (/** @type {boolean} */ fails) => html`<ol>${findings.map((finding, at) =>
    finding.fails === fails && html`<${FindingItem} audit=${audit} finding=${finding} at=${at} />`)}</ol>`;
  return html`<section id="audit" class=${isPartial ? "inconclusive" : verdict} aria-labelledby="audit-title" tabindex="0">
    <h2 id="audit-title">Audit of ${cluster}: ${isPartial
      ? html`<b class="unsure">survives some failures, not all</b>` : html`<${Verdict} is=${verdict} />`}</h2>
    <p>${audit.reason.replace(/^./, (first) => first.toUpperCase())}.</p>
    ${broken.length > 0 && html`<div id="broken" class="callout bad"><b>Broken now</b>${broken.map((it) => html`<p>${withCode(it.text)}</p>`)}</div>`}
    ${verdict === "failed" && list(true)}
    ${findings.some((it) => !it.fails) && html`<p><b>${audit.others}</b></p>${list(false)}`}
    ${audit.closing.map((it) => html`<p class="small">${withCode(it)}</p>`)}
    <details open=${verdict === "inconclusive"}><summary>The whole audit, with what was assumed</summary><pre>${audit.text}</pre></details>
    <div class="options"><button onClick=${() => showAsListed(audit)}>Show the cluster as listed</button>
      <${Download} text=${audit.text} file="audit.txt" /></div>
  </section>`;
}
