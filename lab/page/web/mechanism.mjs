// What goes on between two sentences: countdowns and health polls.

/** @import { LogEvent, Role, Run, Scene, Silence, Workload } from "./types.js" */
import { useMemo } from "preact/hooks";
import { rolesOf } from "./objects.mjs";
import { lastIndex } from "./recording.mjs";
import { clock, grouped, listed, seconds } from "./text.mjs";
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

/** @param {{ workload: Workload, time: number }} props a client of the lab file that uses no role */
function MeasuredClient({ workload: { name, from, answered, outages }, time }) {
  const outage = outages.find((it) => it.at <= time && time <= it.at + it.took);
  const what = !answered ? "never gets an answer" : outage ? html`<b class="bad">waits</b> ${clock(time - outage.at)}` : "has no outage";
  return html`<li>The client “${name}” on ${from} ${what}</li>`;
}

/** @param {{ scene: Scene, frame: number, time: number }} props */
export function Mechanism({ scene, frame, time }) {
  const { run, now } = scene;
  const waits = useMemo(() => run.frames.flatMap(({ events = [] }, at) =>
    events.filter((it) => it.wait).map((event) => ({ event, at }))), [run]);
  const open = waits.filter(({ event: { at: since, wait, node = "" }, at }) =>
    at <= frame && time < since + (wait?.length ?? 0) && now.nodes[node]?.life === "running" && now.disks[wait?.of ?? ""] !== node);
  const alike = grouped(open.map((it) => it.event), ({ at, node, wait }) =>
    `${wait?.kind === "challenge" && node} ${Math.round((at + (wait?.length ?? 0)) / 1000)}`);
  const roles = rolesOf(scene).length <= LINES_MAX ? rolesOf(scene) : [scene.role ?? []].flat();
  const workloads = (run.report?.workloads ?? []).filter(({ name }) => !run.clients.some((it) => it.name === name && it.role !== null)).slice(0, LINES_MAX);
  return html`<section id="mechanism" aria-label="Countdowns, polls and clients"><ul>
    ${now.silences.slice(0, LINES_MAX).map((it) => html`<${Missed} silence=${it} time=${time} />`)}
    ${alike.slice(-LINES_MAX).map((it) => html`<${Waiting} events=${it} time=${time} />`)}
    ${workloads.map((it) => html`<${MeasuredClient} workload=${it} time=${time} />`)}
    ${roles.map((role) =>
      html`<${Polls} run=${run} frame=${frame} role=${role} time=${time} />`)}
  </ul></section>`;
}
