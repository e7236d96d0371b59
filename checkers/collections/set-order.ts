/**
 * Searches for one order of all operations on a set, in which each read is a snapshot. Each element alone must already be
 * known to be linearizable, so a read is compared only on the elements whose writes leave its result open.
 */
import type { Budget } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { type Fit, findOrder, type Interval, type Outcome } from "../ordering/single-order.ts";

interface Read extends Interval {
  invoked: number;
  completed: number;
  readonly element: undefined;
  /** On how many elements the read differs from the current state. */
  differences: number;
  isPlaced: boolean;
}

interface Write extends Interval {
  readonly element: Element;
  readonly adds: boolean;
  isPlaced: boolean;
}

interface Element {
  readonly value: Json;
  readonly writes: Write[];
  /** Real time decides whether a read has the element, unless the read overlaps the time between these two events. */
  readonly from: number;
  until: number;
  /** The reads that overlap that time. */
  readonly having: Read[];
  readonly lacking: Read[];
  /** Whether the set has the element: at first, and after each write that has been placed. */
  readonly states: boolean[];
}

/**
 * `writes` are the adds and deletes that did not fail, in the order of their invocation. `seenAt` gives the earliest
 * completion of a read that has an element, or undefined if no read has it.
 */
export function orderOfSet(
  writes: readonly Operation[],
  answered: readonly Operation[],
  seenAt: (element: Json) => number | undefined,
  budget: Budget,
): Outcome {
  const elements = [...groupBy(writes, ({ input }) => input)].map(([value, own]) =>
    elementOf(value, own, seenAt(value)),
  );
  const reads = compared(answered, elements);
  // An add and a delete that overlap can leave either state.
  const contested = elements.filter(({ writes }) =>
    writes.some((a) => a.adds && writes.some((b) => !b.adds && overlap(a, b))),
  );
  const state = (): string => contested.map(({ states }) => Number(states.at(-1))).join("");
  const steps = [...reads, ...elements.flatMap(({ writes }) => writes.filter(mayMatter))];
  return findOrder<Read | Write>(
    steps,
    { fit, rank, apply: (step) => mark(step, true), undo: (step) => mark(step, false), state },
    budget,
  );
}

function overlap(a: Interval, b: Interval): boolean {
  return a.invoked < b.completed && b.invoked < a.completed;
}

function elementOf(value: Json, own: readonly Operation[], seenAt: number | undefined): Element {
  const from = (own[0] as Operation).invokeIndex;
  const element: Element = { value, writes: [], from, until: -1, having: [], lacking: [], states: [false] };
  for (const by of own) {
    const adds = by.f === "add";
    if (adds && by.type !== "ok" && seenAt === undefined) continue;
    // An element's only write has taken effect once a read has shown the element.
    const shown = own.length === 1 ? (seenAt ?? Infinity) : Infinity;
    const completed = Math.min(by.type === "ok" ? by.completeIndex : Infinity, shown);
    element.writes.push({ by, invoked: by.invokeIndex, completed, element, adds, isPlaced: false });
  }
  const last = element.writes.at(-1);
  if (last !== undefined)
    element.until = element.writes.some((each) => each !== last && overlap(each, last))
      ? Infinity
      : last.completed;
  return element;
}

/** Notes for each element which reads have it and which lack it. */
function compared(answered: readonly Operation[], elements: readonly Element[]): Read[] {
  let [next, active] = [0, [] as Element[]];
  return answered
    .toSorted((a, b) => a.invokeIndex - b.invokeIndex)
    .map((by) => {
      const { invokeIndex: invoked, completeIndex: completed } = by;
      const read: Read = { by, invoked, completed, element: undefined, differences: 0, isPlaced: false };
      while ((elements[next]?.from ?? Infinity) < completed) active.push(elements[next++] as Element);
      active = active.filter(({ until }) => until > invoked);
      const open = active.filter(({ from }) => from < completed);
      const output = by.output as readonly Json[];
      const values = open.length > FEW ? new Set(output) : undefined;
      const shown = open.map(({ value }) => values?.has(value) ?? output.includes(value));
      for (const [i, { having, lacking }] of open.entries()) {
        const has = shown[i];
        (has ? having : lacking).push(read);
        read.differences += Number(has);
      }
      while (tighten(read, open, shown));
      return read;
    });
}

/**
 * Shortens the interval of a read by the elements that were added once, and then deleted at most once. That settles for
 * most of them whether a read that lacks them came before the add or after the delete. It returns whether anything changed.
 */
function tighten(read: Read, elements: readonly Element[], shown: readonly boolean[]): boolean {
  const length = read.completed - read.invoked;
  for (const [i, { writes }] of elements.entries()) {
    const [add, removal] = writes;
    if (!add?.adds || writes.length > 2 || (removal && (removal.adds || overlap(add, removal)))) continue;
    if (shown[i]) {
      read.invoked = Math.max(read.invoked, add.invoked);
      read.completed = Math.min(read.completed, removal?.completed ?? Infinity);
    } else if (removal === undefined || removal.invoked > read.completed)
      read.completed = Math.min(read.completed, add.completed);
    else if (add.completed < read.invoked) read.invoked = Math.max(read.invoked, removal.invoked);
  }
  return read.completed - read.invoked < length;
}

/** Up to this many elements, scanning a read for each is faster than indexing the read. */
const FEW = 64;

/** A write of unknown outcome is of use only if a read that ends after its invocation shows its effect. */
function mayMatter({ invoked, completed, adds, element: { having, lacking } }: Write): boolean {
  return completed < Infinity || (adds ? having : lacking).some((read) => read.completed > invoked);
}

function fit(step: Read | Write): Fit {
  if (step.element === undefined) return step.differences === 0 ? "safe" : "no";
  const { writes, having, lacking, states } = step.element;
  const reverts = (other: Write, before: Interval): boolean =>
    !other.isPlaced && other.adds !== step.adds && other.invoked < before.completed;
  let isSafe = !writes.some((other) => reverts(other, step));
  if (states.at(-1) !== step.adds)
    for (const read of step.adds ? lacking : having) {
      if (read.isPlaced) continue;
      if (!writes.some((other) => reverts(other, read))) return "no";
      isSafe &&= read.invoked > step.completed;
    }
  return isSafe ? "safe" : "possible";
}

/** A write comes first if it serves the read that is nearest to the current state. */
function rank(step: Read | Write): number {
  const served = (step.element && (step.adds ? step.element.having : step.element.lacking)) ?? [];
  return served.reduce(
    (least, { isPlaced, differences }) => (isPlaced ? least : Math.min(least, differences)),
    Number.MAX_SAFE_INTEGER,
  );
}

function mark(step: Read | Write, isPlaced: boolean): void {
  step.isPlaced = isPlaced;
  if (step.element === undefined) return;
  const { states, having, lacking } = step.element;
  const before = Number(states.at(-1));
  if (isPlaced) states.push(step.adds);
  else states.pop();
  const change = Number(states.at(-1)) - before;
  for (const read of having) read.differences -= change;
  for (const read of lacking) read.differences += change;
}
