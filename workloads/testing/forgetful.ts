/** A server in memory for each kind of client. When it restarts, it forgets what it is told to. */
import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import type { Json } from "../../core/history/op.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { projectOf } from "../../src/project/config.ts";
import type { Registry } from "../../src/registry.ts";
import { KEY_DOES_NOT_EXIST, type MaelstromClient, PRECONDITION_FAILED } from "../maelstrom/client.ts";

export type Forgets = "nothing" | "everything" | "its last write";

// biome-ignore lint/suspicious/noExplicitAny: the servers take whatever their workloads send.
type Any = any;
type State = Record<string, Any>;
type Methods = Record<string, (state: State, ...args: Any[]) => unknown>;

const listIn = (state: State, key = "list"): Any[] => {
  state[key] ??= [];
  return state[key];
};
const add = (state: State, amount: number, key = "sum"): number => {
  state[key] = (state[key] ?? 0) + amount;
  return state[key];
};
const txn = (state: State, ops: [string, string, Json][]) =>
  ops.map(([f, key, value]) => {
    if (f === "r") return [f, key, structuredClone(state[key] ?? null)];
    state[key] = f === "w" ? value : [...(state[key] ?? []), value];
    return [f, key, value];
  });
const cas = (state: State, key: string, from: Json, to: Json): boolean =>
  (state[key] ?? null) === from && Boolean(Object.assign(state, { [key]: to }));

const SERVERS: Record<string, Methods> = {
  register: {
    read: (state, key) => state[key] ?? null,
    write: (state, key, value) => Object.assign(state, { [key]: value }),
    cas,
  },
  set: { add: (state, element) => listIn(state).push(element), read: (state) => state.list ?? [] },
  counter: { add: (state, amount) => add(state, amount), read: (state) => state.sum ?? 0 },
  "unique-ids": { generate: (state) => add(state, 1) },
  queue: {
    enqueue: (state, element) => listIn(state).push(element),
    dequeue: (state) => state.list?.shift() ?? null,
    browse: (state) => state.list ?? [],
  },
  "ack-queue": {
    enqueue: (state, element) => listIn(state).push(element),
    dequeue: (state) => state.list?.[0] ?? null,
    ack: (state, element) => Object.assign(state, { list: listIn(state).filter((each) => each !== element) }),
  },
  log: {
    send: (state, message, key) => listIn(state, key).push(message) - 1,
    poll: (state, from, key) => [...(state[key] ?? []).entries()].slice(from),
  },
  bank: {
    setup() {},
    transfer: (state, from, to, amount) =>
      100 + (state[from] ?? 0) >= amount && [add(state, -amount, from), add(state, amount, to)],
    read: (state, accounts: string[]) =>
      Object.fromEntries(accounts.map((name) => [name, 100 + (state[name] ?? 0)])),
  },
  "list-append": { txn },
  "rw-register": { txn },
  lock: {
    acquire: (state) => state.held !== true && add(Object.assign(state, { held: true }), 1),
    release: (state) => Object.assign(state, { held: false }),
  },
};

/** By the type of the request, for the workload of that name. A number is the code of an error. */
const MAELSTROM: Record<string, (state: State, body: Any, workload: string) => object | number> = {
  echo: (_, { echo }) => ({ echo }),
  generate: (state) => ({ id: add(state, 1) }),
  broadcast: (state, { message }) => ({ count: listIn(state).push(message) }),
  add(state, { element, delta }) {
    if (delta === undefined) state.list = [...new Set([...listIn(state), element])];
    else if (delta !== 0) add(state, delta);
    return {};
  },
  read(state, { key }, workload) {
    if (key !== undefined) return key in state ? { value: state[key] } : KEY_DOES_NOT_EXIST;
    return {
      messages: state.list ?? [],
      value: workload === "g-set" ? (state.list ?? []) : (state.sum ?? 0),
    };
  },
  write: (state, { key, value }) => Object.assign(state, { [key]: value }),
  cas: (state, { key, from, to }) => (cas(state, key, from, to) ? {} : PRECONDITION_FAILED),
  txn: (state, body) => ({ txn: txn(state, body.txn) }),
  send: (state, { key, msg }) => ({ offset: listIn(state, key).push(msg) - 1 }),
  poll: (state, { offsets }) => ({
    msgs: Object.fromEntries(
      Object.entries<number>(offsets).map(([key, from]) => [
        key,
        [...(state[key] ?? []).entries()].slice(from),
      ]),
    ),
  }),
  commit_offsets: (state, { offsets }) => {
    for (const [key, offset] of Object.entries<number>(offsets))
      state[`done ${key}`] = Math.max(offset, state[`done ${key}`] ?? 0);
    return {};
  },
  list_committed_offsets: (state, { keys }) => ({
    offsets: Object.fromEntries(
      keys.flatMap((key: string) => (`done ${key}` in state ? [[key, state[`done ${key}`]]] : [])),
    ),
  }),
};

/** Runs a request on the state. */
type Serve = <T>(request: (state: State) => T) => T;

/** A project with the system "forgetful", which has one node. `own` makes its workload, if that is not a built-in one. */
export function forgetful(forgets: Forgets, own?: (serve: Serve) => WorkloadFactory<unknown>): Registry {
  let [state, previous]: [State, State] = [{}, {}];
  const serve: Serve = (request) => {
    const before = structuredClone(state);
    const result = structuredClone(request(state));
    if (JSON.stringify(state) !== JSON.stringify(before)) previous = before;
    return result;
  };
  const clients = Object.entries(SERVERS).map(([kind, methods]) => {
    const bound = Object.entries(methods).map(([name, method]) => [
      name,
      (...args: unknown[]) => serve((now) => method(now, ...args)),
    ]);
    return [kind, () => ({ ...Object.fromEntries(bound), singleKey: false })];
  });
  const maelstrom = ({ plan }: { plan: { workload: string } }): MaelstromClient => ({
    async request(body, read) {
      const reply = serve((now) => MAELSTROM[body.type]?.(now, body, plan.workload)) as Any;
      return typeof reply === "number"
        ? { type: "fail", error: "refused", code: reply }
        : { type: "ok", value: read(reply) };
    },
    close() {},
  });
  /** It takes no locks, and its reads see what is committed. */
  const transaction = () => {
    let written: State = {};
    const rows = () => ({ ...state, ...written });
    return {
      begin() {
        written = {};
      },
      read: (key: number) => rows()[key] ?? null,
      write: (key: number, value: number) => Object.assign(written, { [key]: value }),
      scan: (from: number, to: number) =>
        Object.entries(rows()).flatMap(([key, value]) => (from <= +key && +key < to ? [[+key, value]] : [])),
      commit: () => serve((now) => Object.assign(now, written)),
      rollback() {},
    };
  };
  const system = {
    name: "forgetful",
    node() {
      if (forgets !== "nothing") state = forgets === "everything" ? {} : structuredClone(previous);
    },
    async ready() {},
    clients: { ...Object.fromEntries(clients), maelstrom, transaction },
    workloads: own ? [own(serve)] : [],
  };
  return { ...projectOf({}, "test"), systems: [system], backends: [simulatedBackend] };
}
