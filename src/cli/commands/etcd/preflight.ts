/** `faultline preflight`: is a running etcd cluster set up well? */

import { stderr, stdin, stdout } from "node:process";
import { styleText } from "node:util";
import { Command } from "commander";
import { pageAt } from "../../../campaign/output/files.ts";
import { verdictLine } from "../../../campaign/output/layout.ts";
import { scopeFields } from "../../../campaign/output/scope.ts";
import { type PreflightFlags, preflightOptions } from "../../../etcd/preflight/flags.ts";
import type { PreflightOptions } from "../../../etcd/preflight/options.ts";
import { summaryOfPreflight, TONES } from "../../../etcd/preflight/output.ts";
import { type CheckResult, label, type PreflightResult } from "../../../etcd/preflight/result.ts";
import { addPreflightOptions, askPassword } from "../../options/preflight-flags.ts";
import { printAnswer, printLines } from "../../output/lines.ts";
import { addJsonOption, addVerboseOption, isVerbose, printJson } from "../../output/output.ts";
import { addPageOptions, printPage } from "../../output/page.ts";
import { printable, VERDICT_COLOURS, warn } from "../../output/terminal.ts";

const EXAMPLES = `
Examples:
  npx faultline preflight --endpoints https://10.0.0.1:2379 --cluster --cacert ca.crt --user root
  npx faultline preflight --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 --read-only
  npx faultline preflight --attach etcd.yaml

Exit codes: 0 passed, perhaps with warnings; 1 a check failed; 2 something was not checked.`;

const EXIT_CODES = { pass: 0, warn: 0, fail: 1, "not-checked": 2 } as const;
const SIGNALS = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const;
const MARKS = { pass: "+", warn: "!", "not-checked": "?", fail: "x" } as const;

export function preflightCommand(): Command {
  const command = new Command("preflight").description("examine a running etcd cluster before it goes live");
  return addPageOptions(addJsonOption(addVerboseOption(addPreflightOptions(command))))
    .addHelpText("after", EXAMPLES)
    .action(async (flags: PreflightFlags) => {
      const ask = stdin.isTTY ? askPassword : undefined;
      const result =
        flags.attach === undefined
          ? await examine(await preflightOptions(flags, ask))
          : await examineAttached(command, ask);
      if (result.leftBehind !== undefined) warn(result.leftBehind);
      printLines([""]);
      printAnswer({
        verdict: verdictLine(TONES[result.status], result.summary, label(result.status)),
        fields: scopeFields({ ...result.scope, checked: [] }, { isVerbose: isVerbose() }),
      });
      printJson(result);
      printPage((file) => pageAt(file, summaryOfPreflight(result)));
      process.exitCode = EXIT_CODES[result.status];
    });
}

/** The connection in etcdctl's variables may be meant for another cluster than the file's. */
async function examineAttached(
  command: Command,
  ask: typeof askPassword | undefined,
): Promise<PreflightResult> {
  const inherited = command.options.filter(
    (option) =>
      command.getOptionValueSource(option.attributeName()) === "env" && !option.name().endsWith("-timeout"),
  );
  if (inherited.length > 0)
    warn(`--attach takes the place of ${inherited.map(({ envVar }) => envVar).join(", ")}`);
  const flags = {
    ...command.opts(),
    ...Object.fromEntries(inherited.map((option) => [option.attributeName(), undefined])),
  };
  const hasDefaultPrefix = command.getOptionValueSource("prefix") === "default";
  const { withAttachedOptions } = await import("../../../etcd/preflight/attached.ts");
  return withAttachedOptions(flags, { askPassword: ask, hasDefaultPrefix, warn }, examine);
}

/** The first signal cleans up and exits; the second does not wait. */
async function examine(options: PreflightOptions): Promise<PreflightResult> {
  // Takes a password off the command line that `ps` shows.
  if (options.access.user !== undefined) process.title = "faultline preflight";
  const { Preflight } = await import("../../../etcd/preflight/preflight.ts");
  const preflight = new Preflight(options);
  let interrupted: Promise<never> | undefined;
  const interrupt = (signal: keyof typeof SIGNALS): void => {
    if (interrupted !== undefined) process.exit(SIGNALS[signal]);
    interrupted = preflight.close().then((left = "all that it wrote is removed") => {
      stderr.write(`interrupted; ${printable(left)}\n`);
      return process.exit(SIGNALS[signal]);
    });
  };
  for (const signal of Object.keys(SIGNALS)) process.on(signal, interrupt);
  try {
    // Checks whose keys are taken away would report nonsense.
    return await preflight.run((check) => interrupted === undefined && print(check));
  } finally {
    await interrupted;
    for (const signal of Object.keys(SIGNALS)) process.off(signal, interrupt);
  }
}

function print({ title, status, findings }: CheckResult): void {
  stdout.write(
    `${styleText([VERDICT_COLOURS[TONES[status]], "bold"], label(status))}  ${styleText("bold", title)}\n`,
  );
  for (const finding of findings) {
    stdout.write(
      `    ${styleText(VERDICT_COLOURS[TONES[finding.status]], MARKS[finding.status])} ${printable(finding.figure)}\n`,
    );
    if (finding.remedy !== undefined)
      stdout.write(`      ${styleText("dim", "remedy:")} ${printable(finding.remedy)}\n`);
  }
}
