// The dialogs of the cluster manager: menus, the forms of commands, and property sheets.

/** @import { Click, Command, Fields, Named, Properties } from "./api.js" */
/** @import { Target } from "./commands.mjs" */
import { useState } from "preact/hooks";
import { errorOf, execute } from "./administered.mjs";
import { setProperty, together } from "./commands.mjs";
import { closeDialog, openDialog } from "./dialogs.mjs";
import { html, submitted, valueOf } from "./ui.mjs";

/** @param {Click} click */
async function run(click) {
  closeDialog();
  const reply = await execute(click) ?? {};
  const lines = reply.objects?.map((it) => `${it.kind} ${it.name} ${it.state}`) ??
    Object.entries(reply.properties ?? {}).map((it) => it.join(" : "));
  const [error, output] = [errorOf(reply), reply.value ?? lines.join("\n")];
  if (error || output) openDialog(error ? "The operation has failed" : "Result", html`<pre class="code">${click.text}</pre><pre>${error ?? output}</pre>`);
}

/** @param {{ click: Click, isValid?: boolean }} props */
const Confirm = ({ click, isValid = true }) => html`<div class="bar confirm"><pre class="code">${click.text}</pre>
  <button class="main" disabled=${!isValid || !click.requests.length}>OK</button></div>`;

/** @param {{ label: string, kind: Fields[string], value: string, set: (value: string) => void }} props */
function Field({ label, kind, value, set }) {
  const changed = (/** @type {Event} */ event) => set(valueOf(event));
  return html`<label class="entry"><span>${label}</span>${Array.isArray(kind)
    ? html`<select name=${label} value=${value} onChange=${changed}>${kind.map((it) => html`<option value=${it}>${it}</option>`)}
      ${!kind.length && html`<option value="">There is none</option>`}</select>`
    : typeof kind === "boolean"
      ? html`<input name=${label} type="checkbox" checked=${Boolean(value)} onChange=${() => set(value ? "" : "on")} />`
      : html`<input name=${label} value=${value} onInput=${changed} />`}</label>`;
}

/** @param {{ command: Command }} props */
function CommandForm({ command: { fields, make } }) {
  const kinds = Object.entries(fields);
  const [values, setValues] = useState(kinds.map(([, it]) => (Array.isArray(it) ? it[0] ?? "" : String(it || ""))));
  const click = make(...values.map((it) => it.trim()));
  const isValid = kinds.every(([, it], at) => (Array.isArray(it) ? it.length : typeof it === "boolean" || values[at].trim()));
  return html`<form onSubmit=${submitted(() => run(click))}>${kinds.map(([label, kind], at) =>
    html`<${Field} label=${label} kind=${kind} value=${values[at]} set=${(/** @type {string} */ it) => setValues(values.with(at, it))} />`)}
    <${Confirm} click=${click} isValid=${isValid} /></form>`;
}

/** @param {{ command: Command, kind?: string }} props */
export function CommandButton({ command, kind }) {
  const hasForm = Object.keys(command.fields).length > 0;
  const choose = () => (hasForm ? openDialog(command.label, html`<${CommandForm} command=${command} />`) : run(command.make()));
  return html`<button class=${kind} onClick=${choose}>${command.label}${hasForm && " …"}</button>
    ${kind && html`<span class="code">${!hasForm && command.make().text}</span>`}`;
}

/** @param {{ target: Target, object: Named }} props */
function PropertySheet({ target, object }) {
  const [filter, setFilter] = useState("");
  const [changes, setChanges] = useState(/** @type {Record<string, string>} */ ({}));
  /** @type {(title: string, all: Properties | undefined, isPrivate: boolean) => { clicks: Click[], view: unknown }} */
  const part = (title, all, isPrivate) => {
    const rows = Object.entries(all ?? {}).map(([name, it]) => {
      const old = typeof it === "object" && "bytes" in it ? it.bytes : String(it);
      return { name, old, value: changes[title + name] ?? old };
    });
    const shown = rows.filter((it) => it.name.toLowerCase().includes(filter.trim().toLowerCase()));
    return {
      clicks: rows.filter((it) => it.value !== it.old).map((it) => setProperty(target, it.name, it.value.trim(), isPrivate)),
      view: shown.length > 0 && html`<h3>${title}</h3>${shown.map(({ name, value }) => html`<${Field} key=${name} label=${name} kind=""
        value=${value} set=${(/** @type {string} */ it) => setChanges({ ...changes, [title + name]: it })} />`)}`,
    };
  };
  const parts = [part("Private properties", object.private, true), part("Common properties", object.properties, false)];
  const click = together(parts.flatMap((it) => it.clicks));
  return html`<form onSubmit=${submitted(() => run(click))}><${Field} label="Find a property" kind="" value=${filter} set=${setFilter} />
    <div class="sheet">${parts.map((it) => it.view)}</div><${Confirm} click=${click} /></form>`;
}

/** @type {(object: Named, commands: Command[], target?: Target) => void} */
export function openContextMenu(object, commands, target) {
  const showSheet = () => openDialog(`Properties of ${object.name}`, html`<${PropertySheet} target=${target} object=${object} />`);
  openDialog(object.name, html`<div class="menu">${commands.map((it) => html`<${CommandButton} command=${it} kind="act" />`)}
    ${target && object.properties && html`<button class="act" onClick=${showSheet}>Properties …</button>`}</div>`);
}
