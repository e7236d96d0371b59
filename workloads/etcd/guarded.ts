/**
 * Guarded writes, whose refusals are verified. If a guard fails, the same transaction reads the keys that it has
 * compared. A transaction is atomic, so those reads must show a guard that does not hold. No other client, late write,
 * expired lease or compaction can come between the comparison and the reads.
 */
import { FALSE_REFUSAL } from "../../checkers/etcd/false-refusals.ts";
import type { KvApi, KvResponse } from "./client/api.ts";
import { FalseRefusal } from "./client/outcome.ts";
import type { Compare, KeyValue, RangeRequest, RequestOp } from "./client/request.ts";
import { holds } from "./conformance/model/keys.ts";

/** A longer list would hide the rest of an explanation. */
const MOST_SHOWN = 3;
const OPERATORS = { equal: "=", "not-equal": "≠", greater: ">", less: "<" } as const;
const FIELDS = { mod: "modRevision", create: "createRevision", version: "version" } as const;
const NAMES = { mod: "mod revision", create: "create revision", version: "version" } as const;

/** A comparison of one of the numbers of a key. */
export type Guard = Extract<Compare, { readonly operand: number }>;

/**
 * Applies `success` if all `guards` hold. Otherwise the responses are the reads of each guard's keys, in order. It rejects
 * with FalseRefusal if those reads give no reason for the refusal.
 */
export async function guarded(
  api: KvApi,
  success: readonly RequestOp[],
  guards: readonly Guard[],
): Promise<KvResponse<"txn">> {
  const failure = guards.map(
    ({ key, rangeEnd }): RangeRequest => ({
      kind: "range",
      key,
      ...(rangeEnd !== undefined && { rangeEnd }),
    }),
  );
  const response = await api.request({ kind: "txn", compare: guards, success, failure });
  const proof = response.succeeded ? undefined : proofAgainst(response, guards);
  if (proof !== undefined) throw new FalseRefusal(FALSE_REFUSAL + proof);
  return response;
}

/** A clause that says why a refusal is false, or undefined if some guard does not hold. */
function proofAgainst(
  { responses, header }: KvResponse<"txn">,
  guards: readonly Guard[],
): string | undefined {
  if (guards.length === 0) return "its transaction had no comparison";
  const reads = responses.flatMap((each) => (each.kind === "range" ? [each.kvs] : []));
  if (reads.length !== guards.length)
    return "the response lacks the reads of the transaction's failure branch";
  const found = (i: number): readonly KeyValue[] => reads[i] as readonly KeyValue[];
  if (!guards.every((guard, i) => holds(guard, found(i)))) return undefined;
  const shown = guards.slice(0, MOST_SHOWN).map((guard, i) => described(guard, found(i)));
  const more = guards.length > MOST_SHOWN ? `; and ${guards.length - MOST_SHOWN} more` : "";
  return `the same transaction read at revision ${header.revision} that every comparison was true: ${shown.join("; ")}${more}`;
}

function described({ key, rangeEnd, target, result, operand }: Guard, kvs: readonly KeyValue[]): string {
  const keys = rangeEnd === undefined ? key : `each key from ${key} to ${rangeEnd}`;
  const numbers = kvs.map((kv) => kv[FIELDS[target]]);
  const read = numbers.length === 0 ? "no such key" : numbers.join(", ");
  return `${NAMES[target]} of ${keys} ${OPERATORS[result]} ${operand} (found ${read})`;
}
