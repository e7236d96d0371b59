/** Scenarios of real ZooKeeper servers. */
import type { NamedScenario } from "../scenario.ts";

export const zookeeperScenarios: readonly NamedScenario[] = [
  {
    name: "zookeeper-stale-read",
    summary: "a partitioned ZooKeeper follower serves reads from its own, old state",
    guarantee: "linearizability, which ZooKeeper guarantees only for writes",
    story:
      "Any server responds to a read by itself. A follower that is cut off does so until `syncLimit` has passed, while the others commit writes.",
    symptom: "A read returns a value that another client has already overwritten.",
    remedy:
      "Write before the read, in the same session, or make the next write conditional on the version read. `sync` helps with a lagging follower, but asks no quorum, so a replaced leader can still serve it.",
    system: "zookeeper",
    place: "processes",
    workload: "register",
    workloadOptions: { keys: 1, opsPerKey: 1_000, read: 5, write: 1, cas: 0 },
    nodes: 3,
    concurrency: 15,
    rate: 60,
    timeout: 2,
    faults: ["partition"],
    // The node with the lowest id does not win the first election. With this seed it is cut off twice.
    target: "n1|n2,n3",
    faultInterval: 3,
    duration: 5,
    seed: 254,
    anomaly: "linearizable: stale read",
    broken: { way: "reads are local", settings: { "zookeeper.read": "local" } },
    right: { way: "a write precedes each read", settings: { "zookeeper.read": "quorum" } },
  },
  {
    name: "zookeeper-watch-gap",
    summary:
      "a client sets its one-shot ZooKeeper watch again after reading, and misses the change in between",
    guarantee: "reliable watches",
    story:
      "The watch fires, and the client reads the znode, handles the value, and then sets the next watch. A change in between fires nothing.",
    symptom: "A cache keeps an old value until the znode changes again, which may be never.",
    remedy:
      "Set the watch with the read itself: `getData(path, watch)`. The client may then skip values, but always gets the last one.",
    system: "zookeeper",
    place: "processes",
    workload: "watch",
    workloadOptions: { handleMs: 50 },
    nodes: 1,
    concurrency: 5,
    faults: [],
    duration: 3,
    seed: 1,
    anomaly: "znode-watch: missed notification",
    broken: { way: "a second request sets the watch", settings: { "workloadOptions.rearm": "after-read" } },
    right: { way: "the read sets the watch", settings: { "workloadOptions.rearm": "with-read" } },
  },
];
