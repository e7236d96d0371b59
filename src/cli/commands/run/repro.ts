/** `faultline repro NAME`: a bug that people come to reproduce, failing in its broken form and gone in its right one. */

import { stdout } from "node:process";
import { Argument, Command, Option } from "commander";
import pc from "picocolors";
import { mergeScopes } from "../../../../core/scope.ts";
import { overridesOf, warnIfIdle } from "../../../flags/overrides.ts";
import { isDeterministic, lookUp } from "../../../registry.ts";
import { setFlags } from "../../../run/repeat-line.ts";
import { placeIn, requireRunnable } from "../../../run/resolve.ts";
import type { StoredRun } from "../../../run/stored-run.ts";
import { namedScenarios } from "../../../scenarios/index.ts";
import {
  attemptsAt,
  FORMS,
  type FormName,
  formOf,
  formsOf,
  planOf,
  runForm,
  type Scenario,
  shownBy,
  varied,
} from "../../../scenarios/scenario.ts";
import { withOverrides } from "../../../settings/spellings.ts";
import { execute } from "../../execute.ts";
import { allowOption, configOption, storeOption, warnOfAll } from "../../options/options.ts";
import { addTrialOptions, rangeOf, type TrialFlags } from "../../options/trial-flags.ts";
import { addJsonOption, printJson } from "../../output/output.ts";
import { addPageOptions, printReport } from "../../output/page.ts";
import { headlineOf, omissionLines, runJson } from "../../output/print.ts";
import { printable, verdictLabel } from "../../output/terminal.ts";
import { context, project } from "../../project.ts";
import { printItems } from "../project/list.ts";
import { isFindingId, reproduceFinding } from "./repro-finding.ts";

interface ReproFlags extends TrialFlags {
  readonly only?: FormName;
  readonly system?: string;
  readonly store: string;
}

const EXAMPLES = `
Examples:
  npx faultline repro                                list the scenarios
  npx faultline repro split-brain                    the broken form, then the right one
  npx faultline repro watch-loss --only broken -s 7  one form, with another seed
  npx faultline repro serializable-reads --place processes --system etcd

Exit codes: 0 both forms behaved as expected, 1 something else was found, 2 the bug did not show.`;

export function reproCommand(): Command {
  const command = addTrialOptions(new Command("repro"), {
    seed: "default: the scenario's",
    trials: "of a form, until one shows something; default: 1; on real clusters, 3",
    set: "",
    place: "",
  });
  return addPageOptions(addJsonOption(command))
    .description("reproduce a well-known bug: its broken form fails, its right form passes")
    .addArgument(new Argument("[scenario]", "faultline list scenarios"))
    .addOption(new Option("--only <form>", "run only this form").choices([...FORMS]))
    .option("--system <name>", "system under test (faultline list systems)")
    .addOption(allowOption())
    .addOption(configOption())
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(async (name: string | undefined) => {
      if (name === undefined) {
        warnOfAll(command, "no scenario is named");
        return printItems(namedScenarios);
      }
      process.exitCode = await (isFindingId(name)
        ? reproduceFinding(name, command)
        : reproduce(lookUp("scenario", name, namedScenarios), command));
    });
}

interface Shown extends StoredRun {
  readonly form: FormName;
  readonly code: 0 | 1 | 2;
}

/** The exit code of the form that is furthest from what is expected. */
async function reproduce(scenario: Scenario, command: Command): Promise<number> {
  const flags = command.opts<ReproFlags>();
  const forms = flags.only === undefined ? formsOf(scenario) : [flags.only];
  const { first: seed, seeds: trials } = rangeOf(command);
  const overrides = overridesOf({ set: flags.set }, flags.system ?? scenario.plan.system, context());
  const plans = forms.map((form) => ({
    form,
    plan: withOverrides(varied(planOf(scenario, form), { ...flags, seed }), overrides),
  }));
  warnIfIdle(
    Object.keys(overrides),
    plans.map(({ plan }) => plan),
    context(),
  );
  for (const { plan } of plans) requireRunnable(plan, project());
  // The scenario's own words may be untrue of a run with other settings.
  const changes = printable(setFlags(overrides).join(" "));
  const story = changes === "" ? scenario.story : `These runs differ from the scenario by ${changes}.`;
  stdout.write(`${pc.bold(scenario.name)}: ${scenario.summary}\n\n${story}\n\n`);
  const shown: Shown[] = [];
  for (const { form, plan } of plans) {
    const place = placeIn(plan, project());
    // A simulated run would only repeat itself, so each further one has the next seed.
    const attempt = (earlier: number): Promise<StoredRun> =>
      execute(
        earlier > 0 && isDeterministic({ place }) ? { ...plan, seed: (plan.seed ?? 0) + earlier } : plan,
        flags.store,
      );
    shown.push({ ...(await runForm(scenario, form, attempt, trials ?? attemptsAt({ place }))), form });
  }
  // The run to look at, and to send on, is the one that failed.
  const failed = shown.find(({ result }) => result.validity === "invalid");
  failed?.directory.pointLatest(flags.store);
  print(scenario, shown, changes);
  await printReport(failed ?? (shown[0] as Shown));
  const runs = shown.map((run) => ({ form: run.form, expected: run.code === 0, ...runJson(run) }));
  const scope = mergeScopes(shown.map(({ result }) => result.scope));
  printJson({ scenario: scenario.name, forms: runs, scope });
  const codes = shown.map(({ code }) => code);
  return codes.includes(1) ? 1 : Math.max(...codes);
}

function print(scenario: Scenario, shown: readonly Shown[], changes: string): void {
  const wayOf = (form: FormName): string => (changes === "" ? formOf(scenario, form).way : "with --set");
  const width = Math.max(...shown.map(({ form }) => wayOf(form).length));
  const advice =
    changes === ""
      ? "the bug does not show in every run; raise --trials to try more often"
      : `${changes} may have removed the bug; if not, raise --trials to try more often`;
  const seen: string[] = [];
  for (const run of shown) {
    const { form, result } = run;
    const label = verdictLabel(result.validity, 7);
    const failure = form === "broken" ? shownBy(scenario, result) : undefined;
    const found = printable(headlineOf(run));
    stdout.write(`${form.padEnd(6)}  ${wayOf(form).padEnd(width)}  ${label}  ${found}\n`);
    const verdict = result.verdicts.find(({ checker }) => checker === failure?.checker);
    const anomaly = verdict?.anomalies.find(({ name }) => name === failure?.anomaly);
    if (anomaly !== undefined) seen.push(printable(anomaly.explanation));
  }
  if ("none" in scenario.right) stdout.write(`right   there is none: ${scenario.right.none}\n`);
  if (seen[0] !== undefined) stdout.write(`\n${pc.bold("Observed.")} ${seen[0]}\n`);
  stdout.write(`\n${pc.bold("Symptom.")} ${scenario.symptom}\n`);
  stdout.write(`\n${pc.bold("Fix.")} ${scenario.remedy}\n\n`);
  for (const { form, code, result, directory, repeat } of shown) {
    const verdict = code === 0 ? pc.green("as expected") : pc.red("not as expected");
    stdout.write(`${form.padEnd(6)}  ${verdict}\n`);
    if (form === "broken" && code === 2) stdout.write(`        ${advice}\n`);
    for (const line of omissionLines(result, "the report", 8)) stdout.write(`        ${line}\n`);
    stdout.write(`        report: ${directory.path}/report.html\n        repeat: ${repeat}\n`);
  }
}
