/** What the histories of the built-in workloads look like, for files that are said to be theirs. */
import * as calls from "./calls.ts";

const SEEN = "any -> {value: any, revision: number, modRevision: number}";

const register = {
  read: SEEN,
  "stale-read": SEEN,
  write: "any -> {revision: number}",
  cas: "[any, any] -> {swapped: boolean, revision: number}",
} satisfies calls.Calls;

/** The lock workload over a small client. */
export const holdCalls = {
  acquire: "null -> {token: number | null, leaseMs: number | null}",
  renew: "null -> boolean",
  release: "null -> any",
  try: "null -> {acquired: boolean, leaseMs: number | null}",
} satisfies calls.Calls;

/** By workload on etcd's API. Of those that are missing, only their checkers know. */
export const workloadCalls: ReadonlyMap<string, calls.Calls> = new Map(
  Object.entries<calls.Calls>({
    register,
    kv: calls.etcd,
    watch: calls.watch,
    lock: calls.leasedLock,
    election: calls.election,
    lease: calls.lease,
    registry: calls.registry,
    set: calls.set,
    bank: calls.bank,
    append: calls.transactions,
    wr: calls.transactions,
    counter: calls.counter,
    "unique-ids": calls.identifiers,
    queue: calls.drainedQueue,
    replica: calls.replica,
    snapshot: calls.snapshot,
    config: calls.config,
    "long-fork": calls.longFork,
    g2: calls.insertions,
    monotonic: calls.growingValue,
    sequential: calls.parts,
  }),
);

const statements = {
  begin: "any -> any",
  read: "number -> number | null",
  write: "[number, number] -> any",
  scan: "[number, number] -> [number, number][]",
  commit: "any -> any",
  rollback: "any -> any",
} satisfies calls.Calls;

/** Of a workload over a kind of client, if they are known. */
export function callsOf(workload: string, client: string): calls.Calls | undefined {
  if (client === "transaction" && workload === "isolation") return statements;
  return client === "etcd" ? workloadCalls.get(workload) : undefined;
}
