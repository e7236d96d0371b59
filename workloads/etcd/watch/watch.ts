/**
 * Writers change a few keys, watchers follow from every kind of revision, and compaction runs behind them.
 *
 * Half of the threads write; the other half open watches for drawn lifetimes and record all that they receive. A watch
 * that ends is often resumed by the same thread where it stopped. At the end, the watches that are still open
 * must catch up. Then every thread reads the head and follows the whole history that is left up to it.
 */

import { z } from "zod";
import {
  ownWatchChecker,
  selfCompactingWatchChecker,
  sharedWatchChecker,
} from "../../../checkers/watch/checker.ts";
import type { Change, WatchRequest, WatchSignature } from "../../../checkers/watch/signature.ts";
import { matches } from "../../../checkers/watch/signature.ts";
import { LONGEST_SILENCE } from "../../../checkers/watch/silence.ts";
import { concat } from "../../../core/generator/combinators.ts";
import { eachThread } from "../../../core/generator/threads.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Call, Nanos, Op, Process, Thread } from "../../../core/history/op.ts";
import { int, positive, share } from "../../../core/plan/bounds.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Functions } from "../../../core/script/functions.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Workload, WorkloadFactory } from "../../../core/workload.ts";
import { keyUnder, natural, PLAIN_READ, watchForm, word } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { inOnePass, inStages } from "../../read-back.ts";
import { stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { withScan } from "../scan.ts";
import { simplerWatches } from "../simpler.ts";
import { awaitOpen, awaitUnfinished, followAll, resumption } from "./following.ts";
import { COMPACTED, WatchClient } from "./watch-client.ts";

const Options = z
  .strictObject({
    keys: int(1, 1_000).default(10).describe("keys in the pool"),
    watchers: share.default(0.5).describe("share of the threads that watch"),
    deletes: share.default(0.25).describe("share of the writes that delete"),
    txns: share.default(0.15).describe("share of the writes that change several keys at once"),
    compactions: share
      .default(0.05)
      .describe("share of the writes that compact instead; 0 on an attached cluster"),
    shared: z
      .boolean()
      .default(false)
      .describe("others may compact the store, or it compacts by itself; `etcdClients` sets this"),
    kept: share.default(0.6).describe("share of the watches that stay open for another operation"),
    minLifetimeMs: positive(3_600_000).default(300).describe("shortest time that one operation watches"),
    maxLifetimeMs: positive(3_600_000).default(4_000).describe("longest such time, within `timeout`"),
  })
  .refine(({ minLifetimeMs, maxLifetimeMs }) => minLifetimeMs <= maxLifetimeMs, {
    path: ["minLifetimeMs"],
    message: "is greater than maxLifetimeMs",
  })
  .refine(({ deletes, txns, compactions }) => deletes + txns + compactions <= 1, {
    path: ["deletes"],
    message: "deletes, txns and compactions together are more than 1",
  });
type Options = z.infer<typeof Options>;

/** Share of an operation's time that it watches at most. */
const PATIENCE = 0.8;

/**
 * Only a watch from an older revision shows whether a compaction that no client has requested is real. For this long
 * after its report, new watches often start there, and no client compacts.
 */
const DOUBT: Nanos = 5_000 * MILLISECOND;

const PREFIX = "watch/";
/** The first key after all that start with the prefix. */
const PREFIX_END = "watch0";

/** What the generator has learnt of the store. */
type Knowledge = {
  /** Values put so far: the next is unique. */
  readonly values: number;
  readonly head: number;
  readonly compacted: number;
  /** Of the last compaction that a client has requested. */
  readonly requested: number;
  /** When a watch last reported a compaction that was not yet known. */
  readonly reportedAt: Nanos;
  /** Of the last delete. */
  readonly deleted: number;
  /** Operations that watch now. */
  readonly watching: ReadonlyMap<
    Process,
    { readonly input: Watching; readonly index: number; readonly time: Nanos }
  >;
  /** What each thread can go on with next. */
  readonly next: ReadonlyMap<Thread, Following>;
};

type Watching = WatchSignature["watch"]["in"];

/** Watches that are open, or can be resumed, and the revisions from which nothing would be missed. */
type Following = {
  readonly watches: readonly WatchRequest[];
  readonly starts: readonly number[];
  readonly open: boolean;
  /** Whether a broken connection has ended them. */
  readonly isBroken: boolean;
  /** The index of the invocation since which the thread has been following these keys. */
  readonly since: number;
  /** The time from which the thread's wait to resume them counts. */
  readonly waitsFrom: Nanos;
};

export const watch: WorkloadFactory<KvApi> = {
  name: "watch",
  summary: "watches from past, present and future revisions, across compactions, keep etcd's guarantees",
  simpler: simplerWatches,
  revisions: ["revision", "start", "until"],
  hasSessions: true,
  swarm: {
    weight: 4,
    options: {
      keys: [1, 3, 10, 30],
      watchers: [0.3, 0.5, 0.8],
      deletes: [0.1, 0.25, 0.5],
      txns: [0, 0.15, 0.35],
      compactions: [0, 0.05, 0.15],
      kept: [0.2, 0.6, 0.9],
    },
  },
  create({ options, concurrency, timeout, isShared = false, isScripted = false, clientsMove = false }) {
    const asked = parseOptions("watch", Options, { ...(isShared && { compactions: 0 }), ...options });
    if (isShared && asked.compactions > 0)
      throw new UsageError(
        "workload watch: a compaction would discard the history of all keys of an attached cluster; leave workloadOptions.compactions out",
      );
    // An older start would make a shared store search the whole history of its other users.
    let oldest = 1;
    // What an operation has heard when its time is out is lost.
    const most = (PATIENCE * timeout) / MILLISECOND;
    const parsed = {
      ...asked,
      minLifetimeMs: Math.min(asked.minLifetimeMs, most),
      maxLifetimeMs: Math.min(asked.maxLifetimeMs, most),
    };
    // Somebody must write, and somebody must watch.
    const watching = Math.max(1, Math.round(concurrency * parsed.watchers));
    const writers = Math.max(1, concurrency - watching);
    const ignorant: Knowledge = {
      values: 0,
      head: 1,
      compacted: 0,
      requested: 0,
      reportedAt: 0,
      deleted: 0,
      watching: new Map(),
      next: new Map(),
    };
    const workload: Workload<WatchSignature, KvApi> = {
      name: "watch",
      waits: ["watch"],
      functions,
      ...(isShared && {
        functions: withoutCompaction,
        omissions: () => ({
          notTried: [{ what: "compactions", why: "they would affect the other users of the cluster" }],
        }),
        async setup(api) {
          oldest = (await api.request({ kind: "range", key: PREFIX, countOnly: true })).header.revision;
        },
      }),
      generator: stateful<WatchSignature, Knowledge>(ignorant, {
        draw(knowledge, thread, random, { time }) {
          const watches = concurrency === 1 ? random.chance(parsed.watchers) : thread >= writers;
          const { compacted, requested, reportedAt } = knowledge;
          const isDoubting = asked.shared && !isShared && compacted > requested && time < reportedAt + DOUBT;
          return watches
            ? drawWatch(knowledge, thread, random, time, { ...parsed, oldest, clientsMove, isDoubting })
            : drawWrite(knowledge, random, isDoubting ? { ...parsed, compactions: 0 } : parsed);
        },
        learn: (knowledge, event, context) => learn(knowledge, event, context.thread(event.process)),
      }),
      // The load cannot go on afterwards, so the workload has a `final`. Its reads depend on the history, though.
      final: concat(),
      readBack: inStages<WatchSignature>(
        awaitOpen(),
        inOnePass(() =>
          eachThread(
            followAll({ key: PREFIX, end: PREFIX_END }, { f: "read", value: null }, isScripted, oldest),
          ),
        ),
        awaitUnfinished(),
      ),
      settlesWithin: 2 * LONGEST_SILENCE,
      checkers: [isShared ? sharedWatchChecker : asked.shared ? selfCompactingWatchChecker : ownWatchChecker],
      open: (api, _process, runtime) => new WatchClient(api, runtime, { clientsMove }),
    };
    return withScan(workload, PREFIX, (operation) => writesOf(operation, parsed.keys));
  },
};

function keyName(i: number): string {
  return PREFIX + String(i).padStart(3, "0");
}

function writesOf(operation: Operation<WatchSignature>, keys: number): (readonly [string, string | null])[] {
  if (operation.f === "put") return [[operation.input.key, operation.input.value]];
  if (operation.f === "txn")
    return operation.input.changes.map((change) => [change.key, change.type === "put" ? change.value : null]);
  if (operation.f !== "delete") return [];
  const { key, end } = operation.input;
  const pool = end === "" ? [] : Array.from({ length: keys }, (_, i) => keyName(i));
  const inRange = [key, ...pool].filter((each) => matches(operation.input, each));
  // A script may have put other keys.
  return [...new Set([...inRange, ...(operation.output?.deleted ?? [])])].map((each) => [each, null]);
}

type Next = { readonly call: Call<WatchSignature>; readonly memory: Knowledge };

function drawWrite(knowledge: Knowledge, random: Random, options: Options): Next {
  const { keys, deletes, txns, compactions } = options;
  const { values } = knowledge;
  let draw = random.next();
  if (draw < compactions) {
    const revision = compactionRevision(knowledge, random);
    return { call: { f: "compact", value: { revision } }, memory: knowledge };
  }
  draw -= compactions;
  const first = random.below(keys);
  const key = keyName(first);
  if (draw < deletes) {
    const end = random.chance(0.15) ? keyName(first + random.between(2, 4)) : "";
    return { call: { f: "delete", value: { key, end } }, memory: knowledge };
  }
  draw -= deletes;
  if (draw >= txns || keys === 1) {
    const memory = { ...knowledge, values: values + 1 };
    return { call: { f: "put", value: { key, value: `v${values}` } }, memory };
  }
  const count = random.between(2, Math.min(5, keys));
  const chosen = random.shuffle(Array.from({ length: keys }, (_, i) => i)).slice(0, count);
  const changes = chosen.map(
    (i, nth): Change =>
      nth > 0 && random.chance(0.3)
        ? { type: "delete", key: keyName(i) }
        : { type: "put", key: keyName(i), value: `v${values + nth}` },
  );
  return { call: { f: "txn", value: { changes } }, memory: { ...knowledge, values: values + count } };
}

/** Mostly where it hurts: at a delete, at the head, now and then in the future. */
function compactionRevision({ head, compacted, deleted }: Knowledge, random: Random): number {
  const draw = random.below(10);
  if (draw < 4 && deleted > compacted) return deleted;
  if (draw < 6) return head;
  if (draw < 9) return Math.max(1, head - random.below(20));
  return head + random.between(1, 5);
}

/**
 * No watch starts before the revision `oldest`. If `clientsMove`, watchers behave like those of an application: they always
 * resume after a broken connection, and never ask for a revision that they know to be compacted.
 */
type WatchOptions = Options & {
  readonly oldest: number;
  readonly clientsMove: boolean;
  readonly isDoubting: boolean;
};

function drawWatch(
  knowledge: Knowledge,
  thread: Thread,
  random: Random,
  time: Nanos,
  options: WatchOptions,
): Next {
  const span = random.chance(0.5) ? options.maxLifetimeMs : options.minLifetimeMs * 4;
  const most = Math.min(options.maxLifetimeMs, span);
  const lifetime = Math.round(
    (options.minLifetimeMs + random.next() * (most - options.minLifetimeMs)) * MILLISECOND,
  );
  const following = knowledge.next.get(thread);
  const continues = following?.open === true;
  const resumes = options.clientsMove && !continues && following?.isBroken === true;
  const watches = continues
    ? following.watches
    : following !== undefined && (resumes || random.chance(0.5))
      ? following.watches.map((request, i) => ({ ...request, start: following.starts[i] ?? request.start }))
      : Array.from({ length: random.pick([1, 1, 2, 3]) }, () => drawRequest(knowledge, random, options));
  const ask: Nanos[] = [];
  if (random.chance(0.4)) ask.push(0);
  if (random.chance(0.5)) ask.push(random.below(lifetime));
  if (random.chance(0.8)) ask.push(Math.floor(lifetime * 0.85));
  ask.sort((a, b) => a - b);
  const value: Watching = {
    ...{ watches, lifetime, ask, until: 0, continues, keep: random.chance(options.kept) },
    ...(options.clientsMove && { willResume: true }),
  };
  return {
    call: {
      f: "watch",
      value: resumes
        ? { ...value, resumes: following.since, waited: Math.max(0, time - following.waitsFrom) }
        : value,
    },
    memory: knowledge,
  };
}

function drawRequest(
  knowledge: Knowledge,
  random: Random,
  { keys, oldest, clientsMove, isDoubting }: WatchOptions,
): WatchRequest {
  const first = random.below(keys);
  const [key, end] = random.pick([
    [PREFIX, PREFIX_END],
    [PREFIX, PREFIX_END],
    [keyName(first), ""],
    [keyName(first), keyName(first + random.between(2, 5))],
  ]) as [string, string];
  const { compacted, requested } = knowledge;
  const start =
    isDoubting && random.chance(0.5)
      ? Math.max(oldest, requested, compacted - 20)
      : startRevision(knowledge, random, oldest);
  return {
    key,
    end,
    start: clientsMove && start > 0 ? Math.max(start, compacted) : start,
    previous: random.chance(0.6),
    progress: random.chance(0.5),
    fragment: random.chance(0.3),
    filters: random.pick([[], [], [], [], ["no-put"], ["no-delete"]]),
  };
}

function startRevision(knowledge: Knowledge, random: Random, oldest: number): number {
  const { compacted, deleted } = knowledge;
  const head = Math.max(oldest, knowledge.head);
  const draw = random.below(100);
  if (draw < 25) return 0;
  if (draw < 50 && compacted > 0) return compacted;
  if (draw < 60 && deleted > 0) return deleted;
  if (draw < 75) return random.between(Math.max(oldest, compacted), Math.max(compacted, head));
  if (draw < 90) return Math.max(oldest, head + random.between(-20, 10));
  return head + random.between(10, 60);
}

function learn(knowledge: Knowledge, event: Op<WatchSignature>, thread: Thread): Knowledge {
  if (event.type === "invoke") {
    if (event.f !== "watch") return knowledge;
    return {
      ...knowledge,
      watching: new Map(knowledge.watching).set(event.process, {
        input: event.value,
        index: event.index,
        time: event.time,
      }),
    };
  }
  if (event.f === "watch") return learnWatch(knowledge, event, thread);
  if (event.type !== "ok") return knowledge;
  const { revision } = event.value;
  if (event.f === "compact")
    return {
      ...knowledge,
      compacted: Math.max(knowledge.compacted, revision),
      requested: Math.max(knowledge.requested, revision),
    };
  const head = Math.max(knowledge.head, revision);
  const deletes = "deleted" in event.value && event.value.deleted.length > 0;
  return { ...knowledge, head, deleted: deletes ? Math.max(knowledge.deleted, revision) : knowledge.deleted };
}

/** Remembers what the thread can go on with: its open watches, or where they ended. */
function learnWatch(knowledge: Knowledge, event: Op<WatchSignature>, thread: Thread): Knowledge {
  const invoked = knowledge.watching.get(event.process);
  if (invoked === undefined || event.f !== "watch") return knowledge;
  const { input, index, time } = invoked;
  const watching = new Map(knowledge.watching);
  watching.delete(event.process);
  const outcomes = event.type === "ok" ? event.value.watches : [];
  let { compacted } = knowledge;
  for (const { responses } of outcomes)
    for (const { compactRevision } of responses) compacted = Math.max(compacted, compactRevision);
  const before = input.continues ? knowledge.next.get(thread) : undefined;
  const starts = input.watches.map(({ start }, i) =>
    resumption(before?.starts[i] ?? start, outcomes[i]?.responses ?? []),
  );
  // An operation that did not succeed takes the watches with it.
  const open = input.keep && outcomes.some(({ ended }) => ended === "");
  const isBroken = event.type !== "ok" || outcomes.some(({ ended }) => ended !== "" && ended !== COMPACTED);
  const since = before?.since ?? input.resumes ?? index;
  const ends = outcomes.flatMap(({ endedAt }) => (endedAt === undefined ? [] : time + endedAt));
  // An attempt to resume that has failed leaves the earlier waits to the next attempt.
  const waitsFrom = event.type === "ok" ? Math.min(event.time, ...ends) : event.time - (input.waited ?? 0);
  const following = { watches: input.watches, starts, open, isBroken, since, waitsFrom };
  const next = new Map(knowledge.next).set(thread, following);
  const reportedAt = compacted > knowledge.compacted ? event.time : knowledge.reportedAt;
  return { ...knowledge, watching, compacted, reportedAt, next };
}

function withoutCompaction(): Functions<WatchSignature> {
  const { compact: _, ...others } = functions();
  return others as Functions<WatchSignature>;
}

function functions(): Functions<WatchSignature> {
  const key = keyName(0);
  const keyed = z.strictObject({ key: keyUnder(PREFIX) });
  const put = keyed.extend({ value: word });
  const change = z.discriminatedUnion("type", [
    put.extend({ type: z.literal("put") }),
    keyed.extend({ type: z.literal("delete") }),
  ]);
  return {
    put: { argument: put, draw: (serial) => ({ key, value: `v${serial}` }) },
    delete: { argument: keyed.extend({ end: z.string() }), example: { key, end: "" } },
    txn: {
      argument: z.strictObject({ changes: z.array(change) }),
      draw: (serial) => ({ changes: [{ type: "put", key, value: `v${serial}` }] }),
    },
    watch: watchForm(key),
    compact: { argument: z.strictObject({ revision: natural }), example: { revision: 2 } },
    read: PLAIN_READ,
  };
}
