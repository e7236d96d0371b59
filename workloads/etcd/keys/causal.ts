/** Reads and writes of a few keys: sessions see what they did and saw before, and the causes of what they see. */

import { z } from "zod";
import { causal as causalChecker } from "../../../checkers/ordering/causal.ts";
import { sessionGuarantees, type VersionedSignature } from "../../../checkers/ordering/session.ts";
import type { Client } from "../../../core/client.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import { STALE_READS, weakerAt } from "../../../core/plan/option-marks.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { durableRegisters } from "../../durable-registers.ts";
import { NEW_NUMBER, whole } from "../../functions.ts";
import { settleOption } from "../../generic/consistency.ts";
import { parseOptions } from "../../options.ts";
import { stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import type { Revision } from "../client/request.ts";

const Options = z.strictObject({
  keys: int(2, 100).default(4).describe("keys in the pool"),
  reads: share.default(0.6).describe("share of the operations that read"),
  serializable: weakerAt(
    true,
    STALE_READS,
    z
      .boolean()
      .default(false)
      .describe("serializable reads; the client then drops responses that are older than its session"),
  ),
  settleMs: settleOption,
});

export const causal: WorkloadFactory<KvApi> = {
  name: "causal",
  summary:
    "reads and writes a few keys: a client sees its own writes, and sees no write without the writes that it depends on",
  swarm: { weight: 0.5, options: { keys: [2, 4], serializable: [false, true] } },
  create(run) {
    const { keys, reads, serializable, settleMs } = parseOptions("causal", Options, run.options);
    const durable = durableRegisters<VersionedSignature>(
      run,
      { f: "read", value: null },
      ({ f, input, output }) => (f === "write" ? { writes: input } : { reads: output?.value }),
      { settleMs },
    );
    return untyped<VersionedSignature, KvApi>({
      name: "causal",
      functions: () => ({
        write: { key: "k0", ...NEW_NUMBER },
        read: { key: "k0", isRead: true, result: whole.nullable(), resultOf: ({ value }) => value },
      }),
      generator: stateful<VersionedSignature, number>(1, {
        draw(next, _thread, random) {
          const key = `k${random.fork("key").below(keys)}`;
          return random.chance(reads)
            ? { call: { f: "read", value: null, key }, memory: next }
            : { call: { f: "write", value: next, key }, memory: next + 1 };
        },
      }),
      ...durable,
      checkers: [sessionGuarantees, causalChecker, ...durable.checkers],
      open: (api) => open(api, serializable),
    });
  },
};

function open(api: KvApi, serializable: boolean): Client<VersionedSignature> {
  /** The newest state of the store that this session knows of. */
  let past: Revision = 0;
  const name = (key: string | undefined): string => `causal/${key}`;
  return {
    invoke: {
      write: (value, { key }) =>
        attemptWrite(async () => {
          const { header } = await api.request({ kind: "put", key: name(key), value: String(value) });
          past = Math.max(past, header.revision);
          return ok({ revision: header.revision });
        }),
      read: (_, { key }) =>
        attemptRead(async () => {
          const { kvs, header } = await api.request({ kind: "range", key: name(key), serializable });
          if (serializable && header.revision < past)
            return { type: "fail", error: "the member is behind what this session has seen" };
          past = Math.max(past, header.revision);
          const [kv] = kvs;
          return ok(
            kv === undefined
              ? { value: null, revision: 0 }
              : { value: Number(kv.value), revision: kv.modRevision },
          );
        }),
    },
    close: () => api.close(),
  };
}
