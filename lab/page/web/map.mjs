// The picture of the lab: sites, networks, nodes with their roles, disks and the witness.

/** @import { Machine, Network, RoleState, Router, Run, Snapshot } from "./types.js" */
import { useLayoutEffect, useRef } from "preact/hooks";
import { canSimulate } from "./backend.mjs";
import { Cables } from "./cables.mjs";
import { ONLY_A_RECORDING, openMenu } from "./menu.mjs";
import { goneFrom, hasLiveOwner, partitionOf, status, tint, witnessHolder } from "./recording.mjs";
import { data, state } from "./store.mjs";
import { listed } from "./text.mjs";
import { html } from "./ui.mjs";

/** @typedef {{ run: Run, now: Snapshot }} Scene */

/** @type {Record<string, string>} */
export const CLUSTER_USE = { clients: "Cluster and Client", cluster: "Cluster Only", none: "None" };
/** @type {Record<string, string>} */
const WITNESSES = { disk: "disk witness", share: "file share witness", cloud: "cloud witness" };
/** @type {Record<string, string>} */
const MACHINES = { member: "server", controller: "domain controller" };
/** @type {Record<string, string>} */
const SIGNS = { Online: "✓", Offline: "○", Failed: "✕" };
/** Roles that are drawn in one place; the table Roles has the others. */
const ROLES_MAX = 12;
/** How far a projector's picture may shrink, in percent. */
const SCALE_MIN = 55;

/** @param {string[][]} [partitions] */
const cutText = (partitions) => partitions && `cut: ${partitions.map(listed).join(" ✕ ")}`;

/** @type {(now: Snapshot, name: string) => string} */
function quorumText(now, name) {
  const node = now.nodes[name];
  if (node?.failed_count) return "no quorum";
  if (node?.life !== "running") return "";
  if (node.quorum !== "held") return node.quorum === "asking" ? "… asks the witness" : "no quorum";
  if (node.forced) return "⚠ forced quorum";
  return goneFrom(now, name).length ? "quorum in doubt" : "✓ quorum";
}

/** @param {Scene & { network: Network }} props */
function NetworkBar({ now, network: { name, subnet, role } }) {
  const { down, slow, islands, cut: hasCuts } = now.wounds.networks?.[name] ?? {};
  // Where the router's bar says who is cut off from whom, that is enough.
  const links = hasCuts && !now.wounds.islands && "some links are cut";
  const cut = down ? "✕ carries nothing" : cutText(islands) ?? links;
  return html`<button class="network ${cut ? "hurt" : ""} ${slow ? "slow" : ""}" data-key="network ${name}"
    data-network=${name} onClick=${() => openMenu("network", name)}>
    <span>${name} <small>${subnet} · ${CLUSTER_USE[role]}</small> <b>${cut || (slow && "slow or lossy")}</b></span>
  </button>`;
}

/** @param {Scene & { router: Router }} props */
function RouterBar({ now, router: { name, delay } }) {
  const cut = cutText(now.wounds.islands);
  return html`<button class="network router ${cut ? "hurt" : ""}" data-key="router ${name}" data-router=${name}
    onClick=${() => openMenu("router", name)}>
    <span>${name} <small>router${delay ? `, ${delay} ms` : ""}</small> <b>${cut}</b></span>
  </button>`;
}

/** @param {Scene & { name: string, role: RoleState }} props */
function RoleChip({ run, now, name, role }) {
  const isCore = run.topology.groups.some((it) => it.core && it.name === name);
  const isLost = Boolean(role.owner) && !hasLiveOwner(now, name);
  const isOnline = role.split_brain || (role.state === "Online" && !isLost);
  const remark = role.split_brain ? "split brain" : role.guest === "Running" ? "" : role.guest ?? "";
  const word = isLost ? "lost" : isOnline ? remark : role.state ?? "on several nodes";
  const part = (/** @type {[string, string]} */ [resource, is]) =>
    html`<span role="img" aria-label="${resource} ${is}" title=${is}>${SIGNS[is] ?? "…"} ${resource}</span>`;
  return html`<button class="chip ${isOnline ? "online" : ""} ${isCore ? "core" : ""}" data-key="group ${name}"
    title="${name} ${word}" onClick=${() => openMenu("group", name)}>${name} <small>${word}</small>
    ${!isCore && !isLost && html`<span class="parts">${Object.entries(role.resources).map(part)}</span>`}
  </button>`;
}

/** @param {Scene & { where: (role: RoleState) => unknown }} props */
function Roles({ where, ...scene }) {
  const roles = Object.entries(scene.now.groups).filter(([, it]) => it && where(it));
  return [
    roles.slice(0, ROLES_MAX).map(([name, role]) => html`<${RoleChip} key=${name} ...${scene} name=${name} role=${role} />`),
    roles.length > ROLES_MAX && html`<small>and ${roles.length - ROLES_MAX} more</small>`,
  ];
}

/** @param {Scene & { name: string }} props */
function NodeCard({ run, now, name }) {
  const { word, is } = status(now.nodes[name]);
  const partition = partitionOf(now, name);
  const replicas = Object.entries(now.groups).filter(([, it]) => it?.replicas?.[name] && now.nodes[name].life !== "off");
  const click = (/** @type {{ target: Element }} */ event) => event.target.closest(".chip") || openMenu("node", name);
  const isHere = (/** @type {RoleState} */ it) => it.owner === name || it.owners?.includes(name);
  return html`<div class="card ${is} ${tint(run, name)}" data-node=${name} onClick=${click}>
    <button class="name" data-key="node ${name}"><b>${name}</b><span class="state">${word}</span></button>
    <p class="quorum"><span>${quorumText(now, name)}</span>
      ${partition && html`<b class="island ${partition}">side ${partition}</b>`}</p>
    <${Roles} run=${run} now=${now} where=${isHere} />
    ${replicas.map(([role, it]) => html`<small class="replica">${role}: ${it?.replicas?.[name]}</small>`)}
  </div>`;
}

/** @param {Scene & { machine: Machine }} props */
function MachineBox({ machine: { name, kind }, ...scene }) {
  if (scene.now.cluster.members.includes(name)) return html`<${NodeCard} ...${scene} name=${name} />`;
  const state = scene.now.wounds.stopped?.[name];
  return html`<div class="outside" data-machine=${name}>${name} <small>${MACHINES[kind] ?? kind}</small>
    ${state && html` <small class="state bad">${state}</small>`}</div>`;
}

/** @param {Scene & { kind: string, name: string, what: string }} props */
function Holdable({ run, now, kind, name, what }) {
  const holder = kind === "witness" ? witnessHolder(now) : now.disks[name];
  return html`<button class="thing ${kind} ${now.dead[name] ? "dead" : ""} ${tint(run, holder)}"
    data-key="${kind} ${name}" data-holder=${holder} onClick=${() => openMenu(kind, name)}>
    <b>${name}</b><small>${what}, ${holder ? `held by ${holder}` : "free"}</small>
    ${now.dead[name] && html`<small class="bad">✕ serves no node</small>`}
  </button>`;
}

/** @param {Scene} props */
const Alarms = ({ now }) => Object.entries(now.groups).map(([name, role]) => {
  const forced = role?.owners?.filter((it) => now.nodes[it]?.forced) ?? [];
  return role?.split_brain && role.owners && html`<p class="alarm" role="alert">
    Split brain: ${name} runs on ${listed(role.owners)}.${forced.length > 0 && ` Quorum was forced on ${listed(forced)}.`}</p>`;
});

/** @type {(scene: Scene, networks: Network[]) => unknown} */
const bars = (scene, all) => all.map((it) => html`<${NetworkBar} key=${it.name} ...${scene} network=${it} />`);
/** @type {(scene: Scene, machines: Machine[]) => unknown} */
const boxes = (scene, all) => all.map((it) => html`<${MachineBox} key=${it.name} ...${scene} machine=${it} />`);
/** @type {(run: Run, network: Network) => boolean} */
const hasNodes = ({ topology, members }, { name }) =>
  topology.machines.some((it) => members.includes(it.name) && it.networks.includes(name));

/** @param {Scene} scene */
function Sites(scene) {
  const { topology: { sites, networks, machines }, members } = scene.run;
  const unsited = machines.filter((it) => !it.site && members.includes(it.name));
  return html`<div class="site">
    ${bars(scene, networks.filter((it) => !it.site && hasNodes(scene.run, it)))}
    ${unsited.length > 0 && html`<div class="cards">${boxes(scene, unsited)}</div>`}
    <div class="sites">${sites.map(({ name, preferred }) => html`<div key=${name} class="site named">
      <h2>${name} <small>${preferred && "preferred"}</small></h2>
      ${bars(scene, networks.filter((it) => it.site === name))}
      <div class="cards">${boxes(scene, machines.filter((it) => it.site === name))}</div>
    </div>`)}</div>
  </div>`;
}

/**
 * What belongs to no site and is no node.
 * @param {Scene} scene
 */
function Shared(scene) {
  const { run: { topology, members }, now: { cluster: { witness }, groups } } = scene;
  const disks = Object.keys(topology.capacities).filter((it) => it !== witness?.name);
  const isUnowned = (/** @type {RoleState | null} */ it) => it && !it.owner && !it.owners;
  return html`<div class="shared">
    ${witness && html`<${Holdable} ...${scene} kind="witness" name=${witness.name} what=${WITNESSES[witness.kind]} />`}
    ${disks.map((it) => html`<${Holdable} key=${it} ...${scene} kind="disk" name=${it} what="disk" />`)}
    ${bars(scene, topology.networks.filter((it) => !it.site && !hasNodes(scene.run, it)))}
    ${boxes(scene, topology.machines.filter((it) => !it.site && !members.includes(it.name)))}
    ${Object.values(groups).some(isUnowned) && html`<div class="nowhere"><p>Runs nowhere</p>
      <${Roles} ...${scene} where=${isUnowned} /></div>`}
  </div>`;
}

/**
 * A projector cannot scroll, so the picture shrinks until it fits. It does not grow again within a
 * run, because it would jump from one sentence to the next.
 * @param {Run} run
 */
function useFit(run) {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    ref.current?.style.setProperty("font-size", "100%");
  }, [run, state.projector, innerWidth, innerHeight]);
  useLayoutEffect(() => {
    const [lab, map] = [ref.current, ref.current?.parentElement];
    if (!lab || !map || !state.projector) return;
    for (let scale = parseInt(lab.style.fontSize) - 5; scale >= SCALE_MIN && map.scrollHeight > map.clientHeight; scale -= 5) {
      lab.style.fontSize = `${scale}%`;
    }
  });
  return ref;
}

/** @param {Scene} scene */
export function LabMap(scene) {
  const { run } = scene;
  const size = run.members.length <= 4 ? "large" : run.members.length <= 16 ? "compact" : "field";
  const canAct = canSimulate || data.live;
  return html`<section id="map" aria-label="The lab">
    <div id="lab" class=${size} ref=${useFit(run)}>
      <${Alarms} ...${scene} />
      ${run.topology.routers.map((it) => html`<${RouterBar} key=${it.name} ...${scene} router=${it} />`)}
      <${Sites} ...${scene} />
      <${Shared} ...${scene} />
      ${size !== "field" && html`<${Cables} ...${scene} />`}
    </div>
    <p class="tip">${canAct ? "Click anything to break it or to run a command." : ONLY_A_RECORDING}</p>
  </section>`;
}
