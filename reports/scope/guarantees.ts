/** The guarantees that a verdict rests on, in the words of a reader who does not know the checkers. */
import { MOSTLY_EXCUSED } from "../../core/result/excused.ts";
import type { RunResult } from "../../core/result.ts";
import type { Checked, Scope } from "../../core/scope.ts";
import { listed } from "../html/format.ts";

/** What each built-in checker stands for, the most telling first. A name must be true at each of the checker's levels. */
const GUARANTEES = new Map(
  Object.entries({
    "final check": "the final check",
    "serial runs": "serial equivalence",
    linearizable: "linearizability",
    "linearizable-writes": "linearizability of writes",
    "list-append": "transaction isolation",
    "rw-register": "transaction isolation",
    "weak-isolation": "transaction isolation",
    isolation: "transaction isolation",
    bank: "a constant total balance",
    "long-fork": "absence of long forks",
    g2: "absence of write skew",
    set: "completeness of the set",
    counter: "accuracy of the counter",
    "unique-ids": "uniqueness of ids",
    sequential: "each client's order of writes",
    "ordered-sequential": "ordered sequential consistency",
    "sequential-reads": "sequential consistency of each key",
    "eventual-reads": "reads of written values only",
    causal: "causal consistency",
    "session-guarantees": "session guarantees",
    monotonic: "monotonicity",
    convergence: "convergence",
    queue: "queue order",
    "total-queue": "delivery of queued elements",
    redelivery: "at-least-once delivery",
    kafka: "log order",
    offsets: "log order",
    "whole-log": "durability of the log",
    jobs: "delivery of jobs",
    outbox: "delivery of the outbox",
    lock: "mutual exclusion",
    "mutual-exclusion": "mutual exclusion",
    election: "one leader at a time",
    "one-leader": "one leader at a time",
    lease: "lease expiry",
    "session-expiry": "session expiry",
    registry: "consistency of the registry",
    config: "atomic configuration updates",
    watch: "delivery of watch events",
    "watch-log": "delivery of watch events",
    "znode-watch": "delivery of watch events",
    etcd: "etcd's consistency",
    api: "API conformance",
    authorization: "authorization",
    snapshot: "restoration of backups",
    echo: "echoed payloads",
    "catch-up": "catching up of lagging nodes",
    "wake-up": "waking of waiting clients",
    lapse: "timely expiry",
    expectations: "the script's expected results",
    assertions: "the system's assertions",
    invariants: "the system's invariants",
    availability: "the limits on availability",
    "success-rate": "the limits on availability",
    "stable-latency": "the limit on stable latency",
    durability: "durability",
    liveness: "liveness",
    minority: "service by a majority",
    "final-state": "equality of replicas",
    replica: "equality of replicas",
    "new-replica": "equality of replicas",
    replication: "replication",
    "settled-keys": "absence of leftover or missing keys",
    "causal-reverse": "real-time order of writes",
    revisions: "revision order",
    "large-values": "integrity of large values",
    "initial-data": "integrity of the initial data",
    "raft-invariants": "Raft's invariants",
    "progress-invariants": "Raft's progress",
    "ground-truth": "agreement of responses with the log",
    protocol: "Maelstrom's protocol",
  }),
);
const RANKS = [...GUARANTEES.keys()];

/** These checkers watch over the test itself, or pass whenever nothing was reported to them. Their pass guarantees nothing. */
export const BOOKKEEPING: ReadonlySet<string> = new Set(
  "stats errors logs conditions client-assertions refusals definition completion progress crash leads load machine memory network writes".split(
    " ",
  ),
);

export const BUILT_IN_CHECKERS: readonly string[] = [...RANKS, ...BOOKKEEPING];

/** The guarantees whose checkers have reached a verdict. The user's own guarantees come first, under the names that the user gave them. */
export function guaranteesOf(scope: Partial<Scope> | undefined): string[] {
  const names = (scope?.checked ?? [])
    .filter(({ kind, what, count }) => kind === "checker" && count > 0 && !BOOKKEEPING.has(what))
    .sort((a, b) => RANKS.indexOf(a.what) - RANKS.indexOf(b.what))
    .flatMap(namesOf);
  // A checker may go by the name of a guarantee whose evidence it has mostly excused.
  const excused = (scope?.notCompared ?? []).flatMap(({ why, what }) => (why === MOSTLY_EXCUSED ? what : []));
  return [...new Set(names)].filter((name) => !excused.includes(name));
}

function namesOf({ what, guarantees }: Checked): string[] {
  if (guarantees === undefined)
    return [GUARANTEES.get(what) ?? (what.startsWith("invariant of ") ? `the ${what}` : `"${what}"`)];
  return [...guarantees];
}

/** "linearizability, durability, liveness and 2 more". It is empty if no guarantee was checked. */
export function namedGuarantees(scope: Partial<Scope> | undefined, most = 3): string {
  const all = guaranteesOf(scope);
  // "and 1 more" would save nothing.
  return listed(all.length > most + 1 ? [...all.slice(0, most), `${all.length - most} more`] : all);
}

/** The summary of a result, with guarantees where the stored sentence lists checkers. */
export function summaryOf(result: RunResult): string {
  const names = namedGuarantees(result.scope);
  return result.summary.replace(
    /^No violation found \(.*?\)(?=, but | under \d|; no faults|\.$)/s,
    () => `No violation found${names && ` (${names})`}`,
  );
}
