/** What the reads and the revocations of a history prove about changes that no response to a write reports. */
import { listIn } from "../../../core/history/group.ts";
import type { History } from "../../../core/history/history.ts";
import { lowerBound } from "../../bisect.ts";
import { who } from "../../findings.ts";
import { Keyspace } from "../../keyspace.ts";
import type { ImpliedChange } from "../../watch/implied.ts";
import { identity } from "../mismatch.ts";
import { type EtcdRecord, type EtcdSignature, partsOf, stepsOf } from "../signature.ts";
import { visitEntries } from "../timeline.ts";

type Answered = EtcdRecord & { readonly type: "ok" };

/** A put whose revision is known, by the response `by`. */
interface Put {
  readonly key: string;
  readonly revision: number;
  readonly lease: string | undefined;
  readonly by: Answered;
}

/** Each change needs a request that can have made it. Otherwise the response is wrong, and not the watch. */
export function impliedChanges(history: History<EtcdSignature>): ImpliedChange[] {
  const records = [...history.operations()];
  const answered = records.filter((record): record is Answered => record.type === "ok");
  const acknowledged = answered.flatMap(putsOf);
  const seen = seenPuts(records, answered, acknowledged);
  const puts = [...acknowledged, ...seen].sort((a, b) => a.revision - b.revision);
  const ofPuts = seen.map(({ key, revision, by }): ImpliedChange => {
    const because = `${who(by)} read the key as written then`;
    return { key, type: "put", from: revision, upTo: revision, proof: by.completeIndex, because };
  });
  return [
    ...ofPuts,
    ...(records.some(mayDeleteUnreported) ? absences(answered, puts) : []),
    ...revocations(answered, puts),
  ];
}

function putsOf(by: Answered): Put[] {
  if (by.f !== "put" && by.f !== "txn") return [];
  return [...stepsOf(by)].flatMap(([part]) =>
    part.kind === "put" ? { key: part.key, revision: by.output.revision, lease: part.lease, by } : [],
  );
}

/** The puts of unknown outcome whose values a response shows, at revisions that no `acknowledged` put has made. */
function seenPuts(
  records: readonly EtcdRecord[],
  answered: readonly Answered[],
  acknowledged: readonly Put[],
): Put[] {
  /** By key and value, the lease of each attempt. */
  const open = new Map<string, (string | undefined)[]>();
  for (const record of records) {
    if (record.type !== "info") continue;
    if (record.f === "put")
      listIn(open, identity(record.input.key, record.input.value)).push(record.input.lease);
    for (const part of record.f === "txn" ? partsOf(record.input) : [])
      if (part.kind === "put") listIn(open, identity(part.key, part.value)).push(part.lease);
  }
  const known = new Set(acknowledged.map(({ key, revision }) => `${revision} ${key}`));
  const seen: Put[] = [];
  const counts = new Map<string, number>();
  for (const by of open.size > 0 ? answered : [])
    visitEntries(by, ({ key, value, modRevision: revision }) => {
      const put = value === undefined ? "" : identity(key, value);
      const [leases = [], count = 0] = [open.get(put), counts.get(put)];
      if (count >= leases.length || known.has(`${revision} ${key}`)) return;
      known.add(`${revision} ${key}`);
      counts.set(put, count + 1);
      seen.push({ key, revision, lease: new Set(leases).size === 1 ? leases[0] : undefined, by });
    });
  return seen;
}

/** The response to the delete of a range need not name the keys. */
function mayDeleteUnreported(record: EtcdRecord): boolean {
  if (record.type === "fail") return false;
  if (record.f === "txn") return [...partsOf(record.input)].some(({ kind }) => kind === "delete");
  return record.f === "revoke" || record.f === "delete";
}

/** A key that a complete range lacks has been deleted since its last put. */
function absences(answered: readonly Answered[], puts: readonly Put[]): ImpliedChange[] {
  const byKey = new Map<string, Put[]>();
  for (const put of puts) listIn(byKey, put.key).push(put);
  const keyspace = new Keyspace(byKey.keys());
  const earliest = new Map<Put, ImpliedChange>();
  for (const read of answered) {
    if (read.f !== "range" || read.output.count !== read.output.entries.length) continue;
    const upTo = read.input.revision || read.output.revision;
    const found = new Set(read.output.entries.map(({ key }) => key));
    const { low, high } = keyspace.ranks({ key: read.input.key, end: read.input.end ?? "" });
    for (const key of keyspace.keys.slice(low, high)) {
      const own = found.has(key) ? [] : (byKey.get(key) as Put[]);
      const last = own[lowerBound(own, ({ revision }) => revision <= upTo) - 1];
      if (last === undefined || (earliest.get(last)?.upTo ?? Infinity) <= upTo) continue;
      const because = `${who(read)} found the key missing at revision ${upTo}`;
      earliest.set(last, {
        key,
        type: "delete",
        from: last.revision + 1,
        upTo,
        proof: read.completeIndex,
        because,
      });
    }
  }
  return [...earliest.values()];
}

/** After the revocation of its lease, a key has been deleted or put again. */
function revocations(answered: readonly Answered[], puts: readonly Put[]): ImpliedChange[] {
  const byLease = new Map<string | undefined, Put[]>();
  for (const put of puts) if (put.lease) listIn(byLease, put.lease).push(put);
  return answered.flatMap((revoke) => {
    if (revoke.f !== "revoke") return [];
    const because = `${who(revoke)} revoked the key's lease ${revoke.input}`;
    const proof = { type: undefined, upTo: revoke.output.revision, proof: revoke.completeIndex, because };
    return (byLease.get(revoke.input) ?? [])
      .filter(({ by }) => by.completeIndex < revoke.invokeIndex)
      .map(({ key, revision }) => ({ ...proof, key, from: revision + 1 }));
  });
}
