/** Decides a consistency model for registers, where the known dependencies have no cycle but leave orders of versions open. */
import type { Budget } from "../../core/checker.ts";
import type { Omission } from "../../core/scope.ts";
import { unsearched, withinSteps } from "../ordering/single-order.ts";
import type { Analysis } from "./analysis.ts";
import { cycleName, G2, NONADJACENT } from "./anomalies.ts";
import { ruledOutBy } from "./models.ts";
import type { Registers } from "./registers.ts";
import { NONE } from "./table.ts";
import { type Demands, searchVersions } from "./version-search.ts";
import { eventOf } from "./wording.ts";

/** The analysis with what a search has added to it, and what remains open. */
export interface Settled extends Analysis {
  readonly notCompared?: readonly Omission[];
}

/** The models that the search decides. */
const DECIDED: { readonly [model: string]: Demands } = {
  "strict-serializable": { snapshots: false, level: 2, ranges: true },
  "strong-session-serializable": { snapshots: false, level: 1, ranges: true },
  serializable: { snapshots: false, level: 0, ranges: true },
  "repeatable-read": { snapshots: false, level: 0, ranges: false },
  "strong-snapshot-isolation": { snapshots: true, level: 2, ranges: true },
  "strong-session-snapshot-isolation": { snapshots: true, level: 1, ranges: true },
  "snapshot-isolation": { snapshots: true, level: 0, ranges: true },
};

/** The search can prove these models only by proving a stronger one. All weaker models need no search. */
const IMPLIED_BY: { readonly [model: string]: string } = {
  "consistent-view": "snapshot-isolation",
  "strong-session-consistent-view": "strong-session-snapshot-isolation",
  "parallel-snapshot-isolation": "strong-session-snapshot-isolation",
  "strong-consistent-view": "strong-snapshot-isolation",
};

/** What the scope of a verdict names if the search has decided nothing. */
export const OPEN_CYCLES = "cycles across keys whose order of writes is unknown";

export function settled(registers: Registers, given: Analysis, model: string, budget: Budget): Settled {
  const { table, initial } = registers;
  const target = IMPLIED_BY[model] ?? model;
  const own = DECIDED[target];
  const { untimed } = table.history.columns;
  if (own === undefined || given.ruledOut.has(model) || given.doubt !== undefined) return given;
  if (untimed && own.level === 2) return given;
  if (initial.some((v) => v !== NONE && table.writer[v] !== NONE))
    return { ...given, notCompared: [{ what: OPEN_CYCLES, why: "a transaction wrote null" }] };
  // Real time leaves the fewest orders to try, and most stores respect it even if they do not promise to.
  const timed = untimed
    ? []
    : ["strict-serializable", ...(own.snapshots ? ["strong-snapshot-isolation"] : [])];
  let analysis = given;
  for (const tried of new Set([...timed, target])) {
    if (analysis.ruledOut.has(tried)) continue;
    const demands = DECIDED[tried] as Demands;
    const found = withinSteps(table.size, budget, (steps) => searchVersions(registers, demands, steps));
    if (found.kind === "ordered") return analysis;
    if (found.kind === "refuted") analysis = withCycle(analysis, registers, demands, found.transactions);
  }
  if (analysis.ruledOut.has(model)) return analysis;
  const why = `they are searched for only in a history that satisfies ${target}`;
  const omission = analysis.ruledOut.has(target) ? { what: OPEN_CYCLES, why } : unsearched(OPEN_CYCLES);
  return { ...analysis, notCompared: [{ ...omission, remedy: "Use transactions that append to lists." }] };
}

function withCycle(
  analysis: Analysis,
  { table }: Registers,
  { snapshots, level, ranges }: Demands,
  transactions: readonly number[],
): Analysis {
  const name = cycleName(snapshots ? NONADJACENT : G2, !ranges || table.predicate === undefined, level);
  const witness = transactions.map((t) => eventOf(table, t));
  const explanation = `The reads of ${transactions.length} transactions leave the order of some of their writes open, but every such order gives a cycle of dependencies.`;
  return {
    ...analysis,
    anomalies: [...analysis.anomalies, { name, witness, explanation }],
    counts: new Map(analysis.counts).set(name, 1),
    ruledOut: new Set([...analysis.ruledOut, ...ruledOutBy(name)]),
  };
}
