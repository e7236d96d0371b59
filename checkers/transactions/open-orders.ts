/** Decides a consistency model for registers, where the known dependencies have no cycle but leave orders of versions open. */
import { Budget } from "../../core/checker.ts";
import type { Omission } from "../../core/scope.ts";
import { unsearched, withinSteps } from "../ordering/single-order.ts";
import type { Analysis } from "./analysis.ts";
import { cycleName, G2, NONADJACENT } from "./anomalies.ts";
import { ruledOutBy, withIncluded } from "./models.ts";
import type { Registers } from "./registers.ts";
import { NONE } from "./table.ts";
import { type Demands, searchVersions } from "./version-search.ts";
import { eventOf } from "./wording.ts";

/** The analysis with what a search has added to it, and what remains open. */
export interface Settled extends Analysis {
  readonly notCompared?: readonly Omission[];
  /** The models that only a search can prove, and that no search has proved. Some of them may be ruled out. */
  readonly unproved?: ReadonlySet<string>;
}

/** The models that the search decides. A model comes before those that it includes. */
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

/** What can be decided of these models in a history without real time. */
const WITHOUT_TIME: { readonly [model: string]: string } = {
  "strict-serializable": "strong-session-serializable",
  "strong-snapshot-isolation": "strong-session-snapshot-isolation",
};

/** What the scope of a verdict names if the search has decided nothing. */
export const OPEN_CYCLES = "cycles across keys whose order of writes is unknown";

/** Searches that only find out which models are left after a violation get few steps, and skip longer histories. */
const AFTER_VIOLATION = { steps: 10_000, transactions: 2_000 };

export function settled(registers: Registers, given: Analysis, model: string, budget: Budget): Settled {
  const unproved = new Set([...Object.keys(DECIDED), ...Object.keys(IMPLIED_BY)]);
  let analysis = searched(registers, { ...given, unproved }, model, budget);
  if (!analysis.ruledOut.has(model) || registers.table.size > AFTER_VIOLATION.transactions) return analysis;
  // The violation says nothing about the other models. Their searches decide what is left, but add no anomalies.
  for (const other of Object.keys(DECIDED)) {
    if (!analysis.unproved?.has(other)) continue;
    const { ruledOut, unproved = analysis.unproved } = searched(
      registers,
      analysis,
      other,
      new Budget(AFTER_VIOLATION.steps),
      false,
    );
    analysis = { ...analysis, ruledOut, unproved };
  }
  return analysis;
}

function searched(
  registers: Registers,
  given: Settled,
  model: string,
  budget: Budget,
  triesRealTime = true,
): Settled {
  const { table, initial } = registers;
  const { untimed } = table.history.columns;
  const implying = IMPLIED_BY[model] ?? model;
  const target = (untimed && WITHOUT_TIME[implying]) || implying;
  const own = DECIDED[target];
  if (own === undefined || given.ruledOut.has(model) || given.doubt !== undefined) return given;
  if (initial.some((v) => v !== NONE && table.writer[v] !== NONE))
    return { ...given, notCompared: [{ what: OPEN_CYCLES, why: "a transaction wrote null" }] };
  // Real time leaves the fewest orders to try, and most stores respect it even if they do not promise to.
  const timed =
    untimed || !triesRealTime
      ? []
      : ["strict-serializable", ...(own.snapshots ? ["strong-snapshot-isolation"] : [])];
  let analysis = given;
  for (const tried of new Set([...timed, target])) {
    if (analysis.ruledOut.has(tried)) continue;
    const demands = DECIDED[tried] as Demands;
    const found = withinSteps(table.size, budget, (steps) => searchVersions(registers, demands, steps));
    if (found.kind === "ordered") {
      const proved = withIncluded(tried);
      return {
        ...analysis,
        unproved: new Set([...(analysis.unproved ?? [])].filter((name) => !proved.has(name))),
      };
    }
    if (found.kind === "refuted") analysis = withCycle(analysis, registers, demands, found.transactions);
  }
  if (analysis.ruledOut.has(model)) return analysis;
  const why = `they are searched for only in a history that satisfies ${target}`;
  const omission = analysis.ruledOut.has(target) ? { what: OPEN_CYCLES, why } : unsearched(OPEN_CYCLES);
  return { ...analysis, notCompared: [{ ...omission, remedy: "Use transactions that append to lists." }] };
}

function withCycle(
  analysis: Settled,
  { table }: Registers,
  { snapshots, level, ranges }: Demands,
  transactions: readonly number[],
): Settled {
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
