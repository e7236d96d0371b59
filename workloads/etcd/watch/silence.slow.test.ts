/** Each of etcd's workloads with watches, on a Raft KV whose watches fall silent on their way to the clients. */
import { expect, it } from "vitest";
import { run } from "../../../core/runner/run.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { assemble } from "../../../src/run/assemble.ts";
import { parsePlan } from "../../../systems/plan.ts";
import type { KvApi } from "../client/api.ts";

/** A watch receives neither events nor progress notifications once it is `age` seconds old. */
async function foundIn(workload: string, age: number): Promise<string[]> {
  const plan = parsePlan({ workload, faults: [], nodes: 3, concurrency: 6, duration: 4, rate: 40, seed: 1 });
  const test = assemble(plan);
  const open: typeof test.workload.open = (whole, process, runtime) => {
    const api = whole as KvApi;
    const watch: KvApi["watch"] = (request, { response, ended }) => {
      const deadline = runtime.clock.monotonic() + age * SECOND;
      return api.watch(request, {
        response: (each) =>
          (each.kind === "created" || each.kind === "canceled" || runtime.clock.monotonic() < deadline) &&
          response(each),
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
  return [...new Set(result.verdicts.flatMap(({ anomalies }) => anomalies.map(({ name }) => name)))];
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
