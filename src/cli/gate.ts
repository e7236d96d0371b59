/** The gate of this command: its project, and what `--allow` adds. Every plan that is read from data passes it. */
import { Option } from "commander";
import { Gate } from "../run/gate/gate.ts";
import { allowances, project } from "./project.ts";

export function allowOption(): Option {
  return new Option(
    "--allow <path=value>",
    "let a stored or received plan have this value, such as a program's path",
  ).argParser((value: string, earlier: readonly string[] = []) => [...earlier, value]);
}

export function gate(): Gate {
  return new Gate(project(), allowances());
}
