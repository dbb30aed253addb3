// The report of "Validate cluster": objects that are not healthy, and advice that is not followed.

/** @import { Cluster, Sheet } from "./api.js" */
/** @import { View } from "./types.js" */
import { statusText } from "./icons.mjs";
import { brief } from "./text.mjs";
import { html, linked } from "./ui.mjs";

/** @type {(isError: boolean, objects: string[], text: string, source?: string) => View} */
const finding = (isError, objects, text, source = "") => html`<tr>
  <td>${statusText(isError ? { health: "bad", word: "Error" } : { health: "warning", word: "Warning" })}</td>
  <th scope="row">${brief(objects.join(", "))}</th><td>${text} <small>${linked(source)}</small></td></tr>`;

/** @type {(cluster: Cluster) => Sheet} */
export function validationReport({ cluster, advice, networks, interfaces, resources }) {
  const broken = [...networks, ...interfaces, ...resources].filter((it) => !/^(Up|Online)$/.test(it.state ?? ""));
  const rows = [
    ...advice.toSorted((a, b) => Number(b.error) - Number(a.error))
      .map((it) => finding(it.error, it.objects.length ? it.objects : [cluster.name], it.text, it.source)),
    ...[...Map.groupBy(broken, (it) => it.state)].map(([state, all]) =>
      finding(false, all.map((it) => it.name), `${all.length > 1 ? "are" : "is"} ${state}`)),
  ];
  const table = () => rows.length > 0 && html`<table class="findings">
    <thead><tr><th scope="col">Result</th><th scope="col">Object</th><th scope="col">Finding</th></tr></thead><tbody>${rows}</tbody></table>`;
  return {
    title: `Validation of ${cluster.name}`, icon: "shield", present: {},
    about: `${rows.length} finding${rows.length === 1 ? "" : "s"} in the states and the configuration. Storage is not tested here.`,
    tabs: [{ label: "Findings", parts: [table] }],
    cmdlet: "Test-Cluster -Include 'Cluster Configuration'",
  };
}
