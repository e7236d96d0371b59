/** Searches for one order of a register's writes that respects real time, and that explains its stale reads too. */
import type { Budget } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json, Process } from "../../core/history/op.ts";
import { type Fit, findOrder, type Interval, type Outcome } from "./single-order.ts";

/** A value is a number here, and EMPTY stands for null. ANY is no value at all. */
const [EMPTY, ANY] = [0, -1];

interface Step extends Interval {
  /** The value that the operation must find, the value that it must not find, and the value that it leaves. */
  readonly needs: number;
  readonly excludes: number;
  readonly writes: number;
  /** The operation of the same process that this one must follow, if real time does not say so. */
  readonly after: Step | undefined;
  isPlaced: boolean;
}

export interface RegisterReads {
  /** The successful reads. Each may take effect before it was invoked, unless it is `fresh`. */
  readonly reads: readonly Operation[];
  readonly fresh: readonly Operation[];
  /** Whether a read follows the earlier operations of its process. */
  readonly hasSessions: boolean;
  /** If false, an operation only has to follow the earlier operations of its process, as in sequential consistency. */
  readonly hasRealTime?: boolean;
}

/** `writes` are the register's writes, deletes and compare-and-sets that did not fail, in the order of their invocation. */
export function orderOfRegister(writes: readonly Operation[], reads: RegisterReads, budget: Budget): Outcome {
  const { steps, values } = stepsOf(writes, reads);
  /** For each value, how many of the remaining operations write it, and how many must find it. */
  const [writers, readers] = [new Int32Array(values), new Int32Array(values)];
  const count = ({ needs, writes, completed }: Step, change: number): void => {
    if (writes !== ANY) writers[writes] = (writers[writes] as number) + change;
    if (needs !== ANY && completed < Infinity) readers[needs] = (readers[needs] as number) + change;
  };
  for (const step of steps) count(step, 1);
  const mentioned = new Set<number>();
  for (const { needs, excludes } of steps) mentioned.add(needs).add(excludes);
  const effectOf = ({ writes }: Step): number => (mentioned.has(writes) ? writes : ANY);
  const accepts = ({ needs, excludes }: Step, value: number): boolean =>
    (needs === ANY || needs === value) && excludes !== value;
  const held = [EMPTY];
  const fit = (step: Step, open: readonly Step[]): Fit => {
    const value = held.at(-1) as number;
    if (!accepts(step, value) || step.after?.isPlaced === false) return "no";
    if (step.writes === ANY) return "safe";
    const isRequired = step.completed < Infinity;
    const waiting = (readers[value] as number) - Number(isRequired && step.needs === value);
    if (waiting > 0 && writers[value] === 0) return "no";
    if (isRequired) return "possible";
    // A write of unknown outcome is tried only if it helps another operation, and only the first of those that do the same.
    const isTwin = (other: Step): boolean =>
      other.completed === Infinity &&
      other.after?.isPlaced !== false &&
      other.needs === step.needs &&
      effectOf(other) === effectOf(step);
    const helps = open.some((other) => !accepts(other, value) && accepts(other, step.writes));
    return helps && open.find(isTwin) === step ? "possible" : "no";
  };
  const mark = (step: Step, isPlaced: boolean): void => {
    step.isPlaced = isPlaced;
    count(step, isPlaced ? -1 : 1);
    if (step.writes === ANY) return;
    if (isPlaced) held.push(step.writes);
    else held.pop();
  };
  const state = (): string => String(mentioned.has(held.at(-1) as number) && held.at(-1));
  return findOrder(
    steps,
    { fit, apply: (step) => mark(step, true), undo: (step) => mark(step, false), state },
    budget,
  );
}

function stepsOf(
  writes: readonly Operation[],
  { reads, fresh, hasSessions, hasRealTime = true }: RegisterReads,
): { steps: Step[]; values: number } {
  const numbers = new Map<Json | undefined, number>([[null, EMPTY]]);
  const numberOf = (value: Json | undefined): number => {
    const text = typeof value === "number" || value === null ? value : JSON.stringify(value);
    if (!numbers.has(text)) numbers.set(text, numbers.size);
    return numbers.get(text) as number;
  };
  const steps: Step[] = [];
  /** For each value, the invocation of its first write, and the earliest completion of a stale read of it. */
  const [written, shown] = [new Map([[EMPTY, -1]]), new Map([[EMPTY, -1]])];
  const latest = new Map<Process, Step>();
  const all = [...writes, ...reads].sort((a, b) => a.invokeIndex - b.invokeIndex);
  for (const by of all) {
    const { f, type, input, output, process } = by;
    let [invoked, needs, excludes, writes] = [by.invokeIndex, ANY, ANY, ANY];
    let after: Step | undefined;
    if (f === "read") needs = numberOf(output);
    else if (f !== "cas") writes = numberOf(input);
    else if (output === false) excludes = numberOf((input as Json[])[0]);
    else [needs, writes] = (input as Json[]).map(numberOf) as [number, number];
    if (writes !== ANY && !written.has(writes)) written.set(writes, invoked);
    if (f === "read" && !fresh.includes(by)) {
      const last = hasSessions ? latest.get(process) : undefined;
      after = last && last.completed < invoked ? last : undefined;
      // A read adds nothing if it can take effect together with an earlier operation.
      const isImplied = after
        ? (after.writes === ANY ? after.needs : after.writes) === needs
        : !hasSessions && (shown.get(needs) ?? Infinity) < by.completeIndex;
      if (isImplied) continue;
      shown.set(needs, Math.min(shown.get(needs) ?? Infinity, by.completeIndex));
      invoked = Math.max(written.get(needs) ?? invoked, after?.invoked ?? -1);
    }
    if (!hasRealTime) [invoked, after] = [-1, latest.get(process)];
    const completed = type === "ok" ? by.completeIndex : Infinity;
    const step = { by, invoked, completed, needs, excludes, writes, after, isPlaced: false };
    steps.push(step);
    if (type === "ok") latest.set(process, step);
  }
  return { steps, values: numbers.size };
}
