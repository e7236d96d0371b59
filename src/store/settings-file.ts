/** Files of settings: plans, suites and studies. */
import { closeSync, existsSync, openSync, readSync } from "node:fs";
import { UsageError } from "../../core/usage-error.ts";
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

/** Reads a suite or study that is not one of the `builtin` ones. `fields` are those that it must have. */
export function readNamed(
  kind: string,
  path: string,
  builtin: readonly { readonly name: string }[],
  fields: string,
): Record<string, unknown> {
  if (existsSync(path) || /[./]/.test(path)) return readSettings(path, `a ${kind} is a map with ${fields}`);
  const names = builtin.map(({ name }) => name).join(", ");
  throw new UsageError(`${path}: no such ${kind}; there are ${names}, or name a file`);
}

/** The text of a file or a pipe of bounded size. Throws UsageError. */
export function readText(path: string): string {
  let bytes: Buffer;
  try {
    bytes = readStart(path, LIMITS.jsonBytes + 1);
  } catch (error) {
    throw new UsageError(
      `${path}: cannot be read: ${(error as NodeJS.ErrnoException).code ?? String(error)}`,
    );
  }
  if (bytes.length > LIMITS.jsonBytes)
    throw new UsageError(`${path}: is too large; the limit is ${mebibytes(LIMITS.jsonBytes)}`);
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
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
