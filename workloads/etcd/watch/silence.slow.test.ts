/** Each of etcd's workloads with watches, on a Raft KV whose watches go wrong on their way to the clients. */
import { expect, it } from "vitest";
import type { Nanos } from "../../../core/history/op.ts";
import type { RunResult } from "../../../core/result.ts";
import { run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { guaranteesOf } from "../../../reports/scope/guarantees.ts";
import { assemble } from "../../../src/run/assemble.ts";
import { parsePlan } from "../../../systems/plan.ts";
import type { KvApi } from "../client/api.ts";

/** `delaysOf` gives the delay of each copy of an event or a progress notification, by the age of its watch. */
async function resultOf(workload: string, delaysOf: (age: Nanos) => Nanos[]): Promise<RunResult> {
  const plan = parsePlan({ workload, faults: [], nodes: 3, concurrency: 6, duration: 4, rate: 40, seed: 1 });
  const test = assemble(plan);
  const open: typeof test.workload.open = (whole, process, runtime) => {
    const api = whole as KvApi;
    const watch: KvApi["watch"] = (request, { response, ended }) => {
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
    };
    const faulty: KvApi = { request: (...args) => api.request(...args), watch, close: () => api.close() };
    return test.workload.open(faulty, process, runtime);
  };
  const { result } = await run(
    { ...test, workload: { ...test.workload, open } },
    { record() {}, messages: false },
  );
  return result;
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
