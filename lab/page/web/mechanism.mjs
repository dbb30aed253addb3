// What goes on between two sentences: countdowns, health polls, and clients.

/** @import { LogEvent, Role, Run, Silence, Snapshot, Workload } from "./types.js" */
import { useMemo } from "preact/hooks";
import { histories, lastIndex } from "./recording.mjs";
import { state } from "./store.mjs";
import { counted, grouped, listed, seconds } from "./text.mjs";
import { html } from "./ui.mjs";

/** Lines of each kind. */
const LINES_MAX = 3;

/** @param {{ kind: string, part: number, children: unknown }} props `part` is from 0 to 1 */
const Countdown = ({ kind, part, children }) => html`
  <li class="countdown ${kind}"><span>${children}</span><progress value=${part} aria-hidden="true" /></li>`;

/** @param {{ silence: Silence, time: number }} props */
function Missed({ silence: { of, at, since, delay, threshold, property }, time }) {
  const missed = Math.min(threshold, Math.floor((time - since) / delay));
  return html`<${Countdown} kind="heartbeats" part=${(time - since) / (delay * threshold)}>
    ${listed(at)} ${at.length > 1 ? "miss" : "misses"} ${listed(of)}: <b>${missed} of ${threshold}</b> heartbeats <small>${property}</small><//>`;
}

/** @param {{ events: LogEvent[], time: number }} props waits of one kind that end together */
function Waiting({ events, time }) {
  const [{ at, node, wait }] = events;
  if (!wait) return undefined;
  const [left, of] = [html`<b>${seconds(at + wait.length - time)}</b>`, listed(events.map((it) => it.wait?.of ?? ""))];
  return html`<${Countdown} kind=${wait.kind} part=${(time - at) / wait.length}>${wait.kind === "challenge"
    ? html`${node} challenges ${of}: a live owner has ${left} to defend it`
    : html`looksalive holds ${of} back for ${left} <small>not a wait of Windows</small>`}<//>`;
}

/** @type {(name: string, times: number[], since: number, time: number) => unknown} */
function lastPoll(name, times, since, time) {
  const at = lastIndex(times, (it) => it <= time);
  const age = time - times[at];
  return times[at] >= since && html`<span class="poll ${age < 600 ? "fresh" : ""}">${name} ${seconds(age, 0)} ago</span>`;
}

/**
 * The polls of one resource of a role: the last one that is online and polled regularly.
 * @param {{ run: Run, frame: number, role: Role, time: number }} props
 */
function Polls({ run, frame, role, time }) {
  const now = run.snapshots[frame];
  const online = role.resources.filter((it) => now.groups[role.name]?.resources[it.name] === "Online")
    .map(({ name }) => ({ resource: name, polls: run.polls?.[`${role.name}/${name}`] }));
  const { resource = "", polls } = online.findLast((it) => (it.polls?.looks_alive.length ?? 0) > 2) ?? online.at(-1) ?? {};
  if (!polls) return undefined;
  const before = run.snapshots.findLastIndex((it, at) => at < frame && it.groups[role.name]?.resources[resource] !== "Online");
  const since = run.frames[before + 1].at;
  const shown = [lastPoll("LooksAlive", polls.looks_alive, since, time), lastPoll("IsAlive", polls.is_alive, since, time)];
  return shown.some(Boolean) && html`<li class="polls">${role.name}/${resource} ${shown}</li>`;
}

/**
 * The node that serves the clients of a role; empty if none does.
 * @type {(now: Snapshot, name: string) => string}
 */
const server = (now, name) => now.served[name]?.by ?? "";

/**
 * The clients of a role. They have been served, or have waited, `since` a time; `isAffected` if
 * they were served by another node or not at all after the role's first start.
 * @typedef {{ role: Role, by: string, since: number, isAffected: boolean, outage?: string }} Clients
 */

/**
 * Those who wait first, then those who were affected last.
 * @type {(run: Run, frame: number) => Clients[]}
 */
function clientsOf(run, frame) {
  const all = histories(run, "served", server);
  const roles = run.topology.groups
    .filter((it) => !it.core && run.snapshots[frame].groups[it.name]);
  const clients = roles.map((role) => {
    const periods = all.get(role.name) ?? [];
    const at = lastIndex(periods, (it) => it.frame <= frame);
    const first = periods.findIndex((it) => it.value);
    const { value: by, from: since } = periods[at];
    const outage = run.snapshots[frame].served[role.name]?.outage;
    return { role, by, since, isAffected: first >= 0 && first < at, outage };
  });
  const rank = (/** @type {Clients} */ it) => (it.isAffected ? it.since : 0);
  return clients.length <= LINES_MAX ? clients
    : clients.sort((a, b) => Number(!b.by) - Number(!a.by) || rank(b) - rank(a));
}

/** @param {{ alike: Clients[], time: number, isRest?: boolean }} props */
function ClientLine({ alike, time, isRest }) {
  const [{ by, since, isAffected, outage }, isOne] = [alike[0], alike.length === 1];
  const names = alike.map((it) => it.role.name)
    .sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const roles = isRest && !isOne ? `${names.length} other roles` : counted(names);
  const nodes = [...new Set(alike.map((it) => it.by))];
  const wait = isOne ? "waits" : "wait";
  const what = by
    ? html`<b class="good">${isOne ? "is" : "are"} served</b> by ${
      nodes.length > 2 ? `${nodes.length} nodes` : listed(nodes)}`
    : isRest ? html`<b class="bad">${wait}</b>`
    : state.manager && !isAffected ? html`<b class="bad">${wait}</b>`
    : isAffected ? html`<b class="bad">${wait}</b>, for ${seconds(time - since, 0)} ${isOne && outage && html`<small>(${outage})</small>`}`
    : `${wait} for ${isOne ? "it" : "them"} to start`;
  return html`<li class="client">${isOne ? "A client" : "Clients"} of ${roles} ${what}</li>`;
}

/**
 * A line for each of a few roles. Of many, those that fare alike share one.
 * @type {(clients: Clients[], time: number) => unknown}
 */
function clientLines(clients, time) {
  const line = (/** @type {Clients[]} */ alike, isRest = false) =>
    html`<${ClientLine} alike=${alike} time=${time} isRest=${isRest} />`;
  if (clients.length <= LINES_MAX) return clients.map((it) => line([it]));
  const all = grouped(clients, (it) =>
    `${!it.by} ${it.isAffected && Math.round(it.since / (it.by ? 10_000 : 1000))}`);
  const named = all.filter(([it], at) => at === 0 || it.isAffected || !it.by).slice(0, LINES_MAX);
  const rest = grouped(all.filter((it) => !named.includes(it)).flat(), (it) => !it.by);
  return [named.map((it) => line(it)), rest.map((it) => line(it, true))];
}

/** @param {{ workload: Workload, time: number }} props a client of the lab file, as it was measured */
function MeasuredClient({ workload: { name, from, answered, outages }, time }) {
  const outage = outages.find((it) => it.at <= time && time <= it.at + it.took);
  const what = !answered ? "never gets an answer"
    : outage ? html`<b class="bad">waits</b>, for ${seconds(time - outage.at, 0)}` : "has no outage";
  return html`<li class="client">The client “${name}” on ${from} ${what}</li>`;
}

/** @param {{ run: Run, frame: number, time: number }} props */
export function Mechanism({ run, frame, time }) {
  const now = run.snapshots[frame];
  const waits = useMemo(() => run.frames.flatMap(({ events = [] }, at) =>
    events.filter((it) => it.wait).map((event) => ({ event, at }))), [run]);
  const open = waits.filter(({ event: { at: since, wait, node = "" }, at }) =>
    at <= frame && time < since + (wait?.length ?? 0) && now.nodes[node]?.life === "running" && now.disks[wait?.of ?? ""] !== node);
  const alike = grouped(open.map((it) => it.event), ({ at, node, wait }) =>
    `${wait?.kind === "challenge" && node} ${Math.round((at + (wait?.length ?? 0)) / 1000)}`);
  const clients = useMemo(() => clientsOf(run, frame), [run, frame]);
  const workloads = (run.report?.workloads ?? []).slice(0, LINES_MAX);
  return html`<section id="mechanism" aria-label="Countdowns, polls and clients"><ul>
    ${now.silences.slice(0, LINES_MAX).map((it) => html`<${Missed} silence=${it} time=${time} />`)}
    ${alike.slice(-LINES_MAX).map((it) => html`<${Waiting} events=${it} time=${time} />`)}
    ${clientLines(clients, time)}
    ${workloads.map((it) => html`<${MeasuredClient} workload=${it} time=${time} />`)}
    ${clients.slice(0, LINES_MAX).map(({ role }) =>
      html`<${Polls} run=${run} frame=${frame} role=${role} time=${time} />`)}
  </ul></section>`;
}
