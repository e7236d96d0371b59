/** The environment variables that may change a campaign's runs. */
import { digestOf } from "../../../cluster/digest.ts";
import type { Project } from "../../project/config.ts";
import { sourcesOf, type VariableDigests } from "../../store/fingerprint.ts";

/** These variables only say where a command runs. */
const OF_TERMINAL = /^(CI|USER|HOSTNAME|LANG|TERM|SHELL|NO_COLOR|TMPDIR|npm_.*)$/;
/** The jobs of one night may differ in these variables. Each trial records the programs that they lead to. */
const OF_MACHINE = /^(PATH|HOME|PWD)$/;

/** The names of the variables that are set, and that the project's code may read, since it mentions them. */
export function variablesOf(project: Project): readonly string[] {
  const words = new Set([...sourcesOf(project).values()].flatMap((text) => text.match(/\w+/g) ?? []));
  return Object.keys(process.env).filter((name) => name !== "_" && process.env[name] && words.has(name));
}

/** Tells the values of a variable apart. The digest is too short to give a password away. */
function valueDigest(name: string): string {
  return digestOf(process.env[name] ?? "", 4);
}

export function variableDigests(project: Project): VariableDigests {
  return Object.fromEntries(variablesOf(project).map((name) => [name, [valueDigest(name)]]));
}

/** The variables that may change a run, and that this process has set otherwise than a campaign's earlier runs had. */
export function otherVariables(
  { variables }: { readonly variables?: VariableDigests | undefined },
  project: Project,
): readonly string[] {
  if (variables === undefined) return [];
  return [...new Set([...Object.keys(variables), ...variablesOf(project)])].filter(
    (name) =>
      !OF_TERMINAL.test(name) && !OF_MACHINE.test(name) && !variables[name]?.includes(valueDigest(name)),
  );
}
