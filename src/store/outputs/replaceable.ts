/** A flag that names a file replaces only what Faultline has written there before, so that a slip loses no file. */

import { basename, resolve } from "node:path";
import { z } from "zod";
import { headOf, statsOf, textOf } from "../../../cluster/files.ts";
import { unlessThrown } from "../../../core/attempt.ts";
import { ORIGIN_FIELD } from "../../../core/history/formats/origin.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { NOUNS } from "../campaign-names.ts";
import { withGenerator } from "../migrations/pages.ts";

const HEAD_BYTES = 65_536;
const PAGE =
  /^<!doctype html>\s+<html lang="en">\s+<head>\s+<meta charset="utf-8">\s+<meta name="generator" content="Faultline /;
/**
 * The result of each command has all fields of one of these lists, or is an array of such results. One field alone, such
 * as `scope` or `state`, is common in other files.
 */
const RESULTS = [
  "validity verdicts",
  "validity findings",
  "seeds findings",
  "trials findings",
  "planned cells findings",
  "worse sections",
  "study rated",
  "rows score",
  "failure moments",
  "status checks readOnly",
  "verdict differences notCompared",
  "machine features systems",
  "id headline presence",
  "id headline steps",
  "scenario forms",
  "node time stdout stderr",
].map((fields) => fields.split(" "));

/** The results that have few or common fields count only in their exact form. */
const Text = z.string();
const SmallResult = z.union([
  z.null(),
  z.object({ validity: z.enum(["valid", "invalid", "unknown"]) }),
  z.strictObject({ id: Text, file: Text.regex(/\.(ya?ml|json)$/) }),
  z.object({ scenarios: z.array(z.object({ scenario: Text, forms: z.array(z.unknown()) })).min(1) }),
  z.strictObject({
    hosts: z.array(z.object({ name: Text, features: z.object({}) })).min(1),
    cluster: z.object({}),
  }),
]);
/** What `list` and the shards of `hunt --all` give. */
const Listing = z.array(
  z.union([z.strictObject({ name: Text, summary: Text }), z.strictObject({ bug: Text })]),
);

function isResult(value: unknown): boolean {
  const isOne = (each: unknown): boolean =>
    SmallResult.safeParse(each).success ||
    RESULTS.some((fields) => fields.every((name) => name in Object(each)));
  return Listing.safeParse(value).success || [value].flat().every(isOne);
}

const KINDS = {
  page: (_path: string, head: string): boolean => PAGE.test(withGenerator(head)),
  result: (path: string): boolean => {
    const text = textOf(path) ?? "";
    const value: unknown = unlessThrown(() => JSON.parse(text));
    // A result may have been printed, or written to a file.
    const isFormatted = [0, 2].some((indent) => JSON.stringify(value, null, indent) === text.trim());
    return isFormatted && isResult(value);
  },
  // A run's journal is exported as it is.
  export: (path: string, head: string): boolean =>
    head.split("\n", 1).join().includes(ORIGIN_FIELD) || (head.startsWith('{"index":0,') && !isJournal(path)),
};

function isJournal(path: string): boolean {
  return basename(path) === "history.jsonl" && statsOf(resolve(path, "../plan.json")) !== undefined;
}

export type OutputKind = keyof typeof KINDS;

/** /dev/stdout is a file if the shell has redirected it. */
function hasContent(path: string): boolean {
  const stats = statsOf(path);
  return stats?.isFile() === true && stats.size > 0 && !/^\/(dev\/(std|fd\/)|proc\/)/.test(path);
}

function isOfKind(path: string, kind: OutputKind): boolean {
  return KINDS[kind](path, headOf(path, HEAD_BYTES)?.toString() ?? "");
}

/** Whether an earlier command has written this file for a flag. The files of a stored run or campaign do not count. */
export function isEarlierOutput(path: string, kind: OutputKind): boolean {
  const isStored =
    NOUNS.has(basename(resolve(path, "../../.."))) ||
    ["plan.json", "history.jsonl"].every((name) => statsOf(resolve(path, "..", name)) !== undefined);
  return hasContent(path) && !isStored && isOfKind(path, kind);
}

/** Throws UsageError if `path` is a file with other content than such a `kind` of Faultline's. */
export function requireReplaceable(flag: string, path: string, kind: OutputKind): void {
  if (hasContent(path) && !isOfKind(path, kind))
    throw new UsageError(
      `${flag}: ${path} exists, and is no ${kind} that Faultline has written; name another file, or delete that file first`,
    );
}
