/**
 * Clients take turns with one lock: each tries to acquire it, holds it for a moment, and releases it. If the client can
 * renew its lease, some holds last for several leases.
 */

import { z } from "zod";
import { freedWithin, type HoldsSignature, lockChecker, TAKEN } from "../../checkers/coordination/lock.ts";
import { requiring, rival } from "../../checkers/preconditions.ts";
import { DefiniteError, type Handlers } from "../../core/client.ts";
import { concat, concurrencyLimit, once, synchronize } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import { eachThread } from "../../core/generator/threads.ts";
import type { Call, Nanos } from "../../core/history/op.ts";
import { between, share } from "../../core/plan/bounds.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { ClientError, type Expected, isInteger, returned, show } from "../client-errors.ts";
import { completed, lacking, overClient } from "../client-workload.ts";
import type { LockClient } from "../clients.ts";
import type { Connection, SystemConnection } from "../connection.ts";
import { deferred } from "../deferred.ts";
import { parseOptions } from "../options.ts";
import { type Behaviour, stateful } from "../stateful.ts";

const Options = z.strictObject({
  holdMs: between(1, 600_000).default(200).describe("longest hold, and longest wait before the next attempt"),
  clockDrift: between(0, 0.9)
    .default(0.1)
    .describe("share of a lease by which the nodes' clocks may run fast"),
  renewals: share.default(0.3).describe("share of the holds that are renewed, if the client can renew"),
  manyRenewals: z
    .boolean()
    .default(false)
    .describe("makes 0.8 the default of `renewals`; hunts set this option"),
});

/** A client may wait for a lock that was lost, so a longer lease could outlast the probes. */
const PROBED_LEASE_MS = 20_000;
/** How often a release that definitely failed is invoked. */
const RELEASES = 3;

/** The results by which a renewal says that the lock is lost. Redis and SQL give 0. */
const REFUSALS: readonly unknown[] = [false, 0];
/** A hold that outlasts a longer lease would take up most of a run. */
const LONGEST_OUTLASTED: Nanos = 10 * SECOND;

/** No token is 0, which would be taken for a refusal where Redis and SQL give one. */
const acquired: Expected<boolean | number> = {
  description: "false, true, or a fencing token (a positive integer)",
  matches: (value): value is boolean | number =>
    typeof value === "boolean" || (isInteger(value) && value > 0),
};

export const genericLock: WorkloadFactory<SystemConnection<LockClient>> = {
  name: "lock",
  summary: "takes turns with a lock: never two holders, and fencing tokens grow",
  client: "lock",
  // No method of a lock leaves it as it was.
  probe: (connection) => connection.probe(() => undefined),
  swarm: { options: { holdMs: [20, 200, 1_000] }, mixes: [{ manyRenewals: true }] },
  create({ options }) {
    const { holdMs, clockDrift, manyRenewals, ...asked } = parseOptions("lock", Options, options);
    const renewals = manyRenewals && options.renewals === undefined ? 0.8 : asked.renewals;
    const lock: Lock = { leaseMs: null, uncertain: false, canRenew: false, holds: 0 };
    const mayStayTaken = (): boolean => lock.uncertain && (lock.leaseMs ?? Infinity) > PROBED_LEASE_MS;
    return overClient<HoldsSignature, LockClient>({
      name: "lock",
      functions: () => ({
        acquire: { session: "opens" },
        renew: { session: "continues", result: z.boolean() },
        release: { session: "continues" },
        try: { session: "apart" },
      }),
      generator: eachThread(stateful(IDLE, turns(Math.round(holdMs * MILLISECOND), renewals, lock))),
      // Without a lease, a lock may rightly be lost for good, and a client that waits for it would look like an outage.
      final: deferred(() => (lock.uncertain && lock.leaseMs === null ? concat() : tries(lock.leaseMs))),
      probes: () => (mayStayTaken() ? [] : [{ f: "try", isRead: false }]),
      sessionProbes: [
        {
          f: "renew",
          isRead: false,
          async play(send) {
            if (mayStayTaken() || (await send({ f: "acquire", value: null })).type !== "ok") return undefined;
            const outcome = await send({ f: "renew", value: null });
            await send({ f: "release", value: null });
            return outcome;
          },
        },
      ],
      checkers: [
        requiring(lockChecker({ clockDrift }), rival("mutual exclusion", "acquire", "release", "try")),
      ],
      setup(client) {
        const { leaseMs } = client;
        if (leaseMs !== undefined && !(Number.isFinite(leaseMs) && leaseMs > 0))
          throw new ClientError(`leaseMs is ${show(leaseMs)}, but must be a positive number`);
        lock.leaseMs = leaseMs ?? null;
        lock.canRenew = client.renew !== undefined;
        if (!lock.canRenew && options.renewals !== undefined && renewals > 0)
          throw new UsageError("the option renewals requires a method renew, which it does not have");
        return client.setup?.();
      },
      handlers: (connection) => handlers(connection, lock),
    });
  },
};

/** What all clients of a run know of the lock. */
interface Lock {
  leaseMs: number | null;
  /** An acquire had an unknown outcome, or a release did not succeed. */
  uncertain: boolean;
  canRenew: boolean;
  /** How often it has been acquired. */
  holds: number;
}

const TRY: Call<HoldsSignature> = { f: "try", value: null };
/** How long the last tries may go on failing. No probe has shown that the store serves again, so it may still be electing. */
const LONGEST_FAILING: Nanos = 20 * SECOND;
/** A lease that needs more is not waited for. */
const LONGEST_WAIT: Nanos = 300 * SECOND;

interface Tries {
  readonly done: boolean;
  readonly failingSince: Nanos | undefined;
  readonly due: Nanos;
  readonly refusedSince: Nanos | undefined;
}

/** Every client lets go; then one at a time tries, each second, until the lock is acquired or overdue. */
function tries(leaseMs: number | null): OpGenerator<HoldsSignature> {
  const within = freedWithin(leaseMs);
  const start: Tries = {
    done: within > LONGEST_WAIT,
    failingSince: undefined,
    due: 0,
    refusedSince: undefined,
  };
  const untilAcquired = stateful<HoldsSignature, Tries>(start, {
    draw(memory, _thread, _random, { time }) {
      if (memory.done) return undefined;
      return time < memory.due ? { until: memory.due } : { call: TRY, memory };
    },
    learn(memory, event, { time }) {
      if (event.type === "invoke" || event.f !== "try") return memory;
      const { refusedSince = time, failingSince = time } = memory;
      const due = time + SECOND;
      if (event.type !== "ok")
        return { done: time - failingSince >= LONGEST_FAILING, failingSince, due, refusedSince: undefined };
      const done = event.value.acquired || time - refusedSince > within + 2 * SECOND;
      return { ...memory, done, refusedSince, due };
    },
  });
  return concat(eachThread(once(TRY)), synchronize(concurrencyLimit(1, untilAcquired)));
}

/** What a thread does next, and not before when: it renews, then releases while it has attempts left, else it acquires. */
interface Turn {
  /** The pause after each renewal that is still to come. */
  readonly renewals: readonly Nanos[];
  readonly releases: number;
  readonly due: Nanos;
}

const IDLE: Turn = { renewals: [], releases: 0, due: 0 };

/** `renewed` is the share of the holds that are renewed. */
function turns(hold: Nanos, renewed: number, lock: Lock): Behaviour<HoldsSignature, Turn> {
  return {
    draw(turn, _thread, _random, { time }) {
      if (time < turn.due) return { until: turn.due };
      const f = turn.renewals.length > 0 ? "renew" : turn.releases > 0 ? "release" : "acquire";
      return { call: { f, value: null }, memory: turn };
    },
    learn(turn, { type, f, value }, { time, random }) {
      if (type === "invoke") return turn;
      const due = time + random.fork("hold").below(hold);
      if (f === "renew") {
        const [pause = 0, ...renewals] = turn.renewals;
        if (type === "info") return { ...IDLE, due };
        return value === false ? { ...turn, renewals: [], due } : { ...turn, renewals, due: time + pause };
      }
      if (f !== "acquire") return { ...IDLE, releases: type === "fail" ? turn.releases - 1 : 0, due };
      if (type !== "ok") return { ...IDLE, due };
      const draw = random.fork("renewals");
      if (!lock.canRenew || !draw.chance(renewed)) return { ...IDLE, releases: RELEASES, due };
      const [first = 0, ...renewals] = pausesOf(
        hold,
        (lock.leaseMs ?? Infinity) * MILLISECOND,
        lock.holds,
        draw,
      );
      return { renewals, releases: RELEASES, due: time + first };
    },
  };
}

/**
 * The pauses before, between and after the renewals of one hold. Most renewals come in time, and the last pause uses up
 * most of a lease, so that a store which has lost the renewal gives the lock away. Some holders stall for longer than the
 * lease, and then try to renew a lock that may have passed to another client.
 */
function pausesOf(hold: Nanos, lease: Nanos, holds: number, random: Random): Nanos[] {
  // A run needs two holds for a verdict.
  if (lease > LONGEST_OUTLASTED || holds < 2) return [random.below(hold), random.below(hold)];
  const leases = (least: number, most: number): Nanos =>
    Math.round(lease * (least + random.next() * (most - least)));
  if (random.chance(0.3)) return [leases(1.1, 2) + hold, random.below(hold)];
  return [...Array.from({ length: random.between(1, 4) }, () => leases(0.3, 0.6)), leases(0.5, 0.9)];
}

/** A shrunk run may have lost an acquire or a release: the client is still never asked for what makes no sense. */
function handlers(connection: Connection<LockClient>, lock: Lock): Handlers<HoldsSignature> {
  let state: "free" | "held" | "releasing" = "free";
  return {
    async acquire() {
      if (state === "held") return { type: "fail", error: "already holding the lock" };
      const outcome = await connection.write(async (client) => {
        const result = returned("acquire", await client.acquire(), acquired);
        if (result === false) throw new DefiniteError(TAKEN);
        return { token: result === true ? null : result, leaseMs: client.leaseMs ?? null };
      });
      state = outcome.type === "ok" ? "held" : "free";
      if (outcome.type === "ok") lock.holds++;
      lock.uncertain ||= outcome.type === "info";
      return outcome;
    },
    async renew() {
      if (!lock.canRenew) throw lacking("renew");
      if (state !== "held") return { type: "fail", error: "not holding the lock" };
      const outcome = await connection.write(async (client) => !REFUSALS.includes(await client.renew?.()));
      if (outcome.type === "info") state = "free";
      else if (outcome.type === "ok" && !outcome.value) state = "releasing";
      lock.uncertain ||= outcome.type === "info";
      return outcome;
    },
    async release() {
      if (state === "free") return { type: "fail", error: "not holding the lock" };
      const outcome = await connection.write((client) => completed(client.release()));
      state = outcome.type === "fail" ? "releasing" : "free";
      lock.uncertain ||= outcome.type !== "ok";
      return outcome;
    },
    try: () =>
      connection.write(async (client) => {
        const holds = state !== "free";
        state = "free";
        if (holds) await client.release();
        const result = returned("acquire", await client.acquire(), acquired);
        if (result !== false) await client.release();
        const token = typeof result === "number" && { token: result };
        return { acquired: result !== false, leaseMs: client.leaseMs ?? null, ...token };
      }),
  };
}
