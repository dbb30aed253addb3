// The menu entries that break an object, each as a line of a lab file and as a command.

/** @import { Entry } from "./api.js" */
/** @import { Scene } from "./types.js" */
import { machineStatus } from "./health.mjs";
import { quoted } from "./operations.mjs";
import { listed } from "./text.mjs";

/** @typedef {(scene: Scene, name: string) => Entry[]} Faults */

const FREEZE_SECONDS = 30;

/** @type {(label: string, done: string, keys: string, shell?: string, seconds?: number) => Entry} */
function fault(label, done, keys, shell, seconds) {
  const words = `{ ${keys} }`;
  const text = shell ?? `looksalive fault ${quoted(words)}`;
  return { label, icon: "bolt", click: { label: done, text, requests: [{ do: "fault", fault: words }], seconds } };
}

/** @type {(name: string, isOff: boolean) => Entry} */
const power = (name, isOff) => (isOff
  ? fault("Power it on", `Powered ${name} on`, `node: ${name}, do: power-on`, `Start-VM ${name}`)
  : fault("Cut its power", `Cut the power of ${name}`, `node: ${name}, do: power-off`, `Stop-VM ${name} -TurnOff`));

/** @type {Faults} */
function ofNode({ run, now }, name) {
  const { life } = now.nodes[name];
  const networks = run.topology.machines.find((it) => it.name === name)?.networks ?? [];
  const remote = (/** @type {string} */ script) => `Invoke-Command ${name} { ${script} }`;
  const shutDown = fault("Shut Windows down", `Shut ${name} down`, `node: ${name}, do: shut-down`, `Stop-Computer ${name}`);
  return [power(name, life === "off"), { ...shutDown, icon: "stop", isDisabled: ["off", "frozen"].includes(life) }, {
    label: "Simulate failure", icon: "bolt", isDisabled: life !== "running", entries: [
      fault(`Freeze it for ${FREEZE_SECONDS} s`, `Froze ${name}`, `node: ${name}, do: freeze, for: ${FREEZE_SECONDS}s`,
        `Suspend-VM ${name}`, FREEZE_SECONDS),
      fault("Kill its cluster service", `Killed the cluster service of ${name}`, `node: ${name}, do: kill-service`,
        remote("Stop-Process -Name clussvc -Force")),
      ...networks.map((it) => fault(`Unplug it from ${it}`, `Unplugged ${name} from ${it}`, `nic: ${name}/${it}, do: down`,
        remote(`Disable-NetAdapter ${it} -Confirm:$false`))),
    ],
  }];
}

/** @type {Faults} */
function ofNetwork({ run }, name) {
  const attached = run.topology.machines.filter((it) => it.member && it.networks.includes(name)).map((it) => it.name);
  const half = Math.ceil(attached.length / 2);
  const [one, other] = [attached.slice(0, half), attached.slice(half)];
  const between = `between ${listed(one)} and ${listed(other)}`;
  return [
    fault("Take the network down", `Took ${name} down`, `network: ${name}, do: down`),
    other.length > 0 && fault(`Cut it ${between}`, `Cut ${name} ${between}`,
      `partition: { between: [[${one.join(", ")}], [${other.join(", ")}]], networks: ${name} }`),
    attached.length > 0 && fault("Lose a third of all packets", `Made ${name} lose packets`, `network: ${name}, impair: { loss: 33% }`),
  ].filter((it) => it !== false);
}

/** @type {Faults} */
function ofRouter({ run: { topology } }) {
  const sites = topology.sites.filter(({ name }) => topology.machines.some((it) => it.site === name));
  const [label, between] = ["Cut the link between the sites", sites.map((it) => `site(${it.name})`).join(", ")];
  return sites.length > 1 ? [fault(label, label, `partition: { between: [${between}] }`)] : [];
}

/** @type {Record<string, Faults>} */
const FAULTS = {
  node: ofNode,
  machine: ({ now }, name) => [power(name, machineStatus(now, name).word === "off")],
  network: ofNetwork,
  router: ofRouter,
  disk: (_, name) => [
    fault("Make its LUN fail", `Made ${name} fail`, `lun: ${name}, do: offline`),
    fault("Clear its reservations", `Cleared the reservations of ${name}`, `lun: ${name}, do: clear-reservations`),
  ],
  witness: () => [fault("Make it unreachable", "Made the witness unreachable", "witness: all, do: unreachable")],
};

/** @type {Entry} */
export const HEAL = {
  label: "Heal all faults", icon: "check", step: "{ do: heal }",
  click: { label: "Healed all faults", text: "looksalive heal", requests: [{ do: "heal" }] },
};

/** @type {(scene: Scene, kind: string, name: string) => Entry[]} */
export const faultsOf = (scene, kind, name) => [...FAULTS[kind]?.(scene, name) ?? [], ...(scene.now.faults.length ? [HEAL] : [])];
