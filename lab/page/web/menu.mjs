// Selecting an object, opening its menu, and carrying an entry out.

/** @import { Cluster, Entry, Target } from "./api.js" */
/** @import { Scene, Selection } from "./types.js" */
import { canAct } from "./backend.mjs";
import { commandsOf } from "./commands.mjs";
import { showError } from "./dialogs.mjs";
import { HEAL, faultsOf } from "./faults.mjs";
import { confirmation } from "./forms.mjs";
import { openTask, tryCommand } from "./lesson.mjs";
import { networkName, resourceOfDisk, roleNamed, rolesOf } from "./objects.mjs";
import { carryOut, showResult } from "./outcomes.mjs";
import { pause } from "./player.mjs";
import { openPopup } from "./popup.mjs";
import { ask, errorOf, errorText } from "./queries.mjs";
import { propertySheet } from "./settings.mjs";
import { openSheet } from "./sheet.mjs";
import { currentScene, state, update } from "./store.mjs";

/** What a page says that cannot run labs. */
export const ONLY_A_RECORDING = "This page is a recording without the simulator, so nothing can be changed. " +
  "To break things, open its lab file with `looksalive open FILE`.";

/** @type {Record<string, string>} */
const LISTS = { node: "nodes", disk: "disks", network: "networks", group: "roles" };

/**
 * Selects an object everywhere, and shows its list unless `keepsList`.
 * @type {(object: Selection, keepsList?: boolean) => void}
 */
export function select(object, keepsList) {
  const scene = currentScene();
  const role = scene && object.kind === "group" ? roleNamed(scene, object.name) : undefined;
  const disk = role?.isStorage && role.resources[0]?.disk;
  const selected = disk ? { kind: "disk", name: disk } : object;
  const list = role?.core && !disk ? "cluster" : LISTS[selected.kind] ?? "cluster";
  update({ selected, ...(!keepsList && { list }) });
}

/** @type {(target: Target, label?: string) => Entry} */
export const propertiesEntry = (target, label = "Properties") => ({ label, icon: "tune", sheet: (cluster) => propertySheet(cluster, target) });

/** @type {(scene: Scene, object: Selection) => Entry[]} */
function properties(scene, { kind, name }) {
  const resource = kind === "disk" && resourceOfDisk(scene, name);
  if (resource) return [propertiesEntry({ kind: "resource", name: resource.path })];
  if (kind === "cluster") return [propertiesEntry({ kind })];
  if (kind === "network") return [propertiesEntry({ kind, name: networkName(scene.now, name) })];
  return ["node", "group", "resource"].includes(kind) ? [propertiesEntry({ kind, name })] : [];
}

/**
 * An entry as it can be used now. The task of a lesson takes only commands that a lab file has.
 * @type {(entry: Entry) => Entry}
 */
export function offered(entry) {
  const [task, entries] = [openTask(), entry.entries?.map(offered)];
  const isCommand = entry.step && (entry.step !== HEAL.step || task?.heals);
  const isAllowed = entries ? entries.some((it) => !it.isDisabled) : canAct && (!task || isCommand);
  return { ...entry, entries, isDisabled: entry.isDisabled || !isAllowed };
}

/**
 * The sections of an object's menu. A ticket has no faults.
 * @type {(scene: Scene, object: Selection) => Entry[][]}
 */
export const menuOf = (scene, object) => [
  commandsOf(scene, object.kind, object.name),
  scene.run.ticket ? [] : faultsOf(scene, object.kind, object.name),
  properties(scene, object),
].map((it) => it.map(offered));

/** @type {(commands: string) => string} The commands for a task as the cmdlets of their menu entries. */
export function asCmdlets(commands) {
  const scene = currentScene();
  if (!scene) return commands;
  /** @type {(entry: Entry) => Entry[]} */
  const leaves = (entry) => entry.entries?.flatMap(leaves) ?? [entry];
  const all = [...scene.now.cluster.members.flatMap((it) => commandsOf(scene, "node", it)),
    ...rolesOf(scene).flatMap((it) => commandsOf(scene, "group", it.name)), HEAL].flatMap(leaves);
  return commands.split("; ").map((step) => all.find((it) => it.step === step)?.click?.text ?? step).join("; ");
}

/** @type {(event: Event, object: Selection) => void} */
export function openMenu(event, object) {
  pause();
  const scene = currentScene();
  const sections = scene ? menuOf(scene, object) : [];
  if (sections.flat().length) return openPopup(event, object.name, sections, choose);
  event.preventDefault();
  update({ note: `Nothing can be done to ${object.name} here.` });
}

/** @type {(make: NonNullable<Entry["sheet"]>) => Promise<void>} */
async function openOnCluster(make) {
  const [reply, scene] = [await ask({ do: "snapshot" }), currentScene()];
  const error = errorOf(reply);
  if (!scene) return;
  if (error) return showError(`The cluster cannot be reached: ${errorText(error)}.\nIts nodes, events and logs can still be used.`);
  const sheet = make(/** @type {Cluster} */ (reply.snapshot), scene);
  return sheet ? openSheet(sheet) : showError("This is not an object of the cluster.");
}

/** @param {Entry} entry */
export async function choose({ label, sheet, click, step, warning }) {
  pause();
  if (state.busy) return;
  if (sheet) return openOnCluster(sheet);
  if (!click) return;
  const task = openTask();
  if (task && step) return tryCommand(task, label, step);
  if (warning) return openSheet(confirmation(label.replace("…", ""), warning, click));
  showResult(click, await carryOut(click));
}
