// A view for a room: a banner, the picture across the whole width with its votes, and the time.

/** @import { Scene, View } from "./types.js" */
import { LabMap } from "./map.mjs";
import { state } from "./store.mjs";
import { Transport } from "./transport.mjs";
import { html } from "./ui.mjs";
import { Votes } from "./votes.mjs";

/** @param {{ scene: Scene, banner: View, hasPicture?: boolean, children?: View }} props `children` stand under the votes */
export const Stage = ({ scene, banner, hasPicture = true, children }) => html`<main id="stage" class="staged">
  <div id="banner" class="row">${banner}</div>
  <div id="centre">${hasPicture && html`<div id="picture"><${LabMap} scene=${scene} /></div><${Votes} run=${scene.run} frame=${state.frame} />`}
    ${children}</div>
  <${Transport} run=${scene.run} lanes=${2} hasUndo=${false} /></main>`;
