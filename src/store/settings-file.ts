/** Files of settings: plans, scenarios, suites and studies. */
import { closeSync, existsSync, openSync, readSync } from "node:fs";
import { packagedExample } from "../../cluster/installation.ts";
import { isObject } from "../../core/history/json.ts";
import { PlanFields } from "../../core/plan.ts";
import { decodeText } from "../../core/runtime/text.ts";
import { UsageError } from "../../core/usage-error.ts";
import { quote } from "../../reports/html/shell-word.ts";
import { LIMITS, mebibytes } from "../settings/limits.ts";
import { parseSettings } from "../settings/text.ts";

/** The map in a YAML or JSON file, without the `$schema` that editors read. Throws UsageError; `expected` says what it should hold. */
export function readSettings(path: string, expected: string): Record<string, unknown> {
  const value = parseSettings(readText(path), path);
  if (typeof value !== "object" || value === null || Array.isArray(value))
    throw new UsageError(`${path}: ${expected}`);
  const { $schema: _, ...settings } = value as Record<string, unknown>;
  return settings;
}

/** The command that runs each kind of file. */
const COMMANDS = { plan: "run --plan", scenario: "repro", suite: "suite", study: "tune" };
type Kind = keyof typeof COMMANDS;

/** Returns the settings of the file at `path`, unless they are plainly of another kind. Throws UsageError. */
export function requireKind(
  wanted: Kind,
  settings: Record<string, unknown>,
  path: string,
): Record<string, unknown> {
  const kinds = kindsOf(settings);
  const [kind] = kinds;
  // Any plan is a scenario, too.
  if (kind === undefined || kinds.includes(wanted) || (wanted === "scenario" && kind === "plan"))
    return settings;
  throw new UsageError(
    `${path} looks like a ${kind}, not a ${wanted}; run it with npx faultline ${COMMANDS[kind]} ${quote(path)}`,
  );
}

/** The kinds whose own fields a file has. */
function kindsOf(settings: Record<string, unknown>): readonly Kind[] {
  const fields = Object.keys(settings);
  const isPlan =
    fields.some((field) => Object.hasOwn(PlanFields.shape, field)) &&
    !fields.some((field) => ["name", "base", "matrices", "question"].includes(field));
  // The options of a system are a map, whatever its name.
  const isScenario =
    isPlan &&
    (["summary", "anomaly", "failed"].some((field) => field in settings && !isObject(settings[field])) ||
      (isObject(settings.broken) && "settings" in settings.broken));
  const looks = {
    suite: Array.isArray(settings.matrices),
    study: typeof settings.question === "string",
    scenario: isScenario,
    plan: isPlan && !isScenario,
  };
  return (Object.keys(looks) as Kind[]).filter((kind) => looks[kind]);
}

/** Reads a suite or study that is not one of the `builtin` ones. `fields` are those that it must have. */
export function readNamed(
  kind: Kind,
  path: string,
  builtin: readonly { readonly name: string }[],
  fields: string,
): Record<string, unknown> {
  if (existsSync(path) || packagedExample(path))
    return requireKind(kind, readSettings(path, `a ${kind} is a map with ${fields}`), path);
  const names = builtin.map(({ name }) => name).join(", ");
  if (!/[./]/.test(path))
    throw new UsageError(`${path}: no such ${kind}; there are ${names}, or name a file`);
  const example = packagedExample(`examples/cluster/${kind === "suite" ? "nightly" : "timeouts"}.yaml`);
  throw new UsageError(
    `${path}: cannot be read: ENOENT; correct the path, or start from a copy of ${example}, which faultline init cluster writes into a new project`,
  );
}

/** The end of the error about a missing file, if the manual names it as an example, and so as a path in a clone. */
export function exampleAdvice(path: string): string {
  const example = packagedExample(path);
  return example === undefined ? "" : `; the examples are in the package, so write ${example}`;
}

/** The text of a file or a pipe of bounded size. Throws UsageError. */
export function readText(path: string): string {
  let bytes: Buffer;
  try {
    bytes = readStart(path, LIMITS.jsonBytes + 1);
  } catch (error) {
    const { code = String(error) } = error as NodeJS.ErrnoException;
    throw new UsageError(`${path}: cannot be read: ${code}${code === "ENOENT" ? exampleAdvice(path) : ""}`);
  }
  if (bytes.length > LIMITS.jsonBytes)
    throw new UsageError(`${path}: is too large; the limit is ${mebibytes(LIMITS.jsonBytes)}`);
  try {
    return decodeText(bytes, { fatal: true });
  } catch {
    throw new UsageError(`${path}: is not UTF-8; save it as that`);
  }
}

/** A pipe does not say how long it is. */
function readStart(path: string, most: number): Buffer {
  const descriptor = openSync(path, "r");
  try {
    const bytes = Buffer.allocUnsafe(most);
    let length = 0;
    for (let count = 1; count > 0 && length < most; length += count)
      count = readSync(descriptor, bytes, length, most - length, null);
    return bytes.subarray(0, length);
  } finally {
    closeSync(descriptor);
  }
}
