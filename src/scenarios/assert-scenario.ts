/** Scenario files as tests, in any test runner. */
import { AssertionError } from "node:assert";
import { resolve as absolute } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import { projectOf } from "../project/config.ts";
import { findConfig, loadProject } from "../project/load.ts";
import { isDeterministic } from "../registry.ts";
import { failureMessage } from "../run/failure-message.ts";
import { idleSettings, layerIn } from "../run/idle-settings.ts";
import { placeIn } from "../run/resolve.ts";
import { type PlanRequest, prepare, type RunOptions } from "../run/run-plan.ts";
import { runAndStore, runInMemory, type StoredRun } from "../run/stored-run.ts";
import { withOverrides } from "../settings/spellings.ts";
import { readScenarioFile, scenarioFiles } from "../store/scenario-files.ts";
import { runForm } from "./runner.ts";
import { formsOf, parseScenario, planOf } from "./scenario.ts";
import { statedIn } from "./stated.ts";
import { outcomeInWords } from "./words.ts";

/** The options of {@link assertScenario}. */
export interface ScenarioOptions extends RunOptions {
  /** Plan fields by their path, such as `place` or `seed`, which override those of the file. */
  readonly settings?: { readonly [path: string]: unknown };
  /**
   * The maximum number of runs of a scenario, counted separately with and without its bug. If these runs are too few to
   * decide whether the bug is there, the test fails.
   */
  readonly trials?: number;
}

/**
 * Runs a scenario file, or all scenario files in a folder, as `faultline repro --no-hunt` does. A scenario has a
 * "right" form, which must pass, and may have a "broken" form, which contains the bug and must fail. The promise
 * rejects if the right form has a violation or too few passing runs, or if the broken form no longer fails. Without the
 * option `config`, faultline.config.ts is loaded if it exists.
 *
 * @example
 * await assertScenario("scenarios/stale-read.yaml", { settings: { place: "docker" } });
 */
export async function assertScenario(path: string, options: ScenarioOptions = {}): Promise<void> {
  const { store = "store", config, settings = {}, trials: most, yes = false } = options;
  if (most !== undefined && !(Number.isSafeInteger(most) && most >= 1))
    throw new UsageError(`trials: ${most} is not a whole number of at least 1`);
  const attaching = { attachments: [], isConfirmed: yes };
  const project = config
    ? projectOf(config, "config", attaching)
    : await loadProject({ configFile: findConfig("."), attaching });
  const forms = scenarioFiles(path).flatMap((file) => {
    const scenario = parseScenario(readScenarioFile(file), file);
    return formsOf(scenario).map((form) => {
      const request = withOverrides(planOf(scenario, form, project), settings) as PlanRequest;
      const { input } = prepare(request, options, project);
      return { scenario, form, plan: { ...input, place: placeIn(input, project) } };
    });
  });
  const stated = forms.map(({ scenario, form, plan }) => ({
    plan,
    layers: [statedIn(scenario, form), layerIn("settings", settings)],
  }));
  for (const warning of idleSettings(stated, project)) process.emitWarning(warning);
  const failures: string[] = [];
  for (const { scenario, form, plan } of forms) {
    // A deterministic run can be repeated, so it is stored only if it fails the test.
    const repeats = isDeterministic(plan);
    const outcome = await runForm(scenario, form, plan, {
      run: (each) => (repeats ? runInMemory(each, project) : runAndStore(each, project, store)),
      most,
    });
    if (outcome.code === 0) continue;
    const run = repeats ? await runAndStore(outcome.plan, project, store) : (outcome.run as StoredRun);
    const where = `${scenario.name}${scenario.broken ? `, ${form} form` : ""}`;
    const result = `${where}: ${outcomeInWords(scenario, form, outcome)}`;
    failures.push(
      run.result.validity === "invalid"
        ? failureMessage(run, project, { Scenario: result, Seed: `${run.plan.seed}` })
        : `${result}\n  Report  ${absolute(run.report)}\n  Repeat  ${run.repeat}`,
    );
  }
  if (failures.length > 0)
    throw new AssertionError({ message: failures.join("\n\n"), stackStartFn: assertScenario });
}
