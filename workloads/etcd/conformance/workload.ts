/**
 * All of etcd's API, with edge values, invalid arguments, users with partial permissions, alarms and clients that
 * stall, against a model of all of it. Other workloads go deep into one guarantee under concurrency; this one goes wide.
 */
import { concat, concurrencyLimit, limit, repeat, untilOk } from "../../../core/generator/combinators.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { parseOptions } from "../../options.ts";
import type { KvApi } from "../client/api.ts";
import { patience } from "../client/wait-limit.ts";
import { apiChecker } from "./checker.ts";
import { ApiClient } from "./client.ts";
import { apiFunctions } from "./functions.ts";
import { apiLoad, callOf, READ_ALL } from "./load.ts";
import { Options } from "./options.ts";
import type { ApiRequest, ApiSignature } from "./signature.ts";
import { simplerApi } from "./simpler.ts";

/** Everything waits while one request does. */
const PATIENCE_MS = 2_000;

const FINAL_READS: readonly ApiRequest[] = [
  READ_ALL,
  { kind: "lease-leases" },
  { kind: "alarm", action: "get", member: "0", alarm: "none" },
  { kind: "user-list" },
];

const MOSTLY = [true, true, false];
const HALF = [true, false];

export const apiWorkload: WorkloadFactory<KvApi> = {
  name: "api",
  summary: "every RPC of etcd's API, with edge values, permissions and alarms, conforms to a model",
  simpler: simplerApi,
  revisions: ["revision", "startRevision"],
  swarm: {
    // It reaches more code than any other workload, and bugs of single requests show in no other.
    weight: 8,
    options: {
      invalid: MOSTLY,
      fatal: [false, false, false, true],
      nested: MOSTLY,
      txnRevisions: HALF,
      compactions: MOSTLY,
      leases: [true, true, true, false],
      expiry: MOSTLY,
      watches: MOSTLY,
      locks: MOSTLY,
      auth: MOSTLY,
      sameStart: HALF,
      alarms: HALF,
      maintenance: MOSTLY,
      stalls: MOSTLY,
      largeBytes: [0, 10_000, 10_000, 100_000],
    },
  },
  create({ options, timeout }) {
    const parsed = parseOptions("api", Options, options);
    const lastReads = FINAL_READS.map((request) =>
      untilOk(limit(10, repeat<ApiSignature>(callOf(request, parsed)))),
    );
    return untyped<ApiSignature, KvApi>({
      name: "api",
      functions: apiFunctions,
      generator: apiLoad(parsed),
      final: concurrencyLimit(1, concat(...lastReads)),
      checkers: [apiChecker],
      open: (api, _process, runtime) =>
        new ApiClient(api, runtime, patience(PATIENCE_MS, timeout), parsed.auth),
    });
  },
};
