/** Which requests of etcd's API the operations of a workload stand for. */
import type { Operation } from "../../../core/history/history.ts";
import type { Plan } from "../../../core/plan.ts";

/** By workload and function, where the name does not say which requests it stands for. */
const FUNCTIONS: { readonly [name: string]: string } = {
  "register write": "A write is a put.",
  "register cas": "A cas [old, new] is a txn that puts the new value if the key has the old one.",
  "register stale-read": "A stale-read is a serializable range: it may show an old state, but no wrong one.",
  "rights setup":
    "The setup adds the user root, and switches authentication on; the last is shown as its entry.",
  "rights enrol":
    "An enrol is three requests, which add a user, add a role without rights, and give it to the user; the last is shown as its entry.",
  "rights grant": 'A grant gives a right to the keys from "from" up to, and without, "to".',
  "rights suspend": "A suspend takes its role from a user, and with that all rights.",
  "rights act":
    'An act is a request in the name of a user, for the numbered keys from "from" up to, and without, "to"; its access is the right that it takes: to read, to write, or both.',
  "snapshot backup":
    "A backup reads all keys page by page: ranges with a limit, all after the first at the revision of the first.",
  "replica txn": 'A txn here puts its key, and then reads it at the revision that "at" names.',
  "replica hash": "A hash asks one node for the hash of its own store at a revision.",
  "registry register":
    "To register is to be granted a lease, and to put a key on it: the registry's entry for one instance of a service.",
  "registry deregister": "To deregister is to revoke that lease.",
  "lease grant": "A grant may give a lease more time than was asked for: there is a least ttl.",
  "lease inspect": "An inspect asks the leader, through the client's node, how long a lease has left.",
  "lease keepalive":
    "A follower passes a keepalive on to the leader; a ttl of 0 says that there is no such lease. What a client is promised counts from when it asked.",
  "watch watch":
    "One watch operation may open several watches over one connection. A range of keys does not include its end. A bookmark is a progress notification.",
  "lease read":
    'A read lists all keys, each with its lease; it is "settled" if it comes after a time without faults.',
  "lock acquire":
    'An acquire is granted a lease, keeps it alive, and asks for the lock with it. Its place in the queue is a key on that lease; its token (fence) is the revision that created the key, or 0 if the client did not find the key afterwards, by the read with which an acquire ends; "renewed" counts nanoseconds from its call to the last renewal. Of what is left of a lease, a margin for clocks (clockSlackMs, by default 0.5 s) is taken off.',
  "election campaign":
    "A campaign creates a key and waits until that is the oldest. The term of such an election among clients is the revision that created the key: it has nothing to do with raft's.",
  "election proclaim": "A proclaim changes the value of the winner's key.",
  "election observe":
    "An observe asks for the candidates' keys, sorted by their creation, and takes the first.",
  "append txn":
    "A txn here reads lists (r), reads ranges of them, and appends to them, all in one txn of the store (if it appends, after a first request that fetches those lists); in its answer, the last number of a step is a revision.",
  "bank transfer":
    "A transfer reads two accounts, and then writes both: it has failed for good if the read has.",
};

/** Of the `operations` that a report shows. */
export function tellRequests({ workload }: Plan, operations: readonly Operation[]): string[] {
  if (operations.length === 0) return [];
  const functions = new Set(operations.flatMap(({ f }) => FUNCTIONS[`${workload} ${f}`] ?? []));
  return [
    [
      "A process is a client, and speaks to one node only. The times of operations are the client's: an answer had left its node a little earlier.",
      ...functions,
    ].join(" "),
  ];
}

/** What a workload requests outside its history. */
export function tellPreparations({ workload }: Plan): string[] {
  return workload === "bank"
    ? [
        "The accounts are opened before the first operation, by one txn that puts them all on the condition that none exists.",
      ]
    : [];
}
