/** Scenarios of replication: elections and stale reads. */
import type { PlanInput } from "../../../core/plan.ts";
import type { NamedScenario } from "../scenario.ts";

/** The leader is cut off again and again, and clients on both sides go on. */
const leaderCutOff: PlanInput = {
  workload: "register",
  nodes: 3,
  concurrency: 12,
  rate: 50,
  timeout: 0.5,
  faults: ["partition"],
  target: "isolate-leader",
  faultInterval: 6,
  duration: 25,
  seed: 1,
};

const partitioned = {
  workload: "register",
  // A serializable read is answered by any member alone.
  workloadOptions: { staleRead: 0 },
  nodes: 3,
  concurrency: 6,
  rate: 20,
  timeout: 1,
  faults: ["partition"],
};

export const replicationScenarios: readonly NamedScenario[] = [
  {
    name: "split-brain",
    summary: "two leaders accept writes, and one side's writes are lost when the partition heals",
    guarantee: "linearizability; Raft's election safety and leader completeness",
    story:
      "The nodes are partitioned into two halves. If half of the nodes count as a quorum, each side has a leader and acknowledges writes. When the partition heals, the leader with the higher term replaces the other side's data with its snapshot.",
    symptom: "Two writes are acknowledged with one revision, and later one of them is gone.",
    remedy:
      "Require a strict majority, so that any two quorums intersect. Pre-vote and check-quorum cannot replace this rule. Data outside the cluster needs a fencing token (see repro lock-outlived).",
    workload: "register",
    // Each write has a key of its own, so no later write hides its loss from the final reads.
    workloadOptions: { keys: 1, opsPerKey: 1, read: 0, staleRead: 0, cas: 0 },
    nodes: 4,
    rate: 20,
    // With fewer clients, the side without a leader would fall far behind, and need a long load to overtake the other.
    concurrency: 24,
    timeout: 1,
    // A node never truncates entries that it has committed, so the losing side can only rejoin by a snapshot.
    raftkv: { tickMs: 50, snapshotEvery: 5, catchUpEntries: 0 },
    faults: ["partition"],
    target: "halves",
    faultSchedule: [{ at: 0.3, fault: "partition", duration: 3 }],
    duration: 5.5,
    failFast: false,
    seed: 1,
    anomaly: "durability: lost write",
    broken: { way: "half of the nodes count as a quorum", settings: { bug: "quorum-half" } },
    right: { way: "a quorum is a strict majority" },
  },
  {
    name: "deposed-leader",
    summary: "a partitioned leader serves stale reads after it was replaced",
    guarantee: "linearizability",
    story:
      "The majority elects a new leader and commits writes. The old leader does not know, and serves reads from its own state.",
    symptom: "A read returns a value that was overwritten seconds before.",
    remedy:
      "Confirm leadership with a quorum before each read (ReadIndex; Ongaro's thesis, 6.4). Check-quorum only shortens the window.",
    ...leaderCutOff,
    workloadOptions: { keys: 1, staleRead: 0, cas: 0, write: 1 },
    anomaly: "linearizable: stale read",
    broken: { way: "the leader reads locally", settings: { bug: "read-without-quorum" } },
    right: { way: "a quorum confirms each read" },
  },
  {
    name: "deaf-leader",
    summary: "a leader that receives nothing stays leader, and commits nothing",
    guarantee: "availability of a connected majority",
    story:
      "An asymmetric partition lets the leader send but not receive. Its heartbeats prevent an election, and no acknowledgement reaches it.",
    symptom: "Every request times out, although all nodes are up.",
    remedy:
      "Enable check-quorum: a leader steps down after an election timeout without a majority (Ongaro's thesis, 6.2).",
    ...partitioned,
    target: "deaf",
    faultInterval: 20,
    duration: 40,
    availability: { outage: 8 },
    seed: 2,
    anomaly: "availability: long outage",
    broken: { way: "check-quorum is off", settings: { "raftkv.checkQuorum": false } },
    right: { way: "check-quorum is on" },
  },
  {
    name: "rejoining-member",
    summary: "a partitioned node rejoins with a higher term, and forces an election",
    guarantee: "availability of a connected majority",
    story:
      "A node that cannot reach the leader keeps starting elections, each in a higher term. When the link heals, the leader sees that term and steps down.",
    symptom: "An outage of one or two election timeouts, each time the link heals.",
    remedy:
      "Enable pre-vote: a candidate raises its term only if a majority would vote for it (Ongaro's thesis, 9.6). Check-quorum does not help here.",
    ...partitioned,
    target: "bridge",
    faultInterval: 10,
    duration: 40,
    availability: { outage: 0.5 },
    seed: 1,
    anomaly: "availability: long outage",
    broken: { way: "pre-vote is off", settings: { "raftkv.preVote": false } },
    right: { way: "pre-vote is on" },
  },
  {
    name: "serializable-reads",
    summary: "serializable reads are used where linearizable ones are needed",
    guarantee: "linearizability",
    story:
      "Any node serves a serializable read from its own state, which may lag by milliseconds or, in a partition, by minutes.",
    symptom: "A client misses an acknowledged write, or a counter goes backwards.",
    remedy: "Use linearizable reads, etcd's default, whenever the result decides the next write.",
    workload: "register",
    workloadOptions: { keys: 1 },
    nodes: 3,
    faults: ["partition"],
    target: "isolate-one",
    faultInterval: 4,
    duration: 15,
    seed: 1,
    anomaly: "linearizable: stale read",
    broken: { way: "reads are serializable", settings: { "workloadOptions.consistency": "serializable" } },
    right: { way: "reads are linearizable" },
  },
];
