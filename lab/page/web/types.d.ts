// The JSON that lab/page/src writes, and what the page derives from it. Times are milliseconds.

import type { Click, Entry, Refusal, Reply, Ticket } from "./api.js";
export type View = import("preact").ComponentChildren;
export type ByName<T> = Record<string, T>;

/** A lab file and what it says of itself. */
export interface Card {
  name: string;
  title?: string;
  level?: string;
  objectives: string[];
  text: string;
}

/** What the page was written with. */
export interface PageData {
  film?: Recording;
  labs: Card[];
  open?: string;
  teach: boolean;
  api: boolean;
  live: boolean;
  collector?: string;
  ticket: boolean;
  offers?: { tickets: Card[]; demos: Card[]; listing: string; log: string };
  errors: Record<number, string>;
  events?: Record<number, [meaning: string, advice?: [causes: string, checks: string]]>;
  questions: ByName<{ line: number; text: string; released?: [number, string[]] }[]>;
}

export interface Machine {
  name: string;
  site?: string;
  networks: string[];
  member: boolean;
  kind: string;
  votes: number;
  addresses: string[];
  memory?: number;
}
export interface Network { name: string; subnet: string; role: string; site?: string }
export interface Router { name: string; joins: string[]; delay: number }
export interface Witness { kind: string; name: string; machine?: string; networks?: string[] }
export interface Resource { name: string; type: string; disk?: string; volume?: string }
export interface Role {
  /** It stays when the role is renamed. */
  id: number;
  name: string;
  /** It is the cluster's own: its core group, or one that only holds disks. */
  core: boolean;
  isStorage?: boolean;
  priority: number;
  memory: number;
  resources: Resource[];
}
export interface Topology {
  cluster: string;
  sites: { name: string; preferred: boolean }[];
  networks: Network[];
  routers: Router[];
  machines: Machine[];
  arrays: { name: string; networks: string[] }[];
  groups: Role[];
  capacities: ByName<number>;
}

export interface Votes { have: number; needed: number; total: number }
export interface Count { votes: Votes; view: string[]; voters: string[] }
export interface NodeState {
  life: string;
  state: string;
  quorum: string;
  view: string[];
  votes?: Votes;
  voters: string[];
  forced?: boolean;
  lost?: string[];
  failed_count?: Count;
  unreachable?: boolean;
}
export interface RoleState {
  state?: string;
  owner?: string;
  owners?: string[];
  split_brain?: boolean;
  failed_on?: string[];
  resources: ByName<string>;
  replicas?: ByName<string>;
  guest?: string;
  unmonitored?: boolean;
}
export interface NetworkFault {
  down?: boolean;
  slow?: boolean;
  cut?: boolean;
  links?: [string[], string[]][];
  unplugged?: string[];
  islands?: string[][];
}
export interface Silence {
  of: string[];
  at: string[];
  since: number;
  delay: number;
  threshold: number;
  property: string;
}

/** Everything at one moment. */
export interface Snapshot {
  nodes: ByName<NodeState>;
  groups: ByName<RoleState | null>;
  disks: ByName<string | null>;
  dead: ByName<boolean>;
  /** By `cluster`, `node NAME`, `network NAME`, `group NAME` and `resource GROUP/NAME`. */
  properties: ByName<ByName<string>>;
  wounds: {
    islands?: string[][];
    /** The machines on each side of a partition between nodes. */
    sides?: string[][];
    networks?: ByName<NetworkFault>;
    /** By the place of each router that is cut: its networks that still reach each other. */
    routers?: Record<number, string[][]>;
    stopped?: ByName<string>;
  };
  cluster: {
    members: string[];
    witness?: Witness;
    disk_only?: boolean;
    networks: ByName<string>;
    pathless?: ByName<string[]>;
    /** The two copies of each replicated disk. One has the state `source`. */
    copies?: ByName<{ place: string; state: string }[]>;
  };
  silences: Silence[];
  /** The numbers of the faults that are not healed. */
  faults: number[];
  /** For each role that has moved: the node that it has left last. */
  formerOwners: ByName<string>;
  /** It has only what an administrator could see. */
  hidesCauses?: boolean;
}

export interface LogEvent {
  at: number;
  node?: string;
  id?: number;
  text: string;
  topic?: string;
  say?: string;
  why?: string;
  fault?: number;
  harm?: string;
  wait?: { kind: string; of: string; length: number };
}
export interface Frame extends Partial<Snapshot> {
  at: number;
  events?: LogEvent[];
  /** The page has added it for the end of the run. */
  isEnd?: boolean;
}

/** The words of an event, or of a line of the summary. */
export interface Words extends Omit<LogEvent, "text"> { ids?: number[]; names?: string }
/** A line of the summary; `event` is the place in its frame of the sentence that it stands for. */
export interface Highlight extends Words { frame: number; event?: number }

/** A sentence of the story, the other nodes that it is true of, and the frame that shows it. */
export interface Sentence {
  event: Words;
  form: string;
  also: string[];
  frame: number;
  /** Its place among the sentences of events. Lines that only the summary has have none. */
  number?: number;
  /** It is a line of the summary, at which Next stops. */
  matters?: boolean;
  /** The long waits that end with it. */
  waits?: Words[];
  /** Its time, if that is after the time of its frame. */
  time?: number;
}

export interface Question {
  at: number;
  frame: number;
  line: number;
  text: string;
  ahead: string[];
  heals: boolean;
  kind: string;
  options: string[];
  answer: string;
  hint?: string;
  explain?: string;
  offers: string[];
}

export interface Step {
  file?: string;
  line: number;
  step: string;
  text: string;
  verdict: string;
  at: number;
  until: number;
  detail?: string;
  targets?: { name: string; hit: boolean; observed: string }[];
}
export interface Chapter { file?: string; line: number; name?: string; explain?: string }
export interface Failover {
  group: string;
  from: string;
  to: string;
  cause: string;
  at: number;
  total?: number;
  predicted?: number;
  phases: ByName<number>;
}
export interface LostWrites {
  first: number;
  last: number;
  count: number;
  acknowledged_from: number;
  acknowledged_until: number;
  last_seen?: number;
  first_missed?: number;
  next_fault?: { text: string; place: string };
  failover?: { group: string; from: string; to: string; at: number };
}
/** The writes that began in a short time, and the longest latency among them. */
export interface Interval {
  at: number;
  acknowledged: number;
  failed: number;
  lost: number;
  latency?: number;
}
export interface ProgramFailure {
  resource: string;
  node: string;
  at: number;
  count: number;
  what: string;
  output: string[];
}
export interface Workload {
  name: string;
  from: string;
  kind: string;
  target: string;
  answered: boolean;
  longest_outage_s: number;
  outages: { at: number; took: number }[];
  writes?: {
    acknowledged?: number;
    lost?: number;
    indeterminate?: number;
    inconclusive?: string;
    lost_writes: LostWrites[];
    anomalies?: { rule: string; at: number; what: string; fails: boolean }[];
    timeline?: Interval[];
  };
}
export interface Report {
  speed?: number;
  generation: string;
  backend: string;
  verdict: string;
  why?: string;
  lab_errors?: string[];
  not_tested?: string;
  closing?: string[];
  short_timers?: { what: string }[];
  properties_without_effect?: { what: string }[];
  skipped_expectations: number;
  trace: string;
  elapsed: number;
  steps: Step[];
  failovers: Failover[];
  workloads?: Workload[];
  program_failures?: ProgramFailure[];
  violations: { invariant: string; clause: string; at_us: number; what: string }[];
  unchecked_invariants: { invariant: string; why: string }[];
  findings: { text: string; at: number; took: number }[];
  exempted_overlaps: { invariant: string; what: string; reason: string; at: number; took: number }[];
}

/** A state of a client, which lasts until the next. `saved` are its writes before it and by its `last` answer. */
export type ClientPeriod = { from: number } & (
  | { is: "starting"; why?: string }
  | { is: "served"; by?: string; saved: [number, number]; last: number; lost: number }
  | { is: "waiting"; since: number; why?: string }
  | { is: "gone" });
/** A workload of the lab file, or without a `name` a client that was added to show a role. */
export interface Client { name: string | null; role: number | null; machine: string | null; writes: boolean; periods: ClientPeriod[] }
/** What has come of an action, which began `at` a time. */
export interface Outcome { at: number; error?: Refusal; is_open?: boolean }

/** A run; of a running lab or a ticket it has `now`, `backend` and `generation` in place of a report. */
export interface Recording {
  lab: Card;
  seed?: string;
  topology: Topology;
  frames: Frame[];
  /** So many frames at the start are left out, because the page has them. */
  known?: number;
  clients: Client[];
  /** One for each action. */
  outcomes: Outcome[];
  ticket?: Ticket;
  summary?: Highlight[];
  polls?: ByName<{ looks_alive: number[]; is_alive: number[] }>;
  asks: Question[];
  copy?: string;
  commands?: number[];
  report?: Report;
  /** The version of the program that has played the run, and its commit. */
  program?: string;
  commit?: string;
  chapters?: Chapter[];
  cut_short?: boolean;
  deed?: { is_done: boolean; why_not: string[] };
  now?: number;
  backend?: string;
  generation?: string;
  hides_causes?: boolean;
}

/** A recording with what `replay` derives from it. */
export interface Run extends Recording {
  snapshots: Snapshot[];
  /** The nodes that are members at any time. */
  members: string[];
  sentences: Sentence[];
  /** It came with the page, perhaps from another backend. */
  isRecorded?: boolean;
}

/** A moment of a run, the role whose clients are shown, and the node whose copy of a role is meant. */
export interface Scene { run: Run; now: Snapshot; role?: Role; node?: string }
export type Health = "good" | "pending" | "paused" | "warning" | "bad" | "offline";
export interface Status { health: Health; word: string }
/** A time in which a value stays the same, and its first frame. */
export interface Period { value: string; frame: number; from: number; to: number }

export interface Box { x: number; y: number; width: number; height: number }
export type Line = [number, number][];
/** A network, a router or an array, as a horizontal line. */
export interface Bar { name: string; x: number; y: number; width: number }
/** A line from a station or network of some `kind` to a bar. */
export interface Cable { from: string; kind: string; to: string; line: Line }
/** Something with cables; `shares` are the witness shares that it serves. */
export interface Station {
  kind: "node" | "machine" | "witness" | "array";
  name: string;
  networks: string[];
  site?: string;
  shares: string[];
}
export interface Placed extends Station {
  box: Box;
  /** The boxes of its shares. */
  below: Box[];
  /** Nothing stands above it, and nothing below it. */
  isFirst: boolean;
  isLast: boolean;
  /** The networks whose cables run in the gutter beside it. */
  slots: string[];
}
export interface CardStyle {
  font: number;
  line: number;
  /** A node's status stands beside its name, not under it. */
  isWide: boolean;
  /** There is room for a line on the node's quorum. */
  hasNote: boolean;
  hasMemory: boolean;
  replicas: number;
  padding: number;
  /** The grid of roles. */
  rows: number;
  columns: number;
  /** The heights of a role, of what stands above the roles, and of the whole box. */
  chip: number;
  head: number;
  height: number;
}
export interface Layout {
  width: number;
  height: number;
  summary?: Box;
  alarm?: Box;
  clients?: Box;
  islands: { machines: string[]; box: Box }[];
  style: CardStyle;
  sites: { name: string; box: Box }[];
  routers: Bar[];
  networks: Bar[];
  /** `more` counts the disks that are not drawn. */
  arrays: (Bar & { more: number })[];
  stations: Placed[];
  /** A replicated disk has an entry for each `copy`. */
  disks: { name: string; copy: number; box: Box; line: Line }[];
  /** To networks, from those to routers, and to arrays. */
  cables: Cable[];
  uplinks: Cable[];
  paths: Cable[];
  /** The line with the roles that are lost. */
  lost?: Box;
}

/** An action, as `page::act::Act`, with its sentence and its cmdlets. */
export interface Act extends Partial<Click> { at?: number; fault?: string; step?: string; offer?: [number, number] }
export interface Done extends Outcome { label: string; text?: string }
export interface RunRequest {
  lab: string;
  seed?: string;
  acts: Act[];
  /** The line of a task, and the commands that are tried on it. */
  deed?: [number, string];
}

/** What a link holds. Version 1 has no `version`, and refers to a lesson's questions by line. */
export interface Place extends Partial<RunRequest> {
  version?: number;
  name?: string;
  time?: number;
  at?: number;
  stop?: number;
  trace?: string;
  teach?: boolean;
  build?: boolean;
}

export interface Answer { line: number; question: string; given: string | null; right: boolean }
/** Something that the reader has made. A `lab` was acted on, and a `draft` was changed in the builder. */
export interface Item {
  id: string;
  kind: "lesson" | "ticket" | "cluster" | "lab" | "draft";
  /** Of the lab, or of the own cluster. */
  name: string;
  title?: string;
  /** The lab file that was run, unless it is a lesson or ticket of the page. */
  lab?: string;
  /** The text in the editor, valid or not. */
  text?: string;
  seed?: string;
  acts: Act[];
  answers: Answer[];
  deed?: [number, string];
  /** The first actions that solved a ticket, and the help that was shown before. */
  solution?: Act[];
  hints?: number;
  revealed?: boolean;
  /** It came from a file, and this browser had another version. */
  isSecond?: boolean;
  /** In milliseconds since 1970; 0 if it is not known. */
  changed: number;
}
/** Under which item the open lab is kept. It is a draft once it differs from the `original` text. */
export interface Work { id: string; original?: string; cluster?: string }

/** An object: `cluster`, `node`, `group`, `resource`, `disk`, `network`, `machine`, `router` or `witness`. */
export interface Selection { kind: string; name: string }
export type Cell = string | Status;
export interface Row extends Selection { icon: string; cells: Cell[] }
export interface Menu {
  label: string;
  sections: Entry[][];
  x: number;
  y: number;
  /** It gets the keyboard back. */
  opener: HTMLElement;
  onChoose: (entry: Entry) => unknown;
}

export interface Diagnostic {
  line: number;
  column: number;
  error: boolean;
  message: string;
  hint?: string;
}
export interface Property { name: string; value: string; choices: string[] }
export interface LabObject { kind: string; name: string; site?: string; properties: Property[] }
export interface Draft {
  lab: string;
  valid: boolean;
  diagnostics: Diagnostic[];
  objects: LabObject[];
  note?: string;
}
export type Change = ByName<string | undefined>;

export interface Finding { fails: boolean; roles: string[]; objects?: string[]; fix?: { powershell: string }; change?: string; lab: string }
export interface Audit {
  lab: string;
  reason: string;
  headlines: [string, string][];
  others: string;
  closing: string[];
  text: string;
  report: { cluster: string; verdict: string; findings: Finding[]; broken?: { text: string }[] };
}

export interface Incident {
  summary: string;
  details: string[];
  checks: string[];
  assumptions: string[];
  replays: { fault: string; lab: string; remedies: { text: string }[] }[];
}
export interface Explained {
  report: {
    incidents: Incident[]; notes: string[];
    recovery: { steps: { commands: string[]; risk: string | null }[]; testing: string };
  };
  overview: { heading: string; down: string[]; caveat: string | null; steps: string[] } | null;
  headings: [string, string[]][];
  isSample?: boolean;
  text: string;
}

/** The answer to each route. */
export interface Answers {
  play: Recording;
  edit: Draft;
  audit: Audit;
  why: Explained;
  open_files: { lab: string } | { audit: Audit } | { explained: Explained };
  live: Omit<Recording, "asks" | "outcomes"> & Reply;
  manage: { trial?: Outcome; responses: Reply[]; recording?: Recording };
}
/** It is `uncertain` if the request may have arrived. */
export type Failure = { error: string; uncertain?: boolean };
export type Backend =
  <R extends keyof Answers>(route: R, request: object) => Promise<Answers[R] | Failure>;

/** What Undo brings back. */
export interface Version {
  run?: Run;
  /** The run before the last action, whose future is still drawn. */
  previous?: Run;
  request: RunRequest;
  work: Work;
  frame: number;
  /** Not before that of the frame, and before that of the next one. */
  time: number;
  sentence: number;
  teach: boolean;
  /** The lab file in the editor, while the builder is open. */
  draft?: Draft;
  audit?: Audit;
  isTour?: boolean;
}

export interface State extends Version {
  undo: Version[];
  playing: boolean;
  /** The factor of the speed control. */
  speed: number;
  /** Requests that are under way. */
  busy: number;
  note: string;
  projector: boolean;
  /** Why the running lab cannot be reached. */
  lostContact?: string;
  /** What the replay of an incident assumes about the cluster. */
  assumed?: string[];
  /** What is shown in place of the run. */
  view?: "start" | "audit" | "why";
  /** The entry of the tree that is shown. */
  list: string;
  selected?: Selection;
  hidesPicture: boolean;
  menu?: Menu;
  /** The browser stores what the page gives it. */
  isSaved: boolean;
  /** An item was changed in this visit. */
  hasWorked: boolean;
  explained?: Explained;
  dialog?: { title: string; icon?: string; about?: View; content: View };
}
