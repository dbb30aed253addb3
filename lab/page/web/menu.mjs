// Selecting an object, opening its menu, and carrying an entry out.

/** @import { Cluster, Entry, Target } from "./api.js" */
/** @import { Scene, Selection } from "./types.js" */
import { ask, errorOf, execute, isLargeScenario, showOutput } from "./administered.mjs";
import { canAct } from "./backend.mjs";
import { commandsOf } from "./commands.mjs";
import { showError } from "./dialogs.mjs";
import { faultsOf } from "./faults.mjs";
import { confirmation } from "./forms.mjs";
import { openTask, tryCommand } from "./lesson.mjs";
import { resourceOfDisk, roleNamed } from "./objects.mjs";
import { go, pause } from "./player.mjs";
import { openPopup } from "./popup.mjs";
import { actionTime, perform } from "./runs.mjs";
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
  return ["node", "group", "resource", "network"].includes(kind) ? [propertiesEntry({ kind, name })] : [];
}

/**
 * An entry as it can be used now. The task of a lesson takes only commands that a lab file has.
 * @type {(entry: Entry) => Entry}
 */
export function offered(entry) {
  const [task, entries] = [openTask(), entry.entries?.map(offered)];
  const isCommand = entry.step && (entry.step !== "{ do: heal }" || task?.heals);
  const isAllowed = entries ? entries.some((it) => !it.isDisabled) : canAct && !state.ended && (!task || isCommand);
  return { ...entry, entries, isDisabled: entry.isDisabled || !isAllowed };
}

/**
 * The sections of an object's menu. A ticket has no faults.
 * @type {(scene: Scene, object: Selection) => Entry[][]}
 */
export const menuOf = (scene, object) => [
  commandsOf(scene, object.kind, object.name),
  state.manager?.ticket ? [] : faultsOf(scene, object.kind, object.name),
  properties(scene, object),
].map((it) => it.map(offered));

/** Stops the clock. An administered lab takes commands at the end of its history, so it goes there. */
function holdStill() {
  pause();
  if (state.manager) go(Infinity);
}

/** @type {(event: Event, object: Selection) => void} */
export function openMenu(event, object) {
  holdStill();
  const scene = currentScene();
  const sections = scene ? menuOf(scene, object) : [];
  if (sections.flat().length) return openPopup(event, object.name, sections, choose);
  event.preventDefault();
  update({ note: `Nothing can be done to ${object.name} here.` });
}

/** @type {(make: NonNullable<Entry["sheet"]>) => Promise<void>} */
async function openOnCluster(make) {
  const [reply, scene] = [await ask({ do: "snapshot" }), currentScene()];
  if (!reply || !scene) return;
  if (!reply.snapshot) return showError(`The cluster cannot be reached: ${errorOf(reply)}.\nIts nodes, events and logs can still be used.`);
  const sheet = make(/** @type {Cluster} */ (reply.snapshot), scene);
  return sheet ? openSheet(sheet) : showError("This is not an object of the cluster.");
}

/**
 * In a scenario, what a lab file can say becomes a step of it. All else is an administrator's
 * operation, with which the lab leaves its scenario. So is every operation in a large scenario.
 * @param {Entry} entry
 */
export async function choose({ label, sheet, click, fault, step, warning }) {
  holdStill();
  if (sheet) return openOnCluster(sheet);
  if (!click) return;
  const task = openTask();
  if (task && step) return tryCommand(task, label, step);
  if (warning) return openSheet(confirmation(label.replace("…", ""), warning, click));
  const isStep = step && !(click.requests[0].do === "cluster" && isLargeScenario());
  if (!state.manager && (fault || isStep)) return perform({ at: actionTime(), fault, step, label: click.label, shell: click.text }, click.label ?? label);
  const reply = await execute(click);
  if (reply) showOutput(click, reply);
}
