/** Writes the parts of a key one after another, each through any member, and reads them from the last to the first. */

import { z } from "zod";
import {
  type SequentialSignature,
  sequential as sequentialChecker,
} from "../../../checkers/ordering/sequential.ts";
import type { Call } from "../../../core/history/op.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import type { Workload, WorkloadFactory } from "../../../core/workload.ts";
import { parseOptions } from "../../options.ts";
import { stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, ok } from "../client/outcome.ts";
import { sendWrite } from "../requests.ts";
import { withScan } from "../scan.ts";

const Options = z.strictObject({
  parts: int(2, 100).default(5).describe("parts of each key"),
  reads: share.default(0.5).describe("share of the operations that read"),
});

/** Keys of which a part is written or read now and then. */
const WINDOW = 5;

interface Memory {
  readonly keys: number;
  /** For each key, the part to write next. A key whose part is in progress, or got lost, is not there. */
  readonly open: ReadonlyMap<string, number>;
}

export const sequential: WorkloadFactory<KvApi> = {
  name: "sequential",
  summary:
    "writes keys in order and reads them backwards: a client that sees a later key also sees the earlier keys",
  swarm: { weight: 0.5, options: { parts: [2, 5] } },
  create({ options }) {
    const { parts, reads } = parseOptions("sequential", Options, options);
    const backwards = Array.from({ length: parts }, (_, i) => parts - i);
    const name = (key: string | undefined, part: number): string => `sequential/${key}/${part}`;
    const workload: Workload<SequentialSignature, KvApi> = {
      name: "sequential",
      functions: () => ({
        write: { key: "k0", argument: int(1, parts), example: 1 },
        read: { key: "k0", isRead: true },
      }),
      generator: stateful<SequentialSignature, Memory>(
        { keys: 0, open: new Map() },
        {
          draw(memory, _thread, random) {
            const { keys, open } = memory;
            if (keys > 0 && random.chance(reads)) {
              const key = `k${Math.max(0, keys - 1 - random.fork("key").below(WINDOW))}`;
              return { call: { f: "read", value: null, key }, memory };
            }
            if (open.size < WINDOW && random.fork("new").chance(1 / parts))
              return { call: write(`k${keys}`, 1), memory: { keys: keys + 1, open } };
            const unfinished = [...open][random.fork("open").below(Math.max(1, open.size))];
            if (unfinished === undefined)
              return { call: write(`k${keys}`, 1), memory: { keys: keys + 1, open } };
            const left = new Map(open);
            left.delete(unfinished[0]);
            return { call: write(...unfinished), memory: { keys, open: left } };
          },
          learn(memory, event) {
            if (event.type !== "ok" || event.f !== "write" || event.key === undefined) return memory;
            if (event.value === parts) return memory;
            return { ...memory, open: new Map(memory.open).set(event.key, event.value + 1) };
          },
        },
      ),
      checkers: [sequentialChecker],
      open: (api) => ({
        invoke: {
          write: (part, { key }) =>
            sendWrite(api, { kind: "put", key: name(key, part), value: String(part) }, () => part),
          read: (_, { key }) =>
            attemptRead(async () => {
              const found: (string | null)[] = [];
              for (const part of backwards) {
                const { kvs } = await api.request({ kind: "range", key: name(key, part) });
                found.push(kvs[0]?.value ?? null);
              }
              return ok(found);
            }),
        },
        close: () => api.close(),
      }),
    };
    return withScan(workload, "sequential/", ({ f, key, input }) =>
      f === "write" ? [[name(key, input), String(input)]] : [],
    );
  },
};

function write(key: string, part: number): Call<SequentialSignature> {
  return { f: "write", value: part, key };
}
