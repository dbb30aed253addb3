// The parts of the administration API (schemas/admin-1.schema.json) that the manager uses.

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
  networks: (Named & { address: string })[];
  interfaces: (Named & { node: string; network: string; address: string })[];
  types: Named[];
  disks: Disk[];
  endpoints: { name: string; path?: string; cloud?: boolean }[];
  "fault-domains": { name: string; kind: string; parent?: string }[];
  advice: { error: boolean; text: string; source: string }[];
}
export interface Status {
  lab: string;
  up_ms: number;
  votes?: { have: number; needed: number; total: number };
  nodes: { name: string; state?: string; machine: string }[];
  machines: Named[];
  groups: { name: string; is_served: boolean }[];
}
export interface LoggedEvent { record: number; time_ms: number; node: string; id: number; level: string; text: string }
export interface Grade { failure?: string; harm: string[]; cause: string }
export interface Ticket { complaint: string; hints: string[]; grade?: Grade }
export interface Refusal { reason: string; code?: number }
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

/** One click, as `page::manager::Action`. */
export interface Click { text: string; requests: object[]; seconds?: number }
/** A lab in the manager. A running one has no text. */
export interface Managed { title: string; lab: string; seed: number; history: Click[] }
export interface Manager extends Managed {
  outcomes: Reply[];
  status: Status;
  /** Absent without quorum. */
  cluster?: Cluster;
  events: LoggedEvent[];
  ticket?: Ticket;
}

/** The inputs of a form by label: a text with its default, choices, or a check box. */
export type Fields = Record<string, string | string[] | boolean>;
/** A menu entry. `make` gets the values of its fields in their order; an unchecked box is "". */
export interface Command { label: string; fields: Fields; make: (...values: string[]) => Click }
