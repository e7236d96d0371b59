/** The workloads whose reads may lag, but must be complete on every node in the end: broadcast, sets and counters. */
import { z } from "zod";
import { broadcastChecker, type LatencyLimits, stableLatency } from "../../checkers/collections/broadcast.ts";
import { type CounterSignature, counterChecker } from "../../checkers/collections/counter.ts";
import { type SetSignature, setChecker } from "../../checkers/collections/set.ts";
import { onEveryNode } from "../../checkers/collections/settled.ts";
import type { Checker } from "../../core/checker.ts";
import { lift } from "../../core/generator/combinators.ts";
import type { OpGenerator } from "../../core/generator/generator.ts";
import type { Call, Signature } from "../../core/history/op.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { finalReads, settled } from "../final-reads.ts";
import { counterFunctions, NEW_NUMBER, natural, setFunctions, whole } from "../functions.ts";
import { additions } from "../generic/set.ts";
import { acknowledged, field, integer, integers, readOnly } from "./client.ts";
import { ATTEMPTS, type Load, type MaelstromWorkload, maelstromWorkload, settleMs } from "./workload.ts";

type BroadcastSignature = {
  broadcast: { in: number; out: null };
  read: { in: null; out: readonly number[] };
};

const READ = { f: "read", value: null } as const;
/** Share of the adds to a set that repeat an element. */
const REPEATS = 0.05;

const setOptions = {
  settleMs,
  maxMedianLatencyMs: z.number().min(0).optional().describe("limit on the median stable latency"),
  maxLatencyMs: z.number().min(0).optional().describe("limit on the greatest stable latency"),
};

function settledReads<S extends Signature>(afterMs: number): OpGenerator<S> {
  return settled(afterMs, finalReads(READ as Call<S>, ATTEMPTS));
}

function withLimits(checker: Checker, limits: LatencyLimits): readonly Checker[] {
  const isLimited = (limits.maxMedianLatencyMs ?? limits.maxLatencyMs) !== undefined;
  return isLimited ? [checker, stableLatency(checker, limits)] : [checker];
}

export const broadcast = maelstromWorkload(
  { name: "broadcast", summary: "a message given to one node reaches all of them" },
  setOptions,
  (options): Load<BroadcastSignature> => ({
    functions: () => ({ broadcast: NEW_NUMBER, read: setFunctions().read }),
    generator: additions<BroadcastSignature>("broadcast", 0.5),
    final: settledReads(options.settleMs),
    checkers: withLimits(broadcastChecker(options.settleMs * MILLISECOND), options),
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
    const settle = options.settleMs * MILLISECOND;
    const checker = onEveryNode(setChecker({ linearizable: false, settle }), settle);
    return {
      functions: () => ({ ...setFunctions(), add: { argument: whole, draw: (serial) => serial } }),
      generator: additions<SetSignature>("add", 0.5, REPEATS),
      final: settledReads(options.settleMs),
      checkers: withLimits(checker as unknown as Checker, options),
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
    const settle = options.settleMs * MILLISECOND;
    return {
      functions: () => ({
        ...counterFunctions(),
        add: { argument: leastDelta < 0 ? whole : natural, draw: () => 1 },
      }),
      generator: lift(({ random }) => {
        const draw = random.fork("counter");
        return draw.chance(0.5) ? READ : { f: "add", value: draw.between(leastDelta, 4) };
      }),
      final: settledReads(options.settleMs),
      checkers: [onEveryNode(counterChecker({ linearizable: false, settle }), settle)],
      handlers: (client) => ({
        add: (delta) => client.request({ type: "add", delta }, acknowledged),
        read: () =>
          readOnly(client.request({ type: "read" }, (reply) => integer(field(reply, "value"), '"value"'))),
      }),
    };
  });
}
