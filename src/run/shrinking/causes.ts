/** Finds the cause of a simulated failure, from the runs that shrinking makes anyway and a few more. */

import { relative } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Plan } from "../../../core/plan.ts";
import type { Cause, Suspects } from "../../../core/result/cause.ts";
import type { Failure } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { playOf } from "../../../core/script/play.ts";
import { injectedIn } from "../../../core/script/recorded.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { type Experiment, experimentOn } from "../../search/shrink/cause.ts";
import { endingFault } from "../../search/shrink/ending.ts";
import { testNeeds } from "../../search/shrink/needs.ts";
import { PlanSpace } from "../../search/shrink/plan-space.ts";
import type { ShrinkOptions } from "../../search/shrink/shrink.ts";
import { Neighbours, type SuspectBlocks } from "../../search/shrink/suspects.ts";
import { readText } from "../../store/settings-file.ts";

/** How many source lines of a suspect block are kept. */
const QUOTED = 4;
/** Code that logs an error or responds with one runs because of the failure. */
const REPORTS_ERROR = /\b(?:console|log|logger)\.(?:error|warn)\(|\b(?:writeHead|status\w*)\W+5\d\d\b/;

export class Experiments {
  readonly #run: (plan: Plan, signal?: AbortSignal) => Promise<Run>;
  readonly #neighbours = new Neighbours();
  /** A run is cached as long as the shrinker keeps a reference to its plan. */
  readonly #runs = new WeakMap<Plan, Run>();
  /** The kinds of faults of the first run. */
  #injected: readonly string[] | undefined;

  constructor(run: (plan: Plan, signal?: AbortSignal) => Promise<Run>) {
    this.#run = run;
  }

  /** Runs a plan, and records the run as evidence for the cause. */
  async run(plan: Plan, signal?: AbortSignal): Promise<Run> {
    return this.add(plan, await this.#run(plan, signal));
  }

  /** Records a run that was made elsewhere. */
  add(plan: Plan, run: Run): Run {
    this.#injected ??= injectedIn(plan, run.result);
    // Any fault makes a service run its error handlers, so its lines are taken from its calls instead.
    if (plan.services === undefined) this.#neighbours.add(run);
    this.#runs.set(plan, run);
    return run;
  }

  /** Returns the cause of the shrunk `plan`. Starts no run that is likely to take more CPU-seconds than are `left`. */
  async causeOf(
    plan: Plan,
    failure: Failure,
    hints: Pick<ShrinkOptions, "system" | "defaults" | "costly">,
    left: () => number,
  ): Promise<Cause> {
    const run = this.#runs.get(plan) ?? (await this.run(plan));
    let cost = 0;
    const experiment: Experiment = async (varied) => {
      const before = left();
      if (before <= cost) return undefined;
      const tried = await this.run(varied).catch((error: unknown) => {
        // A setting at its default may contradict another.
        if (error instanceof UsageError) return undefined;
        throw error;
      });
      cost = before - left();
      return tried;
    };
    const shrunk = { plan, run, failure };
    const { defaults } = new PlanSpace(plan, hints.system, hints.defaults);
    const tested = await (playOf(plan).kind !== "steps"
      ? experimentOn(shrunk, experiment)
      : testNeeds(shrunk, experiment, { defaults, costly: hints.costly === true }));
    const { faults } = tested;
    const ending = endingFault(shrunk);
    const injected = (this.#injected ?? []).filter((kind) => kind !== ending);
    // A plain fault may stand for the random one that had the same effect.
    const isReplaced = plan.services !== undefined && faults.some(({ fault }) => !injected.includes(fault));
    const removed = injected.filter((kind) => !isReplaced && faults.every(({ fault }) => fault !== kind));
    const found = this.#neighbours.suspects(run, failure);
    const suspects = found && quoted(found);
    return {
      failure,
      ...tested,
      removed,
      ...(ending && { ending }),
      ...(suspects !== undefined && suspects.blocks.length > 0 && { suspects }),
    };
  }
}

function quoted({ blocks, ...runs }: SuspectBlocks): Suspects {
  return {
    ...runs,
    blocks: blocks
      .map(({ block: { file, line, column, endLine, endColumn }, passing }) => ({
        file: relative(process.cwd(), file),
        line,
        column,
        ...(endLine === line && { endColumn }),
        source: linesOf(file).slice(line - 1, Math.min(endLine, line - 1 + QUOTED)),
        passing,
      }))
      .filter(
        ({ source, column, endColumn }) => !REPORTS_ERROR.test(source.join("\n").slice(column, endColumn)),
      ),
  };
}

/** Returns no lines for a file that exists only in a source map. */
function linesOf(file: string): string[] {
  return unlessThrown(() => readText(file).split(/\r?\n/), []);
}
