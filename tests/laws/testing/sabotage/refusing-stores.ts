/** Stores with etcd's API that refuse what they should apply. Each is a Raft KV whose transactions are changed on their way. */
import type { PlanInput } from "../../../../core/plan.ts";
import type { RunResult } from "../../../../core/result.ts";
import { run } from "../../../../core/runner/run.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { assemble } from "../../../../src/run/assemble.ts";
import { parsePlan } from "../../../../systems/plan.ts";
import {
  ApiError,
  type KvApi,
  type KvRequest,
  type KvResponse,
} from "../../../../workloads/etcd/client/api.ts";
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

/** These stores stop serving guarded writes for good, while they still serve reads. */
export const LASTING_ERRORS: { readonly [name: string]: Sabotage } = {
  "is unavailable": failingWith(new ApiError("UNAVAILABLE", "etcdserver: request timed out", false)),
  "never responds": failingWith(new ApiError("DEADLINE_EXCEEDED", "context deadline exceeded", false)),
  "has an internal error": failingWith(new ApiError("INTERNAL", "the index is broken", false)),
};

export function failingWith(error: ApiError): Sabotage {
  return (api, request, number) => (number > 10 ? Promise.reject(error) : api.request(request));
}

/** The result of a run, and how many transactions with comparisons its clients have sent. The sabotage ends after `seconds`. */
export async function sabotagedRun(
  plan: PlanInput,
  sabotage: Sabotage = (api, request) => api.request(request),
  seconds = Infinity,
): Promise<RunResult & { readonly compared: number }> {
  const test = assemble(parsePlan(plan));
  let compared = 0;
  const open: typeof test.workload.open = (whole, process, runtime) => {
    const api = whole as KvApi;
    const isOver = (): boolean => runtime.clock.monotonic() > seconds * SECOND;
    const request = (each: KvRequest, caller?: Parameters<KvApi["request"]>[1]): Promise<KvResponse> =>
      each.kind === "txn" && each.compare.length > 0 && caller === undefined && !isOver()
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
