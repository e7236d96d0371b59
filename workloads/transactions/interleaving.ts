/** Drives two threads through schedules, statement by statement. While one is blocked, the other goes on. */
import type { ScheduledStatement } from "../../checkers/isolation/schedules.ts";
import type { StatementSignature } from "../../checkers/isolation/statements.ts";
import type { Context, OpGenerator, Step } from "../../core/generator/generator.ts";
import { type Nanos, NEMESIS, type Op, type Thread } from "../../core/history/op.ts";

type Stage = readonly ScheduledStatement[];

export interface Schedules {
  /** The stages of the schedule with this number, from 1 on; undefined after the last. */
  stages(number: number): readonly Stage[] | undefined;
  /** After how long without a response a statement is taken for blocked. */
  patience(f: keyof StatementSignature): Nanos;
}

interface Progress {
  readonly number: number;
  /** What is left of the schedule. */
  readonly stages: readonly Stage[];
  /** For each thread, when its pending statement counts as blocked. */
  readonly pending: readonly (Nanos | undefined)[];
}

export function interleaving(schedules: Schedules): OpGenerator<StatementSignature> {
  return new Interleaving(schedules, { number: 0, stages: [], pending: [undefined, undefined] });
}

function threadOf({ transaction }: ScheduledStatement): Thread {
  return transaction === 2 ? 1 : 0;
}

class Interleaving implements OpGenerator<StatementSignature> {
  readonly #schedules: Schedules;
  readonly #progress: Progress;

  constructor(schedules: Schedules, progress: Progress) {
    this.#schedules = schedules;
    this.#progress = progress;
  }

  next(context: Context): Step<StatementSignature> {
    const { number, stages, pending } = this.#progress;
    const [stage = [], ...later] = stages;
    const deadlines = pending.filter((deadline) => deadline !== undefined);
    if (stage.length === 0 && deadlines.length === 0) {
      if (later.length > 0) return this.#with({ stages: later }).next(context);
      const following = this.#schedules.stages(number + 1);
      if (following === undefined) return { kind: "done" };
      return this.#with({ number: number + 1, stages: following }).next(context);
    }
    const statement = stage.find((each) => pending[threadOf(each)] === undefined);
    if (statement === undefined || !context.free.includes(threadOf(statement)))
      return { kind: "wait", rest: this };
    const until = Math.max(...deadlines);
    if (context.time < until) return { kind: "wait", until, rest: this };
    const { call } = statement;
    const thread = threadOf(statement);
    const rest = this.#with({
      stages: [stage.filter((each) => each !== statement), ...later],
      pending: pending.with(thread, context.time + this.#schedules.patience(call.f)),
    });
    return { kind: "op", at: context.time, thread, call, rest };
  }

  update(context: Context, { type, process }: Op<StatementSignature>): OpGenerator<StatementSignature> {
    if (type === "invoke" || process === NEMESIS) return this;
    const thread = context.thread(process);
    const { stages, pending } = this.#progress;
    const [stage = [], ...later] = stages;
    // A statement that does not succeed ends its transaction.
    const left = type === "ok" ? stage : stage.filter((each) => threadOf(each) !== thread);
    return this.#with({ stages: [left, ...later], pending: pending.with(thread, undefined) });
  }

  #with(change: Partial<Progress>): Interleaving {
    return new Interleaving(this.#schedules, { ...this.#progress, ...change });
  }
}
