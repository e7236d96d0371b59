/** Runs from code: one call for a plan, and an assertion for test runners. */

import { AssertionError } from "node:assert";
import type { PlanInput } from "../../core/plan.ts";
import { exitCode } from "../../core/result.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { parsePlan } from "../../systems/plan.ts";
import { type Config, type Project, projectOf } from "../project/config.ts";
import { isDeterministic, systemOf } from "../registry.ts";
import { planOf } from "../settings/spellings.ts";
import { warnIfStale } from "../store/stale-build.ts";
import { failureMessage } from "./failure-message.ts";
import { requireDependencies } from "./guards/dependency-guards.ts";
import { idleSettings, layerIn } from "./idle-settings.ts";
import { withDefaults } from "./resolve.ts";
import { extent, isShrinkable, shrinkAndStore } from "./shrunk-run.ts";
import { runAndStore, runInMemory, type StoredRun } from "./stored-run.ts";

/** A {@link PlanInput} whose `system` may be a name or a definition, and whose `options` are the system's. */
export type PlanRequest<Options = unknown> = Omit<PlanInput, "system"> & {
  readonly system?: string | SystemDefinition<Options>;
  /** Those of the system. */
  readonly options?: Partial<NoInfer<Options>>;
};

/** The options of {@link runPlan}. */
export interface RunOptions {
  /** The directory in which runs are stored; "store" by default. */
  readonly store?: string;
  /** Systems, workloads, faults and checkers beside the built-in ones: what faultline.config.ts exports. */
  readonly config?: Config;
  /** Allows faults on an attached cluster, as `--yes` does. */
  readonly yes?: boolean;
}

/** The options of {@link assertValid}. */
export interface AssertOptions extends RunOptions {
  /** How many seeds are run, starting at the plan's; 1 by default. */
  readonly seeds?: number;
  /** CPU-seconds for shrinking a simulated failure; 3 by default, 0 for none. */
  readonly shrinkBudget?: number;
}

/**
 * Runs a plan, stores the run and renders its report, as `faultline run` does. It rejects with {@link UsageError} if
 * the plan cannot be run.
 *
 * @example
 * const { result, report } = await runPlan({ system: "raftkv", faults: ["kill"], seed: 1 });
 * if (result.validity !== "valid") console.log(result.summary, report);
 */
export async function runPlan<Options>(
  request: PlanRequest<Options>,
  options: RunOptions = {},
): Promise<StoredRun> {
  const { input, project } = prepare(request, options);
  warnIfIdle(input, project);
  return runAndStore(input, project, options.store ?? "store");
}

/**
 * Runs a plan as a test, in any test runner. It rejects unless every seed is valid and none is vacuous. The error has
 * the steps of the failure, which are shrunk if it was simulated, the seed, and the path of the report.
 *
 * @example
 * await assertValid({ system: "raftkv", workload: "register", faults: ["partition"] }, { seeds: 20 });
 */
export async function assertValid<Options>(
  request: PlanRequest<Options>,
  options: AssertOptions = {},
): Promise<void> {
  const { store = "store", seeds = 1, shrinkBudget = 3 } = options;
  if (!Number.isInteger(seeds) || seeds < 1)
    throw new UsageError(`seeds: ${seeds} is not a whole number of at least 1`);
  const { input: first, project } = prepare(request, options);
  warnIfIdle(first, project);
  const whole = withDefaults(first, project);
  const repeats = isDeterministic(whole);
  for (let i = 0; i < seeds; i++) {
    const input = { ...first, seed: (whole.seed ?? 0) + i };
    // A deterministic run can be repeated, so it is stored only if it fails.
    if (repeats && exitCode((await runInMemory(input, project)).result) === 0) continue;
    const found = await runAndStore(input, project, store);
    if (!repeats && exitCode(found.result) === 0) continue;
    const shrunk =
      shrinkBudget > 0 && isShrinkable(found)
        ? await shrinkAndStore(found.plan, project, { store, budget: shrinkBudget, original: found })
        : undefined;
    const small = shrunk?.isUnchanged ? undefined : shrunk;
    const seed = `${found.plan.seed}${small ? `, shrunk to ${extent(small.plan)}` : ""}`;
    throw new AssertionError({
      message: failureMessage(small ?? found, project, { Seed: seed }),
      stackStartFn: assertValid,
    });
  }
}

/** A project that is `loaded` takes the place of the config. Throws UsageError. */
export function prepare<Options>(
  { system, options, ...plan }: PlanRequest<Options>,
  { config = {}, yes = false }: RunOptions,
  loaded?: Project,
): { readonly input: PlanInput; readonly project: Project } {
  warnIfStale();
  const given = typeof system === "object" ? [system as SystemDefinition] : [];
  const others = (config.systems ?? []).filter(({ name }) => name !== given[0]?.name);
  const attaching = { attachments: [], isConfirmed: yes };
  const project = loaded ?? projectOf({ ...config, systems: [...given, ...others] }, "config", attaching);
  const { name } = systemOf(typeof system === "string" ? { system } : {}, project);
  const layers = [plan, { system: name, [name]: options }];
  const input: PlanInput = planOf(layers, "plan", (partial) => withDefaults(partial, project));
  parsePlan(input);
  requireDependencies(input, project);
  return { input, project };
}

function warnIfIdle(plan: PlanInput, project: Project): void {
  for (const warning of idleSettings([{ plan, layers: [layerIn("plan", plan)] }], project))
    process.emitWarning(warning);
}
