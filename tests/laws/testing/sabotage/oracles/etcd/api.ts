/**
 * The oracle of the workload `api`, for its requests on keys and its compactions. The checker has a model of its own, and
 * the requests come one at a time, so the oracle replays them on the state machine of the Raft KV.
 */
import { Store } from "../../../../../../systems/raftkv/kv/store.ts";
import type { RequestOp } from "../../../../../../workloads/etcd/client/request.ts";
import type { ApiSignature } from "../../../../../../workloads/etcd/conformance/signature.ts";
import { same } from "../../parts.ts";
import type { Oracle, Subject } from "../../subject.ts";
import { typed } from "../tasks.ts";

/** Whether all that `shown` says is so. Keys that are sorted by another field may tie, and then come in any order. */
function agrees(shown: unknown, actual: unknown, mayTie: boolean): boolean {
  if (typeof shown !== "object" || shown === null) return shown === (actual ?? null);
  if (Array.isArray(shown) && shown.length !== Object(actual).length) return false;
  return Object.entries(shown).every(([field, part]) =>
    field === "kvs" && mayTie
      ? part.length === Object(actual).kvs?.length
      : agrees(part, Object(actual)[field], mayTie),
  );
}

const api: Oracle = {
  isLegal: typed<ApiSignature>((history) => {
    const store = new Store({ bug: "" });
    return history.byFunction("kv").every(({ input: { request }, output }) => {
      if (output === undefined) return true;
      const isRange = request.kind === "range";
      const command = isRange ? { kind: "txn", compare: [], success: [request], failure: [] } : request;
      const { response, revision } = store.apply(command as Exclude<RequestOp, { kind: "range" }>);
      // If several errors apply to a request, any of them is right.
      if ("error" in output || response.kind === "error")
        return "error" in output && response.kind === "error";
      const actual = isRange && response.kind === "txn" ? response.responses[0] : response;
      const mayTie = JSON.stringify(request).includes("sortTarget");
      return same(output.revision, revision) && agrees(output.response, actual, mayTie);
    });
  }),
  mustPass: () => false,
  // The client takes a definite refusal for a response, and a store that is not available has not served the request.
  isPossible: ({ client }) => client.every(({ type }) => type === "ok"),
};

const OFF = ["invalid", "leases", "expiry", "watches", "locks", "auth", "alarms", "maintenance", "stalls"];
const options = { ...Object.fromEntries(OFF.map((name) => [name, false])), largeBytes: 0 };

export const conformance: readonly Subject[] = [
  { workload: "api", client: "etcd", options, plan: { faults: [] }, oracle: api },
];
