// The property sheet of an object: its designed pages, all properties, and the operations for what
// was changed.

/** @import { Click, Cluster, Field, Named, Part, Properties, Resource, Sheet, Target, Values } from "./api.js" */
import { listIn } from "./fields.mjs";
import { resourceIcon } from "./objects.mjs";
import { call, getter, quoted as q, setProperty, together } from "./operations.mjs";
import { useSearch } from "./parts.mjs";
import * as policies from "./policies.mjs";
import { explained } from "./properties.mjs";
import { html, valueOf } from "./ui.mjs";

/** @type {(of: string, all?: Properties) => [string, string][]} */
const texts = (of, all = {}) =>
  Object.entries(all).map(([name, it]) => [`${of} ${name}`, typeof it === "object" && "bytes" in it ? it.bytes : String(it)]);

/** @param {string} key */
const nameIn = (key) => key.slice(key.indexOf(" ") + 1);

/** @type {(cluster: Cluster, ids: string) => string[]} */
const nodeNames = ({ nodes }, ids) => listIn(ids).map((id) => nodes.find((it) => `${it.id}` === id.trim())?.name ?? id);

/** @param {{ cluster: Cluster, present: Values, values: Values, set: (changes: Values) => void }} props */
function AllProperties({ cluster, present, values, set }) {
  const { field, matches } = useSearch("Find a property");
  const keys = Object.keys(present).filter((it) => it !== policies.POSSIBLE_OWNERS && matches(nameIn(it)));
  const meaning = (/** @type {string} */ key) =>
    (key === "common PreferredOwners" ? nodeNames(cluster, present[key]).join(", ") || "none" : explained(nameIn(key), present[key]));
  return html`${field}<table class="raw"><thead><tr>${["Name", "Present value", "Stored as"].map((it) => html`<th scope="col">${it}</th>`)}</tr></thead>
    <tbody>${keys.map((key) => html`<tr key=${key} class=${values[key] === present[key] ? "" : "changed"}>
      <th scope="row">${nameIn(key)} <small>${key.startsWith("private") && "private"}</small></th><td>${meaning(key)}</td>
      <td><input name=${key} aria-label=${key} spellcheck=${false} value=${values[key]}
        onInput=${(/** @type {Event} */ event) => set({ [key]: valueOf(event) })} /></td></tr>`)}</tbody></table>`;
}

/**
 * The parts whose properties the object has, each with their names, and the headings above those.
 * @type {(parts: Part[], present: Values) => Part[]}
 */
function fitted(parts, present) {
  const named = (/** @type {Field} */ it) => ({ property: it.keys.map(nameIn).join(", "), ...it });
  const own = parts.filter((it) => typeof it !== "object" || it.keys.every((key) => key in present))
    .map((it) => (typeof it === "object" ? named(it) : it));
  return own.filter((it, at) => typeof it !== "string" || typeof own[at + 1] === "object");
}

/**
 * Additions come first, so that a resource always has a possible owner.
 * @type {(target: Target, name: string, before: string[], wanted: string[]) => Click}
 */
function setPossibleOwners({ name: resource }, name, before, wanted) {
  const changes = [wanted.filter((it) => !before.includes(it)), before.filter((it) => !wanted.includes(it))];
  return together(changes.flatMap((nodes, at) => (nodes.length ? [call("", "set-possible-owners", { resource, nodes, remove: at > 0 })] : [])),
    `Set-ClusterOwnerNode -Resource ${q(name)} -Owners ${wanted.join(", ")}`);
}

/** @type {(cluster: Cluster, target: Target, object: Named, key: string, before: string, value: string) => Click} */
function change(cluster, target, { name }, key, before, value) {
  if (key === policies.POSSIBLE_OWNERS) return setPossibleOwners(target, name, listIn(before), listIn(value));
  const click = setProperty(target, nameIn(key), value, key.startsWith("private"));
  /** @type {Record<string, (() => string) | undefined>} These have cmdlets of their own. */
  const cmdlets = {
    "common PreferredOwners": () => `Set-ClusterOwnerNode -Group ${q(name)} -Owners ${nodeNames(cluster, value).join(", ") || "''"}`,
    "common DependencyExpression": () => `Set-ClusterResourceDependency ${q(name)} ${q(value)}`,
  };
  return { ...click, text: cmdlets[key]?.() ?? click.text };
}

/** @type {(cluster: Cluster, target: Target) => [object: Named, icon: string, type: string, pages: Sheet["tabs"]] | undefined} */
function objectOf(cluster, { kind, name }) {
  const named = (/** @type {Named} */ it) => it.name === name;
  if (kind === "cluster") return [cluster.cluster, "cluster", "Cluster", policies.ofCluster()];
  if (kind === "resource") {
    const it = cluster.resources.find((one) => `${one.group}/${one.name}` === name);
    return it && [it, resourceIcon(it.type), `${it.type} in ${it.group}`, policies.ofResource(cluster, it)];
  }
  if (kind === "group") {
    const it = cluster.groups.find(named);
    return it && [it, "role", "Role", policies.ofGroup(cluster, it)];
  }
  const it = (kind === "node" ? cluster.nodes : cluster.networks).find(named);
  return it && (kind === "node" ? [it, "node", "Node", policies.ofNode()] : [it, "net", "Network", policies.ofNetwork()]);
}

/**
 * Returns nothing if the cluster has no such object.
 * @type {(cluster: Cluster, target: Target) => Sheet | undefined}
 */
export function propertySheet(cluster, target) {
  const found = objectOf(cluster, target);
  if (!found) return undefined;
  const [object, icon, type, pages] = found;
  const { owner, "possible-owners": possible } = /** @type {Partial<Resource>} */ (object);
  /** @type {Values} */
  const present = Object.fromEntries([...texts("private", object.private), ...texts("common", object.properties),
    ...(possible ? [[policies.POSSIBLE_OWNERS, possible.join()]] : [])]);
  // A new name comes last, because the other operations find the object by its present one.
  const changed = (/** @type {Values} */ values) => Object.keys(present).filter((it) => values[it] !== present[it])
    .sort((a, b) => Number(a === "common Name") - Number(b === "common Name"));
  /** @type {Part} */
  const all = (values, set) => html`<${AllProperties} cluster=${cluster} present=${present} values=${values} set=${set} />`;
  return {
    title: `Properties of ${object.name}`, icon, present, isEdit: true,
    about: [type, object.state && `${object.state}${owner ? ` on ${owner}` : ""}`].filter(Boolean).join(" · "),
    tabs: [...pages.map((it) => ({ ...it, parts: fitted(it.parts, present) })).filter((it) => it.parts.some((one) => typeof one === "object")),
      { label: "All properties", parts: [all] }],
    cmdlet: `${getter(target)} | Format-List *`,
    make: (values) => ({
      ...together(changed(values).map((key) => change(cluster, target, object, key, present[key], values[key]))),
      label: `Set ${changed(values).map((it) => it.replace(/^(common|private) /, "")).join(", ")} of ${object.name}`,
    }),
    foot: (values) => (changed(values).some((it) => it.startsWith("private")) && target.kind === "resource"
      ? `A private property may take effect only when ${object.name} comes online again.` : `Takes effect without a restart of ${object.name}.`),
  };
}
