// The designed pages of property sheets: for each kind of object, its settings as choices and
// quantities. A key is `common NAME` or `private NAME`; a sheet leaves out what its object lacks.

/** @import { Cluster, Field, Group, Part, Resource, Sheet, Values } from "./api.js" */
/** @import { Quantity } from "./fields.mjs" */
/** @import { View } from "./types.js" */
import { address, choice, listIn, number, plainly, required, select, several, text } from "./fields.mjs";
import { UNSET, names } from "./operations.mjs";
import { MEANINGS } from "./properties.mjs";
import { duration } from "./text.mjs";
import { html } from "./ui.mjs";
import { machines } from "./wizards.mjs";

/** @typedef {Sheet["tabs"]} Pages */

/** The key of a resource's possible owners, which are no property. */
export const POSSIBLE_OWNERS = "possible owners";

const [SECOND, MINUTE] = [{ unit: "seconds", scale: 1000 }, { unit: "minutes", scale: 60_000 }];
const OFF_ON = { 0: "Off", 1: "On" };

/** @type {(name: string, label: string, choices?: Record<string, string>, of?: string) => Field} */
const chosen = (name, label, choices = MEANINGS[name], of = "common") => choice(`${of} ${name}`, label, choices);
/** @type {(name: string, label: string, quantity: Quantity, of?: string) => Field} */
const counted = (name, label, quantity, of = "common") => number(`${of} ${name}`, label, quantity);
/** @type {(words: (values: Values) => View) => Part} */
const callout = (words) => (values) => html`<p class="callout">${words(values)}</p>`;

const [NAME, DESCRIPTION] = [text("common Name", "Name", required), text("common Description", "Description")];
const [START, END] = ["common FailbackWindowStart", "common FailbackWindowEnd"];

/** @param {string | number} hour */
const oClock = (hour) => `${`${hour}`.padStart(2, "0")}:00`;
/** @type {[string, string][]} */
const HOURS = Array.from({ length: 24 }, (_, it) => [`${it}`, oClock(it)]);
/** @param {Values} values */
const hasWindow = (values) => values[START] !== UNSET && values[END] !== UNSET;

/** @type {Field} */
const FAILBACK_WINDOW = {
  label: "Time of day",
  keys: [START, END],
  shown: (values) => (hasWindow(values) ? `${oClock(values[START])} to ${oClock(values[END])}` : "Immediately"),
  control: (values, set) => html`${select("window", "When to fail back", [["", "Immediately"], ["between", "Between"]],
    hasWindow(values) ? "between" : "", (it) => set(it ? { [START]: "22", [END]: "4" } : { [START]: UNSET, [END]: UNSET }))}
    ${hasWindow(values) && html`${select(START, "From", HOURS, values[START], (it) => set({ [START]: it }))} and
      ${select(END, "Until", HOURS, values[END], (it) => set({ [END]: it }))}`}`,
};

/** @type {(cluster: Cluster, group: Group) => Pages} */
export function ofGroup({ nodes }, { name }) {
  const first = (/** @type {Values} */ values) => nodes.find((it) => `${it.id}` === listIn(values["common PreferredOwners"])[0])?.name;
  const failback = (/** @type {Values} */ values) => (values["common AutoFailbackType"] !== "1" ? `${name} stays where it is when a node comes back.`
    : !first(values) ? `${name} has no preferred owner to return to. Choose one under General.`
    : html`${name} will return to its preferred owner <b>${first(values)}</b>${hasWindow(values) &&
      html` between <b>${oClock(values[START])} and ${oClock(values[END])}</b>`}, once that is up. The move interrupts its clients briefly.`);
  const others = Math.max(1, nodes.length - 1);
  return [
    { label: "General", parts: ["Role", NAME, DESCRIPTION, chosen("Priority", "Priority"), "Placement",
      several("common PreferredOwners", "Preferred owners, in order", nodes.map((it) => [`${it.id}`, it.name]), true),
      text("common AntiAffinityClassNames", "Keep apart from roles of class")] },
    { label: "Failover", parts: ["When the role fails",
      counted("FailoverThreshold", "Fail over at most", { unit: "times", unset: ["Nodes minus one", others] }),
      counted("FailoverPeriod", "Within a period of", { unit: "hours", max: 1193 }),
      "When a preferred owner comes back", chosen("AutoFailbackType", "Failback"), FAILBACK_WINDOW, callout(failback)] },
  ];
}

const EXPRESSION = "common DependencyExpression";

/** @type {(expression: string) => string[][]} Lists of alternatives, of which each needs one resource. */
function providersIn(expression) {
  /** @type {string[][]} */
  const all = [];
  for (const [, before, name] of expression.matchAll(/([^[]*)\[([^\]]*)\]/g)) {
    if (/or/i.test(before) && all.length) all[all.length - 1].push(name);
    else all.push([name]);
  }
  return all;
}

/** @type {(lists: string[][]) => string} */
const expressionOf = (lists) => lists.filter((it) => it.length).map((list) => {
  const any = list.map((it) => `[${it}]`).join(" or ");
  return list.length > 1 ? `(${any})` : any;
}).join(" and ");

/**
 * Whether a resource needs `sibling`: not at all, by itself, or as an alternative to another one.
 * @type {(sibling: Resource) => Field}
 */
function dependency({ name, type }) {
  const others = (/** @type {Values} */ values) => providersIn(values[EXPRESSION]).map((list) => list.filter((it) => it !== name));
  const need = (/** @type {Values} */ values) => {
    const list = providersIn(values[EXPRESSION]).find((it) => it.includes(name));
    return list ? (list.length > 1 ? `or ${list.find((it) => it !== name)}` : "needed") : "";
  };
  /** @type {(values: Values) => [string, string][]} */
  const choices = (values) => [["", "Not needed"], ["needed", "Needed"],
    ...others(values).filter((it) => it.length).map((list) => /** @type {[string, string]} */ ([`or ${list[0]}`, `Or else ${list.join(" or ")}`]))];
  const changed = (/** @type {Values} */ values, /** @type {string} */ to) => expressionOf(to === "needed" ? [...others(values), [name]]
    : others(values).map((list) => (to === `or ${list[0]}` ? [...list, name] : list)));
  return {
    label: name,
    keys: [EXPRESSION],
    property: type,
    shown: (values) => choices(values).find(([it]) => it === need(values))?.[1] ?? "",
    control: (values, set) => select(`depends ${name}`, name, choices(values), need(values), (to) => set({ [EXPRESSION]: changed(values, to) })),
  };
}

/** @type {(cluster: Cluster) => Field[]} The private properties that administrators commonly set. */
const parameters = ({ networks }) => [
  text("private Address", "Address", (it) => machines().filter((one) => one.addresses.includes(it)).map((one) => `${it} is the address of ${one.name}`)[0] ??
    (!it.includes(":") && address(it))),
  text("private SubnetMask", "Subnet mask", address),
  chosen("Network", "Network", plainly(names(networks)), "private"),
  text("private DnsName", "DNS name", required),
  chosen("RegisterAllProvidersIP", "Register in DNS", { 0: "Online addresses", 1: "All addresses" }, "private"),
  counted("HostRecordTTL", "Clients cache the record for", { unit: "seconds" }, "private"),
  text("private CommandLine", "Command line", required),
  text("private ServiceName", "Service name", required),
  text("private ShareName", "Share name", required),
  text("private Path", "Folder", required),
  counted("FailureConditionLevel", "Failure condition level", { unit: "of 5", max: 5 }, "private"),
  counted("HealthCheckTimeout", "Health check timeout", SECOND, "private"),
  counted("LeaseTimeout", "Lease timeout", SECOND, "private"),
];

/** @type {(cluster: Cluster, resource: Resource) => Pages} */
export function ofResource(cluster, resource) {
  const siblings = cluster.resources.filter((it) => it.group === resource.group && it !== resource);
  const ofType = cluster.types.find((it) => it.name === resource.type)?.properties ?? {};
  const poll = (/** @type {string} */ name, /** @type {string} */ label, /** @type {number} */ usual) =>
    counted(name, label, { ...SECOND, min: 0.01, unset: ["As for its type", Number(ofType[name] ?? usual) / 1000] });
  const owners = several(POSSIBLE_OWNERS, "Possible owners", cluster.nodes.map((it) => [it.name, it.name]));
  return [
    { label: "General", parts: ["Resource", NAME, ...parameters(cluster), DESCRIPTION] },
    { label: "Dependencies", parts: ["What has to be online first", ...siblings.map(dependency),
      callout((values) => (values[EXPRESSION] ? `${resource.name} needs ${values[EXPRESSION]}.` : `${resource.name} needs no other resource.`))] },
    { label: "Policies", parts: ["When the resource fails", chosen("RestartAction", "Response"),
      counted("RestartThreshold", "Restart at most", { unit: "times" }), counted("RestartPeriod", "Within a period of", MINUTE),
      counted("RestartDelay", "Delay between restarts", SECOND),
      counted("RetryPeriodOnFailure", "If all fail, try again after", { ...MINUTE, unset: ["Never", 60] }),
      counted("PendingTimeout", "Pending timeout", { ...SECOND, min: 0.01 })] },
    { label: "Advanced policies", parts: ["Where it may run",
      { ...owners, property: "Set-ClusterOwnerNode", problem: (values) => !values[POSSIBLE_OWNERS] && "choose at least one node" },
      "Health checks", poll("LooksAlivePollInterval", "Basic check every", 5000), poll("IsAlivePollInterval", "Thorough check every", 60_000),
      chosen("SeparateMonitor", "Resource host", { 0: "Shared", 1: "Its own" })] },
  ];
}

/** @type {() => Pages} */
export const ofNode = () => [{ label: "General", parts: ["Node", chosen("NodeWeight", "Assigned vote"), DESCRIPTION,
  callout(() => "A node without a vote still runs roles. Dynamic quorum may also take an assigned vote away for a while.")] }];

/** @type {() => Pages} */
export const ofNetwork = () => [{ label: "General", parts: ["Network", NAME, chosen("Role", "Cluster use"), DESCRIPTION,
  "Order among the networks", chosen("AutoMetric", "Metric is set", { 0: "By hand", 1: "By the cluster" }),
  counted("Metric", "Metric", { unit: "(lowest first)", min: 1, max: 0x0fff_ffff })] }];

/** @type {(where: string, heading: string) => Part[]} */
const heartbeats = (where, heading) => [heading, counted(`${where}Delay`, "Heartbeat every", { ...SECOND, min: 0.25, max: 4 }),
  counted(`${where}Threshold`, "Down after missing", { unit: "heartbeats", min: 3, max: 120 })];

/** @type {(values: Values, where: string) => View} */
const silence = (values, where) => html`<b>${duration(Number(values[`common ${where}Delay`]) * Number(values[`common ${where}Threshold`]))}</b>`;

/** @type {() => Pages} */
export const ofCluster = () => [
  { label: "Heartbeats", parts: [...heartbeats("SameSubnet", "In one subnet"), ...heartbeats("CrossSubnet", "Across subnets"),
    callout((values) => html`A node counts as down after ${silence(values, "SameSubnet")} of silence, and across subnets after ${silence(values, "CrossSubnet")}.`),
    ...heartbeats("CrossSite", "Across sites")] },
  { label: "Nodes", parts: ["Votes", chosen("DynamicQuorum", "Dynamic quorum", OFF_ON), "When a node keeps leaving",
    counted("QuarantineThreshold", "Quarantine it after", { unit: "times in an hour" }),
    counted("QuarantineDuration", "Quarantine lasts", { unit: "minutes", scale: 60, unset: ["Until it is cleared", 120] }),
    counted("ResiliencyDefaultPeriod", "Guests wait for it for", { unit: "seconds" }),
    "When a node is shut down", chosen("DrainOnShutdown", "Drain its roles", OFF_ON)] },
];
