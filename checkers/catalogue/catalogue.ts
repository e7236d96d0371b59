/**
 * The checkers for a history of any origin, by the name of their model. Functions and values are those that Jepsen's
 * workloads use; a result may also be wrapped as our own workloads do, `{ value, revision }`.
 */

import type { Checker, Verdict } from "../../core/checker.ts";
import { canonical } from "../../core/history/canonical.ts";
import type { History } from "../../core/history/history.ts";
import { isObject } from "../../core/history/json.ts";
import type { Json } from "../../core/history/op.ts";
import { checkAll, compose, worst } from "../../core/result/compose.ts";
import { counterChecker } from "../collections/counter.ts";
import { withEmptyMoments, withUncheckedEmpties } from "../collections/empty-dequeues.ts";
import { kafka, POLL_LAG } from "../collections/kafka.ts";
import { queue } from "../collections/queue.ts";
import { type SetSignature, setChecker } from "../collections/set.ts";
import { totalQueue } from "../collections/total-queue.ts";
import { uniqueIds } from "../collections/unique-ids.ts";
import { configChecker } from "../coordination/config.ts";
import { electionChecker } from "../coordination/election.ts";
import { EXPIRY_SLACK } from "../coordination/expiry.ts";
import { leaseChecker } from "../coordination/lease.ts";
import { mutualExclusionChecker } from "../coordination/mutual-exclusion.ts";
import { registryChecker } from "../coordination/registry.ts";
import { etcdChecker } from "../etcd/checker.ts";
import { replicaChecker } from "../etcd/replica.ts";
import type { EtcdSignature } from "../etcd/signature.ts";
import { snapshotChecker } from "../etcd/snapshot.ts";
import { translated as asWatched, recordedWatches } from "../etcd/watches.ts";
import { asCalled, linearizable } from "../linearizable/checker.ts";
import { kv } from "../models/kv.ts";
import { multiRegister } from "../models/multi-register.ts";
import { ownedMutex, reentrantMutex } from "../models/mutex.ts";
import { fifoQueue, stack, unorderedQueue } from "../models/queue.ts";
import { set } from "../models/set.ts";
import { versionedRegister } from "../models/versioned-register.ts";
import { omitting } from "../omitting.ts";
import { causalReverse } from "../ordering/causal-reverse.ts";
import { monotonic } from "../ordering/monotonic.ts";
import { sequential } from "../ordering/sequential.ts";
import {
  type BankCheckerOptions,
  type BankSignature,
  balancesIn,
  bankChecker,
} from "../transactions/bank.ts";
import { listAppendChecker, rwRegisterChecker } from "../transactions/checker.ts";
import { levels } from "../transactions/commit-order.ts";
import { g2 } from "../transactions/g2.ts";
import { longFork } from "../transactions/long-fork.ts";
import { weakIsolationChecker } from "../transactions/weak-isolation.ts";
import { watchChecker, watchCheckerFor, withShortWatches } from "../watch/checker.ts";
import type { WatchSignature } from "../watch/signature.ts";
import * as calls from "./calls.ts";
import {
  asTransactions,
  commonest,
  readsCollections,
  readsWholeKeys,
  renamed,
  translated,
  withKeysOfParts,
  withNamedBalances,
} from "./dialects.ts";
import { echo } from "./echo.ts";
import { registersFrom, startingWith } from "./initial.ts";
import { fencedChecker, mutexChecker, ownedChecker } from "./locks.ts";
import {
  answersAsText,
  asCanonical,
  asSet,
  linearizableCounter,
  perKey,
  readingNil,
  registerChecker,
  rewriting,
  textCall,
  transactionCall,
  untyped,
  versionedCall,
} from "./translations.ts";
import { watchLog } from "./watch-log.ts";

/** How to interpret what a history's notation leaves open. */
export interface Conventions {
  /** If true, a successful read of null has an unknown result. Otherwise it found nothing. */
  readonly nilIsUnknown: boolean;
  /** The initial value of each object. */
  readonly init: Json;
  /** The consistency models of transactions, separated by commas; strict-serializable if not given. */
  readonly consistency?: string;
  /** True if the user has named the model. A part of a lock's values that the model does not read is then only listed. */
  readonly isNamed?: boolean;
  /** True if the values of a lock's operations do not name locks, so that the history has one lock for each key. */
  readonly isOneObject?: boolean;
}

/** A model as `faultline check` offers it: the calls that it accepts, and its checker. */
export interface Specification {
  readonly name: string;
  /** One sentence for `faultline list models`. */
  readonly summary: string;
  /** The functions of clients that it knows, with their arguments and results. */
  readonly calls: calls.Calls;
  /** The shape of `Conventions.init`; missing if objects can only start empty. */
  readonly init?: string;
  /** The other conventions that its checker uses. */
  readonly heeds?: readonly ("nilIsUnknown" | "consistency")[];
  /** The name of the corresponding model for an eventually consistent system. */
  readonly converging?: string;
  /**
   * Converts a history that records the operations in another way to the form of `calls`, and returns any other
   * unchanged.
   */
  dialect?(history: History): History;
  /** Returns whether a history with such calls seems to be meant for this specification. */
  fits?(history: History): boolean;
  checker(conventions: Conventions): Checker;
}

/** The clock slack that the workloads of such histories assume by default. */
const CLOCK_SLACK = 500_000_000;

/** What the weak levels are called in words. */
const LEVELS = {
  "read-committed": "read committed, without an order of versions",
  "read-atomic": "read atomic isolation",
  causal: "causal consistency",
};

const NIL = ["nilIsUnknown"] as const;
const SCALAR = "number | string | boolean";
const ELEMENTS = "(number | string)[]";

/** What the models of sets with add and read have in common. */
function setModel(checker: Checker<SetSignature>): Pick<Specification, "init" | "heeds" | "checker"> {
  return {
    init: ELEMENTS,
    heeds: NIL,
    checker: ({ init, nilIsUnknown }) =>
      startingWith("add", listOf(init), readingNil(nilIsUnknown ? undefined : [], perKey(checker))),
  };
}

function counterModel(checker: Checker): Pick<Specification, "calls" | "init" | "heeds" | "checker"> {
  return {
    calls: calls.counter,
    init: "number",
    heeds: NIL,
    checker: ({ init, nilIsUnknown }) =>
      startingWith("add", init ? [init] : [], readingNil(nilIsUnknown ? undefined : 0, checker)),
  };
}

const registerModel: Pick<Specification, "init" | "heeds" | "fits" | "checker"> = {
  init: "any",
  heeds: NIL,
  fits: (history) => isWritten(history) && !readsCollections(history),
  checker: ({ init, nilIsUnknown }) => registerChecker(init, nilIsUnknown),
};

const importedWatches = untyped<WatchSignature>({
  name: watchChecker.name,
  check: (history, budget) =>
    withShortWatches(watchCheckerFor({ client: "foreign" }).check(history, budget), history),
});

const broadcastModel = setModel(setChecker({ linearizable: false }));

const fifoModel = omitting(withEmptyMoments(queue), {
  what: "lost, duplicated and unexpected elements",
  why: "the model queue checks the order and the empty dequeues",
  remedy: "--model total-queue",
});

function transactionModel(make: typeof listAppendChecker): (conventions: Conventions) => Checker {
  return ({ consistency = "strict-serializable" }) => {
    const [first, ...more] = consistency.split(",").map((model) => perKey(make({ model }))) as [Checker];
    if (more.length === 0) return first;
    return {
      name: first.name,
      check(history, budget) {
        const verdicts = checkAll([first, ...more], history, budget);
        const validity = worst(verdicts.map((verdict) => verdict.validity));
        return verdicts.find((verdict) => verdict.validity === validity) as Verdict;
      },
    };
  };
}

function bankModel(overdrafts: boolean): Omit<Specification, "name" | "summary"> {
  return {
    calls: calls.bank,
    dialect: withNamedBalances,
    init: "{[account]: number} | number",
    heeds: NIL,
    checker: ({ init, nilIsUnknown }) =>
      readingNil(
        nilIsUnknown ? undefined : {},
        perKey<BankSignature>({
          name: "bank",
          check: (history, budget) =>
            bankChecker({ ...initialBank(history, init), overdrafts }).check(history, budget),
        }),
      ),
  };
}

const entries: readonly Specification[] = [
  {
    name: "long-fork",
    summary: "transactions that write keys once, or read groups of them, and see the writes in one order",
    calls: calls.longFork,
    // Reads of empty lists are those of any collection.
    fits: ({ client }) => client.some(({ output, input }) => [input, output].some(hasItems)),
    checker: () => untyped(longFork),
  },
  {
    name: "versioned-register",
    summary: "linearizable: a value with read, write and cas, all of which return [version, value]",
    calls: calls.versionedRegister,
    init: "any",
    heeds: NIL,
    fits: isWritten,
    checker: ({ init, nilIsUnknown }) =>
      linearizable(versionedRegister(canonical(init), nilIsUnknown), versionedCall),
  },
  {
    name: "register",
    summary: "linearizable: a value with read and write",
    calls: calls.register,
    ...registerModel,
  },
  {
    name: "cas-register",
    summary: "linearizable: a value with read, write and compare-and-set [from, to]",
    calls: calls.casRegister,
    ...registerModel,
  },
  {
    name: "causal-register",
    summary:
      "linearizable: a value that begins as 0, with read-init, read and write, as in Jepsen's causal test",
    calls: calls.causalRegister,
    fits: calling("read-init"),
    checker: () =>
      rewriting(registerChecker(0, true), (history) =>
        renamed(history, (f) => (f === "read-init" ? "read" : f)),
      ),
  },
  {
    name: "mutex",
    summary: "linearizable: locks with acquire and release, whose values may give a name and a fencing token",
    calls: calls.lock,
    checker: mutexChecker,
  },
  {
    name: "set",
    summary: "a set with add and read, of which nothing acknowledged may be lost",
    calls: calls.set,
    fits: (history) => isWritten(history) && !addsAmounts(history),
    converging: "g-set",
    ...setModel(setChecker({ linearizable: true })),
  },
  {
    name: "g-set",
    summary: "a grow-only set whose reads may lag: only the final reads must be complete",
    calls: calls.set,
    fits: () => false,
    ...setModel(setChecker({ linearizable: false })),
  },
  {
    name: "broadcast",
    summary: "every acknowledged message is eventually in the reads of all nodes",
    calls: calls.broadcast,
    ...broadcastModel,
    checker: (conventions) => asSet(broadcastModel.checker(conventions)),
  },
  {
    name: "causal-reverse",
    summary: "a set whose reads never show an element without one that was added before it",
    calls: calls.set,
    dialect: (history) => renamed(history, (f) => (f === "write" ? "add" : f)),
    fits: calling("write"),
    ...setModel(causalReverse),
  },
  {
    name: "counter",
    summary: "a counter with add and read, whose reads include all acknowledged adds, and no failed one",
    converging: "pn-counter",
    ...counterModel(perKey(counterChecker({ linearizable: true }))),
  },
  {
    name: "pn-counter",
    summary: "an eventually consistent counter: only the final reads must be exact",
    fits: () => false,
    ...counterModel(perKey(counterChecker({ linearizable: false }))),
  },
  {
    name: "unique-ids",
    summary: "IDs from generate, no two equal",
    calls: calls.identifiers,
    checker: () => answersAsText(perKey(uniqueIds)),
  },
  {
    name: "total-queue",
    summary: "a queue of which everything enqueued is dequeued or drained, once, in any order",
    calls: calls.drainedQueue,
    init: ELEMENTS,
    checker: ({ init }) =>
      startingWith(
        "enqueue",
        listOf(init),
        perKey(
          withUncheckedEmpties(totalQueue, {
            why: "the model total-queue allows them",
            remedy: "--model queue",
          }),
        ),
      ),
  },
  {
    name: "queue",
    summary: "a first-in, first-out queue",
    calls: calls.drainedQueue,
    init: ELEMENTS,
    checker: ({ init }) => startingWith("enqueue", listOf(init), perKey(fifoModel)),
  },
  {
    name: "owned-mutex",
    summary: "linearizable: a lock that only the process that acquired it can release",
    calls: calls.lock,
    checker: ownedChecker(ownedMutex),
  },
  {
    name: "reentrant-mutex",
    summary: "linearizable: a lock that its holder can acquire twice, and must release as often",
    calls: calls.lock,
    checker: ownedChecker(reentrantMutex()),
  },
  {
    name: "fenced-mutex",
    summary: "linearizable: an owned-mutex with fencing tokens that grow",
    calls: calls.fencedLock,
    checker: fencedChecker,
  },
  {
    name: "multi-register",
    summary: "linearizable: registers read and written together, as transactions of [f, register, value]",
    calls: calls.registers,
    dialect: asTransactions,
    init: "{[register]: any}",
    heeds: NIL,
    // Knossos spells out its steps. Transactions with the steps r and w are made to test isolation.
    fits: (history) =>
      ["read", "write"].some((f) => transactsWith(history, f)) && !transactsWith(history, "append"),
    checker: ({ nilIsUnknown, init }) =>
      linearizable(
        multiRegister(isObject(init) ? (canonical(init) as typeof init) : {}),
        transactionCall(nilIsUnknown),
      ),
  },
  {
    name: "list-append",
    summary: "transactions that append to lists and read them, checked for strict serializability",
    calls: calls.transactions,
    dialect: asTransactions,
    heeds: ["consistency"],
    fits: (history) => transactsWith(history, "append"),
    checker: transactionModel(listAppendChecker),
  },
  {
    name: "rw-register",
    summary: "transactions that read and write registers, checked for strict serializability",
    calls: calls.transactions,
    dialect: asTransactions,
    init: SCALAR,
    heeds: ["consistency"],
    fits: (history) => transactsWith(history, "w") && history.columns.untimed === undefined,
    checker: (conventions) =>
      registersFrom(conventions.init, transactionModel(rwRegisterChecker)(conventions)),
  },
  ...levels.map((level) => ({
    name: level === "causal" ? "causal-consistency" : level,
    summary: `transactions on registers, checked for ${LEVELS[level]}`,
    calls: calls.transactions,
    dialect: asTransactions,
    // A weak level has to be named, except for formats without real time, where nothing stronger can be checked.
    fits: ({ columns }: History) => level === "causal" && columns.untimed === true,
    init: SCALAR,
    checker: ({ init }: Conventions) => registersFrom(init, perKey(weakIsolationChecker({ level }))),
  })),
  {
    name: "kv",
    summary: "linearizable: a string per key, with get, put and append; a missing one is empty",
    calls: calls.texts,
    init: "string",
    heeds: NIL,
    checker: ({ init, nilIsUnknown }) =>
      startingWith("put", init ? [init] : [], linearizable(kv, nilIsUnknown ? textCall : asCalled)),
  },
  {
    name: "etcd",
    summary:
      "all keys of a store with etcd's revisions, transactions, ranges, deletes, leases and compaction, replayed",
    calls: calls.etcd,
    init: "number",
    fits: calling("range", "grant", "revoke"),
    checker: ({ init }) => {
      const first = typeof init === "number" ? init : 1;
      const replay = etcdChecker(first);
      const both = compose("etcd", [replay, recordedWatches(first)]);
      return untyped<EtcdSignature>({
        name: "etcd",
        check: (history, budget) =>
          history.columns.functions.includes("watch")
            ? withShortWatches(both.check(history, budget), asWatched(history))
            : replay.check(history, budget),
      });
    },
  },
  {
    name: "fifo-queue",
    summary: "linearizable: a queue, whose values are dequeued in the order they were enqueued in",
    calls: calls.queue,
    init: "any[]",
    checker: ({ init }) => startingWith("enqueue", listOf(init), linearizable(fifoQueue, asCanonical)),
  },
  {
    name: "unordered-queue",
    summary: "linearizable: a bag, whose values are dequeued in any order",
    calls: calls.queue,
    init: "any[]",
    checker: ({ init }) => startingWith("enqueue", listOf(init), linearizable(unorderedQueue, asCanonical)),
  },
  {
    name: "stack",
    summary: "linearizable: a stack, where what was pushed last is popped first",
    calls: calls.stack,
    init: "any[]",
    checker: ({ init }) => startingWith("push", listOf(init), linearizable(stack, asCanonical)),
  },
  {
    name: "linearizable-set",
    summary: "linearizable: a set with add, remove, contains and read",
    calls: calls.changingSet,
    init: "any[]",
    heeds: NIL,
    checker: ({ init, nilIsUnknown }) =>
      startingWith(
        "add",
        listOf(init),
        readingNil(nilIsUnknown ? undefined : [], linearizable(set, asCanonical)),
      ),
  },
  {
    name: "linearizable-counter",
    summary: "linearizable: a number with add and read",
    ...counterModel(linearizableCounter),
  },
  {
    name: "bank",
    summary: "accounts whose sum no transfer changes, and whose balances are never negative",
    ...bankModel(false),
  },
  {
    name: "overdraft-bank",
    summary: "accounts whose sum no transfer changes; balances may be negative",
    ...bankModel(true),
  },
  {
    name: "g2",
    summary: "inserts of two rows for each key, of which only one may succeed",
    calls: calls.insertions,
    checker: () => untyped(g2),
  },
  {
    name: "monotonic",
    summary: "a value that only grows, with inc, read and read-at, all of which give [timestamp, value]",
    calls: calls.growingValue,
    fits: calling("inc"),
    checker: () =>
      untyped(
        omitting(monotonic({ linearizable: true }), {
          what: "values that no increments make",
          why: "the model monotonic does not know the initial value",
        }),
      ),
  },
  {
    name: "sequential",
    summary: "parts of a key, written in order and read from the last to the first",
    calls: calls.parts,
    dialect: withKeysOfParts,
    fits: readsWholeKeys,
    checker: () => untyped(sequential),
  },
  {
    name: "kafka",
    summary: "logs like Kafka's: messages are sent to keys, get offsets, and are polled in their order",
    calls: calls.kafka,
    fits: calling("send", "poll"),
    checker: () => untyped(omitting(kafka, POLL_LAG)),
  },
  {
    name: "election",
    summary: "elections that give one leader at a time, in terms that grow, and that all observe alike",
    calls: calls.election,
    fits: calling("campaign"),
    checker: () => withWatches(untyped(electionChecker({ clockSlack: CLOCK_SLACK }))),
  },
  {
    name: "lease",
    summary: "leases that last for their TTL and no longer, with all attached keys",
    calls: calls.lease,
    fits: calling("inspect"),
    checker: () => untyped(leaseChecker({ clockSlack: CLOCK_SLACK, expirySlack: EXPIRY_SLACK })),
  },
  {
    name: "lock",
    summary: "a lock on a lease, with fencing tokens that grow, and a counter changed under it",
    calls: calls.leasedLock,
    fits: calling("increment"),
    checker: () => untyped(mutualExclusionChecker({ clockSlack: CLOCK_SLACK })),
  },
  {
    name: "registry",
    summary:
      "entries of services that stay while their lease lives, go when it ends, and look the same to all",
    calls: calls.registry,
    fits: calling("register"),
    checker: () =>
      withWatches(untyped(registryChecker({ clockSlack: CLOCK_SLACK, expirySlack: EXPIRY_SLACK }))),
  },
  {
    name: "config",
    summary: "a configuration of several parts that is read whole, and whose versions form one chain",
    calls: calls.config,
    fits: calling("update"),
    checker: () => withWatches(untyped(configChecker)),
  },
  {
    name: "replica",
    summary: "nodes whose stores have the same hash at the same revision",
    calls: calls.replica,
    fits: calling("hash"),
    checker: () => untyped(replicaChecker),
  },
  {
    name: "snapshot",
    summary: "backups that restore exactly what was saved",
    calls: calls.snapshot,
    fits: calling("backup"),
    checker: () => untyped(snapshotChecker),
  },
  {
    name: "watch",
    summary:
      "watches that deliver every change once, in order and atomically, as the workload watch records them",
    calls: calls.watch,
    fits: calling("watch"),
    checker: () => importedWatches,
  },
  {
    name: "watch-log",
    summary: "watchers that each log all writes to a key, once and in one order, as in Jepsen's test of etcd",
    calls: calls.watchLog,
    fits: calling("watch", "final-watch"),
    checker: () => perKey(watchLog),
  },
  {
    name: "kv-register",
    summary: "linearizable: any value per key, with get, put, delete and compare-and-set [from, to]",
    calls: calls.keyedRegister,
    ...registerModel,
  },
  {
    name: "echo",
    summary: "responses that repeat their requests, as in Maelstrom's workload",
    calls: calls.echo,
    checker: () => echo,
  },
];

/**
 * The models of `faultline check`. Their checkers take any history that {@link mismatch} accepts.
 *
 * @example
 * const bank = specifications.find(({ name }) => name === "bank");
 */
export const specifications: readonly Specification[] = entries.map((entry) => ({
  ...entry,
  checker(conventions) {
    const checker = entry.checker(conventions);
    return { ...checker, check: (history, budget) => checker.check(translated(entry, history), budget) };
  },
}));

function listOf(init: Json): readonly Json[] {
  return Array.isArray(init) ? init : [];
}

function hasItems(value: Json | undefined): boolean {
  return Array.isArray(value) && value.length > 0;
}

function sumOf(balances: { readonly [account: string]: Json }): number {
  return Object.values(balances).reduce<number>((sum, balance) => sum + Number(balance), 0);
}

/**
 * `init` has the balances, or their sum; without it, the sum is that of most reads. An empty account may have no row,
 * so the accounts are those of the first read with that sum, and all that are ever empty or named by a transfer.
 */
function initialBank(history: History<BankSignature>, init: Json): BankCheckerOptions {
  const reads = history
    .byFunction("read")
    .flatMap((read) => (read.type === "ok" ? [balancesIn(read.output)] : []));
  const usual = (): number => commonest(reads.filter((read) => Object.keys(read).length > 0).map(sumOf)) ?? 0;
  const total = isObject(init) ? sumOf(init) : typeof init === "number" ? init : usual();
  const first = isObject(init) ? init : (reads.find((read) => sumOf(read) === total) ?? reads[0] ?? {});
  const accounts = Object.keys(first);
  const others = new Set(
    history.byFunction("transfer").flatMap(({ input }) => [`${input.from}`, `${input.to}`]),
  );
  for (const read of reads)
    for (const [name, balance] of Object.entries(read)) if (balance === 0) others.add(name);
  return {
    accounts,
    others: [...others].filter((name) => !accounts.includes(name)),
    total,
    ...(isObject(init) && { balances: init as { readonly [account: string]: number } }),
  };
}

/** Also checks the watches of a history that has any. */
function withWatches(checker: Checker): Checker {
  const both = compose(checker.name, [checker, importedWatches]);
  return {
    ...checker,
    check: (history, budget) => (calling("watch")(history) ? both : checker).check(history, budget),
  };
}

/** Tests whether a history calls one of these functions. A model's other functions are shared with more models. */
function calling(...functions: readonly string[]): (history: History) => boolean {
  return (history) => functions.some((f) => history.columns.functions.includes(f));
}

/**
 * Whether the history has a write. Reads alone do not identify a model, since they may return anything: balances,
 * lists.
 */
function isWritten(history: History): boolean {
  return history.columns.functions.some((f) => f !== "read");
}

/** Whether the adds are those of a counter: their numbers repeat, and no read has returned a list. */
function addsAmounts(history: History): boolean {
  if (readsCollections(history)) return false;
  const added = history.byFunction("add").map(({ key, input }) => ({ key, input }));
  return (
    added.every(({ input }) => typeof input === "number") &&
    2 * new Set(added.map((each) => JSON.stringify(each))).size <= added.length
  );
}

/** Whether some transaction has a micro-operation of that name. */
function transactsWith(history: History, f: string): boolean {
  for (const { input } of history.operations())
    if (Array.isArray(input) && input.some((op) => Array.isArray(op) && op[0] === f)) return true;
  return false;
}
