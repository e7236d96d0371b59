/** Scenarios of client mistakes: retries, registries, configurations, backups. */
import type { Scenario } from "./scenario.ts";

export const clientScenarios: readonly Scenario[] = [
  {
    name: "retry-after-timeout",
    summary: "a client retries a request that timed out but was applied",
    guarantee: "at-most-once semantics",
    story:
      "The leader pauses with a request in flight. The client times out and retries; the leader resumes and applies both.",
    symptom: "A counter is too high, or a payment is made twice.",
    remedy:
      "Treat a timeout as an unknown outcome, or make the operation idempotent: record a request id in the same transaction, on condition that it is new. Check client libraries for hidden retries.",
    plan: {
      workload: "counter",
      workloadOptions: { reads: 0.1 },
      nodes: 3,
      concurrency: 3,
      rate: 40,
      timeout: 0.5,
      faults: ["pause"],
      target: "leaders",
      faultInterval: 3,
      duration: 30,
      seed: 1,
    },
    broken: {
      way: "the client retries blindly",
      settings: { "workloadOptions.retry": "blind" },
      failures: [{ checker: "counter", anomaly: "value above the bounds" }],
    },
    right: {
      way: "retries carry an idempotency key",
      settings: { "workloadOptions.retry": "named" },
    },
  },
  {
    name: "retry-storm",
    summary: "retries pile up during a short pause, and keep the store overloaded",
    guarantee: "availability after a fault",
    story:
      "All nodes pause for seconds. Afterwards they work through requests whose clients have given up, while new retries arrive faster than they are served.",
    symptom:
      "Nodes are busy and every request times out, long after the pause: a metastable failure (Bronson et al., 2021).",
    remedy:
      "Back off exponentially, so that all attempts stay below capacity: here 5 per request instead of 20, with capacity for 12. Servers can also drop requests that are past their deadline.",
    plan: {
      workload: "register",
      // Only reads are retried.
      workloadOptions: { read: 9, write: 1, cas: 0, staleRead: 0 },
      nodes: 3,
      concurrency: 60,
      rate: 12,
      timeout: 5,
      retry: { after: 0.25 },
      processor: { requestMs: 20 },
      faults: ["pause"],
      target: "all",
      faultInterval: 20,
      duration: 40,
      availability: { recovery: 10 },
      seed: 4,
    },
    broken: {
      way: "clients retry every 250 ms",
      settings: {},
      failures: [{ checker: "availability", anomaly: "slow recovery" }],
    },
    right: { way: "clients back off exponentially", settings: { "retry.backoff": 2 } },
  },
  {
    name: "registry-lingers",
    summary: "crashed instances stay in the service registry",
    guarantee: "a registry entry ends with its instance",
    story: "An instance registers at startup and deregisters at shutdown, which a crash skips.",
    symptom: "A growing share of calls goes to dead addresses.",
    remedy:
      "Attach the entry to a lease that the instance renews. Cleaning up by hand races with re-registration.",
    plan: { workload: "registry", nodes: 3, faults: [], duration: 10, seed: 1 },
    broken: {
      way: "entries have no lease",
      settings: { "workloadOptions.leased": false },
      failures: [{ checker: "registry", anomaly: "lingering entry" }],
    },
    right: { way: "entries have leases", settings: { "workloadOptions.leased": true } },
  },
  {
    name: "registry-vanishes",
    summary: "a clock jumps, and healthy instances vanish from the service registry",
    guarantee: "a lease lasts its TTL after each renewal",
    story: "The leader measures leases by its wall clock, which NTP or an operator moves forward.",
    symptom: "Healthy instances are deregistered all at once.",
    remedy: "Measure durations with a monotonic clock, and replicate each expiry through the log.",
    plan: {
      workload: "registry",
      nodes: 3,
      faults: ["clock"],
      // On real nodes, the seed does not decide who leads.
      faultSchedule: [3, 6, 9].map((at) => ({
        at,
        fault: "clock",
        duration: 2,
        value: { kind: "jump-forward", target: "leaders", byMs: 30_000 },
      })),
      duration: 12,
      seed: 1,
    },
    broken: {
      way: "leases expire by the wall clock",
      settings: { bug: "lease-wall-clock" },
      failures: [{ checker: "registry", anomaly: "vanished entry" }],
    },
    right: { way: "leases expire by a monotonic clock", settings: {} },
  },
  {
    name: "config-mix",
    summary: "a configuration is updated key by key, and a reader sees a mix of two versions",
    guarantee: "atomicity",
    story: "A new version changes several keys, one put at a time, while others read or watch them.",
    symptom: "A process runs with parts of two versions: briefly, or for good if the update dies halfway.",
    remedy:
      "Update all keys in one transaction, conditional on the old version. If that is too large, write the new version beside the old one and switch a pointer key.",
    plan: { workload: "config", nodes: 3, faults: [], duration: 10, seed: 1 },
    broken: {
      way: "one put for each key",
      settings: { "workloadOptions.atomic": false },
      failures: [{ checker: "config", anomaly: "mixed configuration" }],
    },
    right: { way: "one transaction for all keys", settings: { "workloadOptions.atomic": true } },
  },
  {
    name: "backup-mix",
    summary: "a paginated backup holds a state that never existed",
    guarantee: "a backup is a consistent snapshot",
    story: "Each page is read at the newest revision, while others write.",
    symptom: "The restored store has a later write but lacks an earlier one.",
    remedy: "Read all pages at the first page's revision. Start again if it is compacted.",
    plan: { workload: "snapshot", nodes: 3, faults: [], duration: 10, seed: 1 },
    broken: {
      way: "each page is read at the newest revision",
      settings: { "workloadOptions.pinned": false },
      failures: [{ checker: "revisions", anomaly: "read from the future" }],
    },
    right: { way: "all pages are read at one revision", settings: { "workloadOptions.pinned": true } },
  },
  {
    name: "restore-loses-leases",
    summary: "a snapshot omits which keys are attached to leases",
    guarantee: "replicas that applied the same log have the same state",
    story: "A lagging node restores the snapshot. On that node, expired leases no longer delete their keys.",
    symptom: "Nodes return different results, and dead instances stay registered.",
    remedy:
      "Put all state that a command can change into the snapshot, and compare the nodes' hashes at equal revisions.",
    plan: {
      workload: "registry",
      nodes: 3,
      faults: ["kill", "snapshot"],
      faultInterval: 2,
      duration: 20,
      raftkv: { snapshotEvery: 30, catchUpEntries: 5 },
      seed: 1,
    },
    broken: {
      way: "the snapshot omits lease attachments",
      settings: { bug: "snapshot-omits-attachments" },
      failures: [{ checker: "registry", anomaly: "lingering entry" }],
    },
    right: { way: "the snapshot is complete", settings: {} },
  },
];
