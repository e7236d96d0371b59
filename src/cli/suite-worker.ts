/** What a worker thread of a suite does: a simulated run, of which only what it came to is kept. */
import type { PlanInput } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { type Attempt, foundIn } from "../suite/trial.ts";
import { Measured } from "../tune/metrics.ts";
import { tryPlan } from "./trial.ts";

/** What suites are compared by. */
const METRICS = ["unserved", "latency", "latency-p99"];

export function attemptOf(run: Run): Attempt {
  const { validity, summary, counts, faults, traceHash } = run.result;
  const samples = Object.entries(new Measured(run).samples(METRICS));
  const figures = Object.fromEntries(samples.map(([metric, { value }]) => [metric, value]));
  return { validity, summary, counts, faults, traceHash, failures: foundIn(run.result), figures };
}

export default async function attempt(plan: PlanInput): Promise<Attempt> {
  return attemptOf(await tryPlan(plan));
}
