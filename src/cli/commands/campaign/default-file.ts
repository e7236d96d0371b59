/** The files that `suite` and `tune` run when the command line names none. `init` writes both. */
import { existsSync } from "node:fs";
import { stderr } from "node:process";
import { styleText } from "node:util";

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
