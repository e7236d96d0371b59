/** `faultline hunt` as a function. Its trials run in the calling thread. */
import { randomInt } from "node:crypto";
import { UsageError } from "../../../core/usage-error.ts";
import { resolve } from "../../run/resolve.ts";
import { type PlanRequest, prepare, type RunOptions } from "../../run/run-plan.ts";
import { shrinkAndStore } from "../../run/shrunk-run.ts";
import { CorpusDirectory } from "../../store/corpus-directory.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { Executor } from "../executor/executor.ts";
import { carryOut, inLanes } from "../executor/threads.ts";
import { conductHunt } from "./conduct.ts";
import { Hunter } from "./hunter.ts";
import { type Finding, foreignFailures } from "./ledger.ts";
import { spaceOf } from "./space.ts";
import { type HuntSummary, summarize } from "./summary.ts";
import { huntTrial, locationOf } from "./trial.ts";

export interface HuntOptions extends RunOptions {
  /** Seconds after which no trial is begun; 60 by default, none if `trials` is given. */
  readonly budget?: number;
  /** Trials after which it ends. */
  readonly trials?: number;
  /** Do not stop at the first finding. */
  readonly keepGoing?: boolean;
  /** Real clusters at a time; 1 by default. */
  readonly jobs?: number;
  /** Whether the corpus in the store is read and written; true by default. */
  readonly corpus?: boolean;
  /** CPU-seconds for shrinking each simulated finding; 3 by default, 0 for none. */
  readonly shrinkBudget?: number;
}

/**
 * Looks for any violation. What `request` sets stays fixed, and its `seed` is that of the hunt. Rejects with UsageError
 * if the system cannot be run.
 */
export async function hunt<Options>(
  request: PlanRequest<Options> = {},
  options: HuntOptions = {},
): Promise<HuntSummary> {
  const { store = "store", trials = Infinity, keepGoing = false, jobs = 1, shrinkBudget = 3 } = options;
  const { budget = options.trials === undefined ? 60 : Infinity } = options;
  for (const [name, value] of Object.entries({ budget, trials, jobs }))
    if (!(value > 0) || (name === "jobs" && !Number.isInteger(value)))
      throw new UsageError(`${name}: ${value} is not a ${name === "jobs" ? "whole " : ""}number above 0`);
  const { input, project } = prepare(request, options);
  const space = spaceOf(input, project);
  RunDirectory.requireWritable(store);
  const corpus =
    options.corpus === false ? undefined : new CorpusDirectory(store, space.system.name, space.place);
  const hunter = new Hunter(space, input.seed ?? randomInt(1_000_000_000), corpus?.read());
  const executor: Pick<Executor, "run" | "saturate"> = {
    run: async (kind, task) =>
      JSON.parse((await carryOut({ kind: kind.name, task, store }, [huntTrial], project)).result),
    saturate: (step) => inLanes(space.deterministic ? 1 : jobs, step),
  };
  const started = Date.now();
  const remaining = (): number => budget - (Date.now() - started) / 1_000;
  await conductHunt(hunter, executor, { remaining, trials, keepGoing });
  corpus?.write(hunter.memory);
  const summary = summarize(hunter);
  if (!space.deterministic || shrinkBudget <= 0) return summary;
  const findings: Finding[] = [];
  for (const finding of summary.findings) {
    const shrinking = { store, budget: shrinkBudget, ignored: foreignFailures(finding, summary.findings) };
    const shrunk = await shrinkAndStore(resolve(finding.plan, project), project, shrinking);
    findings.push({ ...finding, shrunk: locationOf(shrunk) });
  }
  return { ...summary, findings };
}
