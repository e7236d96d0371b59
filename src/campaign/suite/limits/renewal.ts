/** How the user makes tonight the reference of a test. */
import { dirname, join } from "node:path";
import { quote } from "../../../run/repeat-line.ts";
import type { SuiteDirectory } from "../directory.ts";
import type { Cell } from "../suite.ts";
import { lineFor, namedReference } from "./declared.ts";

type Night = Pick<SuiteDirectory, "commit" | "suite" | "origin">;

/** The words after "To accept that, ", in Markdown. A test `needsFile` if no commit says which code it runs. */
export function renewalFor(cell: Cell, { commit, suite, origin }: Night, needsFile = false): string {
  const { file, matrix } = namedReference(cell, suite, origin) ?? {};
  const save = (path: string): string => `run the suite once with \`--save-reference ${quote(path)}\``;
  const where = matrix === undefined ? "the suite's file" : `the matrix ${matrix}`;
  if (file !== undefined) return `${save(file)}, and commit that file`;
  if (commit === undefined || needsFile)
    return `${save(join(dirname(origin ?? "."), "reference.json"))}, commit that file, and put \`reference: reference.json\` into ${where}`;
  return commit.isDirty
    ? `commit your changes, and put the hash of that commit into ${where}, as \`reference: "HASH"\``
    : `put this line into ${where}: \`${lineFor(commit.hash)}\``;
}

export function renewalStep(cell: Cell, night: Night, needsFile = false): string {
  return `To take tonight as the reference, ${renewalFor(cell, night, needsFile)}.`;
}

export function savingStep(cell: Cell, night: Night): string {
  return renewalStep(cell, night, true);
}
