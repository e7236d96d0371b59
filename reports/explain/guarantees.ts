/** What each guarantee requires, in one sentence. */

const SERIALIZABLE = "Transactions appear to run one at a time, in some order.";
const SNAPSHOT = "A transaction reads one snapshot, and no two concurrent ones write the same key.";

/** By the whole name of a guarantee, or by its family: "watch" is that of "watch: ordered". */
const GUARANTEES: { readonly [name: string]: string } = {
  linearizability:
    "Every operation appears to take effect at one instant between its invocation and its completion.",
  "linearizability of writes": "A write that is invoked after another has completed gets a greater revision.",
  "API conformance": "Every request is served or refused as etcd's documentation says.",
  "revision order":
    "Each change raises the revision by one, and no linearizable response has a smaller revision than an earlier one.",
  "one write per revision": "No two writes have the same revision.",
  "reads at a revision": "A response shows the state of exactly the revision that it names.",
  "transaction guards": "A transaction's comparisons are evaluated atomically with its changes.",
  "answers fit requests": "A response has the keys, the order and the limit that its request specifies.",
  "mutual exclusion": "At most one client holds the lock at any time.",
  "fencing tokens grow": "Each new holder of the lock gets a greater token.",
  "guarded writes need the lock": "A write with an outdated fencing token is rejected.",
  "guarded writes are not lost": "Every write under the lock sees the one before it.",
  "guarded writes happen once": "A write under the lock takes effect at most once.",
  "watch: reliable": "A watch delivers every change in its range, without gaps.",
  "watch: resumable": "A watch from a past revision delivers every change since, or a compaction error.",
  "watch: bookmarkable": "A progress notification comes after all events up to its revision.",
  "watch: progress": "An open watch keeps delivering the writes that are acknowledged.",
  "watch: atomic": "The events of one revision arrive together.",
  watch: "A watch delivers exactly the requested changes, in order, each once.",
  lease: "A lease lives for its TTL after its last renewal, ends once, and takes its keys with it.",
  "leases of keys": "A key is attached to the lease that it was put with, and only while that exists.",
  bank: "Transfers are atomic and never overdraw, and every read of all accounts is a snapshot with the same total.",
  set: "The set holds every acknowledged element once, and nothing that was not added.",
  "each write takes effect once": "A write takes effect at most once.",
  election:
    "At most one client leads at a time. Its term is the create revision of its key, not a Raft term.",
  registry: "An entry exists exactly while its lease lives, for all clients alike.",
  authorization: "A user can do what its roles permit, and nothing else.",
  "atomic transactions": "A transaction takes effect as a whole or not at all.",
  compaction: "A compaction discards the versions that were overwritten before its revision, and no others.",
  "outcomes are true":
    "An acknowledged write is applied once as it was sent, a failed one never, an indefinite one at most once.",
  "read-uncommitted": "The writes of transactions have one order across all keys.",
  "read-committed": "A transaction sees only the final writes of committed transactions.",
  "monotonic-atomic-view": "Once a transaction has seen a write of another, it sees all writes of that one.",
  "read-atomic": "A transaction sees all writes of another, or none.",
  "cursor-stability": "No transaction changes a row between another's read and write of it.",
  "consistent-view": "A transaction sees all or nothing of each transaction that it depends on.",
  "repeatable-read": "Transactions appear to run one at a time, except for phantoms.",
  "serial equivalence":
    "Results and effects are those of the same operations, run one at a time without faults.",
  "end state":
    "Once the faults are over, each replica reads as a new one does, and the store has its usual keys.",
  serializable: SERIALIZABLE,
  "snapshot-isolation": SNAPSHOT,
  "strict serializability": "Transactions appear to run one at a time, in an order that respects real time.",
  serializability: SERIALIZABLE,
  "snapshot isolation": SNAPSHOT,
  "sequential consistency":
    "All clients see one order of operations, which respects the order of each process.",
  "causal consistency": "A client that sees a write also sees all that it depends on.",
  "read your writes": "A session sees its own writes.",
  "monotonic reads": "A session reads nothing older than it has read before.",
  "monotonic writes": "The writes of a session take effect in order.",
  "writes follow reads": "A session's write is ordered after the writes that it has read.",
  monotonic: "The value grows with each acknowledged increment, and no later revision shows less.",
  "versions of keys": "A key's version is 1 when it is created, and grows by one with each change.",
  "versions are what they were": "A version of a key has one value.",
  counter: "A read counts every add that was acknowledged before it, and none that was never invoked.",
  "exactly-once delivery": "Every acknowledged write has one effect, and no write has two.",
  "at-least-once delivery": "Every acknowledged write has an effect.",
  "at-most-once delivery": "No write has two effects.",
  "effects match writes": "Only a committed write has an effect, and every acknowledged write is committed.",
  "one leader at a time": "A term of leadership ends before the next begins.",
  "unique ids": "No two requests get the same id.",
  "queue: what goes in comes out": "Each enqueued element is dequeued.",
  "queue: what goes in comes out until it is acknowledged":
    "Each enqueued element is delivered, and delivered again until a consumer acknowledges it.",
  "queue: a confirmed ack is final": "An element is not delivered after its ack was confirmed.",
  "queue: nothing from nowhere": "Only an element that was enqueued is dequeued.",
  "queue: a failed enqueue has no effect": "An element whose enqueue has failed is never dequeued.",
  "queue: first in, first out": "Elements are dequeued in the order in which they were enqueued.",
  queue: "Each enqueued element is dequeued once, and nothing else is.",
  log: "Each acknowledged message has its own offset, and consumers get all messages in order.",
  echo: "A node returns what it was sent.",
  replication: "A write on one node reaches the others.",
  "replicas are equal": "Nodes that have applied the same entries hold the same state.",
  "replicas are equal at equal revision": "Nodes at the same revision hold the same data.",
  "what is restored is what was backed up": "A restored store holds exactly what its backup held.",
  configuration:
    "Every client reads the newest version of the configuration as a whole, and no update is lost.",
  "Maelstrom's protocol":
    "A node replies to each request as its type demands, prints only messages, and keeps running.",
  "limit on messages": "Messages per operation stay within the plan's limit.",
  "limit on stable latency": "Messages reach all nodes within the plan's limit.",
  "no crash": "No request or fault makes a node end with an uncaught error.",
  availability: "Requests are served within the plan's limits.",
  "liveness: progress": "What is due happens in bounded time, unless a fault prevents it.",
  "liveness: no errors without a fault":
    "Before the first fault, every request is served or deliberately refused.",
  liveness: "A healed and connected quorum serves again in bounded time, and so does every healed node.",
  raft: "This is one of the invariants on which Raft's safety rests (Ongaro and Ousterhout, 2014).",
};

/** Of the first, if several are separated by commas. Undefined for a guarantee that is not listed. */
export function definitionOf(guarantee: string): string | undefined {
  const [family = ""] = guarantee.split(", ").flatMap((first) => first.split(":"));
  const name = [guarantee, family].find((each) => Object.hasOwn(GUARANTEES, each));
  return name === undefined ? undefined : GUARANTEES[name];
}
