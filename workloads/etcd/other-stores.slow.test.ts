/** etcd's workloads on stores that differ from etcd, which are made by changing what a Raft KV responds. */
import { expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import type { RunResult } from "../../core/result.ts";
import { run } from "../../core/runner/run.ts";
import { type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { guaranteesOf } from "../../reports/scope/guarantees.ts";
import { assemble } from "../../src/run/assemble.ts";
import { parsePlan } from "../../systems/plan.ts";
import type { KvApi } from "./client/api.ts";

type Change = (api: KvApi, runtime: Runtime) => Partial<KvApi>;

async function resultOf(plan: PlanInput, change: Change = () => ({})): Promise<RunResult> {
  const test = assemble(
    parsePlan({ faults: [], nodes: 1, concurrency: 6, duration: 4, rate: 40, seed: 1, ...plan }),
  );
  const open: typeof test.workload.open = (whole, process, runtime) => {
    const api = whole as KvApi;
    const same: KvApi = {
      request: (...args) => api.request(...args),
      watch: (...args) => api.watch(...args),
      close: () => api.close(),
    };
    return test.workload.open({ ...same, ...change(api, runtime) }, process, runtime);
  };
  return (await run({ ...test, workload: { ...test.workload, open } }, { record() {}, messages: false }))
    .result;
}

const namesIn = ({ verdicts }: RunResult): string[] =>
  verdicts.flatMap(({ anomalies }) => anomalies.map(({ name }) => name));

/** The omissions that the terminal shows. */
const shownIn = ({ scope }: RunResult): string[] =>
  (scope?.notCompared ?? []).flatMap(({ what, isRoutine }) => (isRoutine ? [] : what));

/** Serializable reads show the store as it was so many seconds ago, or as it was at first. */
function lagging(seconds: number): Change {
  const heads: { readonly time: number; readonly revision: number }[] = [];
  return (api, { clock }) => ({
    request: (async (request: Parameters<KvApi["request"]>[0]) => {
      if (request.kind === "range" && request.serializable) {
        const { revision = 1 } =
          heads.findLast(({ time }) => time < clock.monotonic() - seconds * SECOND) ?? {};
        const response = await api.request({ ...request, revision });
        return { ...response, header: { ...response.header, revision } };
      }
      const response = await api.request(request);
      heads.push({ time: clock.monotonic(), revision: response.header.revision });
      return response;
    }) as KvApi["request"],
  });
}

it("causal gives serializable reads settleMs to catch up", async () => {
  const plan = { workload: "causal", duration: 12, rate: 10, workloadOptions: { serializable: true } };
  const patient = await resultOf(plan, lagging(1));
  expect(patient.validity, patient.summary).toBe("valid");
  expect(namesIn(await resultOf(plan, lagging(Infinity)))).toContain("lost write");
});

it("register excuses gaps among the revisions only if there are any, and then says so", async () => {
  const skipping: Change = (api) => ({
    request: (async (request: Parameters<KvApi["request"]>[0]) => {
      if (request.kind === "put") await api.request({ kind: "put", key: "other", value: "" });
      return api.request(request);
    }) as KvApi["request"],
  });
  const plan = { workload: "register", workloadOptions: { shared: true } };
  const [dense, sparse] = [await resultOf(plan), await resultOf(plan, skipping)];
  expect(JSON.stringify(dense.scope)).not.toContain("gaps among revisions");
  expect(guaranteesOf(dense.scope)).toContain("revision order");
  expect([sparse.validity, shownIn(sparse)]).toEqual([
    "valid",
    expect.arrayContaining(["gaps among revisions"]),
  ]);
  expect(guaranteesOf(sparse.scope)).not.toContain("revision order");
  expect(namesIn(await resultOf({ workload: "register" }, skipping))).toContain("revision without a write");
});

it("watch excuses a store that compacts by itself, but not a compaction that a later watch disproves", async () => {
  const plan = { workload: "watch", duration: 12, workloadOptions: { shared: true, compactions: 0 } };
  /** Once, at revision 40, the store compacts or only says so. At revision 200 it compacts in any case. */
  function compacting(isTrue: boolean): Change {
    let [head, hasLied] = [0, isTrue];
    return (api) => ({
      request: (async (request: Parameters<KvApi["request"]>[0]) => {
        const response = await api.request(request);
        const { revision } = response.header;
        const isDue = revision > head && (revision === 200 || (isTrue && revision === 40));
        head = Math.max(head, revision);
        if (isDue) await api.request({ kind: "compact", revision });
        return response;
      }) as KvApi["request"],
      watch: (request, { response, ended }) =>
        api.watch(request, {
          ended,
          response(each) {
            response(each);
            const start = request.startRevision ?? 0;
            if (hasLied || each.kind !== "created" || head < 40 || start === 0 || start >= head) return;
            hasLied = true;
            response({ ...each, kind: "canceled", compactRevision: head });
          },
        }),
    });
  }
  const honest = await resultOf(plan, compacting(true));
  expect([honest.validity, shownIn(honest)]).toEqual([
    "valid",
    expect.arrayContaining(["who requested a compaction"]),
  ]);
  expect(namesIn(await resultOf(plan, compacting(false)))).toEqual(["false compaction"]);
});

it("watch passes a store that takes 20 s for every event, and for every notice of a compaction", async () => {
  const { validity, summary } = await resultOf({ workload: "watch" }, (api, runtime) => ({
    watch: (request, { response, ended }) =>
      api.watch(request, {
        response: (each) =>
          each.kind === "created" ? response(each) : void runtime.timer(20 * SECOND, () => response(each)),
        ended: (reason) => void runtime.timer(20 * SECOND, () => ended(reason)),
      }),
  }));
  expect(validity, summary).toBe("valid");
});

it.each(["election", "lock"])("%s says whether it has seen a lease expire", async (workload) => {
  const EXPIRY = "the expiry of a lease";
  const immortal: Change = (api) => ({
    request: (async (request: Parameters<KvApi["request"]>[0]) => {
      const response = await api.request(
        request.kind === "lease-grant" ? { ...request, ttl: 3_600 } : request,
      );
      return "ttl" in response && response.ttl > 0 ? { ...response, ttl: 2 } : response;
    }) as KvApi["request"],
  });
  const plan = { workload, duration: 60, rate: 20 };
  expect(shownIn(await resultOf(plan, immortal))).toContain(EXPIRY);
  expect(shownIn(await resultOf(plan))).not.toContain(EXPIRY);
});
