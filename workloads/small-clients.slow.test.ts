/** The workloads over small clients, on a simulated system whose state is on n1. */
import { describe, expect, it } from "vitest";
import { simulatedBackend } from "../cluster/simulator/backend.ts";
import { request, type Service, serve } from "../cluster/simulator/models/rpc.ts";
import { DefiniteError } from "../core/client.ts";
import type { PlanInput } from "../core/plan.ts";
import type { Run } from "../core/runner/run.ts";
import type { NodeRuntime } from "../core/runtime/runtime.ts";
import type { ClientContext } from "../core/system.ts";
import { oneIn, systemTest } from "../core/testing/thorough.ts";
import { faultline, fileWith, jsonLines } from "../src/cli/testing/history-commands.ts";
import { projectOf } from "../src/project/config.ts";
import { runInMemory } from "../src/run/stored-run.ts";

type Method = (...args: unknown[]) => Promise<unknown>;
type Client = Record<
  "read" | "write" | "cas" | "add" | "enqueue" | "browse" | "acquire" | "txn" | "missing",
  Method
>;
/** Makes the client that the workload gets from one that works. */
type Change = (client: Client, context: ClientContext) => unknown;
type Op = [f: string, key: string, value: unknown];

/** Each gives the methods of a server; with `bug`, every tenth chance to go wrong is taken. */
const servers: Record<string, (wrong: () => boolean) => Service> = {
  register(wrong) {
    const values = new Map();
    return {
      read: (key) => values.get(key) ?? null,
      write: (key, value) => void (wrong() || values.set(key, value)),
      cas: (key, from, to) => (values.get(key) ?? null) === from && Boolean(values.set(key, to)),
    };
  },
  set(wrong) {
    const elements: number[] = [];
    return { add: (element) => void (wrong() || elements.push(element)), read: () => elements };
  },
  counter(wrong) {
    const amounts: number[] = [];
    return {
      add: (amount) => amounts.push(wrong() ? 2 * amount : amount),
      read: () => amounts.reduce((a, b) => a + b, 0),
    };
  },
  "unique-ids"(wrong) {
    let last = 0;
    return { generate: () => `id-${wrong() ? last : ++last}` };
  },
  queue(wrong) {
    const elements: number[] = [];
    return {
      enqueue: (element) => void (wrong() || elements.push(element)),
      dequeue: () => elements.shift() ?? null,
      browse: () => elements,
    };
  },
  log(wrong) {
    const messages: [number, number][] = [];
    let last = 0;
    return {
      send(message) {
        last += 2;
        if (!wrong()) messages.push([last, message]);
        return last;
      },
      poll: (from) => messages.filter(([offset]) => offset >= from).slice(0, 3),
    };
  },
  "ack-queue"(wrong) {
    // An element comes again after five further dequeues. The mistake: its delivery removes it.
    const due = new Map<number, number>();
    let now = 0;
    return {
      enqueue: (element) => void due.set(element, 0),
      dequeue() {
        now++;
        const [element = null] = [...due].find(([, time]) => time <= now) ?? [];
        if (element !== null) due.set(element, now + 5);
        if (element !== null && Array.from({ length: 10 }, wrong).includes(true)) due.delete(element);
        return element;
      },
      ack: (element) => void due.delete(element),
    };
  },
  bank(wrong) {
    const balances: Record<string, number> = {};
    const of = (name: string) => balances[name] ?? 0;
    return {
      setup(accounts: string[], balance: number) {
        for (const name of accounts) balances[name] ??= balance;
      },
      transfer(from: string, to: string, amount: number) {
        if (of(from) < amount) return false;
        balances[from] = of(from) - amount;
        if (!wrong()) balances[to] = of(to) + amount;
        return true;
      },
      read: () => balances,
    };
  },
  "list-append": (wrong) => transactions(wrong, (list, element) => [list ?? [], element].flat()),
  "rw-register": (wrong) => transactions(wrong, (_, value) => value),
  lock(wrong) {
    let held = false;
    let token = 0;
    return {
      acquire() {
        if (held && !wrong()) return false;
        held = true;
        return ++token;
      },
      release() {
        held = false;
      },
    };
  },
};

/** The mistake: a transaction works on the state before the previous one. */
function transactions(wrong: () => boolean, written: (before: unknown, value: unknown) => unknown) {
  let current: Record<string, unknown> = {};
  let previous = current;
  return {
    txn(ops: Op[]) {
      const state = { ...(wrong() ? previous : current) };
      [previous, current] = [current, state];
      return ops.map(([f, key, value]) => {
        if (f === "r") return [f, key, state[key] ?? null];
        state[key] = written(state[key], value);
        return [f, key, value];
      });
    },
  };
}

const workloadOf: Record<string, string> = { "list-append": "append", "rw-register": "wr" };

type Setting = Omit<PlanInput, "bug"> & { bug?: boolean; change?: Change };

function play(kind: string, { bug = false, change = (client) => client, ...plan }: Setting = {}) {
  const server = servers[kind] as (typeof servers)[string];
  const system = {
    name: "small",
    node(runtime: NodeRuntime) {
      let chances = 0;
      serve(
        runtime,
        server(() => bug && ++chances % 10 === 0),
      );
    },
    clients: {
      [kind](context: ClientContext) {
        const call =
          (method: string): Method =>
          (...args) =>
            request({ ...context, address: "n1" }, method, ...args);
        const client = Object.fromEntries(Object.keys(server(() => false)).map((name) => [name, call(name)]));
        return change(Object.assign(client as Client, { singleKey: false }), context);
      },
    },
  };
  const project = { ...projectOf({}, "test"), systems: [system], backends: [simulatedBackend] };
  const input = { system: "small", workload: workloadOf[kind] ?? kind, faults: [], nodes: 1, seed: 1 };
  return runInMemory({ ...input, concurrency: 4, duration: 3, rate: 50, ...plan }, project);
}

const anomalies = ({ result }: Run) =>
  result.verdicts.flatMap((verdict) => verdict.anomalies.map(({ name }) => name));
const functions = ({ history }: Run) => [...new Set(history.client.map(({ f }) => f))].sort();
const keys = ({ history }: Run) => [...new Set(history.client.map(({ key }) => key))];

describe("every workload", () => {
  it.each(Object.keys(servers))("%s passes a correct system, also when requests time out", async (kind) => {
    const { result, history } = await play(kind, { faults: ["pause"], faultInterval: 1, timeout: 0.1 });
    expect(result.verdicts.filter(({ validity }) => validity !== "valid")).toEqual([]);
    expect(history.client.some(({ type }) => type === "info")).toBe(true);
  });

  it.each([
    ["register", /stale read|cas that should have failed/],
    ["set", "lost element"],
    ["counter", "value above the bounds"],
    ["unique-ids", "duplicated id"],
    ["queue", "lost element"],
    ["log", "lost message"],
    ["ack-queue", "lost element"],
    ["bank", "wrong total"],
    ["list-append", "incompatible-order"],
    ["rw-register", /^G-single-item/],
    ["lock", "two holders at once"],
  ])("%s finds the planted bug: %s", async (kind, anomaly) => {
    expect(anomalies(await play(kind, { bug: true }))).toContainEqual(expect.stringMatching(anomaly));
  });

  it.each(oneIn(3, Object.keys(servers)))("%s has journals that check --workload reads", async (kind) => {
    for (const bug of [false, true]) {
      const journal = fileWith(jsonLines((await play(kind, { bug })).history.events));
      const { code, text } = await faultline("check", journal, "--workload", workloadOf[kind] ?? kind);
      expect(code, text).toBe(Number(bug));
    }
  });
});

describe("every replica", () => {
  const onLast = (methods: object): Setting => ({
    nodes: 3,
    concurrency: 2,
    duration: 1,
    // The test of readiness has no process, so the node still boots.
    change: (client, { address, process }) =>
      address === "n3" && process !== undefined ? { ...client, ...methods } : client,
  });

  it.each([
    ["register", { read: () => null }],
    ["set", { read: () => [] }],
    ["counter", { read: () => 0 }],
    ["log", { poll: () => [] }],
  ])("of a %s is read in the end, even without a client", async (kind, methods) => {
    expect((await play(kind, onLast({}))).result.validity).toBe("valid");
    expect((await play(kind, onLast(methods))).result.validity).toBe("invalid");
  });

  it.each([
    ["register", "cas"],
    ["set", "add"],
    ["queue", "dequeue"],
    ["log", "send"],
    ["ack-queue", "enqueue"],
    ["bank", "transfer"],
    ["lock", "acquire"],
    ["counter", "add"],
    ["unique-ids", "generate"],
    ["list-append", "txn"],
    ["rw-register", "txn"],
  ])("of a %s must serve %s, or refuse it as a standby", async (kind, method) => {
    const failing = (error: Error) => play(kind, onLast({ [method]: () => Promise.reject(error) }));
    expect(anomalies(await failing(new Error("HTTP 500")))).toEqual(["no recovery"]);
    expect((await failing(new DefiniteError("read only"))).result.validity).toBe("valid");
  });
});

describe("bank", () => {
  /** A bank in the clients' memory. `decide` says whether a transfer is applied, and what it returns. */
  function deciding(decide: (hasFunds: boolean, serial: number) => [isApplied: boolean, result: boolean]) {
    const changes: Record<string, number> = {};
    const of = (name: string) => 100 + (changes[name] ?? 0);
    let serial = 0;
    const methods = {
      transfer(from: string, to: string, amount: number) {
        const [isApplied, result] = decide(of(from) >= amount, ++serial);
        if (isApplied)
          Object.assign(changes, { [from]: of(from) - amount - 100, [to]: of(to) + amount - 100 });
        return result;
      },
      read: (accounts: string[]) => Object.fromEntries(accounts.map((name) => [name, of(name)])),
    };
    return play("bank", { change: (client) => ({ ...client, ...methods }) as Client });
  }

  it.each<[string, Parameters<typeof deciding>[0], string]>([
    ["applies no transfer", (has) => [false, has], "impossible balances"],
    ["loses one transfer", (has, serial) => [has && serial !== 20, has], "impossible balances"],
    ["applies a refused transfer", (has, serial) => [has, has && serial !== 20], "impossible balances"],
    ["allows overdrafts", () => [true, true], "negative balance"],
  ])("that %s is found", async (_, decide, anomaly) => {
    expect(anomalies(await deciding(decide))).toContain(anomaly);
  });

  it("says whether an overdraft was tried", async () => {
    const omitted = ({ result }: Run) => result.scope?.notCompared.map(({ what }) => what);
    expect(omitted(await play("bank"))).toEqual([expect.stringContaining("which of the earlier transfers")]);
    const script = [
      { at: 1, thread: 0, f: "transfer", value: { from: "a0", to: "a1", amount: 1 } },
      { at: 2, f: "conclude" },
    ];
    expect(omitted(await play("bank", { script }))).toContain("bank: no overdraft");
  });
});

describe("ack-queue", () => {
  systemTest(
    "finds an element that was delivered and never comes again, and a delivery after a confirmed ack",
    async () => {
      const { result } = await play("ack-queue", { bug: true });
      expect(result.verdicts[0]?.anomalies[0]?.explanation).toMatch(
        /without an ack, and it never came again/,
      );
      const workloadOptions = { confirmsAcks: true };
      expect((await play("ack-queue", { workloadOptions })).result.validity).toBe("valid");
      const change: Change = (client) => ({ ...client, ack() {} });
      expect(anomalies(await play("ack-queue", { workloadOptions, change }))).toContain(
        "delivery after its ack",
      );
    },
  );

  it("finds that a confirmed ack only hides its element, or says that it has not waited", async () => {
    const hiding = (): Change => {
      const hidden = new Map<unknown, number>();
      return (client, { runtime }) => ({
        ...client,
        async ack(element: unknown) {
          await client.ack(element);
          hidden.set(element, runtime.clock.monotonic() + 55e9);
        },
        dequeue() {
          const [element] = [...hidden].find(([, until]) => until < runtime.clock.monotonic()) ?? [];
          return hidden.delete(element) ? element : client.dequeue();
        },
      });
    };
    const workloadOptions = { confirmsAcks: true, abandons: 0 };
    const run = await play("ack-queue", { workloadOptions, change: hiding() });
    expect(anomalies(run)).toContain("delivery after its ack");
    expect((await play("ack-queue", { workloadOptions })).result.scope?.notCompared).toEqual([]);
    const script = ["enqueue", "dequeue", "ack", "dequeue"].map((f, at) => ({
      at,
      thread: 0,
      f,
      value: at === 0 ? 1 : null,
    }));
    const { result } = await play("ack-queue", { workloadOptions, script });
    expect(result.scope?.notCompared.map(({ what }) => what)).toContain(
      "deliveries after an ack for all of redeliveryMs",
    );
  });

  it("waits for a redelivery as long as its option says", async () => {
    // Like a visibility timeout of 20 s that begins with the run.
    const change: Change = (client, { runtime }) => ({
      ...client,
      dequeue: () => (runtime.clock.monotonic() < 20e9 ? null : client.dequeue()),
    });
    expect((await play("ack-queue", { change })).result.validity).toBe("valid");
    const hasty = await play("ack-queue", { change, workloadOptions: { redeliveryMs: 5_000 } });
    expect(anomalies(hasty)).toContain("lost element");
  });
});

describe("optional parts of clients", () => {
  it("leaves out cas where there is none, unless it is asked for", async () => {
    const change: Change = ({ cas, ...client }) => client;
    const run = await play("register", { change });
    expect([run.result.validity, functions(run)]).toEqual(["valid", ["read", "write"]]);
    await expect(play("register", { change, workloadOptions: { cas: 1 } })).rejects.toThrow(/a method cas/);
  });

  it("uses one key where the store has one register", async () => {
    const change: Change = (client) => ({
      read: () => client.read("x"),
      write: (_: string, value: number) => client.write("x", value),
    });
    const run = await play("register", { change, workloadOptions: { opsPerKey: 5 } });
    expect([run.result.validity, keys(run)]).toEqual(["valid", ["r0"]]);
    expect(keys(await play("register"))).toHaveLength(3);
  });

  it("drains a queue that cannot be browsed", async () => {
    const options: Setting = {
      change: ({ browse, ...client }) => client,
      workloadOptions: { enqueues: 0.7 },
    };
    const run = await play("queue", options);
    expect([run.result.validity, functions(run)]).toEqual(["valid", ["dequeue", "drain", "enqueue"]]);
    expect(anomalies(await play("queue", { ...options, bug: true }))).toContain("lost element");
  });

  it("ends the drain of a queue that never gets empty", async () => {
    const run = await play("queue", { change: ({ enqueue }) => ({ enqueue, dequeue: () => 0 }) });
    expect(anomalies(run)).toContain("duplicated element");
  });

  it("finds a log that skips a message only in the first poll of a connection", async () => {
    const change: Change = (client) => {
      const log = client as LogClient;
      let polls = 0;
      const poll: LogClient["poll"] = async (from, key) => (await log.poll(from, key)).slice(polls++ ? 0 : 1);
      return { ...client, poll };
    };
    expect(anomalies(await play("log", { change }))).toContain("skipped message");
  });

  it("accepts a second holder of a lock only once the lease of the first may have expired", async () => {
    const greedy = (leaseMs: number) => ({ change: () => ({ leaseMs, acquire: () => true, release() {} }) });
    expect((await play("lock", greedy(1000))).result.validity).toBe("invalid");
    expect((await play("lock", greedy(0.000_01))).result.validity).toBe("valid");
  });

  it.each([undefined, 100])("finds a lock that is never freed, with a lease of %s", async (leaseMs) => {
    const change: Change = (client) => ({ ...client, leaseMs, release() {} });
    expect(anomalies(await play("lock", { change }))).toEqual(["lock never freed"]);
  });

  it("accepts that a lock without a lease is lost with a release of unknown outcome", async () => {
    const change: Change = (client) => ({ ...client, release: () => Promise.reject(new Error("lost")) });
    const run = await play("lock", { change });
    expect([anomalies(run), functions(run)]).toEqual([[], ["acquire", "release"]]);
  });

  it("finds fencing tokens that do not grow", async () => {
    const change: Change = (client) => ({ ...client, acquire: async () => (await client.acquire()) && 7 });
    expect(new Set(anomalies(await play("lock", { change })))).toEqual(new Set(["fencing token went back"]));
  });
});

describe("the guarantee that is checked", () => {
  /** A read is cached for a second. */
  const lagging: Change = (client, { runtime }) => {
    let cached: unknown;
    return {
      ...client,
      read() {
        if (cached === undefined)
          runtime.timer(1e9, () => {
            cached = undefined;
          });
        cached ??= client.read();
        return cached;
      },
    };
  };

  it.each(["set", "counter"])("%s allows stale reads, and no loss, of an eventual system", async (kind) => {
    const eventual = { change: lagging, workloadOptions: { consistency: "eventual" } };
    expect((await play(kind, { change: lagging })).result.validity).toBe("invalid");
    expect((await play(kind, eventual)).result.validity).toBe("valid");
    expect((await play(kind, { ...eventual, bug: true })).result.validity).toBe("invalid");
  });

  it("is the consistency model that the plan names", async () => {
    const change: Change = (client) => ({
      async txn(ops: Op[]) {
        if (ops.some(([f]) => f !== "r")) return client.txn(ops);
        return ops;
      },
    });
    const validity = async (consistency: string) =>
      (await play("list-append", { change, workloadOptions: { consistency } })).result.validity;
    expect([await validity("strict-serializable"), await validity("serializable")]).toEqual([
      "invalid",
      "valid",
    ]);
  });

  it("leaves the order of a queue alone if it is not FIFO", async () => {
    const change: Change = (client) => ({
      ...client,
      browse: async () => [await client.browse()].flat().reverse(),
    });
    const validity = async (fifo: boolean) =>
      (await play("queue", { change, workloadOptions: { fifo, enqueues: 0.8 } })).result.validity;
    expect([await validity(true), await validity(false)]).toEqual(["invalid", "valid"]);
  });
});

describe("a faulty client", () => {
  it.each([
    [
      "register",
      { read: (_key: string) => "3" },
      'read returned the string "3", but must return an integer, or null',
    ],
    ["register", { read: (_key: string) => undefined }, "read returned undefined"],
    ["register", { cas: () => 1 }, "cas returned 1, but must return true or false"],
    ["set", { read: () => [1, 2n] }, "read returned an array with the bigint 2n"],
    ["set", { read: () => JSON.parse("{") }, "SyntaxError"],
    ["counter", { read: () => Number.NaN }, "read returned NaN"],
    ["unique-ids", { generate: () => 2 ** 60 }, "at most 53 bits"],
    ["queue", { dequeue: () => undefined }, "dequeue returned undefined"],
    ["bank", { read: () => ({ a0: "100" }) }, 'read returned the string "100" for a0'],
    ["bank", { read: () => ({ 0: 100 }) }, 'read returned the string "0" as an account'],
    ["list-append", { txn: () => [] }, "txn returned [], but must return all operations"],
    ["rw-register", { txn: (ops: Op[]) => ops.map(([f, key]) => [f, key, "1"]) }, '"1"'],
    ["lock", { acquire: () => "OK" }, 'acquire returned the string "OK"'],
  ])("of %s gives no verdict, and says why (%#)", async (kind, methods, message) => {
    const { result } = await play(kind, { change: (client) => ({ ...client, ...methods }) });
    expect(result.validity).toBe("unknown");
    expect(result.summary).toContain(message);
  });

  it("is not held against liveness by slow final reads", async () => {
    const slow: Change = (client, { runtime }) => ({
      ...client,
      read: (_key: string) => new Promise((resolve) => runtime.timer(4e9, () => resolve("3"))),
    });
    expect((await play("register", { change: slow })).result.validity).toBe("unknown");
  });

  it.each<[Change, string]>([
    [({ add }) => ({ add }), "it has no method read; clients.set must return an object with add, read"],
    [() => undefined, "it has no method add, read"],
    [(client) => client.missing(), "client.missing is not a function"],
  ])("is refused before the load (%#)", async (change, message) => {
    const run = play("set", { change });
    await expect(run).rejects.toThrow(message);
    await expect(run).rejects.toHaveProperty("name", "UsageError");
  });
});

describe("outcomes", () => {
  type Open = (client: object, counts: { opened: number }) => unknown;
  const never = () => new Promise(() => {});
  const throwing = (error: unknown) => () => Promise.reject(error);
  const refused = Object.assign(new TypeError("fetch failed"), { cause: new Error("connect ECONNREFUSED") });

  /** What the first client makes of one operation, if `method` stands in for the real one, and how often it opens. */
  async function outcome(f: string, method: () => unknown, open: Open = (client) => client) {
    const counts = { opened: 0, closed: 0, called: 0 };
    const change: Change = (client, { process }) => {
      if (process === undefined) return client;
      counts.opened++;
      const counted = () => ++counts.called && method();
      return open({ ...client, [f]: counted, close: () => counts.closed++ }, counts);
    };
    const script = [0, 6].map((at) => ({ at, thread: 0, f, value: f === "add" ? at : null }));
    const { history } = await play("set", { change, script });
    return {
      outcomes: history.client.map(({ type, error }) => (error ? `${type}: ${error}` : type)),
      ...counts,
    };
  }

  it.each([
    ["add", throwing(new Error("reset")), "info: reset", 2],
    ["add", throwing(refused), "info: fetch failed: connect ECONNREFUSED", 2],
    ["add", throwing(new DefiniteError("read-only")), "fail: read-only", 1],
    ["add", never, "info: timed out", 2],
    ["read", throwing("reset"), "fail: reset", 2],
    ["read", never, "fail: timed out", 2],
  ])("of %s (%#): each is invoked once, and every client closed", async (f, method, expected, opened) => {
    expect(await outcome(f, method)).toEqual({
      outcomes: [expected, expected],
      opened,
      closed: opened,
      called: 2,
    });
  });

  it("is a definite failure if the client does not open, which the next operation tries again", async () => {
    const flaky: Open = async (client, { opened }) =>
      opened === 1 ? Promise.reject(new Error("refused")) : client;
    expect(await outcome("add", () => {}, flaky)).toMatchObject({
      outcomes: ["fail: refused", "ok"],
      called: 1,
    });
  });

  it("sends nothing through a client that opens too late", async () => {
    let late = () => {};
    const slow: Open = (client, { opened }) => {
      if (opened === 1)
        return new Promise((resolve) => {
          late = () => resolve(client);
        });
      late();
      return client;
    };
    expect(await outcome("add", () => {}, slow)).toEqual({
      outcomes: ["fail: timed out while opening the client", "ok"],
      opened: 2,
      closed: 2,
      called: 1,
    });
  });
});
