/** What a run exercised: the outcomes of each function under each fault, and what was never tried. */
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";

export interface Exercise {
  /** "" stands for no fault at all. */
  readonly faults: readonly string[];
  readonly rows: readonly { readonly f: string; readonly cells: readonly Outcomes[] }[];
  /** Functions that never succeeded while a fault was active, or were not even tried. */
  readonly missing: readonly { readonly f: string; readonly fault: string; readonly tried: boolean }[];
}

export interface Outcomes {
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
}

type Counts = { -readonly [outcome in keyof Outcomes]: number };

/** An operation counts for every fault that was active at any moment between its invocation and its completion. */
export function exercised(operations: readonly Operation[], spans: readonly FaultSpan[]): Exercise {
  const injected = spans.filter(({ refused }) => refused === undefined);
  const kinds = [...new Set(injected.map(({ fault }) => fault))];
  const stretches = kinds.map((kind) => new Stretches(injected.filter(({ fault }) => fault === kind)));
  const faults = ["", ...kinds];
  const table = new Map<string, Counts[]>();
  for (const { f, type, invokeTime, completeTime } of operations) {
    let cells = table.get(f);
    if (cells === undefined) {
      cells = faults.map(() => ({ ok: 0, fail: 0, info: 0 }));
      table.set(f, cells);
    }
    let calm = true;
    for (let i = 0; i < stretches.length; i++) {
      if (!(stretches[i] as Stretches).overlap(invokeTime, completeTime)) continue;
      (cells[i + 1] as Counts)[type]++;
      calm = false;
    }
    if (calm) (cells[0] as Counts)[type]++;
  }
  const rows = [...table].map(([f, cells]) => ({ f, cells }));
  return {
    faults,
    rows,
    missing: rows.flatMap(({ f, cells }) =>
      cells.flatMap(({ ok, fail, info }, i) =>
        ok > 0 || i === 0 ? [] : [{ f, fault: faults[i] as string, tried: fail + info > 0 }],
      ),
    ),
  };
}

/** The spans of one fault, which are queried with operations in the order of their invocation. */
class Stretches {
  readonly #spans: readonly Pick<FaultSpan, "from" | "until">[];
  #next = 0;

  constructor(spans: readonly Pick<FaultSpan, "from" | "until">[]) {
    this.#spans = [...spans].sort((a, b) => a.from - b.from);
  }

  overlap(from: Nanos, until: Nanos): boolean {
    let span = this.#spans[this.#next];
    while (span !== undefined && span.until < from) span = this.#spans[++this.#next];
    return span !== undefined && span.from <= until;
  }
}
