/**
 * Reads and writes the JSON of the store. Each file has one schema, from which its type is derived, and both its reader
 * and its writer take that schema. The reader first brings a file to today's format, so a schema describes only what is
 * written today. A change that an existing file would not satisfy needs a migration: see migrations/table.ts. Each secret
 * becomes a reference here, and is restored by the reader.
 */

import { appendFileSync, lstatSync } from "node:fs";
import type { z } from "zod";
import { parse } from "../../core/plan.ts";
import { type TextChange, withTexts } from "../../core/secrets/secrets.ts";
import { UsageError } from "../../core/usage-error.ts";
import { wholeText } from "./file-pieces.ts";
import { migrated, numbered } from "./formats.ts";
import { writeWhole } from "./run-files.ts";
import { hidden, mayShowSecrets, readProjectSecrets, restored } from "./secrets/references.ts";

/**
 * A plan that somebody else may have written. Its fields can be shown, but nothing that runs a plan takes this type:
 * `Gate.admit` gives one that they do.
 */
export type Untrusted<Plan> = Omit<Plan, "version"> & { readonly version: unknown };

/** A problem quotes the wrong values, which may be as long as their file. */
const LONGEST_PROBLEM = 300;

/** Throws UsageError. */
export function readStored<T>(path: string, schema: z.ZodType<T>, read?: (file: string) => string): T {
  return parseStored(schema, readJson(path, read), path);
}

/**
 * Migrates and validates freshly parsed JSON, and adds the schema's defaults to it. The fields that the schema does not know
 * are kept, so a file that is written back loses nothing. Throws UsageError.
 */
export function parseStored<T>(schema: z.ZodType<T>, stored: unknown, source: string): T {
  const json = migrated(schema, restored(stored), source);
  try {
    return overlaid(json, schema.safeParse(json).data ?? parse(schema, json, "is damaged")) as T;
  } catch (error) {
    if (!(error instanceof UsageError && error.message.startsWith("is damaged"))) throw error;
    throw new UsageError(`${source}: ${oneLine(error.message)}`);
  }
}

/** The file is either complete or unchanged, whenever the process is killed. */
export function writeStored<T>(path: string, schema: z.ZodType<T>, value: NoInfer<T>, indent = 2): void {
  readProjectSecrets();
  writeWhole(path, storedText(schema, value, path, indent));
}

/** The text of a file or of one of its lines, with the line break. */
export function storedText<T>(schema: z.ZodType<T>, value: NoInfer<T>, target: string, indent = 0): string {
  checkWrite(schema, value, target);
  const textOf = (data: unknown): string => JSON.stringify(numbered(schema, data), null, indent);
  const json = textOf(value);
  return `${mayShowSecrets(json) ? textOf(withReferences(schema, JSON.parse(JSON.stringify(value)))) : json}\n`;
}

/** Plain data as it is stored. If `schema` refuses a reference, only a reader that has the secret can open the data. */
export function withReferences<T>(schema: z.ZodType, data: T): T {
  return maskedWithin(schema, data, hidden) ?? withTexts(data, hidden);
}

/** A secret may equal the name of a field or one of its fixed values. Those are single words, or else short phrases. */
const OWN_WORDS = [/^$/, /^[A-Za-z-]+$/, /^[A-Za-z -]{1,40}$/];

/** Plain data in which `mask` has changed each string that `schema` does not need as it is. Undefined if that fails. */
export function maskedWithin<T>(schema: z.ZodType, data: T, mask: TextChange): T | undefined {
  for (const kept of OWN_WORDS) {
    const masked = withTexts(data, (text, ...place) => (kept.test(text) ? text : mask(text, ...place)));
    if (masked === data || mismatchesOf(schema, masked).length <= mismatchesOf(schema, data).length)
      return masked;
  }
  return undefined;
}

/**
 * Faultline's own tests name a file here, and fail if anything is appended to it. An exception would not do, since
 * many writers go on after an error.
 */
const MISMATCH_LOG = process.env.FAULTLINE_SCHEMA_LOG;

/** In tests, sends a value that is being stored through its reader. */
export function checkWrite<T>(schema: z.ZodType<T>, value: NoInfer<T>, target: string): void {
  if (!MISMATCH_LOG) return;
  for (const mismatch of mismatchesOf(schema, JSON.parse(JSON.stringify(value))))
    appendFileSync(MISMATCH_LOG, `${target}: ${mismatch}\n`);
}

/** What the schema refuses in `json`, or else the fields that it does not know. */
export function mismatchesOf(schema: z.ZodType, json: unknown): readonly string[] {
  const { data, error } = schema.safeParse(json);
  if (error !== undefined) return error.issues.map((issue) => JSON.stringify(issue));
  return unknownFields(json, data).map((path) => `its schema lacks the field ${path}`);
}

function unknownFields(json: unknown, parsed: unknown): string[] {
  if (json === parsed || !hasFields(json) || !hasFields(parsed)) return [];
  return Object.keys(json).flatMap((key) =>
    key in parsed ? unknownFields(json[key], parsed[key]).map((rest) => `${key}.${rest}`) : key,
  );
}

function overlaid(json: unknown, parsed: unknown): unknown {
  if (json === parsed || !hasFields(json) || !hasFields(parsed)) return parsed;
  for (const key of Object.keys(parsed))
    if (json[key] !== parsed[key]) json[key] = overlaid(json[key], parsed[key]);
  return json;
}

function hasFields(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

/** Throws UsageError. */
export function readJson(path: string, read: (file: string) => string = wholeText): unknown {
  try {
    return parseJson(read(path), path);
  } catch (error) {
    throw unreadable(path, error);
  }
}

/** For a directory that may have come from somebody else, where a link, a pipe or a device must not be opened. */
export function regularText(path: string): string {
  if (!lstatSync(path).isFile()) throw new UsageError(`${path}: is not a regular file`);
  return wholeText(path);
}

/** The message of the error with which `read` fails to read the file or folder at `path`, if it fails. */
export function problemOf(path: string, read: () => unknown): string | undefined {
  try {
    read();
    return undefined;
  } catch (error) {
    return unreadable(path, error).message;
  }
}

function unreadable(path: string, error: unknown): UsageError {
  if (error instanceof UsageError) return error;
  const { code = String(error) } = error as NodeJS.ErrnoException;
  return new UsageError(`${path}: cannot be read: ${code}${code === "EACCES" ? " (permission denied)" : ""}`);
}

/** Throws UsageError. */
export function parseJson(json: string, source: string): unknown {
  try {
    // Trimming also removes the byte order mark that some editors add.
    return JSON.parse(json.trim());
  } catch (error) {
    const reason = json.trim() === "" ? "it is empty" : oneLine((error as Error).message);
    throw new UsageError(`${source}: is not JSON: ${reason}`);
  }
}

function oneLine(problem: string): string {
  const start = problem.length > LONGEST_PROBLEM ? `${problem.slice(0, LONGEST_PROBLEM)}…` : problem;
  return start.replace(/[\s\p{C}]+/gu, " ");
}
