/** Scenarios of locks and leases. */
import type { PlanInput } from "../../../core/plan.ts";
import type { NamedScenario } from "../scenario.ts";

/** Holders increment a counter, and half of the time pause between the read and the write. */
const slowOwners: PlanInput = {
  workload: "lock",
  workloadOptions: { pauses: 0.5 },
  nodes: 3,
  concurrency: 4,
  rate: 20,
  faults: [],
  duration: 30,
  seed: 1,
};

const twoHolders = ["mutual-exclusion: lost update under lock", "mutual-exclusion: write behind the fence"];

export const lockScenarios: readonly NamedScenario[] = [
  {
    name: "lock-outlived",
    summary: "a lock holder pauses beyond its lease, and overwrites the next holder's update",
    guarantee: "mutual exclusion",
    story:
      "The holder reads and then pauses, for a garbage collection, say. Its lease expires, another client takes the lock and writes, and then the first one writes.",
    symptom: "An update made under the lock is lost, without any error.",
    remedy:
      "Use a fencing token, and have the resource reject old ones; in etcd, a transaction that compares the lock key's create revision. A client cannot detect its own pause (Kleppmann, How to do distributed locking, 2016).",
    ...slowOwners,
    anomaly: twoHolders,
    broken: { way: "the holder writes unconditionally", settings: { "workloadOptions.guard": "none" } },
    right: { way: "each write carries a fencing token", settings: { "workloadOptions.guard": "fence" } },
  },
  {
    name: "check-then-put",
    summary: "a client checks that it holds the lock, and its lease expires before it writes",
    guarantee: "mutual exclusion",
    story:
      "The holder reads its lock key before each write. Between the check and the write, another client takes the lock.",
    symptom: "As in lock-outlived, but rarer.",
    remedy: "Make the check a condition of the transaction that writes.",
    ...slowOwners,
    anomaly: twoHolders,
    broken: { way: "the holder checks, then writes", settings: { "workloadOptions.guard": "check" } },
    right: { way: "the check is a condition of the write", settings: { "workloadOptions.guard": "fence" } },
  },
  {
    name: "lock-without-lease",
    summary: "the holder of a lock without a TTL dies, and the lock is never released",
    guarantee: "liveness",
    story:
      "The lock is a key that is created if absent and deleted on release. Its holder crashes, or never learns that it acquired the lock.",
    symptom: "All clients wait on a healthy cluster, until somebody deletes the key.",
    remedy:
      "Attach the key to a lease. A slow holder can then lose the lock too, so add a fencing token (see lock-outlived).",
    workload: "lock",
    workloadOptions: { patienceMs: 1_500 },
    nodes: 3,
    concurrency: 4,
    rate: 20,
    timeout: 2,
    faults: ["kill"],
    target: "all",
    faultInterval: 5,
    duration: 15,
    seed: 2,
    anomaly: "liveness: no progress",
    broken: { way: "the lock has no lease", settings: { "workloadOptions.leased": false } },
    right: { way: "the lock has a lease", settings: { "workloadOptions.leased": true } },
  },
];
