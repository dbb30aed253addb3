// The reader's own clusters, which outlive the tab.

/** @import { Click, Managed } from "./api.js" */
import { followStored, store } from "./storage.mjs";
import { update } from "./store.mjs";

const KEY = "clusters";

/** @typedef {{ lab: string, seed: number, history: Click[] }} Saved */

/** @type {Map<string, Saved>} By the name of the cluster. */
export let clusters = new Map();
followStored(KEY, (entries) => (clusters = new Map(entries)));

function write() {
  store(KEY, [...clusters]);
  update({ hasWorked: true });
}

/** @param {Managed} managed */
export function saveCluster({ title, lab, seed, history }) {
  clusters.set(title, { lab, seed, history });
  write();
}

/** @param {string} name */
export function deleteCluster(name) {
  clusters.delete(name);
  write();
}

/** @type {(name: string) => Managed | undefined} */
export function savedCluster(name) {
  const saved = clusters.get(name);
  return saved && { ...saved, title: name, isOwn: true };
}

/**
 * Servers and disks as a classroom has them, of which one server forms the cluster.
 * @type {(name: string, address: string) => Managed}
 */
export const newCluster = (name, address) => ({
  title: name, seed: 1, history: [], isOwn: true,
  lab: JSON.stringify({
    lab: 6,
    name: "classroom",
    networks: { lan: { subnet: address.replace(/\d+$/, "0/24") } },
    nodes: { "SVR[1-4]": { networks: ["lan"] } },
    storage: { san: { kind: "iscsi", luns: { disk1: "5GiB", disk2: "5GiB", disk3: "5GiB" } } },
    cluster: { name, address, members: ["SVR1"] },
  }, null, 1),
});
