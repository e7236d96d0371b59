/** The outcomes of operations that use `kv`, against a store whose responses the test chooses. */
import { describe, expect, it } from "vitest";
import { DefiniteError } from "../../../core/client.ts";
import { classify, isServed } from "../../../core/result/error-kinds.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { type Runtime, SECOND } from "../../../core/runtime/runtime.ts";
import type { ClientContext } from "../../../core/system.ts";
import { ApiError, type KvApi, type KvRequest, type WatchHandlers } from "../../etcd/client/api.ts";
import { HttpError } from "../../http/protocol.ts";
import { defineWorkload } from "../define.ts";
import type { OperationContext } from "../definition.ts";

type Run = (context: OperationContext) => Promise<unknown>;

const ERRORS: { readonly [key: string]: ApiError } = {
  refused: new ApiError("UNAVAILABLE", "connection refused", true),
  lost: new ApiError("UNAVAILABLE", "connection lost", false),
  leaderless: new ApiError("UNAVAILABLE", "etcdserver: no leader", false),
  denied: new ApiError("PERMISSION_DENIED", "etcdserver: permission denied", true),
};

/** A request gets the error that its key names, or no response for the key "silent". No condition holds. */
function storeWith(sent: KvRequest[], cancelled: string[]): KvApi {
  return {
    async request(request) {
      sent.push(request);
      const key = "key" in request ? request.key : "";
      if (key in ERRORS) throw ERRORS[key];
      if (key === "silent") await new Promise(() => {});
      return {
        kind: request.kind,
        header: { revision: 2 },
        kvs: [],
        succeeded: false,
        responses: [],
      } as never;
    },
    watch({ key }, handlers: WatchHandlers) {
      handlers.response({ kind: "created", events: [], compactRevision: 0 } as never);
      if (key === "compacted")
        handlers.response({ kind: "canceled", events: [], compactRevision: 9 } as never);
      if (key !== "silent") handlers.ended("connection lost");
      return { requestProgress() {}, cancel: () => void cancelled.push(key) };
    },
    close() {},
  };
}

/** Runs one operation. Whenever it waits, the earliest timer fires. */
async function perform(run: Run, kind: "read" | "write" = "write", hasApi = true) {
  const [sent, cancelled]: [KvRequest[], string[]] = [[], []];
  const timers = new Set<{ readonly delay: number; readonly body: () => void }>();
  const timer = (delay: number, body: () => void) => {
    const entry = { delay, body };
    timers.add(entry);
    return { cancel: () => void timers.delete(entry) };
  };
  const runtime = { timer, clock: { monotonic: () => 0 } } as unknown as Runtime;
  const context = { node: "n1", address: "n1", timeout: SECOND, runtime, plan: { system: "toy" } };
  const factory = defineWorkload({ name: "w", operations: (builders) => ({ f: builders[kind]({ run }) }) });
  const random = seededRandom(0);
  const workload = factory.create({ nodes: ["n1"], concurrency: 1, timeout: SECOND, random, options: {} });
  const openEtcd = hasApi ? () => storeWith(sent, cancelled) : undefined;
  const client = workload.open(factory.connect?.(context as ClientContext, openEtcd), 0, runtime);
  const clock = setInterval(() => {
    const [first] = [...timers].sort((a, b) => a.delay - b.delay);
    if (first !== undefined && timers.delete(first)) first.body();
  });
  const invoked = client.invoke.f!(null, { key: undefined, signal: new AbortController().signal });
  return { outcome: await invoked.finally(() => clearInterval(clock)), sent, cancelled };
}

const CONDITION = [{ key: "a", version: 1 }];
const PUT = [{ put: "a", value: "1" }];
const ignore = (): void => {};
const throwing = (error: Error) => () => Promise.reject(error);

describe("a write", () => {
  it.each<[string, Run]>([
    ["its put was not sent", ({ kv }) => kv.put("refused", "1")],
    ["its put was refused after a read", ({ kv }) => kv.get("a").then(() => kv.put("denied", "1"))],
    ["its first read broke", ({ kv }) => kv.update("lost", () => "1")],
    ["its first read got no response", ({ kv }) => kv.update("silent", () => "1")],
    ["its watch broke", async ({ kv }) => (await kv.watch("a")).next()],
    ["its watch was silent", async ({ kv }) => (await kv.watch("silent")).next()],
    [
      "its earlier put was refused too",
      ({ kv }) => kv.put("denied", "1").catch(() => kv.put("refused", "1")),
    ],
    [
      "its earlier transaction took a branch without writes",
      ({ kv }) => kv.txn({ if: CONDITION, then: PUT, else: [{ get: "a" }] }).then(() => kv.get("lost")),
    ],
  ])("has failed if %s", async (_, run) => {
    expect((await perform(run)).outcome.type).toBe("fail");
  });

  it.each<[string, Run]>([
    ["its put broke", ({ kv }) => kv.put("lost", "1")],
    ["its put found no leader", ({ kv }) => kv.put("leaderless", "1")],
    ["its put got no response", ({ kv }) => kv.put("silent", "1")],
    ["a put preceded the refusal", ({ kv }) => kv.put("a", "1").then(() => kv.put("denied", "1"))],
    ["a delete preceded the failed read", ({ kv }) => kv.delete("a").then(() => kv.get("refused"))],
    ["a grant preceded the refusal", ({ kv }) => kv.grant(5).then(() => kv.put("denied", "1"))],
    [
      "a caught put may have been applied",
      ({ kv }) => kv.put("lost", "1").catch(() => kv.put("refused", "1")),
    ],
    ["another put is under way", ({ kv }) => Promise.all([kv.put("silent", "1"), kv.put("denied", "1")])],
    [
      "its earlier transaction took a branch with writes",
      ({ kv }) => kv.txn({ if: CONDITION, else: PUT }).then(() => kv.get("refused")),
    ],
    ["it has taken http", ({ kv, http: _ }) => kv.put("denied", "1")],
    ["it has taken an address", ({ kv, address: _ }) => kv.put("denied", "1")],
    [
      "a put preceded a refusal of http",
      ({ kv }) => kv.put("a", "1").then(throwing(new HttpError("POST /a: 400", { definite: true }))),
    ],
    ["a put preceded a DefiniteError", ({ kv }) => kv.put("a", "1").then(throwing(new DefiniteError("no")))],
  ])("has an unknown outcome if %s", async (_, run) => {
    expect((await perform(run)).outcome.type).toBe("info");
  });

  it("sends nothing once it has failed", async () => {
    const { promise: late, resolve } = Promise.withResolvers<void>();
    const { outcome, sent } = await perform(({ kv }) =>
      Promise.all([late.then(() => kv.put("a", "1")), kv.get("refused")]),
    );
    resolve();
    await new Promise(setImmediate);
    expect([outcome.type, sent.map(({ kind }) => kind)]).toEqual(["fail", ["range"]]);
  });

  it("ends although it tries again for ever", async () => {
    const { outcome, sent } = await perform(async ({ kv }) => {
      for (;;) await kv.put("silent", "1").catch(ignore);
    });
    expect([outcome.type, sent.length]).toEqual(["info", 1]);
  });
});

it.each(["lost", "silent"])("a read of the key %s has failed", async (key) => {
  expect((await perform(({ kv }) => kv.get(key), "read")).outcome.type).toBe("fail");
});

it.each([
  ["refused", "connection"],
  ["lost", "connection"],
  ["leaderless", "unavailable"],
  ["silent", "timeout"],
  ["denied", "refusal"],
])("the error for the key %s is of the kind %s, for reads and writes", async (key, kind) => {
  for (const run of [({ kv }) => kv.get(key), ({ kv }) => kv.put(key, "1")] satisfies Run[]) {
    const { outcome } = await perform(run);
    expect([classify(outcome, false).kind, isServed(outcome)]).toEqual([kind, kind === "refusal"]);
  }
});

it("a watch names a compaction, and ends with its operation", async () => {
  const compacted = await perform(async ({ kv }) => (await kv.watch("compacted")).next());
  expect(compacted.outcome).toMatchObject({ error: expect.stringMatching(/OUT_OF_RANGE.* 9 /) });
  expect((await perform(({ kv }) => kv.watch("silent").then(ignore))).cancelled).toEqual(["silent"]);
});

describe("a usage error", () => {
  it.each<[RegExp, Run]>([
    [/kv.put needs a value that is a string, but got 1/, ({ kv }) => kv.put("a", 1 as never)],
    [/kv.get needs a key/, ({ kv }) => kv.get("")],
    [/kv.update needs a value/, ({ kv }) => kv.update("a", (async () => "1") as never)],
    [/kv.txn needs \{ if/, ({ kv }) => kv.txn({ compare: CONDITION } as never)],
    [/kv.txn needs a condition/, ({ kv }) => kv.txn({ if: [{ key: "a", version: undefined as never }] })],
    [/kv.txn needs a step/, ({ kv }) => kv.txn({ then: [{ put: "a" } as never] })],
  ])("says %s", async (message, run) => {
    await expect(perform(run)).rejects.toMatchObject({
      name: "UsageError",
      message: expect.stringMatching(message),
    });
  });

  it("is a put in a read", async () => {
    await expect(perform(({ kv }) => kv.put("a", "1"), "read")).rejects.toThrow("with write()");
  });

  it("is kv on a system without etcd's API", async () => {
    await expect(perform(({ kv }) => kv.get("a"), "read", false)).rejects.toThrow("system toy lacks");
  });
});
