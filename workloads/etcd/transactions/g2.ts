/** Two clients insert a row for each key, each only if the key has no row yet: one must lose. */

import { z } from "zod";
import { overlap, requiring } from "../../../checkers/preconditions.ts";
import { type G2Signature, g2 as g2Checker } from "../../../checkers/transactions/g2.ts";
import type { Workload, WorkloadFactory } from "../../../core/workload.ts";
import { whole } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { attemptWrite, ok } from "../client/outcome.ts";
import { guarded } from "../guarded.ts";
import { keysUnder } from "../requests.ts";
import { withScan } from "../scan.ts";

export const g2: WorkloadFactory<KvApi> = {
  name: "g2",
  summary: "inserts rows that exclude each other: at most one of each pair commits (G2)",
  swarm: { weight: 0.5 },
  create({ options }) {
    parseOptions("g2", z.strictObject({}), options);
    const workload: Workload<G2Signature, KvApi> = {
      name: "g2",
      functions: () => ({
        insert: {
          key: "k0",
          argument: z.union(
            [z.tuple([whole, z.null()]), z.tuple([z.null(), whole])],
            "expected one id and one null",
          ),
          draw: (id) => [id, null],
        },
      }),
      generator: stateful<G2Signature, number>(0, {
        draw: (next) => ({
          call: {
            f: "insert",
            key: `k${Math.floor(next / 2)}`,
            value: next % 2 === 0 ? [next, null] : [null, next],
          },
          memory: next + 1,
        }),
      }),
      checkers: [
        requiring(
          g2Checker,
          overlap(
            "write skew between concurrent inserts",
            "no two inserts overlapped",
            ({ f }) => f === "insert",
          ),
        ),
      ],
      open: (api) => ({
        invoke: {
          insert: (ids, { key }) =>
            attemptWrite(async () => {
              const [row, value] = rowOf(key, ids);
              const isEmpty = {
                ...keysUnder(`g2/${key}/`),
                target: "create",
                result: "equal",
                operand: 0,
              } as const;
              const { succeeded } = await guarded(api, [{ kind: "put", key: row, value }], [isEmpty]);
              return succeeded ? ok(null) : { type: "fail", error: "there was a row already" };
            }),
        },
        close: () => api.close(),
      }),
    };
    return withScan(workload, "g2/", ({ key, input }) => [rowOf(key, input)]);
  },
};

function rowOf(
  key: string | undefined,
  [a, b]: G2Signature["insert"]["in"],
): readonly [key: string, value: string] {
  return [`g2/${key}/${a === null ? "b" : "a"}`, String(a ?? b)];
}
