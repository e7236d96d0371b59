/**
 * `faultline.accepted.yaml` lists the findings that a project has accepted. An entry holds all that is needed to
 * recognize its bug, since a fresh checkout has no store.
 */

import { existsSync, realpathSync } from "node:fs";
import { type Document, isMap, isSeq, parseDocument, type YAMLSeq } from "yaml";
import { z } from "zod";
import { isObject } from "../../core/history/json.ts";
import { parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parseSettings, withLineFeeds } from "../settings/text.ts";
import { migrated, numbered, withFormats } from "../store/formats.ts";
import { MIGRATIONS } from "../store/migrations/table.ts";
import { writeWhole } from "../store/run-files.ts";
import { readText } from "../store/settings-file.ts";
import { briefly, FindingId, Pattern } from "./pattern.ts";
import { Rate, StoredPlan } from "./reproducer.ts";
import { Severity } from "./severity.ts";

/** The file is in the working directory, beside the project's config. */
export const ACCEPTED = "faultline.accepted.yaml";

const AcceptanceFields = z.strictObject({
  id: FindingId,
  reason: z.union(
    [z.string().trim().min(1, "is empty"), z.number().transform(String)],
    "is required (a string)",
  ),
  date: z.string().optional(),
  headline: z.string().optional(),
  system: z.string(),
  backend: z.string(),
  patterns: z.array(Pattern).min(1),
  /** How bad the failure was when it was accepted. An entry without it accepts the failure however bad it gets. */
  severity: z.strictObject(Severity.shape).optional(),
  plan: StoredPlan.optional(),
  /** How often that plan failed. */
  rate: Rate.optional(),
});
const Acceptance = withFormats(AcceptanceFields, MIGRATIONS.acceptance);
export type Acceptance = z.infer<typeof Acceptance>;

const Accepted = z.strictObject({ accepted: z.array(Acceptance).nullish() }).nullish();

const HEADER = `# Findings that are shown and fail nothing, written by "faultline accept". To withdraw one, delete its entry.
accepted:
`;

/** Returns no entries if the file does not exist. Throws UsageError. */
export function readAccepted(file = ACCEPTED): readonly Acceptance[] {
  if (!existsSync(file)) return [];
  try {
    const stored = parseSettings(readText(file), file, "is not YAML");
    const entries = parse(Accepted, withMigratedEntries(stored, file), file)?.accepted ?? [];
    const twice = entries.find(({ id }, i) => entries.findIndex((other) => other.id === id) < i);
    if (twice !== undefined) throw new UsageError(`${file}: ${twice.id} is listed twice`);
    return entries;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`${error.message}; correct the file, or restore it from version control`);
  }
}

function withMigratedEntries(stored: unknown, file: string): unknown {
  if (!isObject(stored) || !Array.isArray(stored.accepted)) return stored;
  const accepted = stored.accepted.map((entry, i) => migrated(Acceptance, entry, `${file}: accepted.${i}`));
  return { ...stored, accepted };
}

/** Adds the entries, or updates existing ones, which keep their patterns. Comments in the file are kept. Throws UsageError. */
export function writeAccepted(entries: readonly Acceptance[], file = ACCEPTED): void {
  const before = readAccepted(file);
  const text = existsSync(file) ? withLineFeeds(readText(file)) : "";
  const document: Document = parseDocument(text.trim() === "" ? HEADER : text);
  if (!isMap(document.contents)) document.contents = document.createNode({});
  if (!isSeq(document.get("accepted"))) document.set("accepted", document.createNode([]));
  const list = document.get("accepted") as YAMLSeq;
  list.flow = false;
  const inline = (value: object | undefined) =>
    value && document.createNode(value, { flow: true, aliasDuplicateObjects: false });
  const written = (patterns: readonly Pattern[]) => patterns.map(briefly).map(inline);
  for (const { patterns, severity, plan, rate, ...fields } of entries) {
    const entry = numbered(Acceptance, fields);
    const details = { severity: inline(severity), plan: inline(plan), rate: inline(rate) };
    const position = before.findIndex(({ id }) => id === entry.id);
    const existing = before[position];
    if (existing !== undefined) {
      // The entry gets today's number, so its patterns need today's format too.
      if (list.getIn([position, "version"]) !== Object(entry).version)
        list.setIn([position, "patterns"], document.createNode(written(existing.patterns)));
      for (const [field, value] of Object.entries({ ...entry, ...details }))
        if (value === undefined) list.deleteIn([position, field]);
        else list.setIn([position, field], value);
      continue;
    }
    list.add(document.createNode({ ...entry, patterns: written(patterns), ...details }));
  }
  writeWhole(existsSync(file) ? realpathSync(file) : file, document.toString({ lineWidth: 0 }));
}
