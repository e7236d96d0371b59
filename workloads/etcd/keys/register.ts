/** Registers whose replies carry revisions, which are checked too; with stale reads, and two ways to compare. */

import { z } from "zod";
import { type Evidence, revisions, revisionsWithGaps } from "../../../checkers/etcd/revisions.ts";
import type { Client } from "../../../core/client.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json } from "../../../core/history/op.ts";
import { markOption, STALE_READS, weakerAt } from "../../../core/plan/option-marks.ts";
import type { Functions } from "../../../core/script/functions.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { deferred } from "../../deferred.ts";
import { inTurn } from "../../final-reads.ts";
import { whole } from "../../functions.ts";
import {
  readsOf,
  registerCheckers,
  registerFunctions,
  registerLoad,
  registerOptions,
  registerProbes,
  registerStandIns,
  requireWeight,
  SPARE_KEY,
  weight,
} from "../../generic/register-load.ts";
import { parseOptions } from "../../options.ts";
import { beforeWriting } from "../client/adapter.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import { sharedEtcdProbes } from "../client/probes.ts";
import type { Compare, KeyValue, Revision } from "../client/request.ts";
import { createdAt, revisionOf, sendWrite, txn, unchanged } from "../requests.ts";

/** What a reply tells of the register: its value (null if the key does not exist) and both revisions. */
type Seen = {
  /** A number, or the text found if it is none. */
  readonly value: number | string | null;
  /** Revision of the store the read was served at. */
  readonly revision: Revision;
  /** Revision of the register's last change; 0 if the key does not exist. */
  readonly modRevision: Revision;
};

type RegisterSignature = {
  read: { in: null; out: Seen };
  /** A serializable read: it may lag behind, but must be true of the revision it names. */
  "stale-read": { in: null; out: Seen };
  write: { in: number; out: { readonly revision: Revision } };
  /** [from, to]; null stands for a key that does not exist. */
  cas: {
    in: readonly [number | null, number];
    out: { readonly swapped: boolean; readonly revision: Revision };
  };
};

const Options = z.strictObject({
  ...registerOptions,
  staleRead: markOption(
    {
      givesUp: (share) =>
        share > 0 && { ...STALE_READS, risk: "the workload's serializable reads may be stale" },
    },
    weight.default(1).describe("weight of serializable reads"),
  ),
  compare: z
    .enum(["value", "mod-revision"])
    .default("value")
    .describe("what a cas compares: the value, or the revision at which the client last read it"),
  consistency: weakerAt(
    "serializable",
    STALE_READS,
    z
      .enum(["linearizable", "serializable"])
      .default("linearizable")
      .describe("what a read requests; it is checked as linearizable either way"),
  ),
  shared: z
    .boolean()
    .default(false)
    .describe("the store may skip revisions, or others may write to it; `etcdClients` sets this"),
});
type Options = z.infer<typeof Options>;

const NUMERAL = /^-?\d{1,15}$/;
const SINGLE_CALLS = registerProbes.map((probe) => ({ ...probe, spareKey: SPARE_KEY }));

export const registerWorkload: WorkloadFactory<KvApi> = {
  name: "register",
  summary: "reads, writes and compare-and-sets of single keys are linearizable",
  standIns: registerStandIns,
  swarm: { weight: 3, options: { keys: [1, 3], compare: ["value", "mod-revision"] } },
  create(run) {
    const options = parseOptions("register", Options, run.options);
    requireWeight(options);
    const used = new Set<string>();
    const [linearizable, durable] = registerCheckers<RegisterSignature>(
      bareResult,
      ({ output }) => output?.revision,
    );
    const ordered =
      options.shared && !run.isShared
        ? revisionsWithGaps(revisionEvidence)
        : revisions(revisionEvidence, run.isShared);
    return untyped<RegisterSignature, KvApi>({
      name: "register",
      functions,
      generator: registerLoad<RegisterSignature>(options, run, (seen) => seen.value),
      final: deferred(() => inTurn(readsOf<RegisterSignature>([...used]))),
      checkers: [linearizable, ordered, durable],
      hasStatelessClients: true,
      singleCalls: SINGLE_CALLS,
      ...(options.shared && { prober: sharedEtcdProbes }),
      open: (api) => open(api, options, used),
    });
  },
};

function bareResult(operation: Operation<RegisterSignature>): Json | undefined {
  if (operation.f === "cas") return operation.output?.swapped;
  return operation.f === "write" ? null : operation.output?.value;
}

function revisionEvidence(operation: Operation<RegisterSignature>): Evidence {
  const key = operation.key ?? "";
  switch (operation.f) {
    case "read":
    case "stale-read": {
      const seen = operation.output;
      return {
        linearizable: operation.f === "read",
        revision: seen?.revision,
        changes: [],
        sees:
          seen === undefined
            ? []
            : [{ key, at: seen.revision, value: seen.value, modRevision: seen.modRevision }],
      };
    }
    case "write":
      return {
        linearizable: true,
        revision: operation.output?.revision,
        changes: [{ key, value: operation.input }],
        sees: [],
      };
    case "cas": {
      const [from, to] = operation.input;
      const outcome = operation.output;
      const changes = outcome?.swapped === false ? [] : [{ key, value: to }];
      return {
        linearizable: true,
        revision: outcome?.revision,
        changes,
        sees: outcome?.swapped ? [{ key, at: outcome.revision - 1, value: from }] : [],
        guard: { key, value: from },
      };
    }
  }
}

function open(api: KvApi, { compare, consistency }: Options, used: Set<string>): Client<RegisterSignature> {
  const read = async (key: string, serializable: boolean): Promise<Seen> => {
    const { header, kvs } = await api.request({ kind: "range", key, serializable });
    const [found] = kvs;
    return { value: valueIn(found), revision: header.revision, modRevision: found?.modRevision ?? 0 };
  };
  const keyOf = (key: string | undefined): string => {
    if (key === undefined) throw new TypeError("operations of the register workload need a key");
    used.add(key);
    return key;
  };
  return {
    invoke: {
      read: (_, { key }) =>
        attemptRead(async () => ok(await read(keyOf(key), consistency === "serializable"))),
      "stale-read": (_, { key }) => attemptRead(async () => ok(await read(keyOf(key), true))),
      write: async (value, { key }) =>
        sendWrite(api, { kind: "put", key: keyOf(key), value: String(value) }, revisionOf),
      cas: ([from, to], context) => {
        const key = keyOf(context.key);
        const swap = async (guard: Compare) => {
          const { header, succeeded } = await api.request(
            txn([{ kind: "put", key, value: String(to) }], [guard]),
          );
          return ok({ swapped: succeeded, revision: header.revision });
        };
        return attemptWrite(async () => {
          if (from === null) return swap(createdAt(key, 0));
          if (compare === "value")
            return swap({ key, result: "equal", target: "value", operand: String(from) });
          // If the value is not there, this read was the cas.
          const { value, revision, modRevision } = await beforeWriting(read(key, false));
          return value === from ? swap(unchanged(key, modRevision)) : ok({ swapped: false, revision });
        });
      },
    },
    close: () => api.close(),
  };
}

function valueIn(kv: KeyValue | undefined): Seen["value"] {
  if (kv === undefined) return null;
  return NUMERAL.test(kv.value) ? Number(kv.value) : kv.value;
}

function functions(): Functions<RegisterSignature> {
  const text = z
    .string()
    .refine((value) => !NUMERAL.test(value), "a number in quotes would be read as a number");
  const { read, write, cas } = registerFunctions(z.union([whole, text], "expected a whole number or a text"));
  const reading = { ...read, resultOf: ({ value }: Seen) => value };
  return { write, cas: { ...cas, resultOf: ({ swapped }) => swapped }, read: reading, "stale-read": reading };
}
