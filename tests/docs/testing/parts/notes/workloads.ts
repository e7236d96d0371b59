/** What a workload's summary and options do not say. */
import type { Notes } from "../markdown.ts";

const EFFECTS = "The system needs an [effects service](../guides/effects.md).";

export const WORKLOADS: Notes = {
  register:
    "A `cas` whose comparison fails has the outcome `ok` and the result `false`. With the client `register`, writes must be linearizable at every level of `consistency`.",
  append:
    "`list-append` is another name for this workload. A *micro-operation* is one step of a transaction.",
  wr: "`rw-register` is another name for this workload.",
  lock: "With the client `etcd`, the holder increments a shared counter, and sometimes pauses on purpose until its lease has expired. In a script, `acquire` takes `{ ttl: 5, patienceMs: 3000 }` with `ttl` in seconds, and `increment` takes `{ think: 0 }`, a pause in nanoseconds between its read and its write. `keepalive`, `release` and `read` take no value.",
  jobs: `${EFFECTS} Set \`withinMs\` if you know how long your queue takes to deliver a job again, or if you run outside the simulator.`,
  outbox: EFFECTS,
  leader: EFFECTS,
  api: "This workload needs an empty cluster. It affects the whole cluster, because it switches authentication on and off, and activates alarms.",
  watch:
    'A *look* is an operation that collects the events of a watch for a limited time. In a script on etcd\'s API, `put` takes `{ key: watch/a, value: v1 }`, `delete` takes `{ key: watch/a, end: "" }`, `txn` takes `{ changes: [{ type: delete, key: watch/a }] }`, and `compact` takes `{ revision: 2 }`. `watch` takes [these fields](formats.md#watches): `{ watches: [{ key: watch/, end: watch0, start: 1, previous: false, progress: false, fragment: false, filters: [] }], lifetime: 1000000000, ask: [], until: 0, continues: false, keep: false }`.',
  mirror: "This workload tests a client's cache, whereas [watch](#watch) tests the server.",
  election:
    "The clients build the election from keys, leases and watches, as etcd's Go library does. Only the workload [api](#api) calls the server's own election service.",
  lease:
    'In a script, `grant` takes `{ ttl: 5, lease: "7" }` with `ttl` in seconds, and `put` takes `{ lease: "7", key: lease/a }`. `keepalive`, `inspect` and `revoke` take `{ lease: "7" }`. `read` lists the keys with `{ settled: false }`, and `recall` lists past keys with `{ revision: 2 }`.',
  rights:
    "On a real cluster, every user that this workload creates has the password `faultline`. Set `nested` and `sameStart` to `false` to avoid [known bugs of etcd](../databases/etcd.md).",
  quiet:
    "Under steady load, the next write often hides that a node forgot to resend a message or to wake a client. This workload therefore sends no writes between its bursts.",
  snapshot:
    "This workload tests a backup that a client makes with range reads, and not `etcdctl snapshot save`.",
  lapse:
    "This workload needs real nodes, as with `--place processes`. The verdict is unknown unless the event of each selected check has happened, so the check `streams` needs a fault that leaves a node without a leader for several seconds. To use `compaction: revision` with etcd, set `compactionSeconds` to 300, and run for more than five minutes.",
  none: "The verdict is never valid, because no operation is checked.",
};
