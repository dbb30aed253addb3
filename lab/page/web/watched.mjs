// The role whose clients are shown: the one that was selected last.

/** @import { Scene } from "./types.js" */
import { leadingRole } from "./clients.mjs";
import { listedObject, roleNamed, rolesOf } from "./objects.mjs";
import { currentScene, state } from "./store.mjs";

/** @type {{ work: string, id: number } | undefined} It stays while a node is selected, to break that. */
let last;

/** @returns {Scene | undefined} The run at the moment shown, with that role. */
export function watchedScene() {
  const scene = currentScene();
  if (!scene) return undefined;
  const selected = state.selected && listedObject(scene, state.selected);
  const role = selected?.kind === "group" ? roleNamed(scene, selected.name) : undefined;
  if (role && !role.core) last = { work: state.work.id, id: role.id };
  return { ...scene, role: rolesOf(scene).find((it) => it.id === last?.id && state.work.id === last.work) ?? leadingRole(scene) };
}
