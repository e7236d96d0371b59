/** How a script may call the functions of the workload `kv`. */
import { z } from "zod";
import type { EtcdSignature } from "../../../checkers/etcd/signature.ts";
import type { Functions } from "../../../core/script/functions.ts";
import { natural, watchForm, word } from "../../functions.ts";
import { leaseId } from "../coordination/functions.ts";
import { PREFIX } from "./kv-load.ts";

export function kvFunctions(): Functions<EtcdSignature> {
  const flag = z.boolean().optional();
  const keys = z.strictObject({ key: word, end: z.string().optional() });
  const lease = z.union([z.literal(""), leaseId], 'expected the id of a lease, such as "7"');
  const fields = keys.extend({
    ...{ limit: natural.optional(), revision: natural.optional() },
    ...{ serializable: flag, keysOnly: flag, countOnly: flag },
    sortOrder: z.enum(["ascend", "descend"]).optional(),
    sortTarget: z.enum(["key", "version", "create", "mod", "value"]).optional(),
  });
  // Without an order, etcd's versions differ in which keys they sort, and the checker expects the order of the keys.
  const hasOrder = ({ sortOrder, sortTarget = "key" }: z.infer<typeof fields>): boolean =>
    sortOrder !== undefined || sortTarget === "key";
  const unordered = { path: ["sortTarget"], error: "needs an order; add sortOrder: ascend" };
  const put = z.strictObject({ key: word, value: z.string(), lease: lease.optional(), previous: flag });
  const remove = keys.extend({ previous: flag });
  const operator = z.enum(["=", "!=", "<", ">"]);
  const comparison = z.discriminatedUnion("target", [
    keys.extend({ target: z.enum(["version", "create", "mod"]), operator, operand: z.int() }),
    keys.extend({ target: z.literal("value"), operator, operand: z.string() }),
    keys.extend({ target: z.literal("lease"), operator, operand: lease }),
  ]);
  const branch = z.lazy(() => z.array(operation)).optional();
  const txn = z.strictObject({ compare: z.array(comparison).optional(), success: branch, failure: branch });
  const operation: z.ZodType = z.discriminatedUnion("kind", [
    fields.extend({ kind: z.literal("range") }).refine(hasOrder, unordered),
    put.extend({ kind: z.literal("put") }),
    remove.extend({ kind: z.literal("delete") }),
    txn.extend({ kind: z.literal("txn") }),
  ]);
  const key = `${PREFIX}0`;
  return {
    range: { isRead: true, argument: fields.refine(hasOrder, unordered), example: { key } },
    put: { argument: put, draw: (serial) => ({ key, value: `v${serial}` }) },
    delete: { argument: remove, example: { key } },
    txn: {
      argument: txn,
      example: {
        compare: [{ key, target: "version", operator: ">", operand: 0 }],
        success: [{ kind: "put", key, value: "new" }],
      },
    },
    compact: { argument: natural, example: 2 },
    grant: { argument: leaseId, example: "7" },
    revoke: { argument: leaseId, example: "7" },
    watch: watchForm(key),
  };
}
