/** `--allow PATH=VALUE`: a value that the user permits in a plan that comes from data. */

import { quote } from "shlex";
import { PlanFields } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Registry } from "../../registry.ts";
import { parseSettings } from "../../settings/text.ts";

/** A setting such as etcd.binary, and a value for it. A map allows each value in it. */
export type Allowance = readonly [path: string, value: unknown];

/** Matches a string that needs no quotes in YAML. */
const PLAIN = /^(?!(?:null|true|false|\.inf|\.nan)$)(?:[a-z/]|[.~]+\/)(?:[\w./@=+:-]*[\w/])?$/i;

/** Throws UsageError. */
export function parseAllowance(text: string, { systems }: Registry): Allowance {
  const [, path, field = "", value] = /^(([\w-]+)(?:\.[^=]*)?)=(.*)$/s.exec(text) ?? [];
  if (path === undefined || value === undefined)
    throw new UsageError(
      `--allow: ${text} is not a setting; write system.option=value, such as etcd.binary=/opt/etcd`,
    );
  if (!Object.hasOwn(PlanFields.shape, field) && !systems.some(({ name }) => name === field))
    throw new UsageError(`--allow: this project has no system ${field}; see faultline list systems`);
  return [path, parseSettings(value, `--allow ${path}`, `${value} is not a value`)];
}

export function allowFlag([path, value]: Allowance): string {
  return `--allow ${quote(`${path}=${typeof value === "string" && PLAIN.test(value) ? value : JSON.stringify(value)}`)}`;
}

/** The setting of `plan` that holds the value at `path`: a whole map, if a flag cannot spell its key. */
export function allowanceFor(plan: object, path: readonly string[]): Allowance {
  let value: unknown = plan;
  const names: string[] = [];
  for (const name of path) {
    if (names.length > 0 && /[=\p{C}]/u.test(name)) break;
    value = Object(value)[name];
    names.push(name);
  }
  return [names.join("."), value];
}
