/** Writes keys once each, and reads small groups of them at once: all must see the writes in one order. */

import { z } from "zod";
import {
  type LongForkSignature,
  longFork as longForkChecker,
} from "../../../checkers/transactions/long-fork.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import type { Workload, WorkloadFactory } from "../../../core/workload.ts";
import { natural } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { sendRead, sendWrite, txn } from "../requests.ts";
import { withScan } from "../scan.ts";

const Options = z.strictObject({
  group: int(2, 100).default(4).describe("keys that are read together"),
  reads: share.default(0.6).describe("share of the operations that read"),
  serializable: z.boolean().default(true).describe("serializable reads, which may lag behind"),
});

export const longFork: WorkloadFactory<KvApi> = {
  name: "long-fork",
  summary: "writes keys once, reads groups of them: no two reads see writes in opposite orders",
  swarm: { weight: 0.5, options: { group: [2, 4], serializable: [true, false] } },
  create({ options }) {
    const { group, reads, serializable } = parseOptions("long-fork", Options, options);
    const workload: Workload<LongForkSignature, KvApi> = {
      name: "long-fork",
      functions: () => ({
        write: {
          argument: z.tuple([z.tuple([z.literal("w"), natural, z.literal(1)])]),
          draw: (key) => [["w", key, 1]],
          unique: (writes) => writes,
        },
        read: {
          isRead: true,
          argument: z.array(z.tuple([z.literal("r"), natural, z.null()])),
          example: Array.from({ length: group }, (_, key) => ["r", key, null]),
        },
      }),
      generator: stateful<LongForkSignature, number>(0, {
        draw: (next, _thread, random) => {
          if (!random.chance(reads))
            return { call: { f: "write", value: [["w", next, 1]] }, memory: next + 1 };
          // The group being written, or the one before, whose last writes may still be under way.
          const current = Math.floor(next / group);
          const first = Math.max(0, random.fork("group").chance(0.7) ? current : current - 1) * group;
          const keys = Array.from({ length: group }, (_, i) => first + i);
          return { call: { f: "read", value: keys.map((key) => ["r", key, null]) }, memory: next };
        },
      }),
      checkers: [longForkChecker],
      open: (api) => ({
        invoke: {
          async write(value) {
            const puts = value.map(([, key]) => ({ kind: "put", key: name(key), value: "1" }) as const);
            return sendWrite(api, txn(puts), () => value);
          },
          async read(value) {
            const ranges = value.map(([, key]) => ({ kind: "range", key: name(key), serializable }) as const);
            return sendRead(api, txn(ranges), ({ responses }) =>
              value.map(([, key], i) => {
                const found = responses[i];
                return ["r", key, found?.kind === "range" && found.kvs.length > 0 ? 1 : null] as const;
              }),
            );
          },
        },
        close: () => api.close(),
      }),
    };
    return withScan(workload, "long-fork/", ({ f, input }) =>
      f === "write" ? input.map(([, key]) => [name(key), "1"]) : [],
    );
  },
};

function name(key: number | string): string {
  return `long-fork/${key}`;
}
