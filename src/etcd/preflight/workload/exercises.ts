/** The built-in workloads, each with a load that takes seconds and in which no request has a reason to fail. */
import { longestExtension } from "../../../../checkers/coordination/expiry.ts";
import type { LeaseSignature } from "../../../../checkers/coordination/lease.ts";
import type { LockSignature } from "../../../../checkers/coordination/mutual-exclusion.ts";
import type { WatchSignature } from "../../../../checkers/watch/signature.ts";
import {
  concurrencyLimit,
  cycle,
  empty,
  limit,
  onUpdate,
  phases,
  repeat,
  type Source,
  synchronize,
} from "../../../../core/generator/combinators.ts";
import type { OpGenerator } from "../../../../core/generator/generator.ts";
import { eachThread, onThreads } from "../../../../core/generator/threads.ts";
import { delay, sleep, timeLimit } from "../../../../core/generator/timing.ts";
import type { Call, Op, Signature } from "../../../../core/history/op.ts";
import { MILLISECOND, SECOND } from "../../../../core/runtime/runtime.ts";
import { deferred } from "../../../../workloads/deferred.ts";
import { lease } from "../../../../workloads/etcd/coordination/lease.ts";
import { lock } from "../../../../workloads/etcd/coordination/lock.ts";
import { registerWorkload } from "../../../../workloads/etcd/keys/register.ts";
import { watch } from "../../../../workloads/etcd/watch/watch.ts";
import { LEASE_SECONDS } from "../cluster/scratch.ts";
import { duration } from "../figures.ts";
import { NotChecked } from "../finding.ts";
import { type Exercised, runWorkload, type Target } from "./run.ts";

/** Clients stop beginning operations after this long, so that a slow cluster is done in time too. */
const BUDGET = 3 * SECOND;
const TTL_SECONDS = 2;
/** Members lengthen leases to suit their election timeout. */
const LONGEST_SECONDS = 20;
/** Clocks of two machines do not run at quite the same rate. */
const CLOCK_SLACK_MS = 0.02 * 1000 * TTL_SECONDS;
const POLL = 100 * MILLISECOND;
/** Of the lock, by each client. */
const HOLDS = 3;
/** Long enough for a second holder of a lock to be seen beside the first. */
const HOLD = 20 * MILLISECOND;

export async function keys(target: Target): Promise<Exercised> {
  const options = { keys: 1, staleRead: 0 };
  const { history, ...found } = await runWorkload(target, registerWorkload, options, (own) => few(90, own));
  return done(found, `${history.client.length} reads, writes and swaps are linearizable`);
}

/** A short lease is renewed once and left alone: its key must stay for the whole TTL, and then go. */
export async function leases(target: Target): Promise<Exercised> {
  const options = { clockSlackMs: CLOCK_SLACK_MS, expirySlackMs: target.timeout };
  const isGone = (event: Op<LeaseSignature>): boolean =>
    event.f === "read" && event.type === "ok" && Object.keys(event.value.leases).length === 0;
  const follow = ({ lease, ttl }: LeaseSignature["grant"]["out"]) => {
    if (ttl > LONGEST_SECONDS)
      throw new NotChecked(`the shortest lease lasts ${ttl} s`, "lower --election-timeout on the members");
    const read = { f: "read", value: { settled: true } } as const;
    // The checker allows for a leader that was elected just before the first read.
    const polls = timeLimit(
      longestExtension([ttl]) + ttl * SECOND + target.timeout * MILLISECOND,
      delay<LeaseSignature>(POLL, repeat(read)),
    );
    return phases<LeaseSignature>(
      { f: "put", value: { lease, key: "lease/key" } },
      sleep((ttl * SECOND) / 3),
      { f: "keepalive", value: { lease } },
      until(isGone, concurrencyLimit(1, phases(read, polls, sleep(POLL), read))),
    );
  };
  const { history, ...found } = await runWorkload<LeaseSignature>(target, lease, options, (_, last) =>
    phases(
      { f: "grant", value: { ttl: TTL_SECONDS } },
      given(() => last("grant"), follow),
    ),
  );
  // The checker decides whether it has ended too early for the put.
  const errors = found.errors.filter((error) => !error.includes("lease not found"));
  if (found.validity !== "valid") return { ...found, errors };
  const [renewal] = history.byFunction("keepalive");
  const end = history.byFunction("read").at(-1);
  if (errors.length < found.errors.length || !renewal?.output?.ttl)
    return { validity: "unknown", summary: "the lease expired before it could be renewed", errors };
  if (end?.output === undefined || Object.keys(end.output.leases).length > 0)
    return { validity: "unknown", summary: "an election extended the lease", errors };
  const lasted = duration((end.completeTime - renewal.invokeTime) / MILLISECOND);
  return done(found, `a lease of ${renewal.output.ttl} s expired ${lasted} after its last renewal`);
}

export async function locks(target: Target): Promise<Exercised> {
  const round = cycle<LockSignature>([
    { f: "acquire", value: { ttl: LEASE_SECONDS } },
    synchronize(sleep(HOLD)),
    { f: "release", value: null },
  ]);
  const hasFailed = ({ type }: Op<LockSignature>): boolean => type === "fail" || type === "info";
  // Clients wait for the lock until their request times out.
  const { history, ...found } = await runWorkload(target, lock, { patienceMs: 3_600_000 }, () =>
    eachThread(until(hasFailed, limit(2 * HOLDS, round))),
  );
  const holds = history.byFunction("acquire");
  const holders = new Set(holds.map(({ process }) => process)).size;
  return done(found, `${holders} clients held a lock ${holds.length} times, never together`);
}

/** Each client watches from one put to another, and the workload's writers work in between. It never compacts. */
export async function watches(target: Target): Promise<Exercised> {
  const put = (value: string): Call<WatchSignature> => ({ f: "put", value: { key: "watch/mark", value } });
  const request = {
    key: "watch/",
    end: "watch0",
    previous: true,
    progress: false,
    fragment: false,
    filters: [],
  };
  const follow = (start: number, until: number) => {
    const isFirst = until === start;
    const watching = {
      lifetime: target.timeout * MILLISECOND,
      ask: [],
      until,
      continues: !isFirst,
      keep: isFirst,
    };
    return eachThread<WatchSignature>({
      f: "watch",
      value: { ...watching, watches: [{ ...request, start }] },
    });
  };
  // With these options, only the last of the three or more threads would watch.
  const options = { keys: 3, txns: 0.4, compactions: 0, watchers: 0 };
  const { history, ...found } = await runWorkload<WatchSignature>(target, watch, options, (own, last) => {
    const writes = onThreads((thread) => thread < 2, few(20, own));
    const written = () => last("put")?.revision;
    const from = (start: number) =>
      phases(
        follow(start, start),
        writes,
        put("last"),
        given(written, (end) => follow(start, end)),
      );
    return phases(put("first"), given(written, from));
  });
  const errors = [...found.errors];
  const ends = history.byFunction("watch").filter(({ input }) => input.continues);
  for (const { node, input, output } of ends) {
    const { responses = [], ended = "" } = output?.watches[0] ?? {};
    if (responses.some(({ events }) => events.at(-1)?.revision === input.until)) continue;
    const late = `no event of revision ${input.until} within ${duration(target.timeout)}`;
    errors.push(`watch on ${node}: ${ended === "" ? late : `it ended: ${ended}`}`);
  }
  // Somebody else's compaction may hide events and previous values.
  const revision = ends[0]?.input.watches[0]?.start ?? 0;
  await target.nodes[0].connection
    .request({ kind: "range", key: target.scratch.key("watch"), revision })
    .catch((error: Error) => {
      if (error.message.includes("compacted"))
        throw new NotChecked("the store was compacted meanwhile", "run it again");
    });
  const writes = history.client.filter(({ f }) => ["put", "delete", "txn"].includes(f)).length;
  return done(
    { ...found, errors },
    `watches on every member delivered ${writes} writes whole, once and in order`,
  );
}

function few<S extends Signature>(most: number, source: Source<S>): OpGenerator<S> {
  return timeLimit(BUDGET, limit(most, source));
}

function done(found: Exercised, summary: string): Exercised {
  return found.validity === "valid" ? { ...found, summary } : found;
}

/** A load that follows from the result of an earlier phase; none without that. */
function given<S extends Signature, T>(
  result: () => T | undefined,
  make: (result: T) => OpGenerator<S>,
): OpGenerator<S> {
  return deferred(() => {
    const known = result();
    return known === undefined ? empty : make(known);
  });
}

function until<S extends Signature>(isOver: (event: Op<S>) => boolean, source: Source<S>): OpGenerator<S> {
  return onUpdate((current, event) => (isOver(event) ? empty : current), source);
}
