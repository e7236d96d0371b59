/** Scenarios of real Redis servers. */
import type { NamedScenario } from "../scenario.ts";

export const redisScenarios: readonly NamedScenario[] = [
  {
    name: "redis-failover-loses-writes",
    summary: "Sentinel replaces a partitioned Redis primary, and the writes that it acknowledged are lost",
    guarantee: "durability",
    story:
      "The primary acknowledges a write before any replica has it, and goes on while it is cut off. When the partition heals, it becomes a replica and discards its data.",
    symptom: "Acknowledged writes are gone after a failover, although every one was synced to disk.",
    remedy:
      "`min-replicas-to-write` shortens the window, and `WAIT` tells which writes were replicated. Data that must survive belongs in a store with consensus.",
    system: "redis",
    place: "processes",
    workload: "set",
    workloadOptions: { reads: 0, consistency: "eventual", settleMs: 0 },
    nodes: 3,
    concurrency: 3,
    rate: 20,
    faults: ["partition"],
    target: "n1|n2,n3",
    // With this seed the partition begins at once, and outlasts the load.
    faultInterval: 20,
    duration: 10,
    seed: 386,
    redis: { downAfterMs: 500 },
    anomaly: "set: lost element",
    broken: { way: "replication is asynchronous" },
    right: { none: "Redis's manual says that not even WAIT makes a failover safe" },
  },
  {
    name: "redis-lock-outlived",
    summary:
      "the holder of a Redis lock pauses beyond its time to live, and overwrites the next holder's update",
    guarantee: "mutual exclusion",
    story:
      "Clients take a lock by `SET NX PX`, read a counter and write it back. One pauses in between, its key expires, and others increment the counter before it writes.",
    symptom: "The counter is lower than the acknowledged increments, without any error.",
    remedy:
      "Give each holder a fencing token, and have the resource reject old ones. Neither a longer time to live nor Redlock helps: a pause can outlast both.",
    system: "redis",
    place: "processes",
    workload: "counter",
    workloadOptions: { reads: 0.2 },
    nodes: 1,
    concurrency: 4,
    rate: 40,
    faults: [],
    duration: 3,
    seed: 1,
    redis: { lockMs: 100, pauses: 0.3 },
    anomaly: "counter: value below the bounds",
    broken: { way: "the holder writes unconditionally", settings: { "redis.fencing": false } },
    right: { way: "each write carries a fencing token", settings: { "redis.fencing": true } },
  },
];
