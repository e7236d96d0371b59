/** Increments one value, reads it now and as of past revisions: the later the revision, the greater the value. */

import { z } from "zod";
import { durability } from "../../../checkers/durability/checker.ts";
import { registerLedger } from "../../../checkers/durability/ledger.ts";
import {
  type MonotonicSignature,
  monotonic as monotonicChecker,
  type Stamped,
} from "../../../checkers/ordering/monotonic.ts";
import type { Call, Outcome } from "../../../core/history/op.ts";
import { share } from "../../../core/plan/bounds.ts";
import { STALE_READS, weakerAt } from "../../../core/plan/option-marks.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { finalReads } from "../../final-reads.ts";
import { natural } from "../../functions.ts";
import { briefPatienceOf, settleOption } from "../../generic/consistency.ts";
import { parseOptions } from "../../options.ts";
import { converging } from "../../read-back.ts";
import { stateful } from "../../stateful.ts";
import { beforeWriting } from "../client/adapter.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import type { Revision } from "../client/request.ts";
import { guarded } from "../guarded.ts";
import { unchanged } from "../requests.ts";

const Options = z.strictObject({
  increments: share.default(0.5).describe("share of the operations that increment"),
  past: share.default(0.3).describe("share of the reads that are of a past revision"),
  serializable: weakerAt(
    true,
    STALE_READS,
    z
      .boolean()
      .default(false)
      .describe("serializable reads, which may lag but must match the revision they name"),
  ),
  settleMs: settleOption,
});

const KEY = "monotonic";
const READ: Call<MonotonicSignature> = { f: "read", value: null };

export const monotonic: WorkloadFactory<KvApi> = {
  name: "monotonic",
  summary: "increments a value and reads it at several timestamps: it never decreases",
  swarm: { weight: 0.5, options: { past: [0, 0.3, 0.7], serializable: [false, true] } },
  create(run) {
    const { increments, past, serializable, settleMs } = parseOptions("monotonic", Options, run.options);
    const durable = durability(
      {
        isGrowing: true,
        ...registerLedger<MonotonicSignature>(({ f, output }) => {
          if (f === "inc") return { writes: output?.[1] };
          return f === "read" ? { reads: output && (output[1] || null) } : {};
        }),
      },
      serializable ? "eventual" : "fresh",
      briefPatienceOf(run, settleMs),
    );
    const checkers = [monotonicChecker({ linearizable: !serializable, initial: 0 }), durable];
    return untyped<MonotonicSignature, KvApi>({
      name: "monotonic",
      functions: () => ({
        inc: {},
        read: { isRead: true, result: natural, resultOf: ([, value]) => value },
        "read-at": { isRead: true, argument: natural.min(1), example: 1, resultOf: ([, value]) => value },
      }),
      /** Remembers the newest revision that was heard of; 0 for none yet. */
      generator: stateful<MonotonicSignature, Revision>(0, {
        draw(newest, _thread, random) {
          if (random.chance(increments)) return { call: { f: "inc", value: null }, memory: newest };
          if (newest === 0 || !random.fork("past").chance(past)) return { call: READ, memory: newest };
          const revision = random.fork("revision").between(1, newest);
          return { call: { f: "read-at", value: revision }, memory: newest };
        },
        learn: (newest, event) =>
          event.type === "ok" && event.f !== "read-at" ? Math.max(newest, event.value[0]) : newest,
      }),
      ...(serializable
        ? converging({ ...durable, written: () => [""] }, () => finalReads(READ), checkers)
        : { final: finalReads(READ), checkers }),
      open: (api) => ({
        invoke: {
          inc: () => attemptWrite(() => increment(api)),
          read: () => attemptRead(async () => ok((await look(api, 0, serializable)).stamped)),
          "read-at": (revision) =>
            attemptRead(async () => {
              const { stamped } = await look(api, revision, serializable);
              return ok([revision, stamped[1]] as const);
            }),
        },
        close: () => api.close(),
      }),
    });
  },
};

/** The value now, or at `revision` if that is not 0; a key that does not exist counts as 0. */
async function look(
  api: KvApi,
  revision: Revision,
  serializable: boolean,
): Promise<{ readonly stamped: Stamped; readonly modRevision: Revision }> {
  const { kvs, header } = await api.request({ kind: "range", key: KEY, revision, serializable });
  return {
    stamped: [header.revision, Number(kvs[0]?.value ?? 0)],
    modRevision: kvs[0]?.modRevision ?? 0,
  };
}

/** A definite failure if the value changed between the read and the write. */
async function increment(api: KvApi): Promise<Outcome<Stamped>> {
  const { stamped, modRevision } = await beforeWriting(look(api, 0, false));
  const value = stamped[1] + 1;
  const { succeeded, header } = await guarded(
    api,
    [{ kind: "put", key: KEY, value: String(value) }],
    [unchanged(KEY, modRevision)],
  );
  return succeeded
    ? ok([header.revision, value] as const)
    : { type: "fail", error: "the value changed meanwhile" };
}
