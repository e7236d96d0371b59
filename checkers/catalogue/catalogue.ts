/**
 * The checkers that judge a history of any origin, by the name of what they hold it against. Functions and values are
 * those that Jepsen's workloads use; an answer may also be wrapped as our own workloads do, `{ value, revision }`.
 */
import type { Checker } from "../../core/checker.ts";
import { compose } from "../../core/compose.ts";
import { TYPES } from "../../core/history/columns.ts";
import { History, type Operation } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { counterChecker } from "../collections/counter.ts";
import { kafka } from "../collections/kafka.ts";
import { queue } from "../collections/queue.ts";
import { type SetSignature, setChecker } from "../collections/set.ts";
import { totalQueue } from "../collections/total-queue.ts";
import { uniqueIds } from "../collections/unique-ids.ts";
import { configChecker } from "../coordination/config.ts";
import { electionChecker } from "../coordination/election.ts";
import { leaseChecker } from "../coordination/lease.ts";
import { mutualExclusionChecker } from "../coordination/mutual-exclusion.ts";
import { registryChecker } from "../coordination/registry.ts";
import { etcdChecker } from "../etcd/checker.ts";
import { replicaChecker } from "../etcd/replica.ts";
import type { EtcdSignature } from "../etcd/signature.ts";
import { snapshotChecker } from "../etcd/snapshot.ts";
import { recordedWatches } from "../etcd/watches.ts";
import { independent } from "../independent.ts";
import { asCalled, type Called, linearizable } from "../linearizable/checker.ts";
import { type CounterCall, counter as sum } from "../models/counter.ts";
import { type KvCall, kv } from "../models/kv.ts";
import { type MultiRegisterCall, multiRegister, type RegisterStep } from "../models/multi-register.ts";
import { fencedMutex, type MutexCall, mutex, ownedMutex, reentrantMutex } from "../models/mutex.ts";
import { fifoQueue, stack, unorderedQueue } from "../models/queue.ts";
import { type RegisterCall, register } from "../models/register.ts";
import { set } from "../models/set.ts";
import { type VersionTold, versionedRegister } from "../models/versioned-register.ts";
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
import { watchChecker } from "../watch/checker.ts";
import * as calls from "./calls.ts";

/** What the notation of a history does not tell. */
export interface Conventions {
  /** A read that was ok with null has an unknown result; else it found nothing. */
  readonly nilIsUnknown: boolean;
  /** What an object holds in the beginning. */
  readonly init: Json;
  /** The consistency model that transactions are promised; strict-serializable if not given. */
  readonly consistency?: string;
}

export interface Specification {
  readonly name: string;
  /** One sentence for `faultline list models`. */
  readonly summary: string;
  /** The functions of clients that it knows, and what they are given and answer. */
  readonly calls: calls.Calls;
  /** Whether a history that makes such calls looks as if it were meant for it. */
  fits?(history: History): boolean;
  checker(conventions: Conventions): Checker;
}

/** What the workloads that record such histories take for granted unless told otherwise. */
const CLOCK_SLACK = 500_000_000;
const EXPIRY_SLACK = 10_000_000_000;

/** What the weak levels are called in words. */
const LEVELS = {
  "read-committed": "read committed, without an order of versions",
  "read-atomic": "read atomic isolation",
  causal: "causal consistency",
};

export const specifications: readonly Specification[] = [
  {
    name: "long-fork",
    summary: "transactions that write keys once, or read groups of them, and see the writes in one order",
    calls: calls.longFork,
    checker: () => untyped(longFork),
  },
  {
    name: "versioned-register",
    summary: "linearizable: a value with read, write and cas, all of which answer [version, value]",
    calls: calls.versionedRegister,
    fits: isWritten,
    checker: ({ init }) => linearizable(versionedRegister(init), versionedCall),
  },
  {
    name: "register",
    summary: "linearizable: a value with read and write",
    calls: calls.register,
    fits: isWritten,
    checker: registerChecker,
  },
  {
    name: "cas-register",
    summary: "linearizable: a value with read, write and compare-and-set [from, to]",
    calls: calls.casRegister,
    fits: isWritten,
    checker: registerChecker,
  },
  {
    name: "mutex",
    summary: "linearizable: a lock with acquire and release",
    calls: calls.lock,
    checker: () => linearizable(mutex, mutexCall),
  },
  {
    name: "set",
    summary: "a set with add and read, of which nothing acknowledged may be lost",
    calls: calls.set,
    fits: isWritten,
    checker: () => answered(perKey(setChecker({ linearizable: true }))),
  },
  {
    name: "g-set",
    summary: "the same, whose reads may lag behind",
    calls: calls.set,
    fits: () => false,
    checker: () => answered(perKey(setChecker({ linearizable: false }))),
  },
  {
    name: "broadcast",
    summary: "messages of which each must be in all reads in the end, whoever it was given to",
    calls: calls.broadcast,
    checker: () => answered(perKey(asSet(setChecker({ linearizable: false })))),
  },
  {
    name: "causal-reverse",
    summary: "a set whose reads never show an element without one that was added before it",
    calls: calls.set,
    fits: () => false,
    checker: () => answered(perKey(causalReverse)),
  },
  {
    name: "counter",
    summary: "a counter with add and read, whose reads lie between what they must and may contain",
    calls: calls.counter,
    checker: () => answered(perKey(counterChecker({ linearizable: true }))),
  },
  {
    name: "pn-counter",
    summary: "a counter whose reads may lag behind, but for the last ones, when nobody adds any more",
    calls: calls.counter,
    fits: () => false,
    checker: () => answered(perKey(counterChecker({ linearizable: false }))),
  },
  {
    name: "unique-ids",
    summary: "identifiers that generate gives out, none of them twice",
    calls: calls.identifiers,
    checker: () => perKey(uniqueIds),
  },
  {
    name: "total-queue",
    summary: "a queue of which everything enqueued is dequeued or drained, once, in any order",
    calls: calls.drainedQueue,
    checker: () => perKey(totalQueue),
  },
  {
    name: "queue",
    summary: "a queue that gives first what came in first",
    calls: calls.drainedQueue,
    checker: () => perKey(queue),
  },
  {
    name: "owned-mutex",
    summary: "linearizable: a lock that only the process that acquired it can release",
    calls: calls.lock,
    checker: () => linearizable(ownedMutex, ownerCall),
  },
  {
    name: "reentrant-mutex",
    summary: "linearizable: the same, which its holder can acquire twice, and must release as often",
    calls: calls.lock,
    checker: () => linearizable(reentrantMutex(), ownerCall),
  },
  {
    name: "fenced-mutex",
    summary: "linearizable: the same as owned-mutex, with fencing tokens that grow",
    calls: calls.fencedLock,
    checker: () => linearizable(fencedMutex, ownerCall),
  },
  {
    name: "multi-register",
    summary: "linearizable: registers read and written together, as transactions of [f, register, value]",
    calls: calls.registers,
    // The same transactions are made to test isolation.
    fits: () => false,
    checker: ({ nilIsUnknown, init }) =>
      linearizable(
        multiRegister(init === null ? {} : (init as { readonly [register: string]: Json })),
        transactionCall(nilIsUnknown),
      ),
  },
  {
    name: "list-append",
    summary: "transactions that append to lists and read them, held against strict serializability",
    calls: calls.transactions,
    fits: (history) => transactsWith(history, "append"),
    checker: ({ consistency: model }) => untyped(listAppendChecker(model === undefined ? {} : { model })),
  },
  {
    name: "rw-register",
    summary: "transactions that read and write registers, held against strict serializability",
    calls: calls.transactions,
    fits: (history) => transactsWith(history, "w") && history.columns.untimed === undefined,
    checker: ({ consistency: model }) => untyped(rwRegisterChecker(model === undefined ? {} : { model })),
  },
  ...levels.map((level) => ({
    name: level === "causal" ? "causal-consistency" : level,
    summary: `the same, held against ${LEVELS[level]}`,
    calls: calls.transactions,
    // Who promises so little says so, but for those who record no more than this takes.
    fits: ({ columns }: History) => level === "causal" && columns.untimed === true,
    checker: () => untyped(weakIsolationChecker({ level })),
  })),
  {
    name: "kv",
    summary: "linearizable: a text per key, with get, put and append; a missing one is empty",
    calls: calls.texts,
    checker: ({ nilIsUnknown }) => linearizable(kv, nilIsUnknown ? textCall : asCalled),
  },
  {
    name: "etcd",
    summary:
      "all keys of a store with etcd's revisions, transactions, ranges, deletes, leases and compaction, replayed",
    calls: calls.etcd,
    fits: calling("range", "grant", "revoke"),
    checker: ({ init }) => {
      const replay = etcdChecker(typeof init === "number" ? init : 1);
      const both = compose("etcd", [replay, recordedWatches]);
      return untyped<EtcdSignature>({
        name: "etcd",
        check: (history, budget) =>
          (history.columns.functions.includes("watch") ? both : replay).check(history, budget),
      });
    },
  },
  {
    name: "fifo-queue",
    summary: "linearizable: a queue, whose values are dequeued in the order they were enqueued in",
    calls: calls.queue,
    checker: () => linearizable(fifoQueue, asCalled),
  },
  {
    name: "unordered-queue",
    summary: "linearizable: a bag, whose values are dequeued in any order",
    calls: calls.queue,
    checker: () => linearizable(unorderedQueue, asCalled),
  },
  {
    name: "stack",
    summary: "linearizable: a stack, where what was pushed last is popped first",
    calls: calls.stack,
    checker: () => linearizable(stack, asCalled),
  },
  {
    name: "linearizable-set",
    summary: "linearizable: a set with add, remove, contains and read",
    calls: calls.changingSet,
    checker: () => answered(linearizable(set, asCalled)),
  },
  {
    name: "linearizable-counter",
    summary: "linearizable: a number with add and read",
    calls: calls.counter,
    checker: () =>
      linearizable(sum, (operation) =>
        // Jepsen repeats what was added.
        operation.f === "add" && operation.output !== undefined
          ? { ...asCalled<CounterCall>(operation), output: null }
          : asCalled<CounterCall>(operation),
      ),
  },
  {
    name: "bank",
    summary: "accounts whose sum no transfer changes; accounts and sum are those of the first read",
    calls: calls.bank,
    checker: () =>
      answered(
        perKey<BankSignature>({
          name: "bank",
          check: (history, budget) => bankChecker(firstBalances(history)).check(history, budget),
        }),
      ),
  },
  {
    name: "g2",
    summary: "inserts of two rows for each key, of which only one may succeed",
    calls: calls.insertions,
    checker: () => untyped(g2),
  },
  {
    name: "monotonic",
    summary: "a value that only grows, with inc, read and read-at, all of which give [time stamp, value]",
    calls: calls.growingValue,
    fits: calling("inc"),
    checker: () => untyped(monotonic({ linearizable: true })),
  },
  {
    name: "sequential",
    summary: "parts of a key, written in order and read from the last to the first",
    calls: calls.parts,
    fits: () => false,
    checker: () => untyped(sequential),
  },
  {
    name: "kafka",
    summary: "logs like Kafka's: messages are sent to keys, get offsets, and are polled in their order",
    calls: calls.kafka,
    fits: calling("send", "poll"),
    checker: () => untyped(kafka),
  },
  {
    name: "election",
    summary: "elections that give one leader at a time, in terms that grow, and that all observe alike",
    calls: calls.election,
    fits: calling("campaign"),
    checker: () => untyped(electionChecker({ clockSlack: CLOCK_SLACK })),
  },
  {
    name: "lease",
    summary: "leases that live for their time and no longer, with all keys that hang on them",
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
    checker: () => untyped(registryChecker({ clockSlack: CLOCK_SLACK, expirySlack: EXPIRY_SLACK })),
  },
  {
    name: "config",
    summary: "a configuration of several parts that is read whole, and whose versions form one chain",
    calls: calls.config,
    fits: calling("update"),
    checker: () => untyped(configChecker),
  },
  {
    name: "replica",
    summary: "members that tell the same hash of their stores at the same revision",
    calls: calls.replica,
    fits: calling("hash"),
    checker: () => untyped(replicaChecker),
  },
  {
    name: "snapshot",
    summary: "backups that come back as they were",
    calls: calls.snapshot,
    fits: calling("backup"),
    checker: () => untyped(snapshotChecker),
  },
  {
    name: "watch",
    summary:
      "watches that are told every change, once, in order and whole, as the workload watch records them",
    calls: calls.watch,
    fits: calling("watch"),
    checker: () => untyped(watchChecker),
  },
];

function firstBalances(history: History<BankSignature>): BankCheckerOptions {
  for (const { f, type, output } of history.operations()) {
    if (f !== "read" || type !== "ok") continue;
    const balances = Object.entries(balancesIn(output));
    return {
      accounts: balances.map(([account]) => account),
      total: balances.reduce((sum, [, balance]) => sum + Number(balance), 0),
    };
  }
  return { accounts: [], total: 0 };
}

/** A history has as many objects as keys, if it has keys at all. */
function perKey<S extends Signature>(checker: Checker<S>): Checker {
  const separately = independent(checker);
  return untyped<S>({
    name: checker.name,
    check: (history, budget) =>
      (history.columns.keys.length > 0 ? separately : checker).check(history, budget),
  });
}

const [OK, INFO] = [TYPES.indexOf("ok"), TYPES.indexOf("info")] as const;

/** Where there is always something to read, one that is ok with null tells that nobody knows what it read. */
function answered(checker: Checker): Checker {
  return {
    name: checker.name,
    check(history, budget) {
      const { columns: c, rows, nemesis } = history;
      const read = c.functions.indexOf("read");
      const nothing = c.values.encode(null);
      const type = c.type.map((type, row) =>
        type === OK && c.f[row] === read && c.output[row] === nothing ? INFO : type,
      );
      return checker.check(new History({ columns: { ...c, type }, nemesis }, rows), budget);
    },
  };
}

/** To broadcast a message is to add it to what all members know. */
function asSet(checker: Checker<SetSignature>): Checker<SetSignature> {
  return {
    name: "broadcast",
    check({ columns, rows, nemesis }, budget) {
      const functions = columns.functions.map((f) => (f === "broadcast" ? "add" : f));
      return checker.check(new History({ columns: { ...columns, functions }, nemesis }, rows), budget);
    },
  };
}

/** That the functions of a history are a checker's does not make their values so: what they are is seen then. */
function untyped<S extends Signature>(checker: Checker<S>): Checker {
  return checker as unknown as Checker;
}

/** Whether one of these functions is called: others that a model has are those of more models. */
function calling(...functions: readonly string[]): (history: History) => boolean {
  return (history) => functions.some((f) => history.columns.functions.includes(f));
}

/** Who only reads may read anything: balances, lists. */
function isWritten(history: History): boolean {
  return history.columns.functions.some((f) => f !== "read");
}

/** Whether some transaction has a micro-operation of that name. */
function transactsWith(history: History, f: string): boolean {
  for (const { input } of history.operations())
    if (Array.isArray(input) && input.some((op) => Array.isArray(op) && op[0] === f)) return true;
  return false;
}

function registerChecker({ nilIsUnknown, init }: Conventions): Checker {
  return linearizable(register(init), (operation: Operation): Called<RegisterCall, Json> => {
    const { f, type } = operation;
    const input = { f, value: operation.input } as RegisterCall;
    if (type !== "ok") return { input, output: undefined };
    const answer = unwrapped(operation.output);
    switch (f) {
      case "read":
        return { input, output: answer === null && nilIsUnknown ? undefined : answer };
      case "cas":
        // Jepsen repeats the input of what was done.
        return { input, output: answer !== false };
      default:
        return { input, output: null };
    }
  });
}

/** What a read found, or whether a compare-and-set did swap, without the revision beside it. */
function unwrapped(answer: Json): Json {
  if (typeof answer !== "object" || answer === null || !("revision" in answer)) return answer;
  const { value, swapped } = answer as { readonly [field: string]: Json };
  return value ?? swapped ?? null;
}

function versionedCall({ f, input, output }: Operation): Called<RegisterCall, VersionTold> {
  const [, value] = input as readonly [null, Json];
  return { input: { f, value } as RegisterCall, output: output as VersionTold | undefined };
}

function mutexCall({ f, input, output }: Operation): Called<MutexCall, Json> {
  return { input: { f, value: input } as MutexCall, output };
}

/** The owner is the process. */
function ownerCall({ f, output, process }: Operation): Called<MutexCall, Json> {
  return { input: { f, value: process } as MutexCall, output };
}

/** A get that was ok with null has an unknown result. */
function textCall(operation: Operation): Called<KvCall, Json> {
  const called = asCalled<KvCall>(operation);
  return operation.f === "get" && called.output === null ? { ...called, output: undefined } : called;
}

/** Steps may be called read and write, too. A read of unknown result is left out: it observed nothing. */
function transactionCall(nilIsUnknown: boolean) {
  return ({ input, output }: Operation): Called<MultiRegisterCall, readonly RegisterStep[]> => {
    const asked = input as readonly RegisterStep[];
    const answered = output as readonly RegisterStep[] | undefined;
    const steps: RegisterStep[] = [];
    const results: RegisterStep[] = [];
    asked.forEach(([f, register, value], i) => {
      const kind = f.startsWith("r") ? "r" : "w";
      const result = answered?.[i]?.[2] ?? null;
      if (kind === "r" && result === null && nilIsUnknown) return;
      steps.push([kind, String(register), kind === "r" ? null : value]);
      results.push([kind, String(register), kind === "r" ? result : value]);
    });
    return { input: { f: "txn", value: steps }, output: answered && results };
  };
}
