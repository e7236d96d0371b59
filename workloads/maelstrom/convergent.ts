/** The workloads whose reads may lag, but must be complete on every node in the end: broadcast, sets and counters. */
import { z } from "zod";
import {
  type BroadcastSignature,
  broadcastChecker,
  type LatencyLimits,
  stableLatency,
} from "../../checkers/collections/broadcast.ts";
import { type CounterSignature, counterChecker } from "../../checkers/collections/counter.ts";
import { wholeLedger } from "../../checkers/collections/last-reads.ts";
import { type SetSignature, setChecker } from "../../checkers/collections/set.ts";
import { Replicas } from "../../checkers/convergence/replicas.ts";
import type { Checker } from "../../core/checker.ts";
import { lift } from "../../core/generator/combinators.ts";
import type { Call, Signature } from "../../core/history/op.ts";
import { finalReads } from "../final-reads.ts";
import { counterFunctions, NEW_NUMBER, natural, setFunctions, whole } from "../functions.ts";
import { convergingWhole } from "../generic/consistency.ts";
import { additions } from "../generic/set.ts";
import { acknowledged, field, integer, integers, readOnly } from "./client.ts";
import {
  ATTEMPTS,
  type Load,
  type MaelstromWorkload,
  maelstromWorkload,
  patienceOf,
  settleMs,
} from "./workload.ts";

const READ = { f: "read", value: null } as const;
/** Share of the adds to a set that repeat an element. */
const REPEATS = 0.05;

const setOptions = {
  settleMs,
  maxMedianLatencyMs: z.number().min(0).optional().describe("limit on the median stable latency"),
  maxLatencyMs: z.number().min(0).optional().describe("limit on the greatest stable latency"),
};

/** The final reads on every node, and the checkers that follow from `checkerOf`. */
function converged<S extends Signature>(
  options: LatencyLimits & { readonly settleMs: number },
  kind: "set" | "value",
  checkerOf: (replicas: Replicas<S>) => Checker<S>,
): ReturnType<typeof convergingWhole<S>> {
  const replicas = new Replicas<S>(wholeLedger(kind), patienceOf(options.settleMs));
  const checker = checkerOf(replicas);
  const reads = finalReads(READ as Call<S>, ATTEMPTS);
  const parts = convergingWhole(replicas, checker, reads, true);
  if ((options.maxMedianLatencyMs ?? options.maxLatencyMs) === undefined) return parts;
  const latency = stableLatency(checker as unknown as Checker, options) as unknown as Checker<S>;
  return { ...parts, checkers: [...parts.checkers, latency] };
}

export const broadcast = maelstromWorkload(
  { name: "broadcast", summary: "a message given to one node reaches all of them" },
  setOptions,
  (options): Load<BroadcastSignature> => ({
    functions: () => ({ broadcast: NEW_NUMBER, read: setFunctions().read }),
    generator: additions<BroadcastSignature>("broadcast", 0.5),
    ...converged<BroadcastSignature>(options, "set", broadcastChecker),
    handlers: (client) => ({
      broadcast: (message) => client.request({ type: "broadcast", message }, acknowledged),
      read: () =>
        readOnly(
          client.request({ type: "read" }, (reply) => integers(field(reply, "messages"), '"messages"')),
        ),
    }),
  }),
);

export const gSet = maelstromWorkload(
  { name: "g-set", summary: "a set that only grows: in the end every node has each element, once" },
  setOptions,
  (options): Load<SetSignature> => {
    return {
      functions: () => ({ ...setFunctions(), add: { argument: whole, draw: (serial) => serial } }),
      generator: additions<SetSignature>("add", 0.5, REPEATS),
      ...converged<SetSignature>(options, "set", (replicas) => setChecker({ linearizable: false, replicas })),
      handlers: (client) => ({
        add: (element) => client.request({ type: "add", element }, acknowledged),
        read: () =>
          readOnly(client.request({ type: "read" }, (reply) => integers(field(reply, "value"), '"value"'))),
      }),
    };
  },
);

export const gCounter = counter(
  "g-counter",
  "a counter that only grows: in the end every node has the sum",
  0,
);
export const pnCounter = counter(
  "pn-counter",
  "a counter that grows and shrinks: in the end every node has the sum",
  -5,
);

function counter(name: string, summary: string, leastDelta: number): MaelstromWorkload {
  return maelstromWorkload({ name, summary }, { settleMs }, (options): Load<CounterSignature> => {
    return {
      functions: () => ({
        ...counterFunctions(),
        add: { argument: leastDelta < 0 ? whole : natural, draw: () => 1 },
      }),
      generator: lift(({ random }) => {
        const draw = random.fork("counter");
        return draw.chance(0.5) ? READ : { f: "add", value: draw.between(leastDelta, 4) };
      }),
      ...converged<CounterSignature>(options, "value", (replicas) =>
        counterChecker({ linearizable: false, replicas }),
      ),
      handlers: (client) => ({
        add: (delta) => client.request({ type: "add", delta }, acknowledged),
        read: () =>
          readOnly(client.request({ type: "read" }, (reply) => integer(field(reply, "value"), '"value"'))),
      }),
    };
  });
}
