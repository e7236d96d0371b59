/** The viewer's operations, as compact as JSON allows: columns, indexes into name tables, microseconds. */

import type { Operation } from "../../core/history/history.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { Story } from "../explain/story.ts";
import { micros } from "../html/format.ts";
import { shown, visible } from "../html/html.ts";
import { limitFor } from "./long-texts.ts";
import type { Selection } from "./selection.ts";

/** All columns of `operations` have one length; row i is the i-th operation by invocation. */
export interface OperationsData {
  readonly concurrency: number;
  /** By process, the name of its client, if the recording has such names. */
  readonly clients?: { readonly [process: string]: string };
  readonly nodes: readonly string[];
  readonly functions: readonly string[];
  readonly keys: readonly string[];
  /** Inputs, results and errors, each once. */
  readonly texts: readonly string[];
  readonly operations: {
    /** Invocation, since the invocation before. */
    readonly wait: readonly number[];
    /** Until the completion; -1 if there was none. */
    readonly took: readonly number[];
    readonly process: readonly number[];
    /** -1: none. */
    readonly node: readonly number[];
    readonly f: readonly number[];
    readonly key: readonly number[];
    /** 0 ok, 1 fail, 2 info. */
    readonly type: readonly number[];
    readonly input: readonly number[];
    readonly result: readonly number[];
    /** Event of the invocation, since that of the operation before. */
    readonly index: readonly number[];
    /** Event of the completion, since that of the invocation; 0 if there was none. */
    readonly completion: readonly number[];
  };
  /** How many texts are truncated. */
  readonly truncated: number;
  /** Rows of the operations that prove the violation. */
  readonly witness: readonly number[];
  /** When operations were invoked that are not here, and how many. */
  readonly gaps: Selection["gaps"];
}

/** So many characters of a text are always kept, and more of the operations that prove a violation. */
const KEPT = { any: 240, proof: 8_000 };

export function operationsData(
  run: FinishedRun,
  { operations, gaps }: Selection,
  story: Story | undefined,
): OperationsData {
  const nodes = new Names();
  const functions = new Names();
  const keys = new Names();
  const texts = new Names();
  const columns = {
    wait: [] as number[],
    took: [] as number[],
    process: [] as number[],
    node: [] as number[],
    f: [] as number[],
    key: [] as number[],
    type: [] as number[],
    input: [] as number[],
    result: [] as number[],
    index: [] as number[],
    completion: [] as number[],
  };
  const proofs = new Set(story?.witness ?? []);
  /** They are written last, when it is known how much room each has. */
  const long: { column: number[]; row: number; value: unknown; length: number }[] = [];
  const add = (column: number[], value: unknown): void => {
    const whole = value === null ? undefined : shown(value, Infinity);
    const isLong = whole !== undefined && whole.length > KEPT.any;
    if (isLong) long.push({ column, row: column.length, value, length: whole.length });
    column.push(whole === undefined || isLong ? -1 : texts.indexOf(visible(whole)));
  };
  /** The functions whose null is a result. */
  const returning = new Set(["read", "get"]);
  for (const { type, f, output } of operations) if (type === "ok" && output !== null) returning.add(f);
  let time = 0;
  let index = 0;
  for (const op of operations) {
    const at = micros(op.invokeTime);
    const ended = Number.isFinite(op.completeTime);
    columns.wait.push(at - time);
    columns.took.push(ended ? Math.max(0, micros(op.completeTime) - at) : -1);
    columns.process.push(op.process);
    columns.node.push(op.node === undefined ? -1 : nodes.indexOf(op.node));
    columns.f.push(functions.indexOf(op.f));
    columns.key.push(op.key === undefined ? -1 : keys.indexOf(text(op.key, KEPT.any)));
    columns.type.push(op.type === "ok" ? 0 : op.type === "fail" ? 1 : 2);
    add(columns.input, op.input);
    if (op.type === "ok" && op.output === null && returning.has(op.f))
      columns.result.push(texts.indexOf("null"));
    else add(columns.result, op.type === "ok" ? op.output : op.error);
    columns.index.push(op.invokeIndex - index);
    columns.completion.push(ended ? op.completeIndex - op.invokeIndex : 0);
    time = at;
    index = op.invokeIndex;
  }
  const limit = limitFor(
    long.map(({ length }) => length),
    KEPT.any,
  );
  let truncated = 0;
  for (const { column, row, value, length } of long) {
    const own = proofs.has(operations[row] as Operation) ? Math.max(limit, KEPT.proof) : limit;
    column[row] = texts.indexOf(text(value, own));
    if (length > own) truncated++;
  }
  const rows = new Map(operations.map((op, row) => [op, row]));
  return {
    concurrency: run.plan.concurrency,
    functions: functions.all.map(visible),
    keys: keys.all,
    texts: texts.all,
    operations: columns,
    truncated,
    witness: (story?.witness ?? []).flatMap((op) => rows.get(op) ?? []),
    gaps: gaps.map(({ from, until, ended, count }) => ({
      from: micros(from),
      until: micros(until),
      ended: micros(ended),
      count,
    })),
    nodes: nodes.all.map(visible),
  };
}

function text(value: unknown, limit: number): string {
  return visible(shown(value, limit));
}

/** Gives each name a number, in order of appearance. */
class Names {
  readonly all: string[] = [];
  readonly #numbers = new Map<string, number>();
  indexOf(name: string): number {
    let number = this.#numbers.get(name);
    if (number === undefined) {
      number = this.all.length;
      this.#numbers.set(name, number);
      this.all.push(name);
    }
    return number;
  }
}
