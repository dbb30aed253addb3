// Operations of the administration API as clicks, each with its cmdlet.

/** @import { Click, Named, Target } from "./api.js" */

/** Seconds for which an operation is awaited. */
const WAIT = 180;

/** The value of a property that is not set. */
export const UNSET = "4294967295";

/** @type {(text: string) => string} PowerShell takes curly apostrophes for quotation marks too. */
const inQuotes = (text) => `'${text.replace(/['‘’‚‛]/g, "$&$&")}'`;

/** @param {string} name A name in PowerShell. */
export const quoted = (name) => (/^[A-Za-z][\w/-]*$/.test(name) ? name : inQuotes(name));

/** @param {string} name A name in a lab file. */
export const inYaml = (name) => (quoted(name) === name ? name : JSON.stringify(name));

/** @type {(text: string, action: string, keys?: object) => Click} */
export const call = (text, action, keys) => ({ text, requests: [{ do: "cluster", operation: { action, ...keys }, wait: WAIT }] });

/** @type {(text: string, action: string, keys?: object) => Click} */
export const read = (text, action, keys) => ({ ...call(text, action, keys), isRead: true });

/** @type {(clicks: Click[], text?: string) => Click} */
export const together = (clicks, text = clicks.map((it) => it.text).filter(Boolean).join("\n")) =>
  ({ text, requests: clicks.flatMap((it) => it.requests) });

/** @type {(all?: Named[]) => string[]} */
export const names = (all = []) => all.map((it) => it.name);

/** @type {(name: string, value?: string) => string} A parameter of a cmdlet, unless it has no value. */
export const option = (name, value) => (value ? ` -${name} ${quoted(value)}` : "");

/** @type {(word: string) => string} */
export const kebab = (word) => word.replace(/\B[A-Z]/g, "-$&").toLowerCase();

/** @type {Record<string, string>} */
const NOUNS = { node: "Node", group: "Group", resource: "Resource", network: "Network" };

/** @type {(target: Target) => string} */
export const getter = ({ kind, name = "" }) => (kind === "cluster" ? "Get-Cluster"
  : `Get-Cluster${NOUNS[kind]} ${quoted(kind === "resource" ? name.replace(/^.*?\//, "") : name)}`);

/** @type {(value: string) => string} */
const literal = (value) => (/^\d+$/.test(value) ? value : inQuotes(value));

/** @type {(target: Target, name: string, value: string, isPrivate?: boolean) => Click} */
export const setProperty = (target, name, value, isPrivate) => (isPrivate
  ? call(`${getter(target)} | Set-ClusterParameter ${name} ${literal(value)}`, "set-private-property", { target, name, value })
  : call(`(${getter(target)}).${name} = ${literal(value)}`, "set-property", { target, name, value }));

/** @type {(group: string, name: string, type: string) => Click} */
export const createResource = (group, name, type) =>
  call(`Add-ClusterResource ${quoted(name)} -Group ${quoted(group)} -ResourceType ${quoted(type)}`,
    "create-resource", { group, name, "resource-type": type });

/** @type {(resource: string, name: string, group: string) => Click} */
export const moveResource = (resource, name, group) =>
  call(`Move-ClusterResource ${quoted(name)} -Group ${quoted(group)}`, "move-resource", { resource, group });
