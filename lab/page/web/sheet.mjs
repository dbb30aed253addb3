// The dialog of a form, a wizard or the properties of an object, with the cmdlets that OK will run.

/** @import { Field, Part, Sheet, Values } from "./api.js" */
/** @import { View } from "./types.js" */
import { useLayoutEffect, useState } from "preact/hooks";
import { closeDialog } from "./dialogs.mjs";
import { glyph } from "./icons.mjs";
import { carryOut, showResult } from "./outcomes.mjs";
import { Shell, Tabs } from "./parts.mjs";
import { errorText } from "./queries.mjs";
import { state, update } from "./store.mjs";
import { find, html, submitted } from "./ui.mjs";

/** @type {(part: Part) => part is Field} */
const isField = (part) => typeof part === "object";

/** @type {(sheet: Sheet, field: Field, values: Values) => boolean} */
const isChanged = ({ isEdit, present }, { keys }, values) => Boolean(isEdit) && keys.some((it) => values[it] !== present[it]);

/**
 * The first field of these parts that is not valid. What the cluster has now is taken as valid.
 * @type {(sheet: Sheet, parts: Part[], values: Values) => string | undefined}
 */
function problemOf(sheet, parts, values) {
  const field = parts.filter(isField).find((it) => (!sheet.isEdit || isChanged(sheet, it, values)) && it.problem?.(values));
  return field && `${field.label}: ${field.problem?.(values)}.`;
}

/** @type {(sheet: Sheet, field: Field, values: Values, set: (changes: Values) => void) => View} */
function fieldRow(sheet, field, values, set) {
  const { label, keys, property, control, shown } = field;
  if (field.isWhole) return control(values, set);
  const differs = isChanged(sheet, field, values);
  const reset = () => set(Object.fromEntries(keys.map((it) => [it, sheet.present[it]])));
  return html`<div key=${keys[0]} class="field ${differs ? "changed" : ""}" role="group" aria-label=${label}>
    <div>${label}${property && html`<code>${property}</code>`}</div><div class="options">${control(values, set)}</div>
    ${sheet.isEdit && html`<div class="row soft"><span>${shown(sheet.present)}</span>${differs && html`
      <button type="button" class="quiet end" aria-label="Undo the change of ${label}" onClick=${reset}>${glyph("undo")}</button>`}</div>`}
  </div>`;
}

/** @type {(sheet: Sheet, parts: Part[], values: Values, set: (changes: Values) => void) => View} */
const partViews = (sheet, parts, values, set) => parts.map((part, at) => {
  if (isField(part)) return fieldRow(sheet, part, values, set);
  if (typeof part === "function") return part(values, set);
  return html`<div class="field head"><h3>${part}</h3><span />${sheet.isEdit && at === 0 && html`<small>Present value</small>`}</div>`;
});

/** @param {{ sheet: Sheet }} props */
function SheetForm({ sheet }) {
  const { tabs, present, make, isEdit, isWizard, foot } = sheet;
  const [[values, setValues], [tab, setTab], [error, setError]] = [useState(present), useState(0), useState("")];
  useLayoutEffect(() => {
    if (isWizard) find("dialog .form :is(input, select), dialog .main")?.focus();
  }, [tab]);
  const set = (/** @type {Values} */ changes) => (setError(""), setValues((old) => ({ ...old, ...changes })));
  const hasNext = Boolean(isWizard) && tab < tabs.length - 1;
  const problem = problemOf(sheet, (hasNext ? [tabs[tab]] : tabs).flatMap((it) => it.parts), values);
  const click = make?.(Object.fromEntries(Object.entries(values).map(([key, it]) => [key, it === present[key] ? it : it.trim()])));
  const hasWork = Boolean(click?.requests.length);
  const isValid = !problemOf(sheet, tabs.flatMap((it) => it.parts), values);
  const canGoOn = !problem && (hasNext || hasWork) && !state.busy;
  const confirm = submitted(async () => {
    if (!canGoOn || !click) return;
    if (hasNext) return setTab(tab + 1);
    const hasFields = tabs.some((it) => it.parts.some((part) => isField(part))) || Boolean(isEdit);
    const result = await carryOut(click, hasFields);
    // What was typed stays, so that it can be corrected.
    if (hasFields && result?.error && !result.error.uncertain) return setError(errorText(result.error));
    if (state.dialog?.title === sheet.title) closeDialog();
    showResult(click, result);
  });
  const tabLabel = (/** @type {Sheet["tabs"][0]} */ { label, parts }, /** @type {number} */ at) => {
    const count = parts.filter(isField).filter((it) => isChanged(sheet, it, values)).length;
    return isWizard ? `${at + 1}. ${label}` : html`${label}${count > 0 && html`<span class="tag">${count} change${count > 1 && "s"}</span>`}`;
  };
  return html`<form class="sheet ${isEdit ? "edit" : ""} ${tabs.length > 1 ? "tabbed" : ""}" onSubmit=${confirm}>
    ${tabs.length > 1 && html`<${Tabs} label="Pages" tabs=${tabs.map(tabLabel)} shown=${tab} onChoose=${setTab} />`}
    <div class="form" key=${tab} tabindex="0" role=${tabs.length > 1 ? "tabpanel" : "group"} aria-label=${tabs[tab].label}>
      ${partViews(sheet, tabs[tab].parts, values, set)}</div>
    <${Shell} title=${hasWork ? "OK will run" : "As a cmdlet"} text=${!hasWork ? sheet.cmdlet : isValid ? click?.text : "# The cmdlet appears once every field is valid."} />
    <footer class="row"><p role="status" class=${error || problem ? "bad" : "soft"}>
        ${error || problem || (isEdit && !hasWork ? "Nothing has changed yet." : foot?.(values))}</p>
      ${isWizard && html`<button type="button" disabled=${!tab} onClick=${() => setTab(tab - 1)}>Back</button>`}
      ${make && html`<button class="main" disabled=${!canGoOn}>${hasNext ? "Next" : isWizard ? "Finish" : "OK"}</button>`}
      <button type="button" onClick=${closeDialog}>${make ? "Cancel" : "Close"}</button></footer>
  </form>`;
}

/** @param {Sheet} sheet */
export function openSheet(sheet) {
  const { title, icon, about } = sheet;
  update({ dialog: { title, icon, about, content: html`<${SheetForm} sheet=${sheet} />` } });
}
