/** A store on one simulated node that offers every optional method of the small clients, and has a switch for each mistake. */
import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import { request, type Service, serve } from "../../cluster/simulator/models/rpc.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { MILLISECOND, type NodeRuntime } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import type { ClientContext } from "../../core/system.ts";
import { projectOf } from "../../src/project/config.ts";
import { runInMemory } from "../../src/run/stored-run.ts";

type Mistake =
  /** An id is forgotten after a second. */
  | "forgets-ids"
  /** A deleted key or element comes back after 100 ms. */
  | "undeletes"
  /** A scan reads the odd elements 100 ms after the even ones. It is a mistake only if scans must be snapshots. */
  | "slow-scan"
  /** The fifth scan lacks the odd elements. */
  | "short-scan"
  | "never-expires"
  | "ignores-renewals"
  | "renews-for-anybody";

const LEASE_MS = 400;

function servicesOf(runtime: NodeRuntime, mistake: Mistake | undefined): { [kind: string]: Service } {
  const now = (): number => runtime.clock.monotonic() / MILLISECOND;
  const results = new Map<string, { readonly at: number; readonly result: unknown }>();
  /** The write with an id as its last argument. */
  const once =
    <Args extends unknown[]>(write: (...args: Args) => unknown) =>
    (...args: Args): unknown => {
      const id = args[write.length];
      if (typeof id !== "string") return write(...args);
      const known = results.get(id);
      if (known && (mistake !== "forgets-ids" || now() - known.at < 1_000)) return known.result;
      results.set(id, { at: now(), result: write(...args) ?? null });
      return results.get(id)?.result;
    };
  const undo = (restore: () => unknown): unknown =>
    mistake === "undeletes" && void runtime.timer(100 * MILLISECOND, restore);
  const [values, balances] = [new Map<string, number>(), new Map<string, number>()];
  let elements: number[] = [];
  let [sum, scans] = [0, 0];
  let lock = { owner: -1, until: 0 };
  const lease = (owner: number): true => {
    lock = { owner, until: mistake === "never-expires" ? Infinity : now() + LEASE_MS };
    return true;
  };
  const balanceOf = (account: string): number => balances.get(account) ?? 100;
  return {
    register: {
      read: (key: string) => values.get(key) ?? null,
      write: once((key: string, value: number) => void values.set(key, value)),
      cas: once(
        (key: string, from: number, to: number) =>
          (values.get(key) ?? null) === from && Boolean(values.set(key, to)),
      ),
      delete: once((key: string) => {
        const old = values.get(key);
        if (values.delete(key)) undo(() => values.has(key) || values.set(key, old as number));
      }),
    },
    set: {
      add: once((element: number) => void elements.push(element)),
      delete: once((element: number) => {
        elements = elements.filter((each) => each !== element);
        undo(() => elements.push(element));
      }),
      async read() {
        const half = (parity: number): number[] => elements.filter((each) => each % 2 === parity);
        const even = half(0);
        if (++scans === 5 && mistake === "short-scan") return even;
        if (mistake === "slow-scan") await wait(runtime, 100 * MILLISECOND);
        return [...even, ...half(1)];
      },
    },
    counter: { add: once((amount: number) => (sum += amount)), read: () => sum },
    queue: {
      enqueue: once((element: number) => void elements.push(element)),
      dequeue: () => elements.shift() ?? null,
      browse: () => elements,
    },
    log: {
      send: once((message: number, _key: string) => elements.push(message) - 1),
      poll: (from: number) => elements.map((message, offset) => [offset, message]).slice(from),
    },
    bank: {
      setup() {},
      transfer: once((from: string, to: string, amount: number) => {
        if (balanceOf(from) < amount) return false;
        balances.set(from, balanceOf(from) - amount).set(to, balanceOf(to) + amount);
        return true;
      }),
      read: (accounts: string[]) => Object.fromEntries(accounts.map((name) => [name, balanceOf(name)])),
    },
    lock: {
      acquire: (owner: number) => lock.until <= now() && lease(owner),
      renew(owner: number) {
        const isHeld = lock.owner === owner && lock.until > now();
        return mistake === "renews-for-anybody"
          ? !isHeld || lease(owner)
          : isHeld && (mistake === "ignores-renewals" || lease(owner));
      },
      release(owner: number) {
        if (lock.owner === owner) lock = { owner: -1, until: 0 };
      },
    },
  };
}

type Client = { readonly [method: string]: (...args: unknown[]) => Promise<unknown> };

export interface Setting extends PlanInput {
  readonly mistake?: Mistake;
  /** Makes the workload's client from one that has every method. By default, its writes take ids. */
  readonly change?: (client: Client) => object;
}

/** Runs the workload of this kind of client. */
export function play(kind: string, { mistake, change, ...plan }: Setting = {}): Promise<Run> {
  let methods: string[] = [];
  const system = {
    name: "optional",
    node(runtime: NodeRuntime) {
      const service = servicesOf(runtime, mistake)[kind] as Service;
      methods = Object.keys(service);
      serve(runtime, service);
    },
    clients: {
      [kind](context: ClientContext) {
        const owner = kind === "lock" ? [context.process] : [];
        const send = (method: string, args: unknown[]) =>
          request({ ...context, address: "n1" }, method, ...owner, ...args);
        const client = Object.fromEntries(
          methods.map((method) => [method, (...args: unknown[]) => send(method, args)]),
        );
        const own = change?.(client) ?? { ...client, requestIds: true };
        return Object.assign(own, { singleKey: false, leaseMs: LEASE_MS });
      },
    },
  };
  const project = { ...projectOf({}, "test"), systems: [system], backends: [simulatedBackend] };
  const input = { system: "optional", workload: kind, faults: [], nodes: 1, seed: 1 };
  return runInMemory({ ...input, concurrency: 4, duration: 6, rate: 40, ...plan }, project);
}
