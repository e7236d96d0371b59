/** A cycle of transactions, each of which has to come before the next. */
import type { Anomaly, Verdict } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { capital, listed } from "../html/format.ts";
import type { Contradiction } from "./contradiction.ts";
import type { Statement } from "./headline.ts";
import { callOf, linesOf, resultOf } from "./operations.ts";
import type { Edge, Labelled, Row } from "./row.ts";
import { clipped, filled, literal, wordCount } from "./values.ts";
import { operationAt } from "./window.ts";

/** As the checkers of transactions record it (checkers/transactions/cycle-explanation.ts, weak-isolation.ts). */
interface Recorded {
  readonly alias?: string;
  readonly transactions: readonly { readonly name: string; readonly event: number }[];
  readonly steps: readonly { readonly type: Edge["kind"]; readonly key?: Json; readonly text: string }[];
}

export interface Cycle extends Pick<Recorded, "steps"> {
  /** "Write skew (G2-item)", if it has a common name. */
  readonly title: string | undefined;
  /** True for a G-single whose anti-dependency is not among the edges, since it is what orders two of the writes. */
  readonly hidesRead: boolean;
  /** In the order of the cycle. An edge leads from each to the next. */
  readonly operations: readonly Labelled[];
  readonly edges: readonly (Edge & { readonly from: Labelled; readonly to: Labelled })[];
}

const DEPENDENCIES: { readonly [type: string]: string } = {
  ww: "{to} overwrote {from}'s write to key {key}",
  wr: "{to} read {from}'s write to key {key}",
  rw: "{from} read key {key} without {to}'s write",
  realtime: "{from} completed before {to} was invoked",
  process: "one process ran them in that order",
};
/** The word limit for the checker's sentences on all edges together. Beyond it, edges are stated without their values. */
const CYCLE_WORDS = 56;
const MOST_TYPES = 8;

/** Undefined if the anomaly is no cycle. Its transactions are among `all`. */
export function cycleOf(
  all: readonly Operation[],
  { evidence = null }: Pick<Verdict, "evidence">,
  anomaly: Pick<Anomaly, "name" | "witness">,
): Cycle | undefined {
  const { cycles } = fields(evidence);
  const recorded = (
    Array.isArray(cycles) ? (cycles as unknown as { name: string; cycle: Recorded }[]) : []
  ).find(
    ({ name, cycle }) =>
      name === anomaly.name && cycle.transactions.every(({ event }) => anomaly.witness.includes(event)),
  )?.cycle;
  if (recorded === undefined) return undefined;
  const { alias, transactions, steps } = recorded;
  const events = new Set(transactions.map(({ event }) => event));
  const members = all.filter((each) => events.has(each.invokeIndex) || events.has(each.completeIndex));
  const operations = transactions.flatMap(({ name, event }, i): Labelled[] => {
    const operation = operationAt(members, event);
    if (operation === undefined) return [];
    const keys = keysOf([steps.at(i - 1), steps[i]]);
    const lines = linesOf(operation, keys)
      .slice(0, 4)
      .map((line) => clipped(line, 22));
    return [{ operation, name, lines, call: callOf(operation, keys), result: resultOf(operation, keys) }];
  });
  if (operations.length !== steps.length) return undefined;
  const edges = steps.map(({ type, key }, i) => ({
    from: operations[i] as Labelled,
    to: operations[(i + 1) % steps.length] as Labelled,
    kind: type,
    label: key === undefined ? type : clipped(`${type} ${literal(key)}`, 24),
  }));
  const hidesRead = anomaly.name.startsWith("G-single") && !steps.some(({ type }) => type === "rw");
  return { title: alias && `${capital(alias)} (${anomaly.name})`, hidesRead, steps, operations, edges };
}

/** One row for each edge. */
export function contradictionOfCycle(
  { title, hidesRead, steps, operations, edges }: Cycle,
  said: Statement,
): Contradiction {
  const isBrief = wordCount(steps.map(({ text }) => text).join(" ")) <= CYCLE_WORDS;
  const rows = edges.map(({ from, to, kind }, i): Row => {
    const { key, text } = steps[i] as Cycle["steps"][number];
    const why = filled(DEPENDENCIES[kind] ?? kind, { from: from.name, to: to.name, key }) ?? kind;
    const short = `${from.name} < ${to.name}: ${why}.`;
    return { text: isBrief ? text : short, marks: [from, to], time: Number.MAX_SAFE_INTEGER, rank: 0 };
  });
  const types = steps.length <= MOST_TYPES ? ` (${steps.map(({ type }) => type).join(", ")})` : "";
  const keys = keysOf(steps);
  const on = filled(keys.length === 1 ? "[ on key {keys}]" : "[ on keys {keys}]", { keys });
  const who =
    steps.length <= 3 ? listed(operations.map(({ name = "" }) => name)) : `${steps.length} transactions`;
  const clause = `${who} form a dependency cycle${types}${on}${hidesRead ? ", or else a read missed one of their writes (rw)" : ""}`;
  return {
    rows,
    edges,
    cycle: { title: title ?? said.title, standard: said.standard, clause, isWhole: true },
  };
}

function keysOf(steps: readonly (Cycle["steps"][number] | undefined)[]): Json[] {
  return [...new Set(steps.flatMap((step) => (step?.key === undefined ? [] : [step.key])))];
}
