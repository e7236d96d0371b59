/**
 * The functions in the histories of each model, with the shapes (shape.ts) of their arguments and results: "INPUT ->
 * OUTPUT". A part that no checker reads may be anything. Jepsen repeats the written value in the result.
 */
export type Calls = { readonly [f: string]: `${string} -> ${string}` };

const REVISION = "{revision: number}";
const LEADER = "{revision: number, leader: {term: number, value: any, changed: number} | null}";
const PARTS = "{version: number, token: number}[]";
const BACKED_UP = "{key: string, value: any, modRevision: number}[]";
const ACCOUNTS = "{[account]: {balance: number, revision: number, version: number}}";

const POLL = '["poll"] | ["poll", null]';
const POLLED = `${POLL} | ["poll", {[key]: [number | null, any][]}]`;

const ETCD_ENTRY = "{key: string, modRevision: number}";
const ETCD_COMPARE = "{key: string, target: string, operator: string, operand: number | string}";

/** The fields of a transaction, and of those nested `depth` levels in it. */
function etcdBranches(depth: number): string {
  const nested = depth === 0 ? "" : `, ${etcdBranches(depth - 1)}`;
  const operation = `{kind: "range" | "delete", key: string} | {kind: "put", key: string, value: any} | {kind: "txn"${nested}}`;
  return `compare?: ${ETCD_COMPARE}[], success?: (${operation})[], failure?: (${operation})[]`;
}

function etcdOutcome(depth: number): string {
  const nested = depth === 0 ? "results: {kind: string}[]" : etcdOutcome(depth - 1);
  const result = `{kind: "range", entries: ${ETCD_ENTRY}[], count: number} | {kind: "delete", deleted: number} | {kind: "put"} | {kind: "txn", ${nested}}`;
  return `succeeded: boolean, results: (${result})[]`;
}

const WATCHED =
  "{key: string, end: string, start: number, previous: boolean, progress: boolean, fragment: boolean, filters: string[]}";
const VERSION = "{value: string, created: number, revision: number, version: number}";
const EVENT = `{type: "put" | "delete", key: string, value: string, created: number, revision: number, version: number, previous?: ${VERSION}}`;
const TOLD = `{kind: "created" | "events" | "progress" | "canceled", at: number, revision: number, events: ${EVENT}[], fragment: boolean, compactRevision: number}`;
const WATCH = `{watches: ${WATCHED}[], lifetime: number, ask: number[], until: number, continues: boolean, keep: boolean} -> {watches: {ended: string, responses: ${TOLD}[]}[]}`;

export const register = { read: "any -> any", write: "any -> any" } satisfies Calls;
/** Jepsen's test of etcd has a place for the version in all values. */
export const versionedRegister = {
  read: "[null, null] -> [number | null, any]",
  write: "[null, any] -> [number | null, any]",
  cas: "[null, [any, any]] -> [number | null, any]",
} satisfies Calls;
export const causalRegister = { "read-init": register.read, ...register } satisfies Calls;
export const casRegister = { ...register, cas: "[any, any] -> any" } satisfies Calls;
export const keyedRegister = {
  get: register.read,
  put: register.write,
  set: register.write,
  delete: register.write,
  ...casRegister,
} satisfies Calls;
export const echo = { echo: "any -> any" } satisfies Calls;
export const lock = { acquire: "any -> any", release: "any -> any" } satisfies Calls;
export const fencedLock = {
  acquire: "any -> number | boolean | null | string | any[] | {[field]: any}",
  release: "any -> any",
} satisfies Calls;
export const set = {
  add: "number | string -> any",
  read: "any -> (number | string)[] | null",
} satisfies Calls;
export const broadcast = { broadcast: set.add, read: set.read } satisfies Calls;
export const changingSet = {
  add: "any -> any",
  remove: "any -> any",
  contains: "any -> any",
  read: "any -> any[] | null",
} satisfies Calls;
export const counter = { add: "number -> any", read: "any -> number | null" } satisfies Calls;
export const identifiers = { generate: "any -> number | string | any[] | {[field]: any}" } satisfies Calls;
export const queue = { enqueue: "any -> any", dequeue: "any -> any" } satisfies Calls;
export const drainedQueue = {
  enqueue: "number | string -> any",
  dequeue: "any -> number | string | null",
  drain: "any -> (number | string)[]",
  browse: "any -> (number | string)[]",
} satisfies Calls;
export const stack = { push: "any -> any", pop: "any -> any" } satisfies Calls;
export const texts = {
  get: "any -> string | null",
  put: "string -> any",
  append: "string -> any",
} satisfies Calls;
export const registers = { txn: "[string, any, any][] -> any[]" } satisfies Calls;
/** Their checkers say more exactly what is wrong with a transaction. */
export const transactions = { txn: "any -> any" } satisfies Calls;
/** The last read of some workloads on etcd, which only the checker of durability looks at. */
const scan = "null -> any";

export const longFork = {
  read: 'any -> ["r", any, any][]',
  write: '["w", any, any][] -> any',
  scan,
} satisfies Calls;
export const insertions = { insert: "[any, any] -> any", scan } satisfies Calls;
export const parts = { read: "any -> any[]", write: "any -> any", scan } satisfies Calls;
export const growingValue = {
  inc: "any -> [number, number]",
  read: "any -> [number, number]",
  "read-at": "number -> [number, number]",
} satisfies Calls;
export const kafka = {
  send: '["send", any, any][] -> ["send", any, any][]',
  poll: `(${POLL})[] -> (${POLLED})[]`,
  txn: `(${POLL} | ["send", any, any])[] -> (${POLLED} | ["send", any, any])[]`,
  assign: "any[] | null -> any",
  subscribe: "any[] | null -> any",
  crash: "any -> any",
  "debug-topic-partitions": "any -> any",
} satisfies Calls;
export const bank = {
  transfer: "{from: any, to: any, amount: number} -> any",
  read: `any -> {revision: number, accounts: ${ACCOUNTS}} | {[account]: number | null} | null`,
} satisfies Calls;

export const etcd = {
  range: `{key: string} -> {revision: number, entries: ${ETCD_ENTRY}[], count: number}`,
  put: `{key: string, value: any} -> ${REVISION}`,
  delete: "{key: string} -> {revision: number, deleted: number}",
  txn: `{${etcdBranches(1)}} -> {revision: number, ${etcdOutcome(1)}}`,
  compact: "number -> any",
  grant: `string -> ${REVISION}`,
  revoke: `string -> ${REVISION}`,
  watch: WATCH,
} satisfies Calls;
export const watch = {
  put: `{key: string, value: string} -> ${REVISION}`,
  delete: "{key: string} -> {revision: number, deleted: string[]}",
  txn: '{changes: ({type: "put", key: string, value: string} | {type: "delete", key: string})[]} -> {revision: number, deleted: string[]}',
  compact: `${REVISION} -> any`,
  read: `any -> ${REVISION}`,
  watch: WATCH,
  scan,
} satisfies Calls;

/** A run of a recipe may end with these calls, if its watches have missed changes. */
const watchProbe = { put: watch.put, watch: WATCH } as const;

const LOG = "any -> {revision?: number | null, log: any[]}";
export const watchLog = { write: "any -> any", watch: LOG, "final-watch": LOG } satisfies Calls;

export const election = {
  campaign: "{ttl: number, value: any} -> {term: number, revision: number, ttl: number, renewed: number}",
  keepalive: "any -> {ttl: number}",
  proclaim: "{value: any} -> {accepted: boolean, revision: number}",
  resign: "any -> {accepted: boolean, revision: number}",
  observe: `any -> ${LEADER}`,
  follow: `any -> (${LEADER})[]`,
  ...watchProbe,
} satisfies Calls;
export const lease = {
  grant: "{ttl: number} -> {lease: string, ttl: number}",
  keepalive: "{lease: string} -> {ttl: number}",
  inspect: "{lease: string} -> {ttl: number, keys: string[]}",
  revoke: `{lease: string} -> ${REVISION}`,
  put: "{lease: string, key: string} -> {revision: number, term: number}",
  read: "{settled: boolean} -> {revision: number, term: number, leases: {[key]: string}}",
  recall: "{revision: number} -> {keys: string[] | null}",
} satisfies Calls;
export const leasedLock = {
  acquire: "{ttl: number} -> {lease: string, ownership: string, fence: number, ttl: number, renewed: number}",
  keepalive: "any -> {ttl: number}",
  increment: "any -> {before: number, written: boolean, revision: number}",
  release: "any -> any",
  read: "any -> number",
} satisfies Calls;
export const registry = {
  register: "{id: number, ttl: number} -> {revision: number, ttl: number, term: number}",
  keepalive: "any -> {ttl: number}",
  deregister: `any -> ${REVISION}`,
  list: "{settled: boolean} -> {revision: number, term: number, ids: number[]}",
  follow:
    "any -> {revision: number, ids: number[], changes: {revision: number, id: number, present: boolean}[], reached: number}",
  ...watchProbe,
} satisfies Calls;
export const config = {
  update: "{token: number} -> {version: number}",
  read: `any -> ${PARTS}`,
  follow: `any -> (${PARTS})[]`,
  ...watchProbe,
} satisfies Calls;
export const replica = {
  put: `{key: string} -> ${REVISION}`,
  delete: `{key: string} -> ${REVISION}`,
  txn: `{key: string} -> ${REVISION}`,
  compact: `${REVISION} -> any`,
  head: `any -> ${REVISION}`,
  hash: `${REVISION} -> {hash: number, compactRevision: number}`,
  scan,
} satisfies Calls;
export const snapshot = {
  put: `{key: string, value: any} -> ${REVISION}`,
  delete: `{key: string} -> ${REVISION}`,
  compact: `${REVISION} -> any`,
  backup: `{id: number} -> {revision: number, entries: ${BACKED_UP}}`,
  restore: "{id: number} -> {revision: number, entries: {key: string, value: any}[]}",
  verify: `{id: number} -> {revision: number, entries: ${BACKED_UP}}`,
  discard: "{id: number} -> any",
} satisfies Calls;
