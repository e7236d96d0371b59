/** Prepares the process and its output, runs the command that it was called with, and exits. */
import { allowLeftovers } from "../../cluster/real/host/leftovers.ts";
import { warnIfStale } from "../store/stale-build.ts";
import { allowCtrlCThread } from "./ctrl-c-thread.ts";
import { runProgram } from "./entry.ts";
import { exitNow } from "./exit.ts";
import { declareProjectSecrets, maskSecretsIn, warnOfPlainWords } from "./output/secrets.ts";
import { startProgress } from "./output/status.ts";
import { wrapLinesOf } from "./output/wrap.ts";
import { printsData, programFor, titleOf } from "./program.ts";

export async function main(): Promise<void> {
  // `npm exec` passes its own flags on in these variables, where they would break the `npx` of a build or a node.
  for (const flag of ["call", "package"]) delete process.env[`npm_config_${flag}`];
  const words = process.argv.slice(2);
  wrapLinesOf(process.stderr);
  if (!printsData(words)) wrapLinesOf(process.stdout);
  startProgress(titleOf(words));
  // A comparison builds the working tree itself, so it never tests the old code.
  if (!words.some((word) => /^--against(=|$)/.test(word))) warnIfStale();
  allowCtrlCThread();
  allowLeftovers();
  const program = await programFor(words);
  declareProjectSecrets();
  maskSecretsIn(process.stderr);
  if (!printsData(words)) maskSecretsIn(process.stdout);
  await runProgram(program);
  warnOfPlainWords();
  await exitNow();
}
