/** A simulated store in which every node accepts writes and passes them on, with a switch for each way to lag or diverge. */
import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import { request, serve } from "../../cluster/simulator/models/rpc.ts";
import { DefiniteError } from "../../core/client.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { MILLISECOND, type NodeRuntime } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import type { ClientContext } from "../../core/system.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { projectOf } from "../../src/project/config.ts";
import { runInMemory } from "../../src/run/stored-run.ts";

const NODES = ["n1", "n2", "n3"];

/** A register, an element of the set, or one add to the counter. A delete has the value null. */
export interface Entry {
  readonly key: string;
  readonly value: number | null;
  readonly stamp: number;
}

export interface Behaviour {
  /** How many milliseconds a node waits before it passes a write on, and between two writes that it passes on. */
  readonly delay?: (node: string) => number;
  readonly gap?: number;
  /** Whether the write that arrives last wins, instead of the one with the latest stamp. */
  readonly byArrival?: boolean;
  /** Whether the node ignores a write that another node passes on. */
  readonly ignores?: (node: string, entry: Entry) => boolean;
  /** The entries that a node shows at this second of the run. Undefined refuses the read. */
  readonly shows?: (node: string, entries: Entry[], second: number) => Entry[] | undefined;
  /** How many milliseconds a client's write waits before the node applies it. */
  readonly holds?: (entry: Entry) => number;
}

function startNode(runtime: NodeRuntime, kind: string, behaviour: Behaviour): void {
  const { delay = () => 0, gap = 0, byArrival, ignores, holds, shows = (_, entries) => entries } = behaviour;
  const node = runtime.node;
  const started = runtime.clock.monotonic();
  const now = (): number => (runtime.clock.monotonic() - started) / MILLISECOND;
  const data = new Map<string, Entry>();
  const queues = new Map(NODES.filter((peer) => peer !== node).map((peer) => [peer, Promise.resolve()]));
  const apply = (entry: Entry): void => {
    if (byArrival || entry.stamp > (data.get(entry.key)?.stamp ?? -1)) data.set(entry.key, entry);
  };
  const send = async (address: string, entry: Entry, due: number): Promise<void> => {
    await wait(runtime, Math.round(Math.max(gap, due - now()) * MILLISECOND));
    while (!(await request({ runtime, address }, "replicate", entry).catch(() => false)))
      await wait(runtime, 500 * MILLISECOND);
  };
  const write = async (key: string, value: number | null, stamp: number): Promise<void> => {
    const entry = { key, value, stamp };
    await wait(runtime, (holds?.(entry) ?? 0) * MILLISECOND);
    apply(entry);
    const due = now() + delay(node);
    for (const [peer, queue] of queues)
      queues.set(
        peer,
        queue.then(() => send(peer, entry, due)),
      );
  };
  serve(runtime, {
    write,
    replicate(entry: Entry) {
      if (!ignores?.(node, entry)) apply(entry);
      return true;
    },
    read(key: string | null) {
      const entries = shows(node, [...data.values()], now() / 1_000);
      if (entries === undefined) throw new DefiniteError("this node serves no reads");
      if (kind === "register") return entries.find((entry) => entry.key === key)?.value ?? null;
      if (!["set", "counter"].includes(kind)) return entries.sort((a, b) => a.stamp - b.stamp);
      const values = entries.flatMap(({ value }) => value ?? []);
      return kind === "set" ? values : values.reduce((sum, value) => sum + value, 0);
    },
  });
}

type Write = (key: string, value: number | null) => Promise<number>;

/** The clients that build their results from all entries of a node, which `all` returns in the order of their stamps. */
function clientOver(kind: string, write: Write, all: () => Promise<Entry[]>): object {
  const under = async (key: string): Promise<Entry[]> =>
    (await all()).filter((each) => each.key.startsWith(`${key}/`));
  if (kind === "log")
    return {
      send: (message: number, key: string) => write(`${key}/${message}`, message),
      poll: async (from: number, key: string) =>
        (await under(key)).flatMap(({ stamp, value }) => (stamp >= from ? [[stamp, value]] : [])),
    };
  if (kind === "transaction") {
    let pending: [number, number][] = [];
    const rows = async (): Promise<Map<number, number | null>> =>
      new Map([...(await all()).map(({ key, value }) => [Number(key), value] as const), ...pending]);
    return {
      begin: () => (pending = []),
      rollback() {},
      write: (key: number, value: number) => pending.push([key, value]),
      read: async (key: number) => (await rows()).get(key) ?? null,
      scan: async (from: number, to: number) =>
        [...(await rows())].filter(([key]) => from <= key && key < to),
      async commit() {
        for (const [key, value] of pending) await write(String(key), value);
      },
    };
  }
  return {
    async txn(ops: [string, string, unknown][]) {
      for (const op of ops) {
        const [f, key, value] = op;
        const values = f === "r" ? (await under(key)).map((entry) => entry.value) : [];
        if (f === "r") op[2] = kind === "list-append" ? values : (values.at(-1) ?? null);
        else await write(`${key}/${value}`, Number(value));
      }
      return ops;
    },
  };
}

/** The workload of each further kind of client, with the options under which its reads may lag. */
const LAGGING: { readonly [kind: string]: PlanInput } = {
  log: { workload: "log" },
  "list-append": { workload: "append", workloadOptions: { consistency: "read-committed", maxOps: 1 } },
  "rw-register": { workload: "wr", workloadOptions: { consistency: "read-committed", maxOps: 1 } },
  transaction: {
    workload: "isolation",
    workloadOptions: { phenomena: ["dirty write"], allow: ["dirty write"] },
  },
};

/** Runs the workload for a kind of client at a level that lets reads lag, or else the workload that is `defined`. */
export function playOnMasters(
  kind: string,
  behaviour: Behaviour,
  plan: PlanInput = {},
  defined?: WorkloadFactory<unknown>,
): Promise<Run> {
  // The clients stamp their writes, so that no node's clock matters.
  let stamp = 0;
  const system = {
    name: "masters",
    node: (runtime: NodeRuntime) => startNode(runtime, kind, behaviour),
    ...(defined && { workloads: [defined] }),
    clients: {
      [kind](context: ClientContext) {
        const write: Write = async (key, value) => {
          const own = ++stamp;
          await request(context, "write", key, value, own);
          return own;
        };
        const read = (key: string | null): Promise<unknown> => request(context, "read", key);
        if (kind in LAGGING) return clientOver(kind, write, () => read(null) as Promise<Entry[]>);
        if (kind === "register") return { read, write, delete: (key: string) => write(key, null) };
        if (kind === "counter")
          return { read: () => read(null), add: (amount: number) => write(`a${stamp + 1}`, amount) };
        return {
          read: () => read(null),
          add: (element: number) => write(`e${element}`, element),
          delete: (element: number) => write(`e${element}`, null),
        };
      },
    },
  };
  const project = { ...projectOf({}, "test"), systems: [system], backends: [simulatedBackend] };
  const usual = defined
    ? { workload: defined.name }
    : (LAGGING[kind] ?? { workload: kind, workloadOptions: { consistency: "eventual" } });
  const workloadOptions = { ...usual.workloadOptions, ...plan.workloadOptions };
  const input = { system: "masters", ...usual, faults: [], nodes: NODES.length, seed: 1 };
  return runInMemory({ ...input, duration: 2, rate: 20, ...plan, workloadOptions }, project);
}
