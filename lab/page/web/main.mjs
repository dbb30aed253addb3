// The page: its views, and what starts it.

import { render } from "preact";
import { AuditForm } from "./audit.mjs";
import { canSimulate, warmUp } from "./backend.mjs";
import { Dialog } from "./dialogs.mjs";
import { openDropped } from "./dropped.mjs";
import { Header, title } from "./header.mjs";
import { loadItems, migrateStore } from "./items.mjs";
import { followOtherTab } from "./keeping.mjs";
import { onKey } from "./keys.mjs";
import { followLink, keepAddressCurrent } from "./link.mjs";
import { Popup } from "./popup.mjs";
import { prepareSoon } from "./queries.mjs";
import { Start } from "./start.mjs";
import { store } from "./storage.mjs";
import { state, subscribe, update } from "./store.mjs";
import { Tour } from "./tour.mjs";
import { html } from "./ui.mjs";
import { LogsView } from "./why.mjs";
import { Workspace } from "./workspace.mjs";

function currentView() {
  const { view, run, draft, work, lostContact } = state;
  // What was true a while ago must not look healthy now.
  if (lostContact) {
    return html`<main class="document"><section id="lost-contact" class="whole stack" role="alert"><h2 class="bad">Contact with the lab is lost</h2>
      <p>${lostContact}</p><p>Its state is unknown. This page connects again as soon as the lab runs.</p></section></main>`;
  }
  if (view === "start") return html`<${Start} />`;
  if (view === "audit") return html`<main class="document"><section class="whole" aria-label="Listings to audit"><${AuditForm} /></section></main>`;
  if (view === "why") return html`<main class="document"><${LogsView} /></main>`;
  if (run && state.isTour) return html`<${Tour} run=${run} />`;
  // Another lab has its own search words, tabs and hints.
  return (run || draft) && html`<${Workspace} key=${run?.ticket || work.cluster ? work.id : ""} />`;
}

const App = () => html`<${Header} />${currentView()}${state.menu && html`<${Popup} menu=${state.menu} />`}<${Dialog} />`;

function draw() {
  document.title = title();
  document.body.ariaBusy = state.busy ? "true" : null;
  render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById("app")));
}

subscribe(draw);
subscribe(prepareSoon);
addEventListener("resize", () => update({ menu: undefined }));
document.addEventListener("keydown", onKey);
if (canSimulate) {
  addEventListener("dragover", (event) => event.dataTransfer?.types.includes("Files") && event.preventDefault());
  addEventListener("drop", openDropped);
  // The page says from the start if the browser stores nothing.
  store("probe", true);
  loadItems();
  migrateStore();
  addEventListener("storage", followOtherTab);
  addEventListener("beforeunload", (event) => !state.isSaved && state.hasWorked && event.preventDefault());
}
keepAddressCurrent();
followLink().then(warmUp);
