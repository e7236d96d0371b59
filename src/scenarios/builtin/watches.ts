/** Scenarios of watches: how a client misses events, and how a store loses them. */
import type { NamedScenario } from "../scenario.ts";

const guarantee = "a watch delivers every event, in order";
const mirror = { workload: "mirror", nodes: 3, rate: 60, seed: 0 };
const missedEvent = ["revisions: stale value", "revisions: lost write"];

/** The client resumes correctly in each of these, and the store loses the events. */
const storeScenarios: readonly NamedScenario[] = [
  {
    name: "watch-restore-synced",
    summary: "a lagging node restores a snapshot, and its watches skip the events in it",
    guarantee,
    story:
      "A follower with open watches is cut off, while the others commit writes and compact their logs. When the partition heals, it gets a snapshot in place of those entries. Its watches count as up to date, and go on at the snapshot's revision. etcd had this bug (PR 9775).",
    symptom: "A client misses events although it resumes correctly, and its watch reports no error.",
    remedy:
      "After a restore, mark every watch as lagging, and send it the missed events from the store's history. If those are compacted, cancel it with a compaction error.",
    workload: "watch",
    workloadOptions: { compactions: 0 },
    nodes: 3,
    rate: 100,
    raftkv: { snapshotEvery: 10, catchUpEntries: 2 },
    faultSchedule: [1, 3, 5].map((at) => ({ at, fault: "partition", target: "follower", duration: 1 })),
    duration: 7,
    seed: 1,
    anomaly: "watch: missed event",
    broken: { way: "watches count as synced after a restore", settings: { bug: "watch-restore-synced" } },
    right: { way: "they catch up from the store's history" },
  },
  {
    name: "watch-skips-compacted",
    summary: "a watch resumes in compacted history, and gets no error",
    guarantee,
    story:
      "The store is compacted while the client is disconnected. The client resumes after its last event. The store no longer has that revision, and silently goes on with the oldest one left.",
    symptom: "A client misses events after a reconnection, and has no reason to list the keys again.",
    remedy:
      "Cancel a watch whose next revision is compacted, and return the compaction revision in the error.",
    workload: "watch",
    workloadOptions: { compactions: 0.3 },
    nodes: 3,
    rate: 100,
    faults: ["reset"],
    faultInterval: 1,
    duration: 6,
    seed: 1,
    anomaly: "watch: missed event",
    broken: { way: "the store skips the compacted revisions", settings: { bug: "watch-skips-compacted" } },
    right: { way: "it cancels the watch with an error" },
  },
  {
    name: "watch-drops-unfitting",
    summary: "a watch catches up in batches, and skips a revision between them",
    guarantee,
    story:
      "A watch starts at a past revision, so the store sends its history in several responses. After a full response, the store goes on behind the revision that did not fit.",
    symptom: "A client that is far behind misses single events, while a client that keeps up misses none.",
    remedy: "Advance a watch only past the revisions that were sent. Test with a small limit on a response.",
    workload: "watch",
    workloadOptions: { compactions: 0 },
    nodes: 3,
    rate: 100,
    raftkv: { watchMaxEvents: 4 },
    faults: [],
    duration: 3,
    seed: 1,
    anomaly: "watch: missed event",
    broken: { way: "the revision that did not fit is skipped", settings: { bug: "watch-drops-unfitting" } },
    right: { way: "the next response begins with it" },
  },
  {
    name: "watch-loses-delete",
    summary: "a compaction at the revision of a delete removes its event",
    guarantee,
    story:
      "The store is compacted exactly at the revision of a delete, and drops the tombstone. A watch may still start at that revision, and then never gets the delete. etcd had this bug (issue 18089).",
    symptom: "A deleted key stays in the client's copy.",
    remedy: "Keep every event of the compaction revision, including tombstones, until the next compaction.",
    workload: "watch",
    workloadOptions: { compactions: 0.3 },
    nodes: 3,
    rate: 100,
    faults: [],
    duration: 10,
    seed: 1,
    anomaly: "watch: missed delete at a compaction",
    broken: { way: "the compaction drops the tombstone", settings: { bug: "compaction-drops-tombstone" } },
    right: { way: "it keeps the tombstone" },
  },
];

export const watchScenarios: readonly NamedScenario[] = [
  {
    name: "watch-gap",
    alias: "watch-loss",
    related: {
      why: "This bug is in the client. These scenarios show bugs with which the store itself loses events:",
      scenarios: storeScenarios,
    },
    summary: "a client reopens a broken watch, and misses the events in between",
    guarantee,
    story:
      "The client lists some keys and then watches them. After a lost connection it watches from the current revision.",
    symptom: "One process keeps a value that was replaced or deleted, until the key changes again.",
    remedy: "Remember the revision of the last event, and resume from the next one.",
    ...mirror,
    // With many keys, a stale value lasts until a client reads it. Resets leave the cluster available, so that writes
    // fall into the gaps even on a slow machine, where killed nodes would be down for most of the run.
    workloadOptions: { keys: 30 },
    faults: ["reset"],
    faultSchedule: [{ at: 0.3, fault: "reset", duration: 2.4, value: { everyMs: 200, clients: true } }],
    rate: 100,
    duration: 3,
    anomaly: missedEvent,
    broken: {
      way: "the watch resumes at the current revision",
      settings: { "workloadOptions.resume": "now" },
    },
    right: {
      way: "it resumes after the last event",
      settings: { "workloadOptions.resume": "next" },
    },
  },
  {
    name: "watch-off-by-one",
    summary: "a watch resumes one revision too late, and misses one event",
    guarantee,
    story: "The client adds one to the revision when it stores it, and again when it resumes.",
    symptom: "As in watch-gap, but rare, and one event at a time.",
    remedy:
      "Store the revision of the last applied event, and add one in one place only. Resuming too early is harmless if events are applied by revision.",
    ...mirror,
    faults: ["kill"],
    faultInterval: 2,
    duration: 12,
    anomaly: missedEvent,
    broken: {
      way: "the watch resumes one revision too late",
      settings: { "workloadOptions.resume": "next-but-one" },
    },
    right: {
      way: "it resumes after the last event",
      settings: { "workloadOptions.resume": "next" },
    },
  },
  {
    name: "watch-one-shot",
    summary: "a one-shot watch misses the changes made before it is set again",
    guarantee,
    story:
      "The client waits for one event, handles it, and sets a new watch, as with ZooKeeper or etcd v2. Others write meanwhile; no fault is needed.",
    symptom: "Updates are missed under load, but not on a quiet system.",
    remedy:
      "Set the new watch from the revision after the last event. If watches take no revision, set the watch first and then read.",
    workload: "mirror",
    workloadOptions: { oneShot: true },
    nodes: 3,
    rate: 60,
    faults: [],
    duration: 3,
    seed: 1,
    anomaly: missedEvent,
    broken: {
      way: "the next watch starts at the current revision",
      settings: { "workloadOptions.resume": "now" },
    },
    right: {
      way: "it starts after the last event",
      settings: { "workloadOptions.resume": "next" },
    },
  },
  {
    name: "watch-compacted",
    summary: "a watch's revision is compacted, and the client skips to the oldest one left",
    guarantee,
    story:
      "The store is compacted while the client is disconnected. It cancels the watch and returns the compaction revision, and the client resumes there.",
    symptom: "Deleted keys and old values stay in the client's copy.",
    remedy:
      'List all keys again, replace the copy, and watch from the list\'s revision. Kubernetes calls this error "too old resource version".',
    workload: "mirror",
    workloadOptions: { compactions: 0.3 },
    nodes: 3,
    rate: 100,
    faults: ["reset"],
    faultInterval: 1,
    duration: 20,
    seed: 1,
    anomaly: missedEvent,
    broken: {
      way: "the watch resumes at the compaction revision",
      settings: { "workloadOptions.compacted": "go-on" },
    },
    right: { way: "the client lists all keys again", settings: { "workloadOptions.compacted": "list" } },
  },
  ...storeScenarios,
];
