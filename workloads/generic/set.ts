/** Adds unique elements to one set, and reads the whole set now and then. */

import { z } from "zod";
import { wholeLedger } from "../../checkers/collections/last-reads.ts";
import { type SetSignature, setChecker } from "../../checkers/collections/set.ts";
import { type Patience, Replicas } from "../../checkers/convergence/replicas.ts";
import { causalReverse } from "../../checkers/ordering/causal-reverse.ts";
import type { Checker } from "../../core/checker.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Call, Signature } from "../../core/history/op.ts";
import { share } from "../../core/plan/bounds.ts";
import type { Omission } from "../../core/scope.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { returnedIntegers } from "../client-errors.ts";
import { type ClientWorkload, completed, overClient } from "../client-workload.ts";
import type { SetClient } from "../clients.ts";
import type { SystemConnection } from "../connection.ts";
import { finalReads, onEachReplica } from "../final-reads.ts";
import { setFunctions } from "../functions.ts";
import { parseOptions } from "../options.ts";
import { repeatOptions, withRequestIds } from "../repeats/workload.ts";
import { stateful } from "../stateful.ts";
import {
  advisingRegular,
  consistencyOptions,
  convergingWhole,
  eventualOmissions,
  patienceOf,
} from "./consistency.ts";
import { withDeletes } from "./set-deletes.ts";

export const setOptions = {
  reads: share
    .default(0.1)
    .describe("share of the operations that read the whole set; it falls after 3,000 adds"),
};
const Options = z.strictObject({
  ...setOptions,
  deletes: share.default(0.1).describe("share of the operations that delete an element, if the client can"),
  manyDeletes: z
    .boolean()
    .default(false)
    .describe("makes 0.3 the default of `deletes`; hunts set this option"),
  ...consistencyOptions,
  ...repeatOptions,
});

/**
 * The history keeps every read, so it would grow with the square of a run's length. After `from` adds, reads become so
 * rare that they return as many elements in total as those of a set of `like` elements would.
 */
const LARGE = { from: 3_000, like: 1_000 };
const FEWER_READS: Omission = {
  what: `the full share of reads after ${LARGE.from} adds`,
  why: "frequent reads of a larger set would fill the memory",
  remedy: "Make several shorter runs.",
};

const READ: Call<SetSignature> = { f: "read", value: null };

export const genericSet: WorkloadFactory<SystemConnection<SetClient>> = {
  name: "set",
  summary: "adds unique elements, reads them all: nothing acknowledged may be lost",
  client: "set",
  probe: (connection) => connection.probe((client) => client.read()),
  swarm: {
    options: { reads: [0.1, 0.3] },
    mixes: [{ manyDeletes: true }, { manyDeletes: true, reads: 0.5 }],
  },
  create(run) {
    const options = parseOptions("set", Options, run.options);
    const { reads, consistency, settleMs, manyDeletes } = options;
    const deletes = manyDeletes && run.options.deletes === undefined ? 0.3 : options.deletes;
    const regular = setChecker({ linearizable: false, regular: true, allowsCopies: true });
    const snapshots = [
      setChecker({ linearizable: true, allowsCopies: true, leavesCausalReverse: true }),
      causalReverse,
    ];
    const eventual = laggingSetWorkload(reads, run.nodes.length, patienceOf(run, settleMs));
    const workload = {
      linearizable: setWorkload(
        reads,
        snapshots.map((checker) => advisingRegular(checker, regular)),
      ),
      regular: setWorkload(reads, [regular]),
      eventual: {
        ...eventual,
        omissions: () => ({ ...eventual.omissions?.(), ...eventualOmissions("scans") }),
      },
    }[consistency];
    const deleting = withDeletes(workload, deletes, run.options.deletes !== undefined);
    return overClient(withRequestIds(deleting, run, { ...options, positions: { add: 1, delete: 1 } }));
  },
};

/** Reads of the whole set, and calls of `f` that add an element. A share of those `repeats` an earlier one. */
export function additions<S extends Signature>(
  f: keyof S,
  reads: number | ((adds: number) => number),
  repeats = 0,
): OpGenerator<S> {
  return stateful<S, number>(0, {
    draw(next, _thread, random) {
      if (random.chance(typeof reads === "number" ? reads : reads(next)))
        return { call: READ as Call<S>, memory: next };
      const value = next > 0 && random.chance(repeats) ? random.below(next) : next;
      return { call: { f, value } as Call<S>, memory: Math.max(next, value + 1) };
    },
  });
}

/** For a set whose reads may lag until its replicas have converged. */
export function laggingSetWorkload(
  reads: number,
  nodes: number,
  patience: Patience,
): ClientWorkload<SetSignature, SetClient> {
  const replicas = new Replicas<SetSignature>(wholeLedger("set"), patience);
  const checker = setChecker({ linearizable: false, allowsCopies: true, replicas });
  const { final: _, ...load } = setWorkload(reads, []);
  return { ...load, ...convergingWhole(replicas, checker, onEachReplica(nodes, [READ])) };
}

export function setWorkload(
  reads: number,
  checkers: readonly Checker<SetSignature>[],
): ClientWorkload<SetSignature, SetClient> {
  let isLarge = false;
  const shareOfReads = (adds: number): number => {
    isLarge ||= adds > LARGE.from;
    return adds > LARGE.from ? (reads * LARGE.like) / adds : reads;
  };
  return {
    name: "set",
    functions: setFunctions,
    generator: additions<SetSignature>("add", shareOfReads),
    omissions: () => (isLarge && reads > 0 ? { notTried: [FEWER_READS] } : {}),
    final: finalReads(READ),
    hasEqualFinalReads: true,
    probes: () => [
      { f: "add", isRead: false, isUnconditional: true, draw: (value) => ({ value }) },
      { f: "read", isRead: true },
    ],
    checkers,
    setup: (client) => client.setup?.(),
    handlers: (connection) => ({
      add: (element) => connection.write((client) => completed(client.add(element))),
      read: () =>
        connection.read(async (client) => {
          const elements = await client.read();
          return returnedIntegers("read", elements instanceof Set ? [...elements] : elements);
        }),
    }),
  };
}
