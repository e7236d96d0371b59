/** Adds to one counter and reads it: no add is lost, none counts twice. */

import { z } from "zod";
import { type CounterSignature, counterChecker } from "../../checkers/collections/counter.ts";
import { wholeLedger } from "../../checkers/collections/last-reads.ts";
import { Replicas } from "../../checkers/convergence/replicas.ts";
import { lift } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Call } from "../../core/history/op.ts";
import { int, share } from "../../core/plan/bounds.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { integer, returned } from "../client-errors.ts";
import { type ClientWorkload, completed, overClient } from "../client-workload.ts";
import type { CounterClient } from "../clients.ts";
import type { SystemConnection } from "../connection.ts";
import { finalReads, onEachReplica } from "../final-reads.ts";
import { counterFunctions } from "../functions.ts";
import { parseOptions } from "../options.ts";
import { repeatOptions, withRequestIds } from "../repeats/workload.ts";
import {
  advisingRegular,
  consistencyOptions,
  convergingWhole,
  eventualOmissions,
  patienceOf,
} from "./consistency.ts";

export const counterOptions = {
  reads: share.default(0.4).describe("share of the operations that read"),
  most: int(1, 1_000_000).default(5).describe("greatest amount of one add"),
  negative: share.default(0).describe("share of the adds that subtract"),
};
const Options = z.strictObject({ ...counterOptions, ...consistencyOptions, ...repeatOptions });

const READ: Call<CounterSignature> = { f: "read", value: null };

export const genericCounter: WorkloadFactory<SystemConnection<CounterClient>> = {
  name: "counter",
  summary: "adds to a counter: every read lies between the acknowledged and the attempted sum",
  client: "counter",
  probe: (connection) => connection.probe((client) => client.read()),
  swarm: { options: { reads: [0.2, 0.4, 0.7] } },
  create(run) {
    const options = parseOptions("counter", Options, run.options);
    const regular = counterChecker({ linearizable: false, regular: true });
    const { final, ...load } = counterWorkload(options);
    const replicas = new Replicas<CounterSignature>(wholeLedger("value"), patienceOf(run, options.settleMs));
    const lagging = counterChecker({ linearizable: false, replicas, isExact: true });
    const level = {
      linearizable: {
        final,
        checkers: [advisingRegular(counterChecker({ linearizable: true }), regular)],
      },
      regular: { final, checkers: [regular] },
      eventual: {
        ...convergingWhole(replicas, lagging, onEachReplica(run.nodes.length, [READ])),
        omissions: () => eventualOmissions("reads"),
      },
    }[options.consistency];
    const workload: ClientWorkload<CounterSignature, CounterClient> = { ...load, ...level };
    return overClient(withRequestIds(workload, run, { ...options, positions: { add: 1 } }));
  },
};

type Load = { readonly [K in keyof typeof counterOptions]: number };

export function counterWorkload({ reads, most, negative }: Load): ClientWorkload<
  CounterSignature,
  CounterClient
> & {
  readonly final: OpGenerator<CounterSignature>;
} {
  return {
    name: "counter",
    functions: counterFunctions,
    generator: lift(({ random }) => {
      const draw = random.fork("counter");
      if (draw.chance(reads)) return READ;
      const amount = draw.between(1, most);
      return { f: "add", value: draw.chance(negative) ? -amount : amount };
    }),
    final: finalReads(READ),
    hasEqualFinalReads: true,
    probes: () => [
      { f: "add", isRead: false, isUnconditional: true, draw: () => ({ value: 1 }) },
      { f: "read", isRead: true },
    ],
    checkers: [counterChecker({ linearizable: true })],
    setup: (client) => client.setup?.(),
    handlers: (connection) => ({
      add: (amount) => connection.write((client) => completed(client.add(amount))),
      read: () => connection.read(async (client) => returned("read", await client.read(), integer)),
    }),
  };
}
