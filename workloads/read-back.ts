/**
 * Final reads that follow from the history, so that they also cover scripts, earlier rounds and retired keys. They are
 * repeated until the state is right and has stayed so, or until checkers/convergence/replicas.ts says that the time is up.
 */
import { convergence } from "../checkers/convergence/checker.ts";
import { differ, type FinalReads, type Replicas } from "../checkers/convergence/replicas.ts";
import type { Checker } from "../core/checker.ts";
import { phases } from "../core/generator/combinators.ts";
import type { OpGenerator } from "../core/generator/generator.ts";
import type { History } from "../core/history/history.ts";
import type { Json, Nanos, Signature } from "../core/history/op.ts";
import { MILLISECOND, SECOND } from "../core/runtime/runtime.ts";
import type { ReadBack, Workload } from "../core/workload.ts";

/** The pauses between two passes grow, since every read is a line of the history. The first is in step with no usual timer. */
const PAUSE = { least: 370 * MILLISECOND, most: 8 * SECOND };
/** A script repeats the times of the reads, while the recovery before them may take longer than it did. */
const MARGIN = 1 / 20;

/** What the final reads look for. */
export interface Expected<S extends Signature> {
  readonly replicas: Replicas<S>;
  /** The keys of the first pass. There are none if the workload's `final` has read them. */
  written(history: History<S>): readonly Json[];
  /** The keys whose reads lack a write that they may yet show. */
  stale(history: History<S>): readonly Json[];
}

type Reader<S extends Signature> = (keys: readonly Json[], history: History<S>) => OpGenerator<S>;

interface Options<S extends Signature> {
  /** Whether the nodes must also agree with each other. */
  readonly compares?: boolean;
  /** Gets the keys that stay stale, unless the nodes have diverged. Its writes would hide a divergence. */
  readonly lastResort?: Reader<S>;
}

/** Reads every key that was written, and then again while some are stale. */
export function readingBack<S extends Signature>(
  expected: Expected<S>,
  readsOf: Reader<S>,
  { compares = false, lastResort }: Options<S> = {},
): ReadBack<S> {
  const { replicas } = expected;
  const { within, stable, delay } = replicas.patience;
  /** When the first and the latest pass began. No pass follows the last resort. */
  let [first, latest] = [0, 0];
  let isOver = false;
  const readAt = (time: Nanos, keys: readonly Json[], history: History<S>): OpGenerator<S> => {
    latest = Math.max(time, history.end);
    return time > history.end ? phases(until(time), readsOf(keys, history)) : readsOf(keys, history);
  };
  const after = (pause: Nanos, history: History<S>): Nanos =>
    Math.max(latest, history.end) + Math.min(Math.max(pause, PAUSE.least), PAUSE.most);
  return (history, pass) => {
    if (pass === 0) {
      const keys = expected.written(history);
      [first, isOver] = [history.end + delay, false];
      if (keys.length > 0) return readAt(first, keys, history);
      latest = first;
    }
    if (isOver || (!compares && expected.stale(history).length === 0)) return undefined;
    const final = replicas.finalReads(history);
    if (final === undefined || final.keys.length === 0 || final.isRestless) return undefined;
    const differing = compares ? differingIn(final) : [];
    if (differing.length === 0 && stable > 0) {
      // Replicas that have flipped may agree by chance, and only reads after the deadline can convict them.
      const goal = final.hasFlipped ? final.deadline + Math.ceil(within / 2) : final.changed + stable;
      const pause = final.hasFlipped
        ? Math.max(final.deadline - latest, 3 * PAUSE.least)
        : 3 * (history.end - final.changed);
      if (latest < goal)
        return readAt(Math.min(goal, after(pause, history)), expected.written(history), history);
    }
    const open = [
      ...new Set([...differing, ...(differing.length > 0 && stable > 0 ? [] : expected.stale(history))]),
    ];
    if (open.length === 0) return undefined;
    isOver = latest >= final.deadline;
    if (isOver) return differing.length > 0 ? undefined : lastResort?.(open, history);
    const next = after(history.end - first, history);
    const time = next < final.deadline ? next : final.deadline + Math.round(MARGIN * within);
    // A key on which the nodes agree may diverge later.
    return readAt(time, stable > 0 ? expected.written(history) : open, history);
  };
}

/** The keys on which the nodes differ now, or have differed since the deadline. */
function differingIn({ keys, deadline }: FinalReads): Json[] {
  return keys.flatMap(({ key, last, sightings }) =>
    differ(last) || differ(sightings.filter(({ by }) => by.invokeTime >= deadline)) ? [key] : [],
  );
}

/** Waits for a moment rather than for a span, since the runner repeats a pass for the nodes that had no thread. */
function until<S extends Signature>(time: Nanos): OpGenerator<S> {
  const self: OpGenerator<S> = {
    next: (context) => (context.time >= time ? { kind: "done" } : { kind: "wait", until: time, rest: self }),
    update: () => self,
  };
  return self;
}

type Compared<S extends Signature> = Required<
  Pick<Workload<S, unknown>, "readBack" | "checkers" | "settlesWithin" | "comparesNodes">
>;

/** The parts of a workload whose reads may lag. The comparison of the nodes follows its own `checkers`. */
export function comparing<S extends Signature>(
  expected: Expected<S>,
  readsOf: Reader<S>,
  checkers: readonly Checker<S>[],
  { lastResort, needsEveryNode }: Pick<Options<S>, "lastResort"> & { readonly needsEveryNode?: boolean } = {},
): Compared<S> {
  const { replicas } = expected;
  return {
    readBack: readingBack(expected, readsOf, { compares: true, ...(lastResort && { lastResort }) }),
    checkers: [...checkers, convergence(replicas, needsEveryNode)],
    settlesWithin: replicas.patience.within,
    comparesNodes: true,
  };
}

/** As {@link comparing}, for a store that is declared to be eventually consistent. A divergence is then reported first. */
export function converging<S extends Signature>(
  expected: Expected<S>,
  readsOf: Reader<S>,
  checkers: readonly Checker<S>[],
  needsEveryNode = false,
): Compared<S> & { readonly converges: true } {
  const parts = comparing(expected, readsOf, [], { needsEveryNode });
  return { ...parts, checkers: [...parts.checkers, ...checkers], converges: true };
}

/** Makes the passes of one stage after those of another. Each stage counts its own passes from 0. */
export function inStages<S extends Signature>(...stages: readonly (ReadBack<S> | undefined)[]): ReadBack<S> {
  let [stage, first] = [0, 0];
  return (history, pass) => {
    if (pass === 0) [stage, first] = [0, 0];
    for (; stage < stages.length; stage++, first = pass) {
      const reads = stages[stage]?.(history, pass - first);
      if (reads !== undefined) return reads;
    }
    return undefined;
  };
}

/** For reads that are never repeated. */
export function inOnePass<S extends Signature>(make: (history: History<S>) => OpGenerator<S>): ReadBack<S> {
  return (history, pass) => (pass === 0 ? make(history) : undefined);
}
