/** The file that `suite` or `tune` runs. If the command line names none, it is the one that `init` writes. */

import { existsSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { stderr } from "node:process";
import { styleText } from "node:util";
import type { Command } from "commander";
import { slashed } from "../../../../cluster/files.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import { readSettings } from "../../../store/settings-file.ts";

const DEFAULTS = {
  suite: { file: "suite.yaml", plural: "suites" },
  study: { file: "tuning.yaml", plural: "studies" },
} as const;

/** Returns the project's suite or study and tells the user so, or undefined if the working directory has none. */
export function defaultFile(kind: keyof typeof DEFAULTS): string | undefined {
  const { file, plural } = DEFAULTS[kind];
  if (!existsSync(file)) return undefined;
  stderr.write(
    `${styleText("dim", `Using ${file}. For the built-in ${plural}, run npx faultline list ${plural}.`)}\n`,
  );
  return file;
}

/** A hook, which takes a file in `base.system` for the flag `--system`. A mistake in the file is reported later. */
export function takingSystemFrom(kind: keyof typeof DEFAULTS): (command: Command) => void {
  return (command) => {
    const { system, resume } = command.opts();
    const [file = DEFAULTS[kind].file] = command.args;
    if ((system ?? resume) !== undefined || !existsSync(file)) return;
    const named: unknown = Object(unlessThrown(() => readSettings(file, kind))?.base).system;
    if (typeof named === "string" && /[./\\]/.test(named))
      command.setOptionValue("system", `./${slashed(relative(".", resolve(dirname(file), named)))}`);
  };
}
