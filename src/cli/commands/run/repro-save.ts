/** `faultline repro F-3fa9c1 --save FILE`: keeps a finding as a scenario file. */
import { dirname, relative } from "node:path";
import { stdout } from "node:process";
import type { Command } from "commander";
import { slashed } from "../../../../cluster/files.ts";
import { listed } from "../../../../reports/html/format.ts";
import { isTimed } from "../../../findings/reproducer.ts";
import { settingsOf } from "../../../findings/settings.ts";
import { projectFlags, quote } from "../../../run/repeat-line.ts";
import { savedScenario } from "../../../scenarios/saved.ts";
import { planOf } from "../../../scenarios/scenario.ts";
import { writeScenarioFile } from "../../../store/scenario-files.ts";
import { warnIfGiven } from "../../options/options.ts";
import { printJson } from "../../output/output.ts";
import { printable } from "../../output/terminal.ts";
import { gate, project } from "../../project.ts";
import { findingToSave } from "./repro-finding.ts";

const SCHEMA = "node_modules/faultline/schemas/scenario.json";

/** It runs nothing. Rejects with UsageError. */
export async function saveFinding(name: string, path: string, command: Command): Promise<void> {
  const { seed, trials, only } = command.opts();
  warnIfGiven({ "--seed": seed, "--trials": trials, "--only": only }, "--save runs nothing");
  const finding = await findingToSave(name, command);
  const schema = slashed(relative(dirname(path), SCHEMA));
  const { text, scenario } = savedScenario(finding, { project: project(), gate: gate(), path, schema });
  writeScenarioFile(path, text);
  const plan = planOf(scenario, "right", project());
  const needed = settingsOf(plan).filter((each) => finding.patterns[0]?.settings.includes(each));
  const notes = [
    scenario.broken &&
      `the planted bug ${scenario.broken.settings.bug} is its broken form; without the bug, it must pass`,
    needed.length > 0 &&
      `it sets ${listed(needed)}; if your fix changes a setting, change it in the file too`,
    isTimed(plan) && "its calls have fixed times, so a change of a timeout can make it miss the bug",
    `run it: ${["npx faultline repro", quote(path), ...projectFlags(project())].join(" ")}`,
  ];
  stdout.write(`saved ${finding.id} as ${printable(path)}\n`);
  for (const note of notes) if (note) stdout.write(`  ${printable(note)}\n`);
  printJson({ id: finding.id, file: path });
}
