/** `faultline repro F-3fa9c1 --save FILE`: keeps a finding, a failed run or a built-in scenario as a scenario file. */

import { dirname, relative } from "node:path";
import { stdout } from "node:process";
import type { Command } from "commander";
import { slashed } from "../../../../cluster/files.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { listed } from "../../../../reports/html/format.ts";
import { patternOf } from "../../../findings/pattern.ts";
import { yamlOf } from "../../../findings/plan-text.ts";
import { readPlan } from "../../../findings/recheck.ts";
import { reproducersIn } from "../../../findings/records.ts";
import { isTimed, type Reproducer } from "../../../findings/reproducer.ts";
import { smallScriptFor, withoutIdle } from "../../../findings/script.ts";
import { settingsOf, withoutThese } from "../../../findings/settings.ts";
import { seenIn, sightingsOf } from "../../../findings/sightings.ts";
import { Simulator } from "../../../findings/simulator.ts";
import type { Located } from "../../../flags/located.ts";
import { builtins, isDeterministic, systemOf } from "../../../registry.ts";
import { CpuBudget } from "../../../run/cpu-budget.ts";
import { projectFlags, quote } from "../../../run/repeat-line.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { type SavedFinding, savedScenario } from "../../../scenarios/saved.ts";
import { type NamedScenario, planOf } from "../../../scenarios/scenario.ts";
import { planOfStored } from "../../../store/open-run.ts";
import { writeScenarioFile } from "../../../store/scenario-files.ts";
import { warnIfGiven } from "../../options/options.ts";
import { printJson } from "../../output/output.ts";
import { printable } from "../../output/terminal.ts";
import { context, gate, openProject, project } from "../../project.ts";
import { locatedBy } from "./repro-finding.ts";
import { reproSession } from "./repro-gone.ts";

const SCHEMA = "node_modules/faultline/schemas/scenario.json";
/** CPU-seconds of the search for a script, if the finding was never shrunk. */
const SEARCH_SECONDS = 30;

/** Rejects with UsageError. */
export async function saveFinding(name: string, path: string, command: Command): Promise<void> {
  const { seed, trials, budget, only } = command.opts();
  const idle = { "--seed": seed, "--trials": trials, "--budget": budget, "--only": only };
  warnIfGiven(idle, "--save keeps the finding's own plan");
  const located = await locatedBy(name, command);
  save({ ...located.record, reproducers: await reproducersToSave(located) }, path, located.given);
}

/** Measures how often the run's plan fails, which says how many passes the scenario needs. Rejects with UsageError. */
export async function saveRun(name: string, path: string, command: Command): Promise<void> {
  warnOfChanges(command, "--save keeps the run's own plan");
  await openProject(command);
  const stored = planOfStored(name);
  if (!isDeterministic(stored))
    throw new UsageError(
      `--save: ${name} ran on a real cluster, so it may not repeat; save the finding of a hunt or a suite instead`,
    );
  const plan = gate().admit(stored, name);
  const run = await runInMemory(plan, project());
  const simulator = new Simulator(reproSession(command), SEARCH_SECONDS);
  const patterns = sightingsOf(seenIn(run), plan).map((each) =>
    patternOf([each], simulator.hasOwnFunctions(plan)),
  );
  if (patterns.length === 0)
    throw new UsageError(
      `--save: ${name} does not fail with this code; save a failed run before you fix its bug`,
    );
  const unmeasured = { plan, failed: 0, runs: 0 };
  const [best = unmeasured] = await simulator.reproducers([unmeasured], patterns, {}, true);
  const reproducers = [{ ...best, plan: withoutIdle(plan, {}) }];
  save({ id: name, isRun: true, headline: "", patterns, reproducers }, path, {});
}

/** The file is the user's to change, for example to test another system. Throws UsageError. */
export function saveBuiltin(builtin: NamedScenario, path: string, command: Command): void {
  warnOfChanges(command, "--save keeps the scenario's own plan, which you can then edit");
  const { name, alias: _, related: __, ...fields } = builtin;
  const schema = `yaml-language-server: $schema=${slashed(relative(dirname(path), SCHEMA))}`;
  // A file without a system would test the project's.
  const system = fields.system ?? systemOf({}, builtins).name;
  writeScenarioFile(
    path,
    yamlOf({ version: 1, system, ...fields }, schema, `The built-in scenario ${name}.`),
  );
  stdout.write(
    `saved ${name} as ${printable(path)}\n  run it: npx faultline repro ${printable(quote(path))}\n`,
  );
  printJson({ id: name, file: path });
}

function warnOfChanges(command: Command, why: string): void {
  const flags = ["seed", "trials", "budget", "only", "set", "place"];
  warnIfGiven(Object.fromEntries(flags.map((flag) => [`--${flag}`, command.getOptionValue(flag)])), why);
}

function save(
  finding: SavedFinding & Pick<Located["record"], "needless">,
  path: string,
  given: PlanInput,
): void {
  const schema = slashed(relative(dirname(path), SCHEMA));
  const { text, scenario } = savedScenario(finding, { project: project(), gate: gate(), path, schema });
  writeScenarioFile(path, text);
  const plan = planOf(scenario, "right", project());
  const needed = settingsOf(plan).filter((each) => finding.patterns[0]?.settings.includes(each));
  const notes = [
    scenario.broken &&
      `the planted bug ${scenario.broken.settings.bug} is switched on under "broken", where the scenario must fail; without the bug, it must pass`,
    needed.length > 0 &&
      `it sets ${listed(needed)}; if your fix changes a setting, change it in the file too`,
    finding.needless?.some((each) => settingsOf(given).includes(each)) &&
      `it does not set ${listed(finding.needless)}, since the finding showed without that`,
    isTimed(plan) && "its calls have fixed times, so a change of a timeout can make it miss the bug",
    `run it: ${["npx faultline repro", quote(path), ...projectFlags(project())].join(" ")}`,
  ];
  stdout.write(`saved ${printable(finding.id)} as ${printable(path)}\n`);
  for (const note of notes) if (note) stdout.write(`  ${printable(note)}\n`);
  printJson({ id: finding.id, file: path });
}

/** The best one, if there is any, with the working tree's settings as far as it needs them. It has passed the gate. */
async function reproducersToSave(located: Located): Promise<Reproducer[]> {
  const { record, given } = located;
  const [best] = reproducersIn(record);
  if (best === undefined) return [];
  const plan = readPlan(best.plan, located, context());
  const script =
    plan.script === undefined && !best.keepsTimings && isDeterministic(plan)
      ? await smallScriptFor(plan, record.patterns, project(), new CpuBudget(SEARCH_SECONDS))
      : undefined;
  if (script !== undefined) return [{ plan: withoutIdle(script, given), failed: 1, runs: 1 }];
  const needless = plan.script === undefined ? [] : (record.needless ?? []);
  return [{ ...best, plan: withoutThese(needless, withoutIdle(plan, given)) }];
}
