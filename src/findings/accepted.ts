/**
 * `faultline.accepted.yaml` lists the findings that a project has accepted. An entry holds all that is needed to
 * recognize its bug, since a fresh checkout has no store.
 */
import { existsSync, realpathSync } from "node:fs";
import { type Document, isMap, isSeq, parseDocument, type YAMLSeq } from "yaml";
import { z } from "zod";
import { parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { parseSettings, withLineFeeds } from "../settings/text.ts";
import { writeWhole } from "../store/run-files.ts";
import { readText } from "../store/settings-file.ts";
import { FindingId, Pattern } from "./pattern.ts";
import { Rate } from "./reproducer.ts";

/** The file is in the working directory, beside the project's config. */
export const ACCEPTED = "faultline.accepted.yaml";

const Acceptance = z.strictObject({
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
  /** This plan is untrusted: it has not passed the gate. */
  plan: z.record(z.string(), z.unknown()).optional(),
  /** How often that plan failed. */
  rate: Rate.optional(),
});
export type Acceptance = z.infer<typeof Acceptance>;

const Accepted = z.strictObject({ accepted: z.array(Acceptance).nullish() }).nullish();

const HEADER = `# Findings that are shown and fail nothing, written by "faultline accept". To withdraw one, delete its entry.
accepted:
`;

/** Returns no entries if the file does not exist. Throws UsageError. */
export function readAccepted(file = ACCEPTED): readonly Acceptance[] {
  if (!existsSync(file)) return [];
  try {
    const entries = parse(Accepted, parseSettings(readText(file), file, "is not YAML"), file)?.accepted ?? [];
    const twice = entries.find(({ id }, i) => entries.findIndex((other) => other.id === id) < i);
    if (twice !== undefined) throw new UsageError(`${file}: ${twice.id} is listed twice`);
    return entries;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`${error.message}; correct the file, or restore it from version control`);
  }
}

/** Adds the entries, or updates the reason and the date of existing ones. Comments in the file are kept. Throws UsageError. */
export function writeAccepted(entries: readonly Acceptance[], file = ACCEPTED): void {
  const before = readAccepted(file).map(({ id }) => id);
  const text = existsSync(file) ? withLineFeeds(readText(file)) : "";
  const document: Document = parseDocument(text.trim() === "" ? HEADER : text);
  if (!isMap(document.contents)) document.contents = document.createNode({});
  if (!isSeq(document.get("accepted"))) document.set("accepted", document.createNode([]));
  const list = document.get("accepted") as YAMLSeq;
  list.flow = false;
  for (const { patterns, plan, rate, ...entry } of entries) {
    if (before.includes(entry.id)) {
      for (const field of ["reason", "date"] as const)
        if (entry[field] !== undefined) list.setIn([before.indexOf(entry.id), field], entry[field]);
      continue;
    }
    const inline = (value: object) =>
      document.createNode(value, { flow: true, aliasDuplicateObjects: false });
    const brief = patterns.map((pattern) =>
      inline(Object.fromEntries(Object.entries(pattern).filter(([, value = ""]) => value.length > 0))),
    );
    const reproducer = { ...(plan && { plan: inline(plan) }), ...(rate && { rate: inline(rate) }) };
    list.add(document.createNode({ ...entry, patterns: brief, ...reproducer }));
  }
  writeWhole(existsSync(file) ? realpathSync(file) : file, document.toString({ lineWidth: 0 }));
}
