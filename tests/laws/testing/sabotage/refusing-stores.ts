/** Stores with etcd's API that refuse what they should apply. Each is a Raft KV whose transactions are changed on their way. */
import type { PlanInput } from "../../../../core/plan.ts";
import type { RunResult } from "../../../../core/result.ts";
import { run } from "../../../../core/runner/run.ts";
import { assemble } from "../../../../src/run/assemble.ts";
import { parsePlan } from "../../../../systems/plan.ts";
import type { KvApi, KvRequest, KvResponse } from "../../../../workloads/etcd/client/api.ts";
import type { Compare, TxnRequest } from "../../../../workloads/etcd/client/request.ts";

/** Serves a transaction that has comparisons. `number` counts those of all clients, from 1. */
export type Sabotage = (api: KvApi, request: TxnRequest, number: number) => Promise<KvResponse<"txn">>;

const FALSE: Compare = { key: "no such key", target: "version", result: "equal", operand: 5 };

function refuse(api: KvApi, request: TxnRequest): Promise<KvResponse<"txn">> {
  return api.request({ ...request, compare: [...request.compare, FALSE] });
}

export const FALSE_REFUSALS: { readonly [name: string]: Sabotage } = {
  "fails every comparison after the third": (api, request, number) =>
    number > 3 ? refuse(api, request) : api.request(request),
  "fails every third comparison": (api, request, number) =>
    number % 3 === 0 ? refuse(api, request) : api.request(request),
  "skips both branches after the third comparison": (api, request, number) =>
    number > 3 ? refuse(api, { ...request, failure: [] }) : api.request(request),
};

/** The result of a run, and how many transactions with comparisons its clients have sent. */
export async function sabotagedRun(
  plan: PlanInput,
  sabotage: Sabotage = (api, request) => api.request(request),
): Promise<RunResult & { readonly compared: number }> {
  const test = assemble(parsePlan(plan));
  let compared = 0;
  const open: typeof test.workload.open = (whole, process, runtime) => {
    const api = whole as KvApi;
    const request = (each: KvRequest, caller?: Parameters<KvApi["request"]>[1]): Promise<KvResponse> =>
      each.kind === "txn" && each.compare.length > 0 && caller === undefined
        ? sabotage(api, each, ++compared)
        : api.request(each, caller);
    const changed: KvApi = {
      request: request as KvApi["request"],
      watch: (...args) => api.watch(...args),
      close: () => api.close(),
    };
    return test.workload.open(changed, process, runtime);
  };
  const sink = { record(): void {}, messages: false };
  const { result } = await run({ ...test, workload: { ...test.workload, open } }, sink);
  return { ...result, compared };
}
