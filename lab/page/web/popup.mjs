// The one open menu of the page, with its submenus, for the mouse and the keyboard.

/** @import { Entry } from "./api.js" */
/** @import { Menu } from "./types.js" */
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { glyph } from "./icons.mjs";
import { state, update } from "./store.mjs";
import { html } from "./ui.mjs";

/** Pixels between a menu and the edge of the window. */
const MARGIN = 4;

/**
 * Opens a menu at the pointer, or under the element that has the keyboard. It has a line between
 * two `sections`.
 * @type {(event: Event, label: string, sections: Entry[][], onChoose: (entry: Entry) => unknown) => void}
 */
export function openPopup(event, label, sections, onChoose) {
  event.preventDefault();
  const target = /** @type {Element} */ (event.target);
  const opener = /** @type {HTMLElement} */ (target.closest("button, [tabindex]") ?? target);
  const box = opener.getBoundingClientRect();
  const isPointed = event instanceof MouseEvent && !opener.matches("button") && (event.clientX > 0 || event.clientY > 0);
  const [x, y] = isPointed ? [event.clientX, event.clientY] : [box.left, box.bottom + 2];
  update({ menu: { label, sections: sections.filter((it) => it.length), x, y, opener, onChoose } });
}

export function closePopup() {
  state.menu?.opener.focus({ preventScroll: true });
  update({ menu: undefined });
}

/**
 * One level of a menu. It opens to the right of `box`, or to its left where there is no room.
 * @param {{ label: string, sections: Entry[][], box: { left: number, right: number, top: number },
 *   hasFocus: boolean, onLeave: () => void }} props
 */
function Level({ label, sections, box, hasFocus, onLeave }) {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  const [open, setOpen] = useState(/** @type {{ entry: Entry, item: HTMLElement, hasFocus: boolean } | undefined} */ (undefined));
  const items = () => /** @type {HTMLElement[]} */ ([...ref.current?.querySelectorAll(":scope > [role=menuitem]") ?? []]);
  useLayoutEffect(() => {
    const { offsetWidth: width, offsetHeight: height, style } = /** @type {HTMLElement} */ (ref.current);
    const left = box.right + width + MARGIN <= innerWidth ? box.right : Math.min(box.left, innerWidth - MARGIN) - width;
    style.left = `${Math.max(MARGIN, left)}px`;
    style.top = `${Math.max(MARGIN, Math.min(box.top, innerHeight - height - MARGIN))}px`;
    if (hasFocus) (items().find((it) => it.ariaDisabled !== "true") ?? items()[0])?.focus({ preventScroll: true });
  }, [hasFocus]);
  const choose = (/** @type {Entry} */ entry, /** @type {HTMLElement} */ item) => {
    if (entry.isDisabled) return;
    if (entry.entries) return setOpen({ entry, item, hasFocus: true });
    const { onChoose } = /** @type {Menu} */ (state.menu);
    closePopup();
    onChoose(entry);
  };
  const onKeyDown = (/** @type {KeyboardEvent} */ event) => {
    const [all, item] = [items(), /** @type {HTMLElement} */ (event.target)];
    const at = all.indexOf(item);
    const byLetter = [...all.slice(at + 1), ...all].find((it) => it.textContent?.trim().toLowerCase().startsWith(event.key.toLowerCase()));
    const next = { ArrowDown: all[(at + 1) % all.length], ArrowUp: all.at(at - 1), Home: all[0], End: all.at(-1) }[event.key];
    if (event.key === "Enter" || event.key === " " || (event.key === "ArrowRight" && item.ariaHasPopup)) item.click();
    else if (event.key === "Escape" || event.key === "ArrowLeft") onLeave();
    else if (event.key === "Tab") closePopup();
    else (next ?? (event.key.length === 1 ? byLetter : undefined))?.focus();
    event.preventDefault();
  };
  const itemOf = (/** @type {Entry} */ entry) => html`<div role="menuitem" tabindex="-1" title=${entry.click?.text}
    aria-disabled=${entry.isDisabled || undefined} aria-haspopup=${entry.entries && "menu"} aria-expanded=${entry.entries && open?.entry === entry}
    onClick=${(/** @type {{ currentTarget: HTMLElement }} */ event) => choose(entry, event.currentTarget)}
    onPointerMove=${(/** @type {{ currentTarget: HTMLElement }} */ { currentTarget: item }) => {
      if (open?.entry === entry) return;
      item.focus({ preventScroll: true });
      setOpen(entry.entries && !entry.isDisabled ? { entry, item, hasFocus: false } : undefined);
    }}>${glyph(entry.icon ?? "")}<span>${entry.label}</span><small class="end">${entry.entries ? glyph("right") : entry.note}</small></div>`;
  const beside = open?.item.getBoundingClientRect();
  return html`<div class="menu" role="menu" aria-label=${label} tabindex="0" ref=${ref} onKeyDown=${onKeyDown}>
      ${sections.map((entries, at) => [at > 0 && html`<hr />`, entries.map(itemOf)])}</div>
    ${open && beside && html`<${Level} key=${open.entry.label} label=${open.entry.label} sections=${[open.entry.entries ?? []]}
      box=${{ left: beside.left - 2, right: beside.right + 2, top: beside.top - 5 }} hasFocus=${open.hasFocus}
      onLeave=${() => (open.item.focus(), setOpen(undefined))} />`}`;
}

/** @param {{ menu: Menu }} props */
export function Popup({ menu }) {
  useLayoutEffect(() => {
    const outside = (/** @type {Event} */ { target }) => /** @type {Element} */ (target).closest(".menu") || update({ menu: undefined });
    document.addEventListener("pointerdown", outside);
    return () => document.removeEventListener("pointerdown", outside);
  }, []);
  const { label, sections, x, y } = menu;
  return html`<nav aria-label="Menu" onContextMenu=${(/** @type {Event} */ event) => event.preventDefault()}>
    <${Level} key="${label} ${x} ${y}" label=${label} sections=${sections} box=${{ left: x, right: x, top: y }} hasFocus onLeave=${closePopup} /></nav>`;
}
