// The sheet that chooses the witness, with the votes that the cluster would then have.

/** @import { Click, Cluster, Field, Reply, Sheet, Status, Values } from "./api.js" */
/** @import { Scene, View } from "./types.js" */
import { useEffect, useState } from "preact/hooks";
import { select } from "./fields.mjs";
import { glyph, statusText } from "./icons.mjs";
import { call, quoted as q, together } from "./operations.mjs";
import { errorOf, errorText, replyTo } from "./queries.mjs";
import { AVAILABLE_STORAGE } from "./recording.mjs";
import { data } from "./store.mjs";
import { capacity, grouped, listed } from "./text.mjs";
import { html, valueOf } from "./ui.mjs";

/** Milliseconds without a change after which a choice is tried. */
const TYPING_PAUSE = 250;
/** More nodes than this are shown by their kind, not one by one. */
const NODES_MAX = 5;

/** @type {Record<string, [icon: string, title: string, about: string]>} */
const KINDS = {
  disk: ["disk", "Disk witness", "A shared disk with a copy of the cluster database."],
  share: ["folder", "File share witness", "A share on a server outside this cluster."],
  cloud: ["cloud", "Cloud witness", "A storage account that every node can reach."],
  none: ["none", "No witness", "Only the nodes have votes."],
};

/** @type {(cluster: Cluster, disk: string) => string} The name of a disk's resource, or else of its LUN. */
const diskName = ({ disks }, disk) => disks.find((it) => it.name === disk)?.resource?.replace(/^.*?\//, "") ?? disk;

/** @type {(cluster: Cluster, values: Values) => Click} */
function setQuorum(cluster, { kind, disk, share, cloud, only }) {
  const isOnly = kind === "disk" && Boolean(only);
  const [flag, witness] = {
    disk: [`${isOnly ? "DiskOnly" : "DiskWitness"} ${q(diskName(cluster, disk))}`, { disk }],
    share: [`FileShareWitness ${q(share)}`, { endpoint: share.trim() }],
    cloud: [`CloudWitness -AccountName ${q(cloud)} -AccessKey $key`, { endpoint: cloud.trim() }],
  }[kind] ?? ["NoWitness", {}];
  return {
    ...call(`Set-ClusterQuorum -${flag}`, "set-quorum", { witness: { kind, .../** @type {object} */ (witness) }, "disk-only": isOnly }),
    label: kind === "none" ? "Removed the witness" : `Chose a ${KINDS[kind][1].toLowerCase()}`,
  };
}

/** @type {(values: Values) => string | false} */
const problem = ({ kind, disk, share, cloud }) => (kind === "disk" && !disk && "there is no free disk") ||
  (kind === "share" && !/^\\\\[^\\]+\\[^\\]/.test(share.trim()) && "enter a share such as \\\\server\\witness") ||
  (kind === "cloud" && !cloud.trim() && "enter the name of a storage account");

/**
 * What the votes of this moment come to if one more voter fails. The cluster has no time to adjust
 * them before that.
 * @param {{ status: Status }} props
 */
function Margin({ status: { votes, voters, losses, witness, nodes } }) {
  if (!votes || !voters) return html`<p>The cluster would have no quorum.</p>`;
  const all = [...nodes.map(({ name, quorate }) => ({ name, isUp: quorate, hasVote: voters.nodes.includes(name) })),
    ...(witness ? [{ name: "witness", isUp: witness.state === "Online", hasVote: voters.witness }] : [])];
  const alike = grouped(all, (it) => (nodes.length > NODES_MAX && it.name !== "witness" ? `${it.isUp} ${it.hasVote}` : it.name))
    .map((same) => ({ ...same[0], count: same.length, name: listed(same.map((it) => it.name)) }));
  const next = grouped(losses, (it) => (nodes.length > NODES_MAX && it.node ? `${it.have} ${it.is_survived}` : `of ${it.node}`))
    .map((same) => ({ ...same[0], count: same.length, name: listed(same.map((it) => it.node ?? "witness")) }));
  const fatal = next.filter((it) => !it.is_survived);
  return html`<h3>${votes.have} of ${votes.total} vote${votes.total > 1 && "s"}, ${votes.needed} needed</h3>
    <ul class="coins">${alike.map(({ name, count, isUp, hasVote }) => html`<li class="coin ${hasVote ? isUp ? "here" : "away" : "none"}">
      <b>${hasVote ? count : 0}</b> ${name}${!isUp && ", down"}</li>`)}</ul>
    <b>${statusText(fatal.length ? { health: "bad", word: `It stops if ${fatal.map((it) => it.name).join(" or ")} fails.` }
      : { health: "good", word: "It survives the loss of any one vote." })}</b>
    <table><thead><tr><th scope="col">If this fails next</th><th scope="col">The cluster</th></tr></thead>
      <tbody>${next.map(({ name, count, have, is_survived: isSurvived }) => html`<tr><th scope="row">${count > 1 && "One of "}${name}</th><td>${
        statusText({ health: isSurvived ? "good" : "bad", word: `${isSurvived ? "Runs" : "Stops"}, ${have} of ${votes.total}` })}</td></tr>`)}</tbody></table>`;
}

/** @param {{ click?: Click, isValid: boolean }} props `click` is absent for the present witness */
function Outcome({ click, isValid }) {
  const [found, setFound] = useState(/** @type {{ text?: string, reply: Reply } | undefined} */ (undefined));
  const canTry = isValid && !(click && data.live);
  useEffect(() => {
    let isWanted = canTry;
    const ask = async () => {
      const reply = await replyTo({ do: "show" }, { trial: click });
      if (isWanted) setFound({ text: click?.text, reply });
    };
    const timer = canTry ? setTimeout(ask, found ? TYPING_PAUSE : 0) : 0;
    return () => ((isWanted = false), clearTimeout(timer));
  }, [click?.text, canTry]);
  const reply = canTry && found?.text === click?.text ? found?.reply : undefined;
  const error = reply && errorOf(reply);
  return html`<div class="outcome" role="status"><small>${click ? "With this choice" : "Now"}</small>
    ${reply?.status ? html`<${Margin} status=${reply.status} />` : error ? html`<p class="bad">${errorText(error)}</p>`
      : html`<p class="soft">${canTry ? "Trying it on a copy of the cluster …" : isValid ? "A running lab counts its votes after OK." : ""}</p>`}</div>`;
}

/** @type {(cluster: Cluster, scene: Scene) => Sheet} */
export function quorumSheet(cluster, { run, now }) {
  const { witness } = now.cluster;
  const used = cluster.endpoints.find((it) => it.name === witness?.name);
  const disks = cluster.disks.filter((it) => it.name === witness?.name || !it.resource || it.resource.startsWith(`${AVAILABLE_STORAGE}/`));
  const outside = run.topology.machines.find((it) => it.kind === "controller")?.name ?? "files";
  const present = {
    kind: witness?.kind ?? "none",
    disk: witness?.kind === "disk" ? witness.name : disks[0]?.name ?? "",
    only: now.cluster.disk_only ? "on" : "",
    share: (witness?.kind === "share" ? used : cluster.endpoints.find((it) => !it.cloud))?.path ?? `\\\\${outside}\\witness`,
    cloud: (witness?.kind === "cloud" ? used : cluster.endpoints.find((it) => it.cloud))?.name ?? "witnessaccount",
  };
  const { text: cmdlet } = setQuorum(cluster, present);
  const make = (/** @type {Values} */ values) => (setQuorum(cluster, values).text === cmdlet ? together([]) : setQuorum(cluster, values));
  /** @type {(key: string, label: string, values: Values, set: (changes: Values) => void) => View} */
  const input = (key, label, values, set) => html`<input name=${key} aria-label=${label} spellcheck=${false} value=${values[key]}
    onInput=${(/** @type {Event} */ event) => set({ [key]: valueOf(event) })} />`;
  /** @type {Record<string, Field["control"]>} */
  const details = {
    disk: (values, set) => html`${select("disk", "Disk", disks.map(({ name, size, resource }) =>
      [name, `${diskName(cluster, name)} · ${capacity(size)}${resource ? "" : " · not in the cluster yet"}`]), values.disk,
    (disk) => set({ disk }))}<label class="tick"><input type="checkbox" name="only" checked=${Boolean(values.only)}
      onChange=${() => set({ only: values.only ? "" : "on" })} />Only the disk has a vote</label>`,
    share: (values, set) => input("share", "Share", values, set),
    cloud: (values, set) => input("cloud", "Storage account", values, set),
  };
  /** @type {Field["control"]} */
  const control = (values, set) => html`<div class="witness"><div class="stack">${Object.entries(KINDS).map(([kind, [icon, title, about]]) => html`
    <div class="choice ${kind === values.kind ? "on" : ""}"><label><input type="radio" name="kind" value=${kind} checked=${kind === values.kind}
      onChange=${() => set({ kind })} />${glyph(icon)}<span><b>${title}</b>${kind === present.kind && html` <span class="tag">In use now</span>`}
      <small>${about}</small></span></label>${kind === values.kind && details[kind] && html`<div class="stack">${details[kind](values, set)}</div>`}</div>`)}</div>
    <${Outcome} click=${make(values).requests.length ? make(values) : undefined} isValid=${!problem(values)} /></div>`;
  return {
    title: `Configure quorum of ${cluster.cluster.name}`, icon: "vote", present, make, cmdlet, isEdit: true,
    about: "A cluster runs while it has more than half of the votes. A witness breaks the tie.",
    tabs: [{ label: "Witness", parts: [{ label: "Witness", keys: Object.keys(present), isWhole: true, control, problem, shown: () => cmdlet }] }],
    foot: ({ kind, disk }) => (present.kind === "disk" && (kind !== "disk" || disk !== present.disk)
      ? `The disk “${diskName(cluster, present.disk)}” returns to Available Storage.` : "No role is interrupted."),
  };
}
