/** What each checker finds and misses, in the order of the reference. */
import type { Notes } from "../markdown.ts";

const EXPIRES = "A lease that is not renewed must [expire in time](#lease).";

export const CHECKERS: Notes = {
  stats:
    "Makes the verdict unknown if no operation succeeded, if one kind of operation was tried at least ten times and never succeeded, or if a client has a bug, such as a `ReferenceError`. It does not check scripts.",
  errors:
    "Makes the verdict unknown if an operation mostly failed before the first fault. Normal refusals do not count: a 4xx other than 429, or a `DefiniteError`. If the plan's `failOn` lists `5xx`, `connection` or `timeout`, a single such error is a `server error`, a `broken connection` or a `hang`. The kind `5xx` leaves out 503, and the statuses that you list under `fail` or `unknown` of the client `http`.",
  liveness:
    "Checks that no kind of operation keeps failing or hanging while no fault is in force, both during the load and [after the faults](faults.md#after-the-faults). In the simulator the limit is 60 s, or twice the plan's `timeout` or the workload's `withinMs` if that is longer. Failures that a correct system could cause, such as refusals or the errors of an overload, are no violation. A run that never ends is reported under the name `progress`.",
  availability:
    "Compares each [outage and recovery](statistics.md#probes) with the plan's `availability.outage` and `availability.recovery`. The limit on outages also counts the time without a majority, so limit the recovery instead if your faults take the majority away. The verdict is unknown for a history without probes.",
  conditions:
    "Applies when a script has [waited in vain](scenarios.md#conditions) for a condition. Its anomalies are `no failover` and `no recovery`.",
  expectations:
    "Applies when a script [expects a result](scenarios.md#expected-results). Its anomaly is `unexpected result`.",
  minority:
    "Checks that a store, or the services that depend on a store, keep working while a minority of the store's nodes stays broken. The limit is 60 s, or the plan's `availability.minority`. The anomaly is `no failover` if an operation still fails, and `no catch-up` if the final state is still wrong. Both are reported only if healing the minority cures the problem. The check needs a workload with [probes](faults.md#after-the-faults), and a network without packet loss.",
  assertions:
    "Checks the [assertions inside the nodes](../guides/raft.md). An anomaly is named by the message of its assertion.",
  "client-assertions":
    "Reports a `failed assertion` of `node:assert`, chai, Jest or Vitest in a client or a workload, even if nobody awaits it.",
  linearizable:
    "Every operation must appear to take effect at one instant between its invocation and its completion (Herlihy and Wing, 1990). An operation of unknown outcome may take effect at any later time, or never. Each key is checked separately. The store may have gone wrong before the operation that the verdict shows.",
  "list-append":
    "Finds every dependency cycle among transactions on lists, as Elle does (Kingsbury and Alvaro, VLDB 2020). A transaction has an *anti-dependency* on another if it read a version that the other then replaced. The name of a cycle may have suffixes, as in `G-single-item-realtime`. With `-item`, the cycle needs no read of a range. With `-process`, it relies on the order of one client's transactions, and with `-realtime`, on one transaction having ended before another began.",
  "rw-register":
    "Finds the anomalies of [list-append](#list-append) in transactions on registers, where each value is written only once. Reads do not show the order of a register's versions, so the checker searches for an order. That search decides serializability, repeatable read and snapshot isolation. To find every cycle under other models, use lists. The models `read-committed`, `read-atomic` and `causal-consistency` are decided by their axioms (Biswas and Enea, OOPSLA 2019).",
  bank: "Checks that transfers keep the total of all balances. If responses have revisions, each response must show the balances at its revision. With a client that you write, the store must also refuse each overdraft.",
  "long-fork":
    "Of any two reads of a group of keys, one must include all that the other saw. Parallel snapshot isolation allows a fork, and snapshot isolation does not (Sovran et al., SOSP 2011).",
  durability:
    "Checks that every acknowledged write is still there after the faults. If the workload requires fresh reads, a write that the final reads lack is a violation at once. If reads may lag, the write gets [time to converge](#convergence). If the consistency model lets reads stay stale forever, a missing write alone is no violation, and the output says what was not checked. The verdict is unknown if no final read of some key succeeds.",
  convergence:
    "Checks that the replicas end with the same data, wherever reads may lag. After the last fault, Faultline reads every key on every node until all nodes agree and have every acknowledged write. The run is invalid if they do not, and no node has shown a new value for `settleMs`, which is 30 s by default. To find a divergence that comes after the first agreement, set `workloadOptions.settleMs`: the nodes must then agree for that long. Maelstrom's workloads read only once, after 10 s.",
  "large-values":
    "Reports a `corrupt value` if any byte of a [padded value](workloads.md#large-values-and-initial-data) was wrong or missing.",
  "initial-data":
    "Reads the [initial data](workloads.md#large-values-and-initial-data) from every node at the end of a run. It reports `lost initial data` for a missing key, and a `corrupt value` for a changed key.",
  g2: "Two clients each insert a row unless the other client's row exists. At most one of the inserts may succeed (Adya, Liskov and O'Neil, ICDE 2000).",
  isolation:
    "Two clients run a fixed schedule for each anomaly of Berenson et al. (SIGMOD 1995), as in Kleppmann's Hermitage. The verdict is unknown unless each anomaly has either occurred or been prevented. A statement that is slower than `blockedMs` looks blocked, so run several rounds.",
  sequential:
    "Clients write the parts of a key in order and read them in reverse, so a read that sees a later part must see the earlier parts. This follows Jepsen's test of CockroachDB.",
  monotonic:
    "Checks that a value never decreases as its revision grows, as in Jepsen's test of FaunaDB. Even a stale read must return the value that the key had at the revision in the response.",
  "causal-reverse":
    "If the add of element A was acknowledged before the add of element B began, every read that shows B must also show A.",
  "session-guarantees": "Checks the four session guarantees of Terry et al. (PDIS 1994) for each client.",
  causal: "A client that has seen a write must see its causes (WriteCORead of Bouajjani et al., POPL 2017).",
  set: "An element that was acknowledged or read must stay in the set until it is deleted, as in Jepsen's `set-full`. In a linearizable set, one order of all operations must also explain every read.",
  counter:
    "A read must include the adds that were acknowledged before it began, and no add that failed. Under `eventual`, a read before the final reads need only be a sum of adds. For Maelstrom's counters and `--model pn-counter`, only the final reads are checked.",
  "unique-ids": "Checks that no id is returned twice.",
  "total-queue":
    "Checks that the elements which enter a queue also come out. A lost element is reported only after a *drain*, which is an operation that empties the queue. Each dequeue with an unknown outcome excuses one missing element, and such a drain excuses all.",
  queue:
    "Checks the order of distinct elements (Henzinger, Sezgin and Vafeiadis, CONCUR 2013). A dequeue must also not return `null` while an acknowledged element waits, which is not checked with `fifo: false`.",
  redelivery:
    "Checks a queue that delivers at least once: an element must stay in the queue until a consumer acknowledges it. The order of deliveries is not checked.",
  "whole-log":
    "A consumer that reads a log from its beginning must get every acknowledged message, once [the time to converge](#convergence) is over. While no fault is near, a poll must not lag by more than `settleMs`.",
  kafka:
    "As in Jepsen's `kafka`, every key is a log of distinct messages, whose offsets may have gaps. The verdict is valid only if every acknowledged message was polled. A client that subscribes may miss or repeat messages, and isolation between transactions is not checked.",
  lock: "No two clients may hold the lock at once, and fencing tokens must grow. A client holds the lock from the end of its acquire to the start of its release, or until its lease may have expired. Without faults, a free lock must be granted within 10 s, or within 30 s plus three times the lease if it has one. A lock without a lease may stay taken after an unknown outcome, and the verdict then says what was not checked.",
  "mutual-exclusion": `Checks a lock on an etcd lease, and the writes under that lock. Once the holder's lease could have expired, a second client may get the lock. ${EXPIRES}`,
  election: `Observations of the leader must not contradict each other. A term is the create revision of the leader's key. ${EXPIRES}`,
  lease:
    "A lease must last for its TTL, be gone `expirySlackMs` later, and delete all its keys at one revision. After an election, and after a fault that may have stopped the leader, the lease's time starts again with twice its TTL. The verdict gives the longest *overstay*, which is how long a client still found a lease after its TTL. The clients of `lock` and `election` abandon a lease only after an error, so test expiry with the workload `lease` or `registry`.",
  registry: `Each list and each event shows that an entry was present or absent at one revision. These observations must agree with each other and with the leases. ${EXPIRES}`,
  config:
    "A configuration consists of several keys. Its versions must form one chain, and no read may be stale or mix two versions.",
  jobs: "Compares the submitted jobs with their recorded [effects](../guides/effects.md). The verdict is unknown if no recorded request contains the id of a job.",
  outbox:
    "Works as [jobs](#jobs) does, for committed rows and their messages. Only this checker reports `effect without commit` and `lost row`.",
  "one-leader":
    "Checks that the terms of two leaders never overlap, and that some leader has an effect within `withinMs` while there is no fault. A leader sends `{ term, after }` to the [effects service](../guides/effects.md) in a loop.",
  revisions:
    "Compares the revisions of etcd's responses and keys with each other and with real time. Writes of unknown outcome must explain all revisions that no acknowledged write made.",
  etcd: "Replays the acknowledged changes in the order of their revisions, and compares every response with the state at its revision. A valid history is linearizable, except for serializable reads, which must show one past state. The store must begin empty, and the history must hold every change.",
  refusals:
    "If etcd's API refuses a guarded write, the reads of the same transaction must show a comparison that is false.",
  watch:
    "Compares each watch with the log of all changes, by etcd's watch guarantees. A *bookmark* is a progress notification. An open watch that lacks an acknowledged write must make progress within 30 s, unless a fault explains its silence. In the workloads `mirror`, `registry`, `election` and `config`, only that progress is checked.",
  api: "Runs the history through a model of etcd's whole API. A response is an anomaly only if no choice among the writes of unknown outcome explains it. If several errors apply to a request, any of them is accepted.",
  authorization: "Compares a request with every set of permissions that may have been in force while it ran.",
  replica: "Checks that all nodes have the same hash of their store at the same revision.",
  snapshot: "Checks that a backup restores exactly what was saved.",
  "catch-up":
    "A lagging node must catch up without new traffic. Only time under one leader and without faults counts towards `catchUpMs`.",
  "wake-up":
    "Checks that a client which waits for a watch event or a lock is woken. For locks, two waiters in a row must be missed, since a correct node may miss one request that it receives in a snapshot.",
  lapse:
    "Checks that the server closes streams without a leader, expires authentication tokens and compacts old revisions in time. If the machine was short of CPU, an anomaly only makes the verdict unknown.",
  "ordered-sequential":
    "Checks ZooKeeper's consistency by its zxids: writes are linearizable, and a client's reads never go back in time.",
  "znode-watch": "Checks that a one-shot watch of ZooKeeper fires once for a change, and only then.",
  "session-expiry":
    "A ZooKeeper session must last for at least 90% of its timeout. Without faults, a session whose client has gone must expire within 30 s plus three times its timeout.",
  echo: "Checks that each response repeats its request.",
  broadcast: "Works as [set](#set) does, except that reads may lag and may list a message twice.",
  offsets: "Checks consumers that keep their own offsets.",
  "success-rate":
    "Checks the share of operations that succeed, which Maelstrom calls availability. An operation does not count if its node was killed or paused.",
  logs: "Searches the logs of real nodes for the system's pattern `logs.fatal`.",
  "final-state":
    "Checks that nodes which have applied the same log entries hold the same data, if the system has [`admin.state`](../guides/admin.md). The anomaly names the first part that differs, as in `replicas differ in keys`. The verdict is unknown if a node stays behind the others.",
  "new-replica":
    "Checks that, once the faults are over, each replica of a service returns the same results as a replica that has just started. The anomaly is `stale replica`.",
  "settled-keys":
    "Checks that a store ends with as many keys of each family as in a run without faults. The anomalies are `missing key` and `leftover key`.",
  "raft-invariants":
    "Compares the [journals](../guides/journals.md) in which nodes record each step of Raft, and stops at the first violation. In the simulator, the checker also reads from the disk itself what is durable.",
  "progress-invariants":
    "Checks that the Raft KV makes progress even when clients send nothing. A step that needs other nodes is timed only while no fault is active, so little is checked under packet loss. Real nodes check only the rules that count their own ticks.",
  "ground-truth":
    "Compares the outcomes that simulated clients got with the committed log. Runs with `network.codec` are not checked.",
};

const QUEUE = "`dequeue` returns `null` if the queue is empty.";
const FINAL_READS = "The clients must make final reads after all faults have ended.";
const LEASES = "Clocks may be off by half a second";

/** The arguments and results that a model expects. */
export const MODELS: Notes = {
  "cas-register": "The argument of `cas` is `[from, to]`.",
  "versioned-register":
    "The version is `null` in an invocation: `[null, 5]` writes 5, `[null, [5, 6]]` changes 5 to 6, and `[null, null]` reads.",
  mutex:
    'The result `false` is a refusal. A value may give a name, a token or both, as in `["a", 8]` or `{"lock": "a", "token": 8}`. `--model mutex` ignores tokens, and `--keys none` ignores names.',
  set: "A stale read is a violation, so use `g-set` for an eventually consistent set.",
  "g-set": FINAL_READS,
  counter: "`--init` is a number. A stale read is a violation, so use `pn-counter` if reads may lag.",
  "pn-counter": FINAL_READS,
  "total-queue": `${QUEUE} \`--init\` is a list.`,
  queue: `${QUEUE} Lost elements are found by \`total-queue\`.`,
  stack: "`pop` returns `null` if the stack is empty.",
  "multi-register": "`--init` is a map from register to value.",
  "list-append":
    'A value is a list of steps such as `["append", key, element]` and `["r", key, null]`. In the completion, what was read replaces `null`.',
  "rw-register":
    'A step is `["w", key, value]`, `["r", key, null]`, or `["range", [from, to], null]`, which returns `[[key, value], …]` without the key `to`. A version may follow a value, as in `["w", key, value, version]`.',
  etcd: "The source file `checkers/etcd/signature.ts` defines the values. A field that you leave out is not checked. `--init` is the revision of the empty store, 1 by default. Record a lease's expiry as a `revoke` of unknown outcome.",
  bank: "A transfer has `from`, `to` and `amount`. A read returns a map, a list of balances, or a list of `[account, balance]` pairs. `--init` is the sum or a map of the balances; by default, the most frequent sum counts as correct.",
  sequential: "A write names a key, and a read returns `[key, parts]`, with `null` for each missing part.",
  kafka:
    'A value is a list of steps. `["send", key, message]` completes as `["send", key, [offset, message]]`, and `["poll"]` as `["poll", {key: [[offset, message], …]}]`. The messages of a key must differ.',
  election: `${LEASES}.`,
  lock: `${LEASES}.`,
  lease: `${LEASES}, and a lease may expire ten seconds late.`,
  registry: `${LEASES}, and a lease may expire ten seconds late.`,
  watch: "See [Watches](#watches).",
  "watch-log":
    "`write` puts distinct values into one key, and `watch` and `final-watch` return `{revision, log}`.",
};
