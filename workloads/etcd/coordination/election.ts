/**
 * Half of the threads stand for election, proclaim and resign; the others observe. The client is that of etcd's
 * election API: a key on a lease, a wait for all keys created earlier, writes guarded by the own key's revision.
 *
 * A leader renews its lease at irregular times and now and then sleeps longer than it lives.
 */

import { z } from "zod";
import { type ElectionSignature, electionChecker } from "../../../checkers/coordination/election.ts";
import { requiring, rival } from "../../../checkers/preconditions.ts";
import { eachThread } from "../../../core/generator/threads.ts";
import type { Call, Nanos } from "../../../core/history/op.ts";
import { int } from "../../../core/plan/bounds.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import type { WorkloadFactory } from "../../../core/workload.ts";
import { finalReads } from "../../final-reads.ts";
import { boundOf, FAILOVER_ROUND_TRIPS, parseOptions } from "../../options.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { patience } from "../client/wait-limit.ts";
import * as shared from "../options.ts";
import { type Follows, withWatchProbe } from "../watch/probe.ts";
import { ElectionClient } from "./election-client.ts";
import { electionFunctions } from "./functions.ts";
import { thinning } from "./thinning.ts";

const Options = z.strictObject({
  ...shared.waitingOptions,
  steps: int(1, 1_000).default(4).describe("most proclamations and renewals of one term"),
  maxLifetimeMs: shared.maxLifetimeMs,
  clockSlackMs: shared.clockSlackMs,
  expirySlackMs: shared.expirySlackMs,
});
type Options = z.infer<typeof Options>;

const OBSERVE: Call<ElectionSignature> = { f: "observe", value: null };

/** What one thread is about to do. Its values are its own number plus multiples of the concurrency. */
type Turn = {
  readonly values: number;
  /** Steps left in the term; undefined for who does not lead. */
  readonly left: number | undefined;
  /** Not before. */
  readonly due: Nanos;
};

const FOLLOWS: Follows<ElectionSignature> = {
  hasHeard: (views) => views.length > 1,
  isChange: (each) => (each.f === "proclaim" || each.f === "resign") && each.output?.accepted === true,
};

export const election: WorkloadFactory<KvApi> = {
  name: "election",
  summary:
    "clients elect a leader among themselves: there is at most one leader at a time, and one in each term",
  hasSessions: true,
  swarm: { options: { ttl: [1, 2, 2, 5], patienceMs: [200, 3_000, 3_000], steps: [1, 4, 10] } },
  create(run) {
    const { options, concurrency, timeout, clientsMove = false } = run;
    const parsed = parseOptions("election", Options, options);
    const clockSlack = Math.round(parsed.clockSlackMs * MILLISECOND);
    const expirySlack = boundOf(run, parsed, "expirySlackMs", FAILOVER_ROUND_TRIPS);
    return withWatchProbe(FOLLOWS, {
      name: "election",
      waits: ["campaign", "follow"],
      functions: electionFunctions,
      generator: thinning(
        { f: "campaign" },
        eachThread(
          stateful<ElectionSignature, Turn>(
            { values: 0, left: undefined, due: 0 },
            turns(parsed, concurrency, clientsMove),
          ),
        ),
      ),
      final: finalReads(OBSERVE),
      checkers: [
        requiring(
          electionChecker({ clockSlack, expirySlack }),
          rival("one leader at a time", "campaign", "resign"),
        ),
      ],
      open: (api, _process, runtime) =>
        new ElectionClient(api, runtime, { patience: patience(parsed.patienceMs, timeout), clientsMove }),
    });
  },
};

function turns(
  { ttl, steps, maxLifetimeMs }: Options,
  concurrency: number,
  clientsMove: boolean,
): Behaviour<ElectionSignature, Turn> {
  return {
    draw(turn, thread, random, { time }) {
      if (time < turn.due) return { until: turn.due };
      const value = thread + turn.values * concurrency;
      const memory = { ...turn, values: turn.values + 1 };
      if (turn.left === undefined) {
        const stands = concurrency === 1 ? random.chance(0.5) : thread % 2 === 0;
        if (stands) return { call: { f: "campaign", value: { ttl, value } }, memory };
        if (random.chance(0.7)) return { call: OBSERVE, memory: turn };
        const lifetime = Math.round(random.next() * maxLifetimeMs * MILLISECOND);
        return { call: { f: "follow", value: { lifetime } }, memory: turn };
      }
      if (turn.left === 0)
        return { call: { f: "resign", value: null }, memory: { ...turn, left: undefined } };
      const left = turn.left - 1;
      if (random.chance(0.4)) return { call: { f: "keepalive", value: null }, memory: { ...turn, left } };
      const proclaimed = { value, ...(clientsMove && { abandons: true }) };
      return { call: { f: "proclaim", value: proclaimed }, memory: { ...memory, left } };
    },
    learn(turn, event, { time, random }) {
      if (event.type === "invoke") return turn;
      if (event.type === "info") return { ...turn, left: undefined };
      const draw = random.fork("pause");
      if (event.f === "campaign" && event.type === "ok")
        return { ...turn, left: draw.between(1, steps), due: time + draw.below(100 * MILLISECOND) };
      if (turn.left === undefined) return turn;
      // Mostly well inside the lease; now and then past its end.
      const pause = draw.chance(0.03) ? 2 * ttl * SECOND : 100 * MILLISECOND;
      return { ...turn, due: time + draw.below(pause) };
    },
  };
}
