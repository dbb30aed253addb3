// The page: its views, and what starts it.

import { render } from "preact";
import { prepareSoon } from "./administered.mjs";
import { AuditForm, openDropped } from "./audit.mjs";
import { canSimulate, warmUp } from "./backend.mjs";
import { Dialog } from "./dialogs.mjs";
import { Header, title } from "./header.mjs";
import { onKey } from "./keys.mjs";
import { followLink, keepAddressCurrent } from "./link.mjs";
import { Popup } from "./popup.mjs";
import { Start } from "./start.mjs";
import { store } from "./storage.mjs";
import { state, subscribe, update } from "./store.mjs";
import { html } from "./ui.mjs";
import { LogsView } from "./why.mjs";
import { Workspace } from "./workspace.mjs";

function currentView() {
  const { view, run, draft, manager } = state;
  if (view === "start") return html`<${Start} />`;
  if (view === "audit") return html`<main class="document"><section class="whole" aria-label="Listings to audit"><${AuditForm} /></section></main>`;
  if (view === "why") return html`<main class="document"><${LogsView} /></main>`;
  // Another lab has its own search words, tabs and hints.
  return (run || draft) && html`<${Workspace} key=${manager?.ticket || manager?.isOwn ? manager.title : ""} />`;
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
  addEventListener("beforeunload", (event) => !state.isSaved && state.hasWorked && event.preventDefault());
}
keepAddressCurrent();
followLink().then(warmUp);
