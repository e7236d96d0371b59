/** Puts, deletes and compactions in a pool of keys, for the workloads whose other clients copy that pool. */

import { z } from "zod";
import type { Evidence, Sight } from "../../../checkers/etcd/revisions.ts";
import type { SnapshotSignature } from "../../../checkers/etcd/snapshot.ts";
import type { Handlers } from "../../../core/client.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Call } from "../../../core/history/op.ts";
import { share } from "../../../core/plan/bounds.ts";
import type { Random } from "../../../core/runtime/random.ts";
import type { Functions } from "../../../core/script/functions.ts";
import { natural, whole } from "../../functions.ts";
import type { KvApi } from "../client/api.ts";
import type { Revision } from "../client/request.ts";
import { revisionOf, sendWrite } from "../requests.ts";

export type ChangeSignature = Pick<SnapshotSignature, "put" | "delete" | "compact">;

export const changeOptions = {
  deletes: share.default(0.2).describe("share of the writes that delete"),
  compactions: share.default(0.02).describe("share of the writes that compact instead"),
};

export interface Pool {
  readonly keys: readonly string[];
  readonly deletes: number;
  readonly compactions: number;
  /** A compaction is less than so many revisions behind the newest. */
  readonly lag: number;
}

/** A put has `value`. `head` is the newest revision that the thread has heard of. */
export function drawChange(pool: Pool, value: number, head: Revision, random: Random): Call<ChangeSignature> {
  const { keys, deletes, compactions, lag } = pool;
  const draw = random.next();
  const key = random.pick(keys);
  if (draw < compactions) return { f: "compact", value: { revision: Math.max(1, head - random.below(lag)) } };
  return draw < compactions + deletes ? { f: "delete", value: { key } } : { f: "put", value: { key, value } };
}

export function changeFunctions({ keys }: Pool): Functions<ChangeSignature> {
  const [key = ""] = keys;
  const keyed = z.strictObject({
    key: z.string().refine((each) => keys.includes(each), `expected a key from ${key} to ${keys.at(-1)}`),
  });
  return {
    put: { argument: keyed.extend({ value: whole }), draw: (value) => ({ key, value }) },
    delete: { argument: keyed, example: { key } },
    compact: { argument: z.strictObject({ revision: natural }), example: { revision: 2 } },
  };
}

export function changeHandlers(api: KvApi, prefix: string): Handlers<ChangeSignature> {
  return {
    put: ({ key, value }) =>
      sendWrite(api, { kind: "put", key: prefix + key, value: String(value) }, revisionOf),
    delete: ({ key }) =>
      sendWrite(api, { kind: "delete-range", key: prefix + key }, ({ header, deleted }) => ({
        revision: header.revision,
        deleted: deleted > 0,
      })),
    compact: ({ revision }) => sendWrite(api, { kind: "compact", revision }, () => null),
  };
}

export const NO_EVIDENCE: Evidence = { linearizable: true, revision: undefined, changes: [], sees: [] };

/** None for a compaction, or an operation of another kind such as the last scan. */
export function evidenceOfChange(operation: Operation<ChangeSignature>): Evidence {
  if (operation.f !== "put" && operation.f !== "delete") return NO_EVIDENCE;
  const { key } = operation.input;
  if (operation.f === "delete" && operation.output?.deleted === false) {
    const { revision } = operation.output;
    return { ...NO_EVIDENCE, revision, sees: [{ key, at: revision, value: null, modRevision: 0 }] };
  }
  const value = operation.f === "put" ? operation.input.value : null;
  return { linearizable: true, revision: operation.output?.revision, changes: [{ key, value }], sees: [] };
}

/** What a copy of the whole pool, as of revision `at`, says of each key. */
export function sightsOf({ keys }: Pool, entries: readonly Omit<Sight, "at">[], at: Revision): Sight[] {
  const held = new Map(entries.map((entry) => [entry.key, entry]));
  return keys.map((key) => {
    const { value = null, modRevision = 0, createRevision, version } = held.get(key) ?? {};
    return { key, at, value, modRevision, createRevision, version };
  });
}
