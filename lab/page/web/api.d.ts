// The parts of the administration API (schemas/admin-1.schema.json) that the page uses, and the menus
// and sheets that are made of them.

import type { Scene, View } from "./types.js";

export type Properties = Record<string, string | number | string[] | { bytes: string }>;
export interface Named { name: string; state?: string; properties?: Properties; private?: Properties }
export interface Group extends Named { owner?: string; core: boolean; "preferred-owners": string[] }
export interface Resource extends Named {
  group: string;
  owner?: string;
  type: string;
  disk?: string;
  depends: string[][];
  "possible-owners": string[];
  "shared-volume": boolean;
  replicas?: { node: string; role: string; state: string; synchronous: boolean; automatic: boolean }[];
  guest?: { state: string };
}
export interface Disk extends Named { size: number; number: number; resource?: string; holder?: string }
export interface Cluster {
  cluster: Named;
  nodes: (Named & { id: number })[];
  groups: Group[];
  resources: Resource[];
  networks: (Named & { address: string; "prefix-length": number })[];
  interfaces: (Named & { node: string; network: string; address: string })[];
  types: Named[];
  disks: Disk[];
  endpoints: { name: string; path?: string; cloud?: boolean }[];
  "fault-domains": { name: string; kind: string; parent?: string }[];
  advice: { error: boolean; text: string; objects: string[]; source?: string }[];
}
export interface Status {
  votes?: { have: number; needed: number; total: number };
  voters?: { nodes: string[]; witness: boolean };
  /** The votes after one more loss, of a node or else of the witness. */
  losses: { node?: string; have: number; is_survived: boolean }[];
  witness?: { state?: string };
  nodes: { name: string; quorate: boolean }[];
}
export interface LoggedEvent { record: number; time_ms: number; node: string; id: number; level: string; text: string }
export interface Grade { failure?: string; harm: string[]; cause: string }
export interface Ticket { complaint: string; hints: string[]; grade?: Grade }
export interface Refusal { reason: string; code?: number; uncertain?: boolean }
export interface Reply {
  refusal?: Refusal;
  failure?: Refusal;
  settled?: boolean;
  status?: Status;
  snapshot?: Cluster;
  events?: LoggedEvent[];
  logs?: Record<string, string>;
  ticket?: Ticket;
  value?: string;
  properties?: Record<string, string>;
  objects?: { kind: string; name: string; state: string }[];
}

export interface Target { kind: string; name?: string }

/** An action, before it has a time. */
export interface Click {
  /** Its cmdlets, and its sentence in the list of actions. */
  text: string;
  label?: string;
  requests: { do: string; [key: string]: unknown }[];
  seconds?: number;
  /** It changes nothing, and prints something. */
  isRead?: boolean;
  /** What takes it back in a running lab, if it fails halfway. */
  rollback?: Click;
}

/** An entry of a menu: a submenu, a sheet, a click or a tool of the page. */
export interface Entry {
  label: string;
  icon?: string;
  note?: View;
  isDisabled?: boolean;
  entries?: Entry[];
  sheet?: (cluster: Cluster, scene: Scene) => Sheet | undefined;
  click?: Click;
  /** The click as a step of a lab file, if the task of a lesson takes it. */
  step?: string;
  /** What the reader has to confirm first. */
  warning?: string;
  run?: () => unknown;
}

export type Values = Record<string, string>;
export interface Field {
  label: string;
  /** The values that it edits. */
  keys: string[];
  /** What Windows calls it. */
  property?: string;
  /** Its control takes the whole page of the sheet. */
  isWhole?: boolean;
  control: (values: Values, set: (changes: Values) => void) => View;
  shown: (values: Values) => string;
  problem?: (values: Values) => string | false | undefined;
}
/** A field, a heading, or anything else. */
export type Part = Field | string | Field["control"];
export interface Sheet {
  title: string;
  icon: string;
  about?: View;
  tabs: { label: string; parts: Part[] }[];
  /** The values with which it opens. */
  present: Values;
  /** What OK does; absent for a report. */
  make?: (values: Values) => Click;
  /** `present` is what the cluster has, and `make` gives no request for it. */
  isEdit?: boolean;
  /** Its tabs are steps. */
  isWizard?: boolean;
  /** What is shown while OK has nothing to run. */
  cmdlet?: string;
  foot?: (values: Values) => string;
}
