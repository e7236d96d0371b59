/** Each of etcd's workloads with watches, on a Raft KV whose watches go wrong on their way to the clients. */
import { expect, it } from "vitest";
import type { Nanos } from "../../../core/history/op.ts";
import type { RunResult } from "../../../core/result.ts";
import { run } from "../../../core/runner/run.ts";
import { type Runtime, SECOND } from "../../../core/runtime/runtime.ts";
import { guaranteesOf } from "../../../reports/scope/guarantees.ts";
import { assemble } from "../../../src/run/assemble.ts";
import { parsePlan } from "../../../systems/plan.ts";
import type { KvApi } from "../client/api.ts";

type Watching = (api: KvApi, runtime: Runtime) => KvApi["watch"];

async function resultWith(workload: string, watching: Watching, more = {}): Promise<RunResult> {
  const load = { workload, faults: [], nodes: 3, concurrency: 6, duration: 4, rate: 40, seed: 1 };
  const test = assemble(parsePlan({ ...load, ...more }));
  const open: typeof test.workload.open = (whole, process, runtime) => {
    const api = whole as KvApi;
    const watch = watching(api, runtime);
    const faulty: KvApi = { request: (...args) => api.request(...args), watch, close: () => api.close() };
    return test.workload.open(faulty, process, runtime);
  };
  const { result } = await run(
    { ...test, workload: { ...test.workload, open } },
    { record() {}, messages: false },
  );
  return result;
}

/** `delaysOf` gives the delay of each copy of an event or a progress notification, by the age of its watch. */
function resultOf(workload: string, delaysOf: (age: Nanos) => Nanos[]): Promise<RunResult> {
  return resultWith(workload, (api, runtime) => (request, { response, ended }) => {
    const began = runtime.clock.monotonic();
    return api.watch(request, {
      response: (each) => {
        const isNews = each.kind !== "created" && each.kind !== "canceled";
        for (const delay of isNews ? delaysOf(runtime.clock.monotonic() - began) : [0])
          if (delay === 0) response(each);
          else runtime.timer(delay, () => response(each));
      },
      ended,
    });
  });
}

/** Ends each watch in place of its first response of that kind. */
function ending(kind: "created" | "events", isCompacted = false): Watching {
  return (api) =>
    (request, { response, ended }) => {
      const watch = api.watch(request, {
        response(each) {
          if (each.kind !== kind) return response(each);
          watch.cancel();
          if (isCompacted)
            response({ ...each, kind: "canceled", events: [], compactRevision: each.header.revision });
          ended("the watch ended");
        },
        ended,
      });
      return watch;
    };
}

function namesIn({ verdicts }: RunResult): string[] {
  return [...new Set(verdicts.flatMap(({ anomalies }) => anomalies.map(({ name }) => name)))];
}

/** A watch falls silent once it is so many seconds old. */
async function foundIn(workload: string, seconds: number): Promise<string[]> {
  return namesIn(await resultOf(workload, (age) => (age < seconds * SECOND ? [0] : [])));
}

it.each(["watch", "kv", "mirror", "registry", "election", "config"])(
  "%s finds that watches deliver nothing",
  async (workload) => {
    expect(await foundIn(workload, 0)).toEqual(["stalled watch"]);
  },
);

it.each([
  ["mirror", "events", true],
  ["registry", "events", false],
  ["election", "events", false],
  ["config", "events", false],
  ["config", "created", false],
] as const)(
  "%s is unknown if the store ends each watch before it says %s",
  async (workload, kind, isCompacted) => {
    const { validity, summary } = await resultWith(workload, ending(kind, isCompacted));
    expect([validity, summary]).toEqual([
      "unknown",
      expect.stringMatching(kind === "events" ? "no watch delivered an event" : "no watches to check"),
    ]);
  },
);

it("mirror passes if only the watch after a second list delivers", async () => {
  let watches = 0;
  const once: Watching = (api, runtime) =>
    watches++ === 0 ? ending("events", true)(api, runtime) : (...args) => api.watch(...args);
  const script = [{ f: "look" }, { f: "put", value: { key: "k0", value: 1 } }];
  const { validity, summary } = await resultWith("mirror", once, { script });
  expect(validity, summary).toBe("valid");
});

it.each(["watch", "mirror"])("%s finds that watches die after a second", async (workload) => {
  expect(await foundIn(workload, 1)).toEqual(["stalled watch"]);
});

it.each([
  ["registry", "duplicate event"],
  ["election", "duplicate event"],
  ["config", "repeated version"],
])("%s finds that watches deliver everything twice", async (workload, name) => {
  expect(namesIn(await resultOf(workload, () => [0, 0]))).toEqual([name]);
});

it("mirror cannot see that watches deliver everything twice, and does not claim their delivery", async () => {
  const listed = guaranteesOf((await resultOf("mirror", () => [0, 0])).scope);
  expect(listed.filter((name) => name.includes("watch"))).toEqual(["progress of watches"]);
});

it.each(["watch", "kv"])("%s passes watches that lag by six seconds", async (workload) => {
  const { validity, summary } = await resultOf(workload, () => [6 * SECOND]);
  expect(validity, summary).toBe("valid");
});
