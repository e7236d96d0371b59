/** The tree of commands. */
import { Command } from "commander";
import { version } from "../../core/version.ts";
import { acceptCommand } from "./accept.ts";
import { checkCommand } from "./check.ts";
import { compareCommand } from "./compare.ts";
import { compatCommand } from "./compat.ts";
import { demoCommand } from "./demo.ts";
import { doctorCommand } from "./doctor.ts";
import { exportCommand } from "./export.ts";
import { futuresCommand } from "./futures.ts";
import { huntCommand } from "./hunt.ts";
import { initCommand } from "./init.ts";
import { kvCommand } from "./kv.ts";
import { listCommand } from "./list.ts";
import { maelstromCommand } from "./maelstrom.ts";
import { mergeCommand } from "./merge.ts";
import { configOption } from "./options.ts";
import { preflightCommand } from "./preflight.ts";
import { ignoreProject, openProject } from "./project.ts";
import { replayCommand } from "./replay.ts";
import { reportCommand } from "./report.ts";
import { reproCommand } from "./repro.ts";
import { runCommand } from "./run.ts";
import { serveCommand } from "./serve.ts";
import { shrinkCommand } from "./shrink.ts";
import { suiteCommand } from "./suite.ts";
import { sweepCommand } from "./sweep.ts";
import { tuneCommand } from "./tune.ts";
import { workerCommand } from "./worker.ts";
import { zooCommand } from "./zoo.ts";

const EXAMPLES = `
Examples:
  npx faultline demo                                      find, shrink and replay a split brain
  npx faultline init guest                                a project that tests a Node program of yours
  npx faultline run --workload kv --faults partition,kill one test, with a random seed
  npx faultline hunt --budget 10m                         search for any violation for ten minutes
  npx faultline check history.edn                         check a history from Jepsen

Exit codes: 0 valid, 1 invalid, 2 unknown or vacuous, 254 usage error, 255 internal error.`;

/** The commands, by what a person wants to do. */
const groups: { readonly [heading: string]: readonly Command[] } = {
  "Get started": [demoCommand(), initCommand(), doctorCommand(), listCommand(), reproCommand()],
  "Test a system": [runCommand(), sweepCommand(), huntCommand(), suiteCommand(), maelstromCommand()],
  "Check what you already have": [checkCommand(), exportCommand(), preflightCommand()],
  "Debug a failure": [
    replayCommand(),
    shrinkCommand(),
    reportCommand(),
    futuresCommand(),
    serveCommand(),
    acceptCommand(),
  ],
  "Compare settings, runs and versions": [tuneCommand(), compareCommand(), compatCommand()],
  "Use many machines": [workerCommand(), mergeCommand()],
  "The built-in store": [kvCommand(), zooCommand()],
};

export const root = new Command("faultline")
  .description("Injects faults into a distributed system and checks whether it keeps its guarantees.")
  .version(version)
  .addHelpText("after", EXAMPLES);
for (const [heading, commands] of Object.entries(groups))
  for (const command of commands) root.addCommand(command.helpGroup(`${heading}:`));
root.commandsGroup("Get started:").helpCommand(true);

/** Commands that never run a project's code, and those that are about the built-in store alone. */
const WITHOUT_CODE = ["accept", "init", "compare", "compat", "export", "preflight", "kv"];
const BUILT_IN = ["demo", "repro"];
for (const command of root.commands.filter((each) => ![...WITHOUT_CODE, ...BUILT_IN].includes(each.name()))) {
  command.hook("preAction", () => openProject(command));
  if (command.commands.length === 0) command.addOption(configOption());
}
root.hook("preSubcommand", (_, command) => {
  if (BUILT_IN.includes(command.name())) ignoreProject();
});
