/** What `explore`, a hunt and a suite need of a source of cases, for services and for replicated stores alike. */
import type { PlanInput } from "../../../core/plan.ts";
import type { Scope } from "../../../core/scope.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Registry } from "../../registry.ts";
import type { Engine } from "../engine.ts";
import type { Observation } from "../observation/observation.ts";
import type { End } from "../scope.ts";
import { type Space, spaceOf } from "../space/space.ts";
import type { Breakdown } from "../trial.ts";
import { type CaseEntry, Explorer } from "./explorer.ts";
import { ScriptExplorer } from "./scripts/explorer.ts";
import type { ExploreCoverage } from "./summary.ts";

export interface FinishedCase {
  /** A run that only prepares cases has no `event`. */
  readonly job: { readonly event?: string | undefined; readonly subject: { readonly workload: string } };
  readonly plan: PlanInput;
  readonly result: Observation | Breakdown;
}

export interface CaseSource {
  readonly workloads: readonly string[];
  /** Those that are checked as `explore` checks them, if not all are. */
  readonly wholeWorkloads?: readonly string[];
  /** The cases that are known and have no result. */
  readonly open: { readonly size: number };
  readonly finished: readonly FinishedCase[];
  /** The seconds that the quickest run took. */
  readonly quickest: number;
  readonly seesWatches: boolean;
  /** For a store: how many more scripts will be drawn. */
  readonly undrawn?: number;
  /** For a store that serves without some of its nodes: those that it cannot do without. */
  readonly essentialNodes?: readonly string[];
  /** Runs the next case, or waits for a running one that it depends on. `known` are the violations that have a stored run. */
  next(engine: Engine<CaseEntry>, known: readonly string[]): Promise<void> | undefined;
  /** Returns the case that the entry ends. */
  absorb(entry: CaseEntry): FinishedCase | undefined;
  /** What the runs themselves say, without the bounds of exploring. */
  scopeOfCases(): Scope;
  scope(end: End): Scope;
  coverage(scope?: Scope): ExploreCoverage;
  /** Why the cases that were run do not make the system valid, if so. */
  doubt(limit?: "budget" | "trials"): string | undefined;
}

/** Undefined if there is nothing to explore. A hunt's opening has fewer cases, and cheaper ones. */
export function caseSourceOf(space: Space, seed: number, isOpening = false): CaseSource | undefined {
  if (!space.deterministic) return undefined;
  const source = space.system.services
    ? new Explorer(space, seed, isOpening)
    : new ScriptExplorer(space, seed, isOpening);
  return source.workloads.length > 0 ? source : undefined;
}

/** Throws UsageError if there is nothing to explore. */
export function explorerOf({ seed = 0, ...input }: PlanInput, registry: Registry): CaseSource {
  const space = spaceOf(input, registry);
  if (!space.deterministic)
    throw new UsageError(
      `exploring needs the simulator, but the backend is ${space.place}; add --place simulated, or use faultline hunt`,
    );
  const source = caseSourceOf(space, seed);
  if (source !== undefined) return source;
  const { name, services } = space.system;
  throw new UsageError(
    services
      ? `exploring needs a service with a workload of defineWorkload, and ${name} has none to run; add one, or use faultline hunt`
      : `exploring needs a service, or a store on several nodes, and ${name} is neither; add --set nodes=3, or use faultline hunt`,
  );
}
