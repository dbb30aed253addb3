// The forms that add, change and remove the objects of a lab.

/** @import { Draft, LabObject, Property, View } from "./types.js" */
import { canUndo, undo } from "./actions.mjs";
import { applyChange, startEmpty } from "./editing.mjs";
import { state } from "./store.mjs";
import { html, submitted } from "./ui.mjs";

/** @type {Record<string, string>} */
const ROLE_TYPES = {
  "generic-application": "Generic Application",
  "file-server": "File Server",
  "sql-server": "SQL Server instance",
  "availability-group": "SQL Server Availability Group",
  "virtual-machine": "Virtual Machine",
};
/** @type {Record<string, string>} */
const WITNESSES = { none: "None", disk: "Disk witness", share: "File share witness", cloud: "Cloud witness" };

/**
 * How the cluster has what a form sets.
 * @type {Record<string, [stored: string, words?: Record<string, string>]>}
 */
const STORED = {
  DynamicQuorum: ["DynamicQuorum", { 0: "false", 1: "true" }],
  Role: ["Role", { 0: "none", 1: "cluster", 3: "cluster-and-client" }],
  Priority: ["Priority", { 3000: "high", 2000: "medium", 1000: "low", 0: "no-auto-start" }],
  Failback: ["AutoFailbackType", { 0: "never", 1: "immediate" }],
  "Preferred owners": ["PreferredOwners"],
};

/**
 * The value in the run of a property that the lab file does not set.
 * @type {(object: LabObject, property: string) => string}
 */
function valueInEffect({ kind, name }, property) {
  if (property === "Preferred") return "false";
  if (property === "Release") return state.run?.report?.generation ?? "not set";
  const [stored, words] = STORED[property] ?? [property];
  const object = kind === "cluster" ? kind : `${kind === "role" ? "group" : kind} ${name}`;
  const value = state.run?.snapshots[0].properties[object]?.[stored];
  return value === undefined ? "not set" : words?.[value] ?? (value || "none");
}

/** @param {{ of: LabObject, property: Property }} props */
function Field({ of, property: { name: property, value, choices } }) {
  const { kind, name } = of;
  const unset = value ? "reset" : valueInEffect(of, property);
  const onChange = async (/** @type {{ currentTarget: HTMLInputElement }} */ { currentTarget: input }) => {
    await applyChange({ do: "set", kind, name, property, value: input.value });
    // After a refusal the file has the old value.
    if (input.matches("input")) input.value = input.defaultValue;
  };
  const common = { "aria-label": `${property} of ${name}`, name: property, onChange };
  const isWitness = property === "Witness";
  const options = [...new Set([...(isWitness ? [] : [""]), ...choices, value])];
  const text = (/** @type {string} */ it) => (isWitness ? WITNESSES[it] : it || `(${unset})`);
  // A typed value stays while the page is drawn again, and goes when the file has another one.
  return html`<label><small>${property}</small>${choices.length
    ? html`<select ...${common} value=${value}>${options.map((it) => html`<option value=${it}>${text(it)}</option>`)}</select>`
    : html`<input ...${common} key=${value} defaultValue=${value}
      placeholder=${unset} size="9" />`}</label>`;
}

/** @param {{ object: LabObject }} props */
function Row({ object }) {
  const { kind, name, site, properties } = object;
  return html`<li class="object" data-object="${kind} ${name}">
    ${kind !== "cluster" && html`<b>${name} <small>${site}</small></b>`}
    ${properties.map((it) => html`<${Field} key=${it.name} of=${object} property=${it} />`)}
    ${kind !== "cluster" && html`<button class="remove" aria-label="Remove ${kind} ${name}"
      onClick=${() => applyChange({ do: "remove", kind, name })}>Remove</button>`}
  </li>`;
}

/** @param {{ draft: Draft, kind: string, title: string, children: View }} props `children` are more fields */
function Objects({ draft, kind, title, children }) {
  const add = submitted((fields, form) => {
    applyChange({ do: `add-${kind}`, ...fields });
    form.querySelectorAll("input").forEach((it) => (it.value = ""));
  });
  return html`<div class="objects"><h3>${title}</h3>
    ${kind !== "cluster" && html`<form class="options" data-add=${kind} onSubmit=${add}>
      <input name="name" size="12" aria-label="Name of the new ${kind}" placeholder="name (optional)" />
      ${children}<button>Add ${kind}</button></form>`}
    <ul>${draft.objects.filter((it) => it.kind === kind).map((it) => html`<${Row} key=${it.name} object=${it} />`)}</ul>
  </div>`;
}

/** @param {{ draft: Draft }} props */
export function Builder({ draft }) {
  const sites = draft.objects.filter((it) => it.kind === "site");
  return html`<section id="builder" aria-labelledby="builder-title">
    <div class="bar"><h2 id="builder-title">Build the cluster</h2><div class="options">
      <button disabled=${!canUndo()} onClick=${undo}>Undo</button>
      <button onClick=${() => applyChange({ do: "clear-scenario" })}>Clear the scenario</button>
      <button onClick=${startEmpty}>Start empty</button></div></div>
    ${!draft.objects.length ? html`<p>Correct the lab file first: it is not valid YAML.</p>` : html`
      <${Objects} draft=${draft} kind="node" title="Nodes">${sites.length > 0 && html`
        <select name="site" aria-label="Site of the new node">${sites.map((it) => html`<option key=${it.name}>${it.name}</option>`)}</select>`}<//>
      <${Objects} draft=${draft} kind="site" title="Sites" />
      <${Objects} draft=${draft} kind="role" title="Roles"><select name="type" aria-label="Type of the new role">
        ${Object.entries(ROLE_TYPES).map(([value, text]) => html`<option value=${value}>${text}</option>`)}</select><//>
      <${Objects} draft=${draft} kind="cluster" title="Cluster" />
      <${Objects} draft=${draft} kind="network" title="Networks" />`}
  </section>`;
}
