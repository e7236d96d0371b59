/**
 * The standard anomalies that checkers report under names of their own. Findings of two checkers can be one bug only if
 * their anomalies are of one class.
 */
const CLASSES: { readonly [standard: string]: readonly string[] } = {
  "lost write": ["lost commit", "lost row", "lost message", "lost element"],
  "two election winners": ["two leaders at once", "two leaders in one term"],
  "duplicate revision": ["two writes share a revision", "shared revision"],
  "divergent history": [
    "one revision, two values",
    "divergent state",
    "divergent event",
    "divergent observation",
    "diverging views",
  ],
  "replica divergence": ["replicas differ", "diverged nodes"],
  "lost update": ["lost update under lock", "cas that should have failed", "version made twice"],
  "garbage read": [
    "value never written",
    "unexpected element",
    "proclamation from nowhere",
    "entry from nowhere",
    "unexpected account",
    "unexpected message",
    "configuration from nowhere",
    "garbage-read",
  ],
  "lost watch event": ["missed event", "missed delete at a compaction", "missing watch event"],
  "aborted read": ["refused proclamation", "aborted configuration", "G1a"],
  "failed write applied": [
    "failed yet applied",
    "refused transaction took effect",
    "refused transaction applied",
  ],
  "duplicate write": [
    "write applied twice",
    "counted twice",
    "applied twice",
    "duplicated message",
    "update applied twice",
  ],
  "duplicate element": ["duplicated element", "duplicate-elements"],
  "early lease expiry": ["gone early", "vanished entry"],
  "lease resurrection": ["lease came back", "keepalive of a revoked lease", "put under a revoked lease"],
  "key outlived its lease": ["lingering entry"],
  "future read": [
    "read from the future",
    "revision from the future",
    "dequeued before it was enqueued",
    "future-read",
  ],
  "stale read": [
    "stale value",
    "stale observation",
    "stale proclamation",
    "stale response",
    "stale configuration",
  ],
  "non-atomic watch response": ["revision split over responses", "unfinished response"],
  "premature progress notification": ["event behind a bookmark", "progress ahead of events"],
  "wrong key version": ["impossible version", "wrong create flag"],
  "duplicate lease": ["lease granted twice", "lease id given twice"],
  "spurious compaction error": ["false compaction", "needless cancellation"],
  "permission bypass": [
    "permission bypass in nested transaction",
    "permission bypass by put in transaction",
    "permission bypass by lease request",
    "permission bypass by maintenance request",
    "permission bypass by deleted user",
    "permission bypass under alarm",
    "permission bypass by watch",
    "forbidden act",
  ],
  "alarm ignored": ["alarm ignored by nested transaction"],
  "permitted request denied": ["refused right"],
  "non-monotonic read": ["counter went back", "read went back"],
  "fifo violation": ["element out of order", "element left behind"],
  "wrong restore": ["key added in restore", "value changed in restore"],
  "fractured read": ["mixed configuration"],
  "liveness violation": ["no recovery", "no progress"],
};

/** The name of a violation of linearizability that fits no narrower class. */
export const UNCLASSIFIED = "nonlinearizable history";

/** An anomaly that is not listed is a class of its own. */
export function classOf(anomaly: string): string {
  return Object.keys(CLASSES).find((name) => CLASSES[name]?.includes(anomaly)) ?? anomaly;
}
