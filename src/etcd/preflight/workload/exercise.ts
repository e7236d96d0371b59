/** What the parts of the workload share. */
import type { Validity, Verdict } from "../../../../core/checker.ts";
import type { Scratch } from "../cluster/scratch.ts";
import type { Node } from "../cluster/survey.ts";

export type Exercise = (nodes: readonly [Node, ...Node[]], scratch: Scratch) => Promise<Exercised>;

export interface Exercised {
  readonly validity: Validity;
  /** What was done if it is valid; else the anomaly, or why nothing is known. */
  readonly summary: string;
  /** Of requests that failed. */
  readonly errors: readonly string[];
}

/** Clients stop beginning operations after this long, so that a slow cluster is done in time too. */
export const BUDGET_MS = 3_000;

/** At least three clients, spread over all nodes. */
export function clientsOf(nodes: readonly Node[]): Node[] {
  return Array.from({ length: Math.max(3, nodes.length) }, (_, i) => nodes[i % nodes.length] as Node);
}

export function exercised(
  { validity, reason, anomalies }: Verdict,
  done: string,
  errors: readonly string[],
): Exercised {
  const [anomaly] = anomalies;
  const problem = anomaly === undefined ? reason : `${anomaly.name}: ${anomaly.explanation}`;
  return { validity, summary: validity === "valid" ? done : problem, errors };
}
