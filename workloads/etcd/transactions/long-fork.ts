/** Writes keys once each, and reads small groups of them at once: all must see the writes in one order. */

import { z } from "zod";
import { overlap, requiring } from "../../../checkers/preconditions.ts";
import {
  type LongForkSignature,
  longFork as longForkChecker,
} from "../../../checkers/transactions/long-fork.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import { STALE_READS, weakerAt } from "../../../core/plan/option-marks.ts";
import type { Workload, WorkloadFactory } from "../../../core/workload.ts";
import { natural } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { sendRead, sendWrite, txn } from "../requests.ts";
import { withScan } from "../scan.ts";

const Options = z.strictObject({
  group: int(2, 100).default(4).describe("keys that are read together"),
  reads: share.default(0.6).describe("share of the operations that read"),
  serializable: weakerAt(
    true,
    STALE_READS,
    z.boolean().default(true).describe("serializable reads, which may lag behind"),
  ),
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
      generator: stateful<LongForkSignature, Memory>({ next: 0, pending: [] }, traffic(group, reads)),
      checkers: [
        requiring(
          longForkChecker,
          overlap("forks between concurrent writes", "no two writes overlapped", ({ f }) => f === "write"),
        ),
      ],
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

/** `next` is the next key to write, and `pending` has the keys whose writes are under way, in ascending order. */
type Memory = { readonly next: number; readonly pending: readonly number[] };

function traffic(group: number, reads: number): Behaviour<LongForkSignature, Memory> {
  return {
    draw(memory, _thread, random) {
      const { next, pending } = memory;
      if (!random.chance(reads)) {
        const after = { next: next + 1, pending: [...pending, next] };
        return { call: { f: "write", value: [["w", next, 1]] }, memory: after };
      }
      const [current, oldest] = [Math.floor(next / group), Math.floor((pending[0] ?? next) / group)];
      const draw = random.fork("group");
      // A fork shows in a group whose writes are just taking effect. If writes are slow, that may be an older group.
      const age = oldest < current - 1 ? draw.between(0, current - oldest) : Number(!draw.chance(0.7));
      const first = Math.max(0, current - age) * group;
      const keys = Array.from({ length: group }, (_, i) => first + i);
      return { call: { f: "read", value: keys.map((key) => ["r", key, null]) }, memory };
    },
    learn(memory, event) {
      if (event.f !== "write" || event.type === "invoke") return memory;
      const [write] = event.value as LongForkSignature["write"]["in"];
      return { ...memory, pending: memory.pending.filter((key) => key !== write?.[1]) };
    },
  };
}

function name(key: number | string): string {
  return `long-fork/${key}`;
}
