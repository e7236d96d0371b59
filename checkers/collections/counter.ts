/**
 * A counter: adds change it by an amount, reads give its value, and every read must lie between what it must
 * contain and what it may.
 *
 * An add acknowledged before the read began must be in it; one that failed, or began after the read had ended, must
 * not; every other may be. That gives an interval for each read, in O(n log n) for all. After Jepsen's counter
 * (jepsen/src/jepsen/checker.clj), with amounts of either sign. A read must also be a sum of the adds, which Jepsen's
 * checker does not demand. From one read to a later read, a linearizable counter also moves no further in either
 * direction than the adds that may lie between the two reads allow.
 */

import type { Checker } from "../../core/checker.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import type { Omission } from "../../core/scope.ts";
import type { Replicas } from "../convergence/replicas.ts";
import { Findings, who } from "../findings.ts";
import { roundingOf } from "../models/counter.ts";
import { omitting } from "../omitting.ts";
import { visitPrecedents } from "../precedence.ts";
import { doubtOfEarly, lastReads } from "./last-reads.ts";

export type CounterSignature = {
  /** The amount. */
  add: { in: number; out: null };
  read: { in: null; out: number };
};

type Add = OperationOf<CounterSignature, "add">;
type Read = OperationOf<CounterSignature, "read"> & { readonly type: "ok" };

export interface CounterCheckerOptions {
  /** False if reads may lag behind: then only the last read of each process counts, once all adds have ended. */
  readonly linearizable: boolean;
  /** If true, every read must lie within its bounds although it is not linearizable. It may fall behind an earlier read. */
  readonly regular?: boolean;
  /** If reads may lag, these say by when they must have caught up. Without them, the last reads must. */
  readonly replicas?: Replicas<CounterSignature>;
  /** If true, even a read that may lag must be a sum of adds. Every other read always must. */
  readonly isExact?: boolean;
}

const ONLY_BOUNDS: Omission = {
  what: "the exact values of some reads",
  why: "the amounts are fractions or allow too many sums, so only the bounds of those reads were checked",
};

export function counterChecker({
  linearizable,
  regular,
  replicas,
  isExact = false,
}: CounterCheckerOptions): Checker<CounterSignature> {
  const isFresh = linearizable || regular === true;
  const checker: Checker<CounterSignature> = {
    name: "counter",
    check(history: History<CounterSignature>) {
      const findings = new Findings();
      // A failed add has no effect, and neither has an add of 0.
      const adds = history.byFunction("add").filter((add) => add.type !== "fail" && add.input !== 0);
      const { due: reads, early } = isFresh
        ? { due: history.byFunction("read").filter((read) => read.type === "ok"), early: [] }
        : lastReads(history, replicas);
      let [widest, undecided] = [0, 0];
      const checkValues = (some: readonly Read[], found: Findings): void => {
        widest = Math.max(widest, checkBounds(adds, some, found));
        if (found.none) undecided += checkSums(adds, some, found);
      };
      checkValues(reads, findings);
      const lag = doubtOfEarly(history, replicas, (found) => checkValues(early, found));
      if (isExact && !isFresh) {
        const due = new Set(reads);
        const all = history.byFunction("read").filter((read) => read.type === "ok");
        const lagging = all.filter((read) => !due.has(read));
        checkLagging(adds, lagging, findings);
      }
      // With `replicas`, the checker of convergence compares the last reads with each other.
      const isOrdered = linearizable || (!isFresh && replicas === undefined);
      const guarantee = linearizable ? "counter: linearizability" : "counter: convergence";
      for (const direction of isOrdered ? ([1, -1] as const) : [])
        if (adds.some((add) => add.input * direction > 0))
          checkDirection(adds, reads, direction, guarantee, findings);
      const succeeded = adds.filter((add) => add.type === "ok").length;
      const verdict = findings.verdict(
        "counter",
        reads.length + early.length,
        isFresh ? "reads" : "last reads",
        {
          doubt: succeeded === 0 ? "no add succeeded, so no read could miss one" : lag.doubt,
          reads,
          evidence: {
            adds: succeeded,
            unknown: adds.length - succeeded,
            widestInterval: widest,
            ...lag.evidence,
          },
        },
      );
      return undecided === 0 ? verdict : { ...verdict, notCompared: [ONLY_BOUNDS] };
    },
  };
  if (isFresh || isExact) return checker;
  return omitting(checker, {
    what: "reads before the final reads",
    why: "this counter guarantees only its final value",
  });
}

/** The sum of amounts of one sign, as it grows along the history. */
class Sum {
  readonly #adds: readonly Add[];
  readonly #at: (add: Add) => number;
  #next = 0;
  #sum = 0;

  /** Each of `adds` counts from the index `at` on. */
  constructor(adds: readonly Add[], at: (add: Add) => number) {
    this.#adds = [...adds].sort((a, b) => at(a) - at(b));
    this.#at = at;
  }

  /** What counts before `index`, which must not go back. */
  before(index: number): number {
    for (; this.#next < this.#adds.length; this.#next++) {
      const add = this.#adds[this.#next] as Add;
      if (this.#at(add) > index) break;
      this.#sum += add.input;
    }
    return this.#sum;
  }
}

const acknowledged = (add: Add): number => (add.type === "ok" ? add.completeIndex : Number.POSITIVE_INFINITY);
const attempted = (add: Add): number => add.invokeIndex;

function byCompletion(reads: readonly Read[]): Read[] {
  return reads.toSorted((a, b) => a.completeIndex - b.completeIndex);
}

/** Returns the width of the widest interval, which shows how weak the least certain read was. */
function checkBounds(adds: readonly Add[], reads: readonly Read[], findings: Findings): number {
  const rising = adds.filter((add) => add.input > 0);
  const falling = adds.filter((add) => add.input < 0);

  const certain = new Map<Read, { readonly low: number; readonly high: number }>();
  const risen = new Sum(rising, acknowledged);
  const fallen = new Sum(falling, acknowledged);
  for (const read of reads) {
    const { invokeIndex } = read;
    certain.set(read, { low: risen.before(invokeIndex), high: fallen.before(invokeIndex) });
  }

  const mayRise = new Sum(rising, attempted);
  const mayFall = new Sum(falling, attempted);
  const rounding = roundingOf(adds.map(({ input }) => input));
  let widest = 0;
  for (const read of byCompletion(reads)) {
    const { low, high } = certain.get(read) as { low: number; high: number };
    const least = low + mayFall.before(read.completeIndex);
    const most = high + mayRise.before(read.completeIndex);
    widest = Math.max(widest, most - least);
    if (read.output >= least - rounding && read.output <= most + rounding) continue;
    const short = read.output < least;
    findings.add(
      short ? "value below the bounds" : "value above the bounds",
      "counter: every read within its bounds",
      [read.invokeIndex, read.completeIndex],
      () =>
        short
          ? `${who(read)} read ${read.output}, but adds acknowledged before it began make at least ${least}.`
          : `${who(read)} read ${read.output}, but all adds tried before it ended make at most ${most}.`,
      { value: read.output, least, most },
    );
  }
  return widest;
}

/** Beyond so many possible values, nearly every value within the bounds is a possible sum, and finding out takes long. */
const WIDEST_SUMS = 1 << 14;

/** Some sums, of which bit i stands for `least + i`. */
interface Sums {
  readonly least: number;
  readonly width: number;
  readonly bits: bigint;
}

function withOptional({ least, width, bits }: Sums, { input }: Add): Sums {
  const wider = Number.isInteger(input) ? width + Math.abs(input) : Infinity;
  const more = wider > WIDEST_SUMS ? bits : bits | (bits << BigInt(Math.abs(input)));
  return { least: least + Math.min(0, input), width: wider, bits: more };
}

function isAmong({ least, width, bits }: Sums, sum: number): boolean {
  return width > WIDEST_SUMS || (Number.isInteger(sum) && ((bits >> BigInt(sum - least)) & 1n) === 1n);
}

/**
 * A read within its bounds is the sum of the adds that were acknowledged before it, and of some of the others. Returns the
 * number of reads for which that was not decided.
 */
function checkSums(adds: readonly Add[], reads: readonly Read[], findings: Findings): number {
  // A sum of fractions depends on the order in which they were rounded.
  if (!adds.every(({ input }) => Number.isInteger(input))) return reads.length;
  let unknown: Sums = { least: 0, width: 0, bits: 1n };
  let running: Add[] = [];
  let [certain, next, undecided] = [0, 0, 0];
  for (const read of reads) {
    for (let add = adds[next]; add && add.invokeIndex < read.invokeIndex; add = adds[++next])
      if (add.type === "ok") running.push(add);
      else unknown = withOptional(unknown, add);
    for (const add of running) if (add.completeIndex < read.invokeIndex) certain += add.input;
    running = running.filter(({ completeIndex }) => completeIndex > read.invokeIndex);
    if (read.output === certain) continue;
    let sums = running.reduce(withOptional, unknown);
    for (let i = next; (adds[i]?.invokeIndex ?? Infinity) < read.completeIndex; i++)
      sums = withOptional(sums, adds[i] as Add);
    if (sums.width > WIDEST_SUMS) undecided++;
    if (isAmong(sums, read.output - certain)) continue;
    findings.add(
      "impossible sum",
      "counter: every read within its bounds",
      [read.invokeIndex, read.completeIndex],
      () =>
        `${who(read)} read ${read.output}, which the acknowledged adds do not make with any of those that were running or whose outcome is unknown.`,
      { value: read.output },
    );
  }
  return undecided;
}

/** A read that lags may lack any add, but is still the sum of some of the adds that began before it ended. */
function checkLagging(adds: readonly Add[], reads: readonly Read[], findings: Findings): void {
  let sums: Sums = { least: 0, width: 0, bits: 1n };
  let [most, next] = [0, 0];
  const rounding = roundingOf(adds.map(({ input }) => input));
  for (const read of byCompletion(reads)) {
    for (let add = adds[next]; add && add.invokeIndex < read.completeIndex; add = adds[++next]) {
      sums = withOptional(sums, add);
      most += Math.max(0, add.input);
    }
    const { output: value } = read;
    const isExcess = value > most + rounding;
    if (!isExcess && value >= sums.least - rounding && isAmong(sums, value)) continue;
    findings.add(
      isExcess ? "value above the bounds" : "impossible sum",
      "counter: every read within its bounds",
      [read.invokeIndex, read.completeIndex],
      () =>
        isExcess
          ? `${who(read)} read ${value}, but all adds tried before it ended make at most ${most}.`
          : `${who(read)} read ${value}, which no choice of the adds tried before it ended makes.`,
      { value, least: sums.least, most },
    );
  }
}

/**
 * A read is behind an earlier read, against the `direction` (1 is upwards), by no more than the opposite adds that may lie
 * between the two: those that began before the later read ended, and were not acknowledged before the earlier read began.
 */
function checkDirection(
  adds: readonly Add[],
  reads: readonly Read[],
  direction: 1 | -1,
  guarantee: string,
  findings: Findings,
): void {
  const opposite = adds.filter((add) => add.input * direction < 0);
  const [done, begun] = [new Sum(opposite, acknowledged), new Sum(opposite, attempted)];
  // Most counters move in only one direction, and then both sums are 0 for every read.
  const affected = opposite.length > 0 ? reads : [];
  const doneBefore = new Map(affected.map((read) => [read, done.before(read.invokeIndex)]));
  const begunBefore = new Map(byCompletion(affected).map((read) => [read, begun.before(read.completeIndex)]));
  const rounding = roundingOf(adds.map(({ input }) => input));
  visitPrecedents(
    reads,
    (read) => (read.output - (doneBefore.get(read) ?? 0)) * direction,
    (read, earlier) => {
      const between = Math.abs((begunBefore.get(read) ?? 0) - (doneBefore.get(earlier) ?? 0));
      if ((earlier.output - read.output) * direction <= between + rounding) return;
      const limit =
        opposite.length === 0
          ? `the counter only ${direction > 0 ? "rises" : "falls"}`
          : `the adds that may lie between the two reads ${direction > 0 ? "lower" : "raise"} the counter by at most ${between}`;
      findings.add(
        "counter went back",
        guarantee,
        [earlier.completeIndex, read.invokeIndex, read.completeIndex],
        () =>
          `${who(earlier)} had read ${earlier.output} before ${who(read)} began a read that gave ${read.output}, yet ${limit}.`,
        { value: read.output, earlierValue: earlier.output },
      );
    },
  );
}
