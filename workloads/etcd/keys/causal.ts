/** Reads and writes of a few keys: sessions see what they did and saw before, and the causes of what they see. */

import { z } from "zod";
import { causal as causalChecker } from "../../../checkers/ordering/causal.ts";
import { sessionGuarantees, type VersionedSignature } from "../../../checkers/ordering/session.ts";
import type { Checker } from "../../../core/checker.ts";
import type { Client } from "../../../core/client.ts";
import { History } from "../../../core/history/history.ts";
import type { Outcome } from "../../../core/history/op.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import { STALE_READS, weakerAt } from "../../../core/plan/option-marks.ts";
import type { FunctionForm, Functions } from "../../../core/script/functions.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { durableRegisters } from "../../durable-registers.ts";
import { NEW_NUMBER, whole } from "../../functions.ts";
import { settleOption } from "../../generic/consistency.ts";
import { parseOptions } from "../../options.ts";
import { stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, attemptWrite, ok } from "../client/outcome.ts";
import type { Revision } from "../client/request.ts";

type CausalSignature = VersionedSignature & {
  /** A serializable read outside the session, whose response the client never drops. The final reads may lag like this. */
  "stale-read": VersionedSignature["read"];
};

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
    const durable = durableRegisters<CausalSignature>(
      run,
      { f: serializable ? "stale-read" : "read", value: null },
      ({ f, input, output }) => (f === "write" ? { writes: input } : { reads: output?.value }),
      { settleMs },
    );
    const read: FunctionForm<null, VersionedSignature["read"]["out"]> = {
      key: "k0",
      isRead: true,
      result: whole.nullable(),
      resultOf: ({ value }) => value,
    };
    return untyped<CausalSignature, KvApi>({
      name: "causal",
      functions: () =>
        ({
          write: { key: "k0", ...NEW_NUMBER },
          read,
          ...(serializable && { "stale-read": read }),
        }) as Functions<CausalSignature>,
      generator: stateful<CausalSignature, number>(1, {
        draw(next, _thread, random) {
          const key = `k${random.fork("key").below(keys)}`;
          return random.chance(reads)
            ? { call: { f: "read", value: null, key }, memory: next }
            : { call: { f: "write", value: next, key }, memory: next + 1 };
        },
      }),
      ...durable,
      checkers: [ofSessions(sessionGuarantees), ofSessions(causalChecker), ...durable.checkers],
      open: (api) => open(api, serializable),
    });
  },
};

/** The checker, which does not see the reads outside the sessions. */
function ofSessions(checker: Checker<VersionedSignature>): Checker<CausalSignature> {
  return {
    name: checker.name,
    check({ columns, nemesis, rows, client }, budget) {
      const kept = rows.filter((_, i) => client[i]?.f !== "stale-read");
      return checker.check(new History({ columns, nemesis }, kept), budget);
    },
  };
}

function open(api: KvApi, serializable: boolean): Client<CausalSignature> {
  /** The newest state of the store that this session knows of. */
  let past: Revision = 0;
  const name = (key: string | undefined): string => `causal/${key}`;
  const read = (
    key: string | undefined,
    isOfSession: boolean,
  ): Promise<Outcome<VersionedSignature["read"]["out"]>> =>
    attemptRead(async () => {
      const request = { kind: "range", key: name(key), serializable: serializable || !isOfSession } as const;
      const { kvs, header } = await api.request(request);
      if (isOfSession && serializable && header.revision < past)
        return { type: "fail", error: "the member is behind what this session has seen" };
      if (isOfSession) past = Math.max(past, header.revision);
      const [kv] = kvs;
      return ok(
        kv === undefined
          ? { value: null, revision: 0 }
          : { value: Number(kv.value), revision: kv.modRevision },
      );
    });
  return {
    invoke: {
      write: (value, { key }) =>
        attemptWrite(async () => {
          const { header } = await api.request({ kind: "put", key: name(key), value: String(value) });
          past = Math.max(past, header.revision);
          return ok({ revision: header.revision });
        }),
      read: (_, { key }) => read(key, true),
      "stale-read": (_, { key }) => read(key, false),
    },
    close: () => api.close(),
  };
}
