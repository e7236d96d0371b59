/** Studies whose answers follow from how their systems work. `kv` is the store of the tutorial. */
import type { StudyInput } from "../../src/campaign/tune/study.ts";

export interface KnownStudy {
  readonly study: StudyInput;
  /** "first" and "second" name the value that is better by more than the margin. */
  readonly answer: "first" | "second" | "no difference" | "never exercised";
}

type Base = NonNullable<StudyInput["base"]>;
type Values = NonNullable<StudyInput["vary"]>[string];

export function studyOf(
  name: string,
  network: string,
  base: Base,
  [setting, values]: readonly [string, Values],
  goal: string,
): StudyInput {
  const question = `Which ${setting} gives the best ${goal}?`;
  const shared = { nodes: 3, faults: [], ...base };
  return {
    name,
    question,
    networks: [network],
    base: shared,
    vary: { [setting]: values },
    metrics: [goal],
    goal,
  };
}

export const KILLED_LEADER: Base = {
  faults: ["kill"],
  faultSchedule: [{ at: 1, fault: "kill", target: "leaders" }],
  rate: 10,
  duration: 4,
};
const RESTARTED_FOLLOWER: Base = {
  faults: ["kill"],
  faultSchedule: [{ at: 1, fault: "kill", target: "followers", duration: 1 }],
  rate: 10,
  duration: 4,
};
const CALM: Base = { rate: 40, duration: 3 };
const ETCD: Base = { system: "etcd", place: "simulated", workload: "set" };
const KV: Base = { system: "kv" };

export const KNOWN_STUDIES: readonly KnownStudy[] = [
  {
    // With one message in flight, a follower gets one batch for each round trip.
    answer: "second",
    study: studyOf(
      "raftkv-batches",
      "10ms",
      { workload: "set", duration: 2, "raftkv.maxInflightMessages": 1 },
      ["raftkv.maxEntriesPerMessage", [1, 16]],
      "throughput",
    ),
  },
  {
    // A read under a lease saves the round trip in which the leader hears from a majority.
    answer: "second",
    study: studyOf(
      "raftkv-lease-reads",
      "100ms",
      { ...CALM, "workloadOptions.staleRead": 0 },
      ["raftkv.readMode", ["safe", "lease"]],
      "latency.read",
    ),
  },
  {
    answer: "first",
    study: studyOf(
      "etcd-elections",
      "lan",
      { ...ETCD, ...KILLED_LEADER },
      ["etcd.electionMs", [500, 3_000]],
      "outage",
    ),
  },
  {
    answer: "first",
    study: studyOf(
      "kv-elections",
      "lan",
      { ...KV, ...KILLED_LEADER },
      ["kv.env.ELECTION_MS", [500, 2_500]],
      "outage",
    ),
  },
  {
    // A leader sends entries at once, and not with the next heartbeat.
    answer: "no difference",
    study: studyOf("raftkv-heartbeats", "10ms", CALM, ["raftkv.heartbeatTicks", [1, 2]], "latency"),
  },
  {
    // Both values cause snapshots, which take far less time than a round trip.
    answer: "no difference",
    study: studyOf("raftkv-snapshots", "100ms", CALM, ["raftkv.snapshotEvery", [20, 40]], "latency"),
  },
  {
    answer: "no difference",
    study: studyOf(
      "etcd-heartbeats",
      "10ms",
      { ...ETCD, ...CALM },
      ["etcd.heartbeatMs", [100, 150]],
      "latency",
    ),
  },
  {
    answer: "no difference",
    study: studyOf(
      "kv-heartbeats",
      "10ms",
      { ...KV, ...CALM },
      ["kv.env.HEARTBEAT_MS", [200, 300]],
      "latency",
    ),
  },
  {
    // A run has 40 operations.
    answer: "never exercised",
    study: studyOf(
      "raftkv-rare-snapshots",
      "lan",
      RESTARTED_FOLLOWER,
      ["raftkv.snapshotEvery", [1_000, 100_000]],
      "latency-p99",
    ),
  },
  {
    // The workload opens no watch.
    answer: "never exercised",
    study: studyOf("raftkv-watch-buffers", "10ms", CALM, ["raftkv.watchBuffer", [4, 64]], "latency"),
  },
  {
    answer: "never exercised",
    study: studyOf(
      "etcd-rare-snapshots",
      "lan",
      { ...ETCD, ...RESTARTED_FOLLOWER },
      ["etcd.snapshotCount", [10_000, 100_000]],
      "latency-p99",
    ),
  },
  {
    // No follower ever lacks 500 entries.
    answer: "never exercised",
    study: studyOf(
      "kv-batches",
      "10ms",
      { ...KV, ...CALM },
      ["kv.env.MOST_ENTRIES", [500, 1_000]],
      "latency",
    ),
  },
];
